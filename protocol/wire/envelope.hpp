#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "processor/processor.hpp"
#include "protocol/security/session.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/header.hpp"

/// The layout of a protected packet (§10.1 of docs/PROTOCOL.md): a Bowline packet with another first byte, followed by
/// a trailer. Everything else keeps its offset. Pure; any thread.
namespace bowline::protocol::wire {

inline constexpr std::uint8_t kMagicAuthenticated = 0xBA;
inline constexpr std::uint8_t kMagicSealed = 0xBC;
inline constexpr std::uint8_t kMagicUnsealed = 0xBD;  ///< only in capture files: decrypted with a key log
inline constexpr std::uint8_t kMagicKeyMessage = 0xBE;
inline constexpr std::size_t kKeyMessageBytes = 96;
/// The first byte of a packet at this level.
[[nodiscard]] constexpr std::uint8_t magic_of(Security level) {
    return level == Security::none ? kMagicVersion : level == Security::sealed ? kMagicSealed : kMagicAuthenticated;
}

/// The trailer is the nonce, followed by the authentication tag.
inline constexpr std::size_t kTrailerBytes = 28;
[[nodiscard]] constexpr std::uint32_t trailer_bytes(Security level) {
    return level == Security::none ? 0 : kTrailerBytes;
}

struct Nonce {
    static constexpr std::size_t kBytes = 12;

    [[nodiscard]] static Nonce load(const std::byte* at) {
        return {.session = {.id = load_le32(at + 8), .peer = load_le16(at)}, .counter = load_le64(at) >> 16U};
    }
    void store(std::byte* at) const {
        store_le64(at, counter << 16U | session.peer);
        store_le32(at + 8, session.id);
    }

    SessionName session;        ///< the receiver's
    std::uint64_t counter = 0;  ///< 48 bits
};

// A load that spans several recent stores waits until they have reached the cache. So these two read a header in the
// pieces in which it was written, and write it in those in which it will be read.

/// Copies a header for the cipher, with another first byte. `to` may be `from`.
inline void copy_header_as(std::uint8_t magic, const std::byte* from, std::byte* to) {
    static_assert(kHeaderBytes == 36);
    const auto copy_block = [&](std::size_t at, std::uint32_t first) {
        const processor::Vector block =
            processor::vector_of(first, load_le32(from + at + 4), load_le32(from + at + 8), load_le32(from + at + 12));
        std::memcpy(to + at, &block, sizeof block);
    };
    copy_block(0, (load_le32(from) & ~0xFFU) | magic);
    copy_block(16, load_le32(from + 16));
    std::uint32_t flags = load_le16(from + offset::kFlags);
    asm("" : "+r"(flags));
    store_le32(to + offset::kWindow, load_le16(from + offset::kWindow) | flags << 16U);
}
/// Gives an opened envelope the first byte of a plain packet.
inline void restore_magic(std::byte* packet) {
    std::uint64_t word = load_le64(packet);
    asm("" : "+r"(word));  // or the compiler writes one byte
    store_le64(packet, (word & ~std::uint64_t{0xFF}) | kMagicVersion);
}

/// Whether a UDP payload has the shape of a protected packet.
[[nodiscard]] inline bool is_envelope(std::span<const std::byte> payload) {
    return payload.size() >= kHeaderBytes + kTrailerBytes &&
           (load_u8(payload.data()) == kMagicSealed || load_u8(payload.data()) == kMagicAuthenticated);
}
/// Requires is_envelope().
[[nodiscard]] inline Nonce nonce_of(std::span<const std::byte> payload) {
    return Nonce::load(payload.last(kTrailerBytes).data());
}

[[nodiscard]] inline bool is_key_message(std::span<const std::byte> payload) {
    return payload.size() >= kKeyMessageBytes && load_u8(payload.data()) == kMagicKeyMessage;
}
/// A UDP payload without the key message that may stand at its start.
[[nodiscard]] inline std::span<const std::byte> skip_key_message(std::span<const std::byte> payload) {
    return is_key_message(payload) ? payload.subspan(kKeyMessageBytes) : payload;
}

}  // namespace bowline::protocol::wire
