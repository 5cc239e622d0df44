#include "sim/envelope_audit.hpp"

#include <string_view>

#include "protocol/security/key_message.hpp"
#include "protocol/wire/envelope.hpp"
#include "sim/network.hpp"

namespace bowline::sim {

namespace wire = protocol::wire;

namespace {

std::size_t hash_of(std::span<const std::byte> bytes) {
    return std::hash<std::string_view>()({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

}  // namespace

void EnvelopeAudit::on_sent(NodeId from, NodeId to, std::span<const std::byte> frame) {
    // One INIT may be answered twice, as by a node and its successor. A new ephemeral key then means new session keys
    // under the same id.
    const std::optional<protocol::KeyMessage> message = protocol::KeyMessage::decode(udp_payload_of(frame));
    if (message && message->type == protocol::KeyMessage::Type::response &&
        nodes_[from].ephemerals.insert(hash_of(std::span(message->body).first(sizeof(protocol::PublicKey)))).second) {
        nodes_[from].next_counter.erase({to, message->session});
    }
    const std::span<const std::byte> payload = wire::skip_key_message(udp_payload_of(frame));
    if (!wire::is_envelope(payload)) {
        return require(!nodes_[from].is_secured || payload.empty(), "a secured node has sent an unprotected packet");
    }
    const wire::Nonce nonce = wire::nonce_of(payload);
    std::uint64_t& next = nodes_[from].next_counter[{to, nonce.session.id}];
    require(nonce.counter >= std::exchange(next, nonce.counter + 1), "a nonce has been used twice");
    nodes_[to].genuine.insert(hash_of(payload));
}

void EnvelopeAudit::on_arrived(NodeId to, std::span<const std::byte> frame) {
    if (const std::size_t hash = hash_of(udp_payload_of(frame)); nodes_[to].genuine.contains(hash)) {
        nodes_[to].waiting.insert(hash);
    }
}

void EnvelopeAudit::on_accepted(NodeId node, std::uint64_t count, bool is_drained) {
    Watched& watched = nodes_[node];
    watched.accepted += count;
    require(watched.accepted <= watched.waiting.size(), "a forged or replayed packet has been accepted");
    if (!is_drained) {
        return;
    }
    // If some were dropped, nobody can tell which, and a copy of any of them may still count.
    if (std::exchange(watched.accepted, 0) == watched.waiting.size()) {
        for (const std::size_t hash : watched.waiting) {
            watched.genuine.erase(hash);
        }
    }
    watched.waiting.clear();
}

}  // namespace bowline::sim
