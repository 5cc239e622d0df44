#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <type_traits>

/// The plain values that the key exchange hands to a worker (§10 of docs/PROTOCOL.md).
namespace bowline::protocol {

/// What a node does for every packet, and demands of its peers. The numbers are those on the wire.
enum class Security : std::uint8_t { none, authenticated, sealed };
inline constexpr std::array<std::string_view, 3> kSecurityWords = {"none", "authenticated", "sealed"};
[[nodiscard]] constexpr std::string_view word_of(Security level) {
    return kSecurityWords[static_cast<std::size_t>(level)];
}

using KeyBytes = std::array<std::byte, 32>;

/// An X25519 public key.
struct PublicKey {
    KeyBytes bytes{};
    bool operator==(const PublicKey&) const = default;
};

/// Zeroes a secret in a way that the compiler may not drop.
template <typename T>
void wipe(T& secret) {
    static_assert(std::is_trivially_copyable_v<T>);
    explicit_bzero(&secret, sizeof secret);
}

/// How one end names a session. Every packet to that end carries it.
struct SessionName {
    std::uint32_t id = 0;    ///< random; 0: no session
    std::uint16_t peer = 0;  ///< that end's index for the other
};

/// The result of one key exchange. Whoever copies it wipes the copy.
struct SessionKeys {
    std::uint32_t local_id = 0;  ///< 0: no session
    SessionName remote;
    KeyBytes sending{};
    KeyBytes receiving{};
    bool first_is_read = false;  ///< control has accepted the packet with counter 0
};

/// A peer has at most the session in use, its predecessor, and a candidate to follow it.
inline constexpr std::size_t kSessionsPerPeer = 3;

}  // namespace bowline::protocol
