#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "dataplane/host/link.hpp"
#include "dataplane/host/link_poller.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/packet_loop.hpp"
#include "engine/api/owner.hpp"
#include "engine/threads/workers.hpp"
#include "engine/warming/warm_timer.hpp"

namespace bowline::dataplane::ingest {
struct Format;
class Inbox;
}  // namespace bowline::dataplane::ingest

namespace bowline::engine {

class DryTopics;
struct Topics;

/// Keeps the code of a message in the processor's caches and predictors, by running it while nothing happens.
///
/// It runs on a second, tiny inline worker, whose peers are looped back to themselves in private memory. That has the
/// same type as the real one, so it executes the same instructions at the same addresses. It has its own streams,
/// counters and links, so the real path needs no test for being dry, and nothing can reach a wire or a figure.
///
/// This is all that the second worker has around it. Thread: the owner. Allocates only in the constructor, and where a
/// path is added.
class DryRun {
public:
    /// The second worker's peers.
    enum class Way : dataplane::PeerIndex { log, packets };

    /// What depends on the second worker's port.
    class Worker {
    public:
        virtual void attach_topics(dataplane::topics::TopicScheduler& scheduler) = 0;
        /// nullptr if the pool is empty.
        virtual protocol::Packet* make_packet(const protocol::wire::HeaderTemplate& headers,
                                              std::span<const std::byte> datagram) = 0;
        /// Puts such a packet into the inbox, as a datagram of its first line.
        virtual void admit(dataplane::ingest::Inbox& inbox, protocol::Packet* packet, std::size_t bytes) = 0;
        virtual void release(dataplane::ingest::Inbox& inbox) = 0;

    protected:
        ~Worker() = default;
    };

    explicit DryRun(const WorkerSetup& real);
    ~DryRun();
    DryRun(const DryRun&) = delete;
    DryRun& operator=(const DryRun&) = delete;

    // — for making the second worker —

    /// False if address space has run out.
    [[nodiscard]] bool has_memory() const;
    [[nodiscard]] const WorkerSetup& setup() const { return setup_; }
    [[nodiscard]] dataplane::PacketLoop& loop() { return loop_; }
    /// Joins the port to links of its own, if the real one is in a host group.
    template <typename Port>
    void join(Port& port, Worker& worker) {
        worker_ = &worker;
        if (link_poller_) {
            port.join(*link_poller_, has_device_ ? std::nullopt : std::optional(kWays), kBacklogPackets);
        }
    }

    /// Sends a message, of which the start will do, answers it in a poll, and takes the answer. False if none came.
    bool exchange(Way way, std::span<const std::byte> bytes);
    /// A poll that leaves what it finds unanswered.
    void poll();

    // — topics; a path is left out if there is no memory for it —

    /// `real` outlives this.
    void add_topics(Topics& real);
    /// After add_topics(), for a node with live ingests.
    void add_ingest(const dataplane::ingest::Format& format);
    [[nodiscard]] bool has(WarmPath path) const;
    /// The real topics have a message that the poll has yet to send.
    [[nodiscard]] bool would_delay_topics() const;
    /// Whether a real ingest has had a datagram since the last call.
    [[nodiscard]] bool take_had_datagrams();
    [[nodiscard]] Way way_of_topics() const { return has_device_ ? Way::packets : Way::log; }
    /// Takes one message along a path that it has(). False if that has not arrived.
    bool run(WarmPath path);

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
    void take_notices();
    /// The first runs of a path, which may allocate. Returns whether any message has arrived.
    bool open(WarmPath path);

    const bool has_device_;
    Channels channels_;
    Records::Recorders recorders_;
    std::array<detail::PeerState, kWays + 1> peers_;
    std::array<detail::PeerState*, kWays + 1> by_slot_{};
    detail::Owner owner_;
    WorkerSetup setup_;
    dataplane::PacketLoop loop_;
    dataplane::host::BellWord bells_{0};
    std::array<LoopedLink, kWays> links_;
    std::optional<dataplane::host::LinkPoller> link_poller_;
    Worker* worker_ = nullptr;
    std::unique_ptr<DryTopics> topics_;
};

}  // namespace bowline::engine
