#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "protocol/security/session.hpp"

struct evp_pkey_st;  // NOLINT(readability-identifier-naming): OpenSSL's name

/// What the key exchange takes from OpenSSL. Deterministic; any thread but a worker, since OpenSSL allocates.
namespace bowline::protocol {

using ByteView = std::span<const std::byte>;
[[nodiscard]] inline ByteView view_of(std::string_view text) { return std::as_bytes(std::span(text)); }

/// Fills a buffer with bytes that nobody can predict. Only a simulation or a test may pass a seeded generator.
using Entropy = std::function<void(std::span<std::byte>)>;

/// Key material that wipes itself.
struct Secret {
    Secret() = default;
    Secret(const Secret&) = default;
    Secret& operator=(const Secret&) = default;
    ~Secret() { wipe(bytes); }

    KeyBytes bytes{};
};

/// False if OpenSSL is configured without X25519, as in FIPS mode. Everything below requires it.
[[nodiscard]] bool has_x25519();

/// An X25519 key pair (RFC 7748). Copies share the secret, and the last one wipes it.
class PrivateKey {
public:
    explicit PrivateKey(const Secret& secret);
    [[nodiscard]] static PrivateKey generate(const Entropy& entropy);

    [[nodiscard]] const PublicKey& public_key() const { return public_; }
    /// Diffie-Hellman. Returns nullopt for a point of low order, with which anybody could know the result.
    [[nodiscard]] std::optional<Secret> agree(const PublicKey& other) const;

private:
    std::shared_ptr<evp_pkey_st> key_;
    PublicKey public_;
};

[[nodiscard]] KeyBytes sha256(std::initializer_list<ByteView> parts);
[[nodiscard]] KeyBytes hmac_sha256(ByteView key, ByteView text);
/// 64 bytes of HKDF-SHA256 (RFC 5869) without `info`.
[[nodiscard]] std::array<Secret, 2> hkdf_sha256(ByteView salt, ByteView input);
[[nodiscard]] bool equal_in_constant_time(ByteView a, ByteView b);

[[nodiscard]] std::string to_hex(ByteView bytes);
/// False unless `text` is exactly two hexadecimal digits for each byte of `out`.
[[nodiscard]] bool from_hex(std::string_view text, std::span<std::byte> out);
[[nodiscard]] std::optional<PublicKey> parse_public_key(std::string_view text);

}  // namespace bowline::protocol
