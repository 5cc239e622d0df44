#include "protocol/security/noise.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"

namespace bowline::protocol {

namespace {

/// In this pattern each key encrypts one payload.
constexpr std::array<std::byte, AesGcm::kNonceBytes> kFirstNonce{};

}  // namespace

NoiseKk::NoiseKk(Role role, ByteView prologue, PrivateKey own, const PublicKey& remote)
    : role_(role), static_(std::move(own)), remote_static_(remote) {
    std::ranges::copy(view_of("Noise_KK_25519_AESGCM_SHA256"), hash_.begin());
    chaining_key_.bytes = hash_;
    mix_hash(prologue);
    mix_hash((role == Role::initiator ? static_.public_key() : remote).bytes);
    mix_hash((role == Role::initiator ? remote : static_.public_key()).bytes);
}

bool NoiseKk::mix_key(const PrivateKey& own, const PublicKey& remote) {
    const std::optional<Secret> shared = own.agree(remote);
    if (!shared) return false;
    const std::array<Secret, 2> next = hkdf_sha256(chaining_key_.bytes, shared->bytes);
    chaining_key_ = next[0];
    key_ = next[1];
    return true;
}

bool NoiseKk::write(const PrivateKey& ephemeral, ByteView payload, std::span<std::byte> message) {
    BOWLINE_CHECK(message.size() == payload.size() + kOverheadBytes && !ephemeral_);
    ephemeral_ = ephemeral;
    std::ranges::copy(ephemeral.public_key().bytes, message.begin());
    mix_hash(ephemeral.public_key().bytes);
    const bool agreed = role_ == Role::initiator
                            ? mix_key(ephemeral, remote_static_) && mix_key(static_, remote_static_)
                            : mix_key(ephemeral, remote_ephemeral_) && mix_key(ephemeral, remote_static_);
    if (!agreed) return false;

    const std::span<std::byte> encrypted = message.subspan(sizeof(PublicKey));
    AesGcm::Key key;
    AesGcm::get().expand(key_.bytes, key);
    AesGcm::get().encrypt(key, kFirstNonce.data(), hash_, payload, encrypted.data(), &encrypted[payload.size()]);
    wipe(key);
    mix_hash(encrypted);
    return true;
}

bool NoiseKk::read(ByteView message, std::span<std::byte> payload) {
    BOWLINE_CHECK(ephemeral_.has_value() == (role_ == Role::initiator));
    if (message.size() != payload.size() + kOverheadBytes) return false;
    std::copy_n(message.begin(), sizeof(PublicKey), remote_ephemeral_.bytes.begin());
    mix_hash(remote_ephemeral_.bytes);
    const bool agreed = role_ == Role::responder
                            ? mix_key(static_, remote_ephemeral_) && mix_key(static_, remote_static_)
                            : mix_key(*ephemeral_, remote_ephemeral_) && mix_key(static_, remote_ephemeral_);
    if (!agreed) return false;

    const ByteView encrypted = message.subspan(sizeof(PublicKey));
    AesGcm::Key key;
    AesGcm::get().expand(key_.bytes, key);
    const bool is_authentic = AesGcm::get().decrypt(key, kFirstNonce.data(), hash_, encrypted.first(payload.size()),
                                                    payload.data(), &encrypted[payload.size()]);
    wipe(key);
    mix_hash(encrypted);
    return is_authentic;
}

void NoiseKk::split(KeyBytes& sending, KeyBytes& receiving) const {
    const std::array<Secret, 2> keys = hkdf_sha256(chaining_key_.bytes, {});
    sending = keys[role_ == Role::initiator ? 0 : 1].bytes;
    receiving = keys[role_ == Role::initiator ? 1 : 0].bytes;
}

}  // namespace bowline::protocol
