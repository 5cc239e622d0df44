#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "../dataplane/test_port.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "dataplane/worker/worker.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::topics::test {

/// A worker with a scheduler, for which the caller is the network and the control thread. Packets begin with their
/// Bowline header.
class TopicWorker {
public:
    using Bytes = std::span<const std::byte>;
    static constexpr std::uint16_t kPacketBytes = 1400;
    static constexpr std::uint16_t kWindow = 128;

    [[nodiscard]] static protocol::Settings settings() {
        protocol::Settings small;
        small.window_pkts = kWindow;
        small.send_queue_pkts = 4;
        small.message_max = 4096;
        return small;
    }

    TopicWorker(dataplane::topics::TopicScheduler& scheduler, dataplane::Spread spread, std::uint16_t number,
                std::uint32_t packets_per_peer = kWindow)
        : scheduler_(scheduler),
          activity_(spread.peers()),
          notices_(std::bit_ceil(dataplane::kNoticesPerPeer * spread.peers() + 64U)),
          port_((spread.peers() + std::size_t{2}) * kWindow, out_, in_),
          worker_(port_, config_of(spread, number, packets_per_peer), commands_, notices_, activity_,
                  protocol::Random(1), {}) {
        worker_.attach_topics(scheduler);
        if (spread.workers() > 1) {
            scheduler.poll_logs();  // only a node's one worker can be inline
        }
    }

    void associate(protocol::Time now, dataplane::PeerIndex peer, std::uint64_t incarnation) {
        dataplane::Command command;
        command.peer = peer;
        command.endpoints = endpoints();
        dataplane::Association& association = command.association;
        association.local_slot = association.remote_slot = static_cast<std::uint16_t>(2 * peer);
        association.local_tag = association.remote_tag = worker_.peer(peer).association.local_tag + 1;
        association.peer_incarnation = incarnation;
        association.packet_bytes_max = kPacketBytes;
        association.peer_takes_topics = association.peer_takes_ack_delay = association.admit = true;
        for (const auto kind : {dataplane::Command::Kind::set_endpoints, dataplane::Command::Kind::associate}) {
            command.kind = kind;
            BOWLINE_CHECK(commands_.try_push(command));
        }
        worker_.receive(now);
        worker_.read(
            SIZE_MAX, [](auto&&...) {}, [](auto&&...) {});
        worker_.finish_batch();
        worker_.send(now);
        worker_.send_topics(now);
    }
    void hear_farewell(dataplane::PeerIndex peer) {
        worker_.peer(peer).has_stopped = true;
        toggle_liveness(peer);
    }
    void toggle_liveness(dataplane::PeerIndex peer) {
        worker_.peer(peer).up = !worker_.peer(peer).up;
        scheduler_.note_change(peer);
    }

    /// Gives the packet the peer's slot and tag. One that is too long for the device is lost.
    void receive(protocol::Time now, dataplane::PeerIndex peer, Bytes packet) {
        namespace wire = protocol::wire;
        dataplane::WireFrame frame;
        if (wire::HeaderTemplate::kWriteBytes + packet.size() > frame.bytes.size()) {
            return;
        }
        std::byte* const payload = &frame.bytes[wire::HeaderTemplate::kWriteBytes];
        std::copy(packet.begin(), packet.end(), payload);
        wire::store_le16(payload + wire::offset::kSlot, worker_.peer(peer).association.local_slot);
        wire::store_le32(payload + wire::offset::kTag, worker_.peer(peer).association.local_tag);
        std::copy(headers_.write(payload, packet.size()), payload + packet.size(), frame.bytes.begin());
        frame.length = static_cast<std::uint32_t>(headers_.size() + packet.size());
        BOWLINE_CHECK(in_.try_push(frame));
        worker_.receive(now);
    }
    /// Sends a burst, and returns whether it had a packet. `on_packet` gets kNoPeer for a packet to a group.
    bool send(protocol::Time now, const std::function<void(dataplane::PeerIndex, Bytes)>& on_packet) {
        if (worker_.has_topic_work(now)) {
            worker_.send_topics(now);
        }
        const bool has_sent = out_.has_any();
        for (; const dataplane::WireFrame* const frame = out_.front(); out_.pop()) {
            const Bytes packet = Bytes(frame->bytes).first(frame->length).subspan(headers_.size());
            const protocol::wire::Header header = protocol::wire::load_header(packet.data());
            on_packet(header.type == protocol::wire::Type::cast_data ? dataplane::kNoPeer
                                                                     : dataplane::peer_of_slot(header.slot),
                      packet);
        }
        return has_sent;
    }
    [[nodiscard]] dataplane::TestPort& port() { return port_; }
    /// Of the first peer.
    [[nodiscard]] dataplane::ConnectionSnapshot figures() const {
        dataplane::WorkerSnapshot snapshot(1);
        worker_.copy_figures(snapshot, 0, 1);
        return snapshot.peers[0];
    }

private:
    static protocol::wire::Endpoints endpoints() {
        protocol::wire::Endpoints both;
        both.src_ip = both.dst_ip = protocol::wire::Ipv4Address{0x0A00'0001};
        both.src_port = both.dst_port = 7727;
        return both;
    }
    static dataplane::WorkerConfig config_of(dataplane::Spread spread, std::uint16_t number,
                                             std::uint32_t packets_per_peer) {
        dataplane::WorkerConfig config;
        config.settings = settings();
        config.peers = spread.peers();
        config.workers = spread.workers();
        config.number = number;
        config.add_address(endpoints().dst_ip);
        config.udp_port = endpoints().dst_port;
        config.write_checksums = config.verify_checksums = false;
        config.topic_packets_max = packets_per_peer * spread.peers();
        config.full_windows = 1;
        return config;
    }

    dataplane::topics::TopicScheduler& scheduler_;
    protocol::wire::HeaderTemplate headers_{endpoints()};
    std::vector<dataplane::PeerActivity> activity_;
    dataplane::SpscRing<dataplane::Command> commands_{4};
    dataplane::SpscRing<dataplane::Notice> notices_;
    dataplane::Wire out_{128};
    dataplane::Wire in_{2};
    dataplane::TestPort port_;
    dataplane::Worker<dataplane::TestPort> worker_;
};

}  // namespace bowline::topics::test
