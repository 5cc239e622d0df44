#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/host/link.hpp"
#include "dataplane/host/link_poller.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/packet_loop.hpp"
#include "engine/threads/workers.hpp"

namespace bowline::engine {

/// Keeps the code of a message in the processor's caches and predictors, by running it while nothing happens.
///
/// It runs on a second, tiny inline worker, whose peers are looped back to themselves in private memory. That has the
/// same type as the real one, so it executes the same instructions at the same addresses. It has its own streams,
/// counters and links, so the real path needs no test for being dry, and nothing can reach a wire or a figure.
///
/// This is all that the second worker has around it. Thread: the owner. Allocates only in the constructor.
class DryRun {
public:
    /// The second worker's peers.
    enum class Way : dataplane::PeerIndex { log, packets };

    explicit DryRun(const WorkerSetup& real);
    DryRun(const DryRun&) = delete;
    DryRun& operator=(const DryRun&) = delete;

    // — for making the second worker —

    /// False if address space has run out.
    [[nodiscard]] bool has_memory() const;
    [[nodiscard]] const WorkerSetup& setup() const { return setup_; }
    [[nodiscard]] dataplane::PacketLoop& loop() { return loop_; }
    /// Joins the port to links of its own, if the real one is in a host group.
    template <typename Port>
    void join(Port& port) {
        if (link_poller_) {
            port.join(*link_poller_, has_device_ ? std::nullopt : std::optional(kWays), kBacklogPackets);
        }
    }

    /// Sends a message, of which the start will do, answers it in a poll, and takes the answer. False if none came.
    bool exchange(Way way, std::span<const std::byte> bytes);
    /// A poll that leaves what it finds unanswered.
    void poll();

private:
    static constexpr std::uint32_t kWays = 2;
    static constexpr std::uint32_t kBacklogPackets = 8;

    /// A link whose other end is itself.
    struct LoopedLink {
        dataplane::LargeBuffer ring;
        dataplane::LargeBuffer log;
        std::optional<dataplane::host::Link> link;
    };

    [[nodiscard]] bool is_linked(Way way) const { return link_poller_ && (way == Way::log || !has_device_); }
    [[nodiscard]] protocol::wire::Endpoints endpoints_of(Way way) const;
    void add_link(Way way);
    void associate(Way way);
    void give_keys(dataplane::PeerIndex peer);
    void command(const dataplane::Command& command);
    /// Returns the number of messages.
    std::size_t poll(bool answers);

    const bool has_device_;
    Channels channels_;
    Records::Recorders recorders_;
    std::array<detail::PeerState, kWays + 1> peers_;
    std::array<detail::PeerState*, kWays + 1> by_slot_{};
    detail::Batch batch_;
    WorkerSetup setup_;
    dataplane::PacketLoop loop_;
    dataplane::host::BellWord bells_{0};
    std::array<LoopedLink, kWays> links_;
    std::optional<dataplane::host::LinkPoller> link_poller_;
};

}  // namespace bowline::engine
