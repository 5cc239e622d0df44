#pragma once

// Part of Worker: executing control's commands.
#include <cstring>

#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

/// What control has decided, up to a bound, since control refills the ring while it is read. Of heartbeats, which
/// thousands of idle peers can be due at the same time, only a few a turn, so that no message waits for them.
template <Port P>
void Worker<P>::apply_commands(protocol::Time now) {
    constexpr std::size_t heartbeats_max = 4;
    constexpr std::size_t commands_max = 256;
    std::size_t heartbeats = 0;
    std::size_t applied = 0;
    if (log_sender_.has_retired_logs()) {
        log_sender_.unpin_logs();
    }
    while (Command* command = commands_.front()) {
        if (command->kind == Command::Kind::heartbeat && heartbeats++ == heartbeats_max) {
            return;
        }
        apply(now, *command);
        commands_.pop();
        if (++applied == commands_max) {
            return;
        }
    }
}

template <Port P>
void Worker<P>::apply(protocol::Time now, Command& command) {
    core_.peers.expected = {};
    core_.expected_topics = {};
    Peer* peer = core_.peers.find(command.peer);
    if (peer != nullptr && peer->activity != nullptr) {
        slots().restore(command.peer);
    }
    switch (command.kind) {
        case Command::Kind::adopt:
            associations_.adopt(*peer);
            break;
        case Command::Kind::part:
            associations_.part(now, *peer);
            break;
        case Command::Kind::set_endpoints:
            peer->headers = wire::HeaderTemplate(command.endpoints);
            peer->headers.allow_padding(peer->association.may_pad);
            core_.notify_topics(*peer);
            topic_streams_.note_own_mac(command.endpoints.src_mac);
            if (peer->log != nullptr) {
                core_.pending.mark_dirty(*peer);
            }
            break;
        case Command::Kind::associate:
            // With no room for its events, the association waits for the peer's next packet, like an expected one.
            if (!associations_.associate(now, *peer, command.association)) {
                associations_.expect(*peer, command.association);
            }
            break;
        case Command::Kind::expect:
            associations_.expect(*peer, command.association);
            break;
        case Command::Kind::cancel_expected:
            if (peer->expected) {
                core_.peers.tags.drop(peer->candidate.local_slot);
                peer->expected = false;
            }
            break;
        case Command::Kind::dissociate:
            associations_.dissociate(now, *peer, command.down_reason);
            break;
        case Command::Kind::forget:
            associations_.forget(*peer);
            break;
        case Command::Kind::admit:
            associations_.admit(now, *peer);
            break;
        case Command::Kind::exclude:
            associations_.exclude(now, *peer, command.down_reason);
            break;
        case Command::Kind::view_changed:
            associations_.tell_view(command.number);
            break;
        case Command::Kind::close_connections:
            connections_.close_connections(now, *peer);
            break;
        case Command::Kind::rotate:
            connections_.rotate(now, *peer, command.number);
            break;
        case Command::Kind::transmit:
            connections_.transmit_frame(now, command.frame);
            break;
        case Command::Kind::transmit_packet:
            if (Packet* copy = command.packet_bytes <= core_.port.payload_capacity() ? core_.port.alloc() : nullptr) {
                std::memcpy(core_.port.payload(copy), core_.port.rx_frame(command.packet).data, command.packet_bytes);
                core_.port.seal(copy, 0, command.packet_bytes);
                transmitter_.batch().push_or_drop(copy);
            } else {
                ++core_.counters.no_packet;
            }
            core_.port.free(command.packet);
            break;
        case Command::Kind::release_packet:
            core_.port.free(command.packet);
            break;
        case Command::Kind::heartbeat:
            if (peer->associated) {
                connections_.send_heartbeat(now, *peer, command.is_deaf);
            }
            break;
        case Command::Kind::probe:
            if (peer->associated) {
                connections_.send_probe(now, *peer, command.is_deaf);
            }
            break;
        case Command::Kind::send_close:
            associations_.say_farewell(now, *peer);
            break;
        case Command::Kind::put_keys:
            envelopes_.keys().put(command.peer, command.number, command.keys);
            protocol::wipe(command.keys);
            break;
        case Command::Kind::send_with_keys:
            envelopes_.keys().send_with(command.peer, command.number);
            break;
        case Command::Kind::snapshot:
            copy_figures(*command.snapshot, command.snapshot->first, WorkerSnapshot::kPiece);
            command.snapshot->filled.store(true, std::memory_order_release);
            break;
    }
}

}  // namespace bowline::dataplane
