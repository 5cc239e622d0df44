#include "protocol/security/open_envelope.hpp"

#include "protocol/security/aes_gcm.hpp"
#include "protocol/wire/envelope.hpp"

namespace bowline::protocol {

std::optional<std::vector<std::byte>> open_envelope(const KeyBytes& secret, Security level, ByteView envelope) {
    if (!wire::is_envelope(envelope)) return std::nullopt;
    const std::byte* const nonce = envelope.last(wire::kTrailerBytes).data();
    std::vector<std::byte> packet(envelope.data(), nonce);
    const std::size_t clear = level == Security::sealed ? wire::kHeaderBytes : packet.size();
    AesGcm::Key key;
    AesGcm::get().expand(secret, key);
    const bool is_authentic = AesGcm::get().decrypt(key, nonce, envelope.first(clear), ByteView(packet).subspan(clear),
                                                    packet.data() + clear, nonce + wire::Nonce::kBytes);
    wipe(key);
    if (!is_authentic) return std::nullopt;
    wire::store_u8(packet.data(), wire::kMagicVersion);
    return packet;
}

}  // namespace bowline::protocol
