#include "insider.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/security/aes_gcm.hpp"
#include "protocol/security/open_envelope.hpp"
#include "sim/node.hpp"

namespace bowline::fuzz {

namespace wire = protocol::wire;

namespace {

std::span<std::byte> envelope_in(std::span<std::byte> payload) {
    const std::span<std::byte> rest = payload.last(wire::skip_key_message(payload).size());
    return wire::is_envelope(rest) ? rest : std::span<std::byte>();
}

}  // namespace

Insider::Insider(protocol::Security level, const std::string& own, const std::string& other)
    : level_(level),
      mac_(protocol::PairMac::make(own, sim::simulated_key(own), other, sim::simulated_key(other).public_key())
               .value()) {}

void Insider::open(std::span<std::byte> payload) {
    if (const std::span<std::byte> envelope = envelope_in(payload); !envelope.empty()) {
        key_ = sending_.at(wire::nonce_of(envelope).session.id);
        const std::optional<std::vector<std::byte>> packet = protocol::open_envelope(key_, level_, envelope);
        BOWLINE_CHECK(packet.has_value());
        std::copy(packet->begin() + 1, packet->end(), envelope.begin() + 1);  // the first byte still says "envelope"
    }
}

void Insider::protect(std::span<std::byte> payload) const {
    if (std::optional<protocol::KeyMessage> message = protocol::KeyMessage::decode(payload)) {
        mac_.sign(*message);
        std::ranges::copy(message->encode(), payload.begin());
    }
    const std::span<std::byte> envelope = envelope_in(payload);
    if (envelope.empty()) {
        return;
    }
    const std::span<std::byte> packet = envelope.first(envelope.size() - wire::kTrailerBytes);
    const std::vector<std::byte> plain(packet.begin(), packet.end());
    const std::size_t clear = level_ == protocol::Security::sealed ? wire::kHeaderBytes : packet.size();
    std::byte* const nonce = &envelope[packet.size()];
    protocol::AesGcm::Key key;
    protocol::AesGcm::get().expand(key_, key);
    protocol::AesGcm::get().encrypt(key, nonce, packet.first(clear), packet.subspan(clear), packet.data() + clear,
                                    nonce + wire::Nonce::kBytes);

    const std::optional<std::vector<std::byte>> opened = protocol::open_envelope(key_, level_, envelope);
    BOWLINE_CHECK(opened && std::equal(opened->begin() + 1, opened->end(), plain.begin() + 1, plain.end()));
}

}  // namespace bowline::fuzz
