#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "dataplane/host/ring_io.hpp"
#include "dataplane/port.hpp"
#include "dataplane/touch.hpp"
#include "os/prefault.hpp"
#include "os/wall_clock.hpp"
#include "protocol/wire/host_mac.hpp"
#include "protocol/wire/peek.hpp"

namespace bowline::dataplane::host {

/// A port that reaches peers on this machine through shared memory, and all others through the device P or through
/// `bowline share`. A peer's link has the peer's number. A pass-through until join().
///
/// Thread: the worker's.
template <Port P>
class HostPort : public P {
public:
    using P::P;
    ~HostPort() { leave(); }
    HostPort(const HostPort&) = delete;
    HostPort& operator=(const HostPort&) = delete;

    static constexpr PortTraits kTraits = P::kTraits.with({.cuts_short = true,
                                                           .tells_of_packets = true,
                                                           .allocates_ahead = true,
                                                           .has_logs = true,
                                                           .in_place_bytes = kInlineBytes});

    /// `uplink`: the id of the link to `bowline share`, if P is only a pool of packets.
    void join(LinkPoller& link_poller, std::optional<std::uint32_t> uplink, std::uint32_t backlog_packets) {
        ring_io_.emplace(*this, link_poller, backlog_packets);
        uplink_ = uplink;
        spare_max_ = uplink ? kSparePackets : 0;
        for_device_.reserve(uplink ? 0 : backlog_packets);
        os::PrefaultScope::touch_capacity(for_device_);
    }
    void leave() {
        ring_io_.reset();
        spare_max_ = 0;
        P::free_bulk(spare_.data(), std::exchange(spare_count_, 0));
        P::free_bulk(for_device_.data(), static_cast<std::uint32_t>(for_device_.size()));
        for_device_.clear();
    }
    /// Packets wait for room, which nobody signals.
    [[nodiscard]] bool has_backlog() const { return ring_io_ && (ring_io_->has_backlog() || !for_device_.empty()); }

    std::uint16_t rx_burst(Packet** packets, std::uint16_t count) {
        if (!ring_io_) {
            return P::rx_burst(packets, count);
        }
        return uplink_ ? from_neighbours(packets, count) : from_both(packets, count);
    }
    [[nodiscard]] bool was_cut_short() const {
        return (ring_io_ && ring_io_->was_cut_short()) || dataplane::was_cut_short<P>(*this);
    }
    std::uint16_t tx_burst(Packet** packets, std::uint16_t count) {
        return ring_io_ ? route(packets, count) : P::tx_burst(packets, count);
    }

    /// Sends a peer on this machine a packet of up to kInlineBytes, which `write(bytes)` builds in the ring from the
    /// Bowline header on. False if it has to go through tx_burst().
    template <typename Write>
    bool send_in_place(PeerIndex peer, std::uint32_t length, Write write) {
        Link* const link =
            ring_io_ && !ring_io_->link_poller().has_tap() ? ring_io_->link_poller().find(peer) : nullptr;
        return link != nullptr && ring_io_->send_in_place(*link, length, write);
    }

    // — logs; all but is_joined() need join() —

    [[nodiscard]] bool is_joined() const { return ring_io_.has_value(); }
    [[nodiscard]] bool has_log_news() const { return link_poller().has_log_news(); }
    [[nodiscard]] HostCounters& host_counters() { return link_poller().counters; }
    [[nodiscard]] bool has_tap() const { return link_poller().has_tap(); }
    [[nodiscard]] bool inspects_received() const { return link_poller().inspects_received(); }
    /// Gives packets that have just been filled from a link their time of arrival, if the node keeps those.
    void stamp_arrivals(std::span<Packet* const> packets) {
        if constexpr (P::kTraits.keeps_arrivals) {
            if (link_poller().keeps_arrival_times() && !packets.empty()) {
                const std::int64_t now = os::unix_time_ns();
                std::ranges::for_each(packets, [now](Packet* packet) { P::set_arrival(packet, now); });
            }
        }
    }
    template <typename Begin, typename End>
    void take_log_changes(Begin&& begin, End&& end) {
        link_poller().take_log_changes(begin, end);
    }
    template <typename Look>
    void for_each_log(Look&& look) {
        link_poller().for_each_log(look);
    }
    /// Whether nothing can arrive but from neighbours, and nothing waits to leave.
    [[nodiscard]] bool allows_glances() const {
        return uplink_ && ring_io_ && !has_backlog() && !link_poller().has(*uplink_) && link_poller().is_calm();
    }
    [[nodiscard]] bool find_lone_record(LogChannel*& log, RecordWord& word) const {
        return link_poller().find_lone_record(log, word);
    }
    // These do nothing once the peer's link has been detached.
    void notify(PeerIndex peer) { on_link_of(peer, &LinkPoller::notify); }
    void watch(PeerIndex peer) { on_link_of(peer, &LinkPoller::watch); }
    void break_link(PeerIndex peer) { on_link_of(peer, &LinkPoller::break_off); }
    /// Shows the tap a UDP payload, which lies in a packet with room for the headers before it.
    void show_sent(const protocol::wire::HeaderTemplate& headers, std::span<std::byte> payload) {
        show(headers, payload, true);
    }
    void show_received(PeerIndex peer, std::span<std::byte> payload) {
        if (const Link* const link = link_poller().find(peer)) {
            show(link->headers, payload, false);
        }
    }

    /// Only a device stamps its packets.
    std::uint32_t waited_ns(Packet* packet) {
        return protocol::wire::is_host_mac(P::rx_frame(packet).data + 6) ? 0 : P::waited_ns(packet);
    }

    /// Takes the two packets of a short message out of the pool, so that the next one does not wait for that.
    void allocate_ahead() {
        if constexpr (P::kTraits.allocates_slowly) {
            while (spare_count_ < 2) {
                Packet* const packet = P::alloc();
                if (packet == nullptr) {
                    return;
                }
                spare_[spare_count_++] = packet;
            }
        }
    }
    /// What the next short packet to the peer will need; see touch().
    void touch_next(PeerIndex peer) {
        constexpr std::size_t kShortPacket = kTxHeadroom + 128;
        touch(&spare_count_, &spare_[2]);
        for (Packet* const packet : std::span(spare_).first(spare_count_).last(std::min(spare_count_, 2U))) {
            touch(packet, kCacheLine);
            touch(P::payload(packet) - kTxHeadroom, kShortPacket);
        }
        if (const Link* const link = ring_io_ && link_poller().has(peer) ? link_poller().find(peer) : nullptr) {
            touch(&link->headers, &link->ours);
        } else if constexpr (P::kTraits.prefetches_device) {
            P::prefetch_device();
        }
    }
    /// Whether alloc() would succeed. Takes no spare packet, since control asks this of a worker that does not poll.
    [[nodiscard]] bool has_packet() { return spare_count_ != 0 || dataplane::has_packet<P>(*this); }

    // Without a device no driver sees the packets, so they can be reused as they are.
    Packet* alloc() { return spare_count_ != 0 ? spare_[--spare_count_] : P::alloc(); }
    void free(Packet* packet) {
        if (spare_count_ < spare_max_ && P::exclusive(packet)) {
            spare_[spare_count_++] = packet;
        } else {
            P::free(packet);
        }
    }

private:
    [[nodiscard]] LinkPoller& link_poller() const { return ring_io_->link_poller(); }
    void on_link_of(PeerIndex peer, void (LinkPoller::*act)(Link&)) {
        if (Link* const link = link_poller().find(peer)) {
            (link_poller().*act)(*link);
        }
    }
    void show(const protocol::wire::HeaderTemplate& headers, std::span<std::byte> payload, bool outgoing) {
        link_poller().show(headers.write(payload.data(), payload.size()),
                           static_cast<std::uint32_t>(headers.size() + payload.size()), outgoing);
    }

    /// A neighbour could try out another peer's tag at the speed of memory, so it may only name its own slots.
    static bool speaks_for_itself(const Link& link, const std::byte* bytes, std::uint32_t length) {
        namespace wire = protocol::wire;
        const std::size_t before = link.headers.size();
        if (peer_of_slot(wire::load_le16(bytes + wire::offset::kSlot)) == link.id || before == 0) [[likely]] {
            return true;
        }
        // An envelope is held to its own slots by its key.
        return wire::is_envelope({bytes, length}) ||
               wire::peek_slot({bytes - before, before + length}) == wire::kNoSlot;
    }

    static bool is_heartbeat(const std::byte* header) {
        return static_cast<protocol::wire::Type>(header[protocol::wire::offset::kType]) ==
               protocol::wire::Type::heartbeat;
    }

    [[gnu::noinline]] void show(Packet* packet, bool outgoing) {
        const RxFrame frame = P::rx_frame(packet);
        ring_io_->link_poller().show(frame.data, frame.length, outgoing);
    }

    std::uint16_t from_neighbours(Packet** packets, std::uint16_t most) {
        const std::uint16_t count =
            ring_io_->receive(packets, most, [](const Link& link, const std::byte* bytes, std::uint32_t length) {
                return speaks_for_itself(link, bytes, length);
            });
        if (inspects_received()) [[unlikely]] {
            inspect({packets, count});
        }
        return count;
    }
    [[gnu::noinline]] void inspect(std::span<Packet* const> received) {
        stamp_arrivals(received);
        if (has_tap()) {
            std::ranges::for_each(received, [this](Packet* packet) { show(packet, false); });
        }
    }

    [[gnu::noinline]] std::uint16_t from_both(Packet** packets, std::uint16_t most) {
        flush_to_device();
        const std::uint16_t count = from_neighbours(packets, static_cast<std::uint16_t>((most + 1) / 2));
        return static_cast<std::uint16_t>(count +
                                          P::rx_burst(packets + count, static_cast<std::uint16_t>(most - count)));
    }

    /// Takes every packet, since one that was refused would hold up those for other peers behind it.
    [[gnu::noinline]] std::uint16_t route(Packet** packets, std::uint16_t count) {
        LinkPoller& link_poller = this->link_poller();
        Link* written = nullptr;
        for (Packet* const packet : std::span(packets, count)) {
            const std::byte* const mac = P::rx_frame(packet).data;
            const bool is_local = protocol::wire::is_host_mac(mac);
            if (!is_local && for_device_.size() < for_device_.capacity()) {
                for_device_.push_back(packet);
                continue;
            }
            Link* const link =
                link_poller.find(is_local ? protocol::wire::peer_of_host_mac(mac) : uplink_.value_or(UINT32_MAX));
            if (link == nullptr) [[unlikely]] {
                link_poller.counters.tx_dropped.add();
                P::free(packet);
                continue;
            }
            if (link_poller.has_tap()) [[unlikely]] {
                show(packet, true);
            }
            if (is_local && is_heartbeat(mac + link->headers.size())) [[unlikely]] {
                ring_io_->send(*link, packet);
                LinkPoller::notify_without_waking(*link);
                continue;
            }
            if (written != link && written != nullptr) {
                link_poller.notify(*written);
            }
            written = link;
            ring_io_->send(*link, packet);
        }
        if (written != nullptr) {
            link_poller.notify(*written);
        }
        flush_to_device();
        return count;
    }

    void flush_to_device() {
        if (!for_device_.empty()) {
            const auto count = static_cast<std::uint16_t>(std::min<std::size_t>(for_device_.size(), 256));
            for_device_.erase(for_device_.begin(), for_device_.begin() + P::tx_burst(for_device_.data(), count));
        }
    }

    std::uint32_t spare_count_ = 0;
    std::uint32_t spare_max_ = 0;
    std::optional<std::uint32_t> uplink_;
    std::optional<RingIo<HostPort>> ring_io_;
    std::array<Packet*, kSparePackets> spare_{};
    std::vector<Packet*> for_device_;  ///< what the device has not taken yet
};

}  // namespace bowline::dataplane::host
