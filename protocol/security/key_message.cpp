#include "protocol/security/key_message.hpp"

#include <algorithm>
#include <string>

namespace bowline::protocol {

namespace {

constexpr std::size_t kKeyBodyAt = 26;
constexpr std::size_t kKeyMacAt = kKeyBodyAt + sizeof(KeyMessage::body);
static_assert(kKeyMacAt + sizeof(KeyMessage::mac) == wire::kKeyMessageBytes);

Secret mac_key(const Secret& shared, std::string_view from, std::string_view to) {
    return hkdf_sha256(view_of(std::string("Bowline 1 mac ").append(from).append(" ").append(to)), shared.bytes)[0];
}

KeyBytes mac_of(const Secret& key, const KeyMessage& message) {
    const KeyMessage::Bytes bytes = message.encode();
    return hmac_sha256(key.bytes, ByteView(bytes).first(kKeyMacAt));
}

}  // namespace

std::optional<KeyMessage> KeyMessage::decode(ByteView payload) {
    if (!wire::is_key_message(payload)) return std::nullopt;
    KeyMessage message{.type = static_cast<Type>(payload[1]),
                       .level = static_cast<Security>(payload[2]),
                       .wants_hello = payload[3] != std::byte{0},
                       .session = wire::load_le32(&payload[4]),
                       .ticket = wire::load_le64(&payload[8]),
                       .stamp = wire::load_le64(&payload[16]),
                       .max_packet = wire::load_le16(&payload[24])};
    if (message.type < Type::init || message.type > Type::refusal || message.level > Security::sealed ||
        payload[3] > std::byte{1} || (payload.size() > wire::kKeyMessageBytes && message.type != Type::response)) {
        return std::nullopt;
    }
    std::copy_n(&payload[kKeyBodyAt], message.body.size(), message.body.begin());
    std::copy_n(&payload[kKeyMacAt], message.mac.size(), message.mac.begin());
    return message;
}

KeyMessage::Bytes KeyMessage::encode() const {
    Bytes bytes = {std::byte{wire::kMagicKeyMessage}, static_cast<std::byte>(type), static_cast<std::byte>(level),
                   static_cast<std::byte>(wants_hello)};
    wire::store_le32(&bytes[4], session);
    wire::store_le64(&bytes[8], ticket);
    wire::store_le64(&bytes[16], stamp);
    wire::store_le16(&bytes[24], max_packet);
    std::ranges::copy(body, &bytes[kKeyBodyAt]);
    std::ranges::copy(mac, &bytes[kKeyMacAt]);
    return bytes;
}

std::optional<PairMac> PairMac::make(std::string_view own_name, const PrivateKey& own_key, std::string_view peer_name,
                                     const PublicKey& peer_key) {
    const std::optional<Secret> shared = own_key.agree(peer_key);
    if (!shared) return std::nullopt;
    PairMac pair;
    pair.sending_ = mac_key(*shared, own_name, peer_name);
    pair.receiving_ = mac_key(*shared, peer_name, own_name);
    return pair;
}

void PairMac::sign(KeyMessage& message) const {
    std::copy_n(mac_of(sending_, message).begin(), message.mac.size(), message.mac.begin());
}

bool PairMac::verifies(const KeyMessage& message) const {
    const KeyBytes expected = mac_of(receiving_, message);
    return equal_in_constant_time(ByteView(expected).first(message.mac.size()), message.mac);
}

}  // namespace bowline::protocol
