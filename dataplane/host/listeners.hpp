#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::dataplane::host {

/// Which of the processes behind `bowline share` listen to which multicast groups. It reads their IGMP and MLD reports,
/// as a snooping switch does, and their line notices. A process joins again on each new link, so nothing expires.
///
/// Thread: the forwarder's, unless noted. Safe on any frame; allocates there only in the constructor.
class Listeners {
public:
    struct Listener {
        protocol::wire::IpAddress group;
        std::uint16_t vlan = protocol::wire::kNoVlan;
        std::uint32_t link = 0;
        std::uint16_t port = 0;                 ///< of an ingest's line; 0: from a report, which has none
        protocol::wire::IpAddress source = {};  ///< likewise

        auto operator<=>(const Listener&) const = default;
    };

    /// Joins beyond `capacity` are not noted, and whoever has asked hears nothing.
    explicit Listeners(std::size_t capacity) {
        listeners_.reserve(capacity);
        published_.reserve(capacity);
    }

    /// Takes a frame that the link may send. False if the network must not see it: to the switch, all processes are one
    /// host, which has not left a group while any of them listens.
    [[nodiscard]] bool on_sent(std::uint32_t link, std::span<const std::byte> frame) {
        const bool is_for_many = !frame.empty() && (protocol::wire::load_u8(frame.data()) & 1U) != 0;
        return !is_for_many || on_multicast(link, frame);
    }
    /// Before the first frame, if the kernel is part of that host. It has joined the groups too, and leaves them
    /// itself.
    void withhold_leaves() { withholds_leaves_ = true; }
    /// Before the first frame. The hook gets the port of each line before any of its datagrams is forwarded.
    void on_line(std::function<void(std::uint16_t)> hook) { on_line_ = std::move(hook); }
    void remove(std::uint32_t link);
    /// Valid until the next change. A link may be there several times, one after the other.
    [[nodiscard]] std::span<const Listener> of(protocol::wire::IpAddress group, std::uint16_t vlan) const;

    /// Offers what has changed to take_changed(). It never waits, so it is called in every turn.
    void publish() {
        if (has_changed_) [[unlikely]] {
            try_publish();
        }
    }
    /// The control thread: all listeners, sorted, unless they are as at the last call.
    [[nodiscard]] std::optional<std::vector<Listener>> take_changed();

private:
    bool on_multicast(std::uint32_t link, std::span<const std::byte> frame);
    void set(const Listener& listener, bool listens);
    void try_publish();

    std::vector<Listener> listeners_;  ///< sorted
    bool has_changed_ = false;
    bool withholds_leaves_ = false;
    std::function<void(std::uint16_t)> on_line_;

    std::mutex mutex_;  ///< guards the rest
    std::vector<Listener> published_;
    bool is_taken_ = true;
};

/// Leaves out each report of a group for which the link has sent a line notice, which says more. `listeners` is sorted.
[[nodiscard]] std::vector<Listeners::Listener> without_reports_of_lines(std::span<const Listeners::Listener> listeners);

}  // namespace bowline::dataplane::host
