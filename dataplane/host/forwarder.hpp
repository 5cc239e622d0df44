#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/host/listeners.hpp"
#include "dataplane/host/ring_io.hpp"
#include "dataplane/host/routes.hpp"
#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane::host {

/// The loop of `bowline share`: frames between a device and the links of a LinkPoller. It knows addresses and nothing
/// of streams, so its death costs only the frames that it holds.
///
/// Thread: one polling thread, unless noted.
template <Port P>
class Forwarder {
public:
    static constexpr std::uint32_t kLinksMax = 1024;
    static constexpr std::uint32_t kBacklogPackets = 8192;

    /// Receives on all `queues` of the device and sends on the first. `backlog_packets` can wait for members.
    Forwarder(std::span<P> queues, LinkPoller& link_poller, std::uint32_t backlog_packets = kBacklogPackets)
        : queues_(queues),
          port_(queues.front()),
          link_poller_(link_poller),
          ring_io_(port_, link_poller, backlog_packets) {}
    ~Forwarder() { drop_outgoing(); }
    Forwarder(const Forwarder&) = delete;
    Forwarder& operator=(const Forwarder&) = delete;

    /// The control thread: before the link is attached, and after it has been released.
    void add_route(const Routes::Route& route) { post({route, true}); }
    void remove_routes(std::uint32_t link) { post({{.ip = {}, .link = link}, false}); }
    /// See Listeners::withhold_leaves().
    void withhold_leaves() { routes_.listeners().withhold_leaves(); }
    /// See Listeners::on_line().
    void on_line(std::function<void(std::uint16_t)> hook) { routes_.listeners().on_line(std::move(hook)); }
    /// The control thread; see Listeners::take_changed().
    [[nodiscard]] std::optional<std::vector<Listeners::Listener>> take_listeners() {
        return routes_.listeners().take_changed();
    }

    /// True if a frame has moved.
    bool turn() {
        apply_changes();
        bool moved = to_network();
        for (P& queue : queues_) {
            moved = from_network(queue) || moved;
        }
        routes_.listeners().publish();
        return moved;
    }
    /// Frames wait for room, which nobody signals.
    [[nodiscard]] bool has_backlog() const { return ring_io_.has_backlog() || !outgoing_.empty(); }

    // Any thread.
    Count for_nobody;  ///< frames from the network
    Count unsent;      ///< frames that the device would not take

private:
    static constexpr std::uint16_t kBurst = 32;
    /// A busy device holds the senders back. One that has taken nothing for this long is down.
    static constexpr std::uint32_t kStuckTurns = 1U << 17U;  // a few milliseconds
    struct Change {
        Routes::Route route;
        bool adds = false;
    };

    void post(const Change& change) {
        const bool posted = changes_.try_push(change);
        BOWLINE_CHECK(posted);
    }
    void apply_changes() {
        for (; const Change* const change = changes_.front(); changes_.pop()) {
            change->adds ? routes_.add(change->route) : routes_.remove(change->route.link);
        }
    }

    std::span<Packet*> from_members() {
        std::uint32_t held_back = 0;  // a bit for each place in the burst
        std::uint32_t accepted = 0;
        const auto may_send = [&](const Link& link, const std::byte* frame, std::uint32_t length) {
            apply_changes();  // the link may have been attached within this turn
            if (!routes_.may_send(link.id, {frame, length})) {
                return false;
            }
            held_back |= (routes_.listeners().on_sent(link.id, {frame, length}) ? 0U : 1U) << accepted++;
            return true;
        };
        std::size_t count = ring_io_.receive(burst_.data(), kBurst, may_send);
        if (held_back != 0) [[unlikely]] {
            count = 0;
            for (std::uint32_t i = 0; i < accepted; ++i) {
                (held_back >> i & 1U) != 0 ? port_.free(burst_[i]) : void(burst_[count++] = burst_[i]);
            }
        }
        return {burst_.data(), count};
    }

    bool to_network() {
        if (outgoing_.empty()) {
            outgoing_ = from_members();
            if (outgoing_.empty()) {
                return false;
            }
        }
        const std::uint16_t sent = port_.tx_burst(outgoing_.data(), static_cast<std::uint16_t>(outgoing_.size()));
        outgoing_ = outgoing_.subspan(sent);
        stuck_turns_ = sent != 0 ? 0 : std::min(stuck_turns_ + 1, kStuckTurns);
        if (stuck_turns_ == kStuckTurns) [[unlikely]] {
            drop_outgoing();
        }
        return true;
    }
    void drop_outgoing() {
        unsent.add(outgoing_.size());
        port_.free_bulk(outgoing_.data(), static_cast<std::uint32_t>(outgoing_.size()));
        outgoing_ = {};
    }

    bool from_network(P& queue) {
        std::array<Packet*, kBurst> packets;
        const std::uint16_t count = queue.rx_burst(packets.data(), kBurst);
        for (Packet* const packet : std::span(packets.data(), count)) {
            const RxFrame frame = port_.rx_frame(packet);
            const std::span<const std::uint32_t> receivers = routes_.receivers({frame.data, frame.length});
            if (receivers.empty()) {
                for_nobody.add();
                port_.free(packet);
            }
            for (const std::uint32_t& id : receivers) {
                if (&id != &receivers.back()) {
                    port_.ref(packet);
                }
                deliver(id, packet);
            }
        }
        return count != 0;
    }
    void deliver(std::uint32_t id, Packet* packet) {
        Link* const link = link_poller_.find(id);
        if (link == nullptr) {
            for_nobody.add();
            return port_.free(packet);
        }
        ring_io_.send(*link, packet);
        link_poller_.notify(*link);
    }

    std::span<P> queues_;
    P& port_;
    LinkPoller& link_poller_;
    RingIo<P> ring_io_;
    Routes routes_{2 * kLinksMax};
    SpscRing<Change> changes_{8 * kLinksMax};  ///< a link's next changes wait for its release, which takes a turn
    std::array<Packet*, kBurst> burst_{};
    std::span<Packet*> outgoing_;
    std::uint32_t stuck_turns_ = 0;
};

}  // namespace bowline::dataplane::host
