#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/delivery_queue.hpp"
#include "protocol/multicast/group_delay.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/receive_window.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::multicast {

struct MulticastPeer;

/// Receives one topic of one publisher by multicast. A ReceiveWindow orders the packets from both lines and from
/// repairs. This class decides when to send acknowledgements and NAKs, and counts each line's losses (R24, R26).
///
/// Thread: the worker's. Pure.
class MulticastReceiver {
public:
    using PacketNumber = protocol::multicast::PacketNumber;
    /// Passed as the line of what has come by unicast.
    static constexpr std::size_t kByUnicast = protocol::multicast::kLines;

    /// `storage` has storage_bytes() for the capacity of the peer's DeliveryQueue, and is aligned like this object.
    MulticastReceiver(MulticastPeer& of, protocol::topics::TopicId id, std::size_t lines, Counters& counters,
                      void* storage);
    [[nodiscard]] static std::size_t storage_bytes(std::size_t capacity) {
        return capacity / 8 + capacity * sizeof(DeliveryQueue::BufferId);
    }

    /// The publisher's source, or 0 while this node does not read the topic.
    [[nodiscard]] std::uint64_t source() const { return source_; }
    void set_source(std::uint64_t source);
    /// The frame `cast` moves the topic to multicast from packet `first` on. `uncast` moves it back to unicast.
    void on_cast(PacketNumber first);
    void on_uncast();
    /// Publishes the packets that overtook a `cast`. Call it after handling all frames that the stream has received.
    void begin(protocol::Time now);
    /// Handles a first transmission. Without content, the packet is a heartbeat.
    void receive(protocol::Time now, std::size_t line, std::uint32_t seqno, std::span<const std::byte> content);
    /// Handles a repair, which may have come by a line too. Without content, the packet is a probe.
    void receive_repair(protocol::Time now, std::size_t line, protocol::multicast::RepairSerial serial,
                        std::uint32_t seqno, std::span<const std::byte> content);

    [[nodiscard]] protocol::Time deadline() const;
    /// Call at the deadline. Writes a report, if one is due, and returns its size.
    std::size_t write_report(protocol::Time now, std::byte* out);
    /// Checks that a timer runs for every packet that is known to be missing.
    void check_invariants() const;

    MulticastPeer& remote;
    const protocol::topics::TopicId topic;
    QueueLink<MulticastReceiver> timed;
    QueueLink<MulticastReceiver> due;

private:
    struct LineState {
        PacketNumber end = 0;  ///< the line has delivered or lost every packet before this one
        bool is_heard = false;
    };
    /// Every `cast` and `uncast` resets this state.
    struct State {
        PacketNumber known_end = 0;  ///< the publisher is known to have sent every packet before this one
        PacketNumber nak_end = 0;    ///< a NAK was sent for every missing packet before this one
        PacketNumber reported = 0;   ///< the acknowledgement in the last report
        PacketNumber granted = 0;
        PacketNumber overdue = 0;    ///< a line that has not reached this number at `overdue_at` has lost packets
        PacketNumber announced = 0;  ///< a probe's number, which raises `known_end` at `announced_due_at`
        int probes = 0;              ///< probes since the last multicast packet
        int retries = 0;
        protocol::multicast::Reception reception = protocol::multicast::Reception::on_channel;
        protocol::multicast::RepairSerial echo = protocol::multicast::kNoSerialYet;
        protocol::Time probed_at;
        protocol::Time nak_sent_at = protocol::Time::never();  ///< the start of a round-trip sample
        protocol::Time report_at = protocol::Time::never();
        protocol::Time deaf_at = protocol::Time::never();
        protocol::Time announced_due_at = protocol::Time::never();
        protocol::Time nak_at = protocol::Time::never();
        protocol::Time retry_at = protocol::Time::never();
        protocol::Time room_check_at = protocol::Time::never();
        protocol::Time overdue_at = protocol::Time::never();
    };

    /// The packet that the application needs next. It is 0 while the topic comes by unicast.
    [[nodiscard]] PacketNumber next() const { return static_cast<PacketNumber>(window_.rcv_nxt().value()); }
    [[nodiscard]] protocol::ReceiveWindow::Place place(PacketNumber packet) const;
    void set_way(Way way);
    void on_line(protocol::Time now, std::size_t line, std::uint32_t seqno, bool has_data);
    void on_heard_on_stream(protocol::Time now);
    void on_heard_after_probe();
    [[nodiscard]] DeliveryQueue::BufferId& held(std::uint64_t position) const {
        return held_[position & (window_.capacity() - 1)];
    }
    void keep_early(std::uint32_t seqno, std::span<const std::byte> content);
    void insert(PacketNumber packet, DeliveryQueue::BufferId buffer);
    void on_probe(protocol::Time now, std::uint32_t seqno);
    void on_line_after_probe(protocol::Time now, std::uint32_t seqno, bool has_data);
    void run_timers(protocol::Time now);
    void on_repair(protocol::Time now);
    bool admit(protocol::Time now, PacketNumber packet, std::span<const std::byte> content);
    [[nodiscard]] PacketNumber limit();
    [[nodiscard]] PacketNumber lost_end() const;
    [[nodiscard]] protocol::Time retry_time(protocol::Time now) const;
    void set_timers(protocol::Time now);
    std::size_t write_naks(protocol::Time now, PacketNumber end, std::byte* out);

    const std::size_t line_count_;
    const PacketNumber window_pkts_;  ///< the peer's
    Counters& counters_;
    std::uint64_t source_ = 0;
    std::array<LineState, protocol::multicast::kLines> lines_{};
    protocol::Time hears_report_at_;  ///< the earliest time for the next report that multicast arrives
    bool is_probed_ = false;          ///< no multicast packet has followed a probe, or `group_delay_` is measuring
    State state_;
    protocol::multicast::GroupDelay group_delay_;
    protocol::ReceiveWindow window_;
    DeliveryQueue::BufferId* held_ = nullptr;                                    ///< by position in the window
    std::array<DeliveryQueue::BufferId, protocol::multicast::kWindow> early_{};  ///< see keep_early(); 0: none
};

}  // namespace bowline::dataplane::multicast
