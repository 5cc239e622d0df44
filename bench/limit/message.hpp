#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace bowline::bench {

/// A benchmark message, on any transport, holds a magic value, a kind and a number. The rest is derived from the
/// number, so the receiver can verify every byte. The beginning of a message is itself a valid message.
inline constexpr std::uint32_t kMessageBytesMin = 32;

enum class MessageKind : std::uint8_t {
    none = 0,  ///< not a benchmark message
    ping = 1,
    pong = 2,
    flood = 3,
    finish = 4,  ///< ends a flood and requests a report; carries the last message's number
    report = 5,  ///< reply to finish, with the same number
    leave = 6,   ///< tells the server to exit; the number selects what runs next
    left = 7,    ///< reply to leave
};

namespace message_layout {
inline constexpr std::size_t kMagicAt = 0;
inline constexpr std::size_t kKindAt = 4;
inline constexpr std::size_t kNumber = 8;
inline constexpr std::size_t kFill = 16;
}  // namespace message_layout

inline constexpr std::uint32_t kMagic = 0x1317'ECB1;

// These two are out of line, since the compiler takes the loops of a program's main() for cold, and goes word by word.

[[gnu::noinline]] inline void fill_words(std::byte* words, std::size_t count, std::uint64_t number) {
    for (std::size_t i = 0; i < count; ++i) {
        std::memcpy(words + i * sizeof(number), &number, sizeof(number));
    }
}

[[gnu::noinline]] inline bool are_words_equal(const std::byte* words, std::size_t count, std::uint64_t number) {
    std::uint64_t differs = 0;
    for (std::size_t i = 0; i < count; ++i) {
        std::uint64_t word = 0;
        std::memcpy(&word, words + i * sizeof(word), sizeof(word));
        differs |= word ^ number;
    }
    return differs == 0;
}

/// Of the last, partial word. A call of the C library for so little would be a cache miss of a rare message.
inline std::byte tail_byte(std::uint64_t number, std::size_t at) {
    return static_cast<std::byte>(number >> (at % sizeof(number) * 8));
}

inline void write_message(std::byte* message, std::uint32_t bytes, MessageKind kind, std::uint64_t number) {
    using namespace message_layout;
    const std::uint64_t head = kMagic | std::uint64_t{static_cast<std::uint8_t>(kind)} << 32U;
    std::memcpy(message, &head, sizeof(head));
    std::memcpy(message + kNumber, &number, sizeof(number));
    const std::size_t words = (bytes - kFill) / sizeof(number);
    fill_words(message + kFill, words, number);
    for (std::size_t at = kFill + words * sizeof(number); at < bytes; ++at) {
        message[at] = tail_byte(number, at);
    }
}

inline MessageKind kind_of(const std::byte* message, std::uint32_t bytes) {
    using namespace message_layout;
    std::uint32_t magic = 0;
    if (bytes >= kMessageBytesMin) {
        std::memcpy(&magic, message + kMagicAt, sizeof(magic));
    }
    return magic == kMagic ? static_cast<MessageKind>(message[kKindAt]) : MessageKind::none;
}

/// Reads the whole message. Returns false if it is foreign, of another kind, or corrupt.
inline bool read_message(const std::byte* message, std::uint32_t bytes, MessageKind kind, std::uint64_t& number) {
    using namespace message_layout;
    if (kind_of(message, bytes) != kind) {
        return false;
    }
    std::memcpy(&number, message + kNumber, sizeof(number));
    const std::size_t words = (bytes - kFill) / sizeof(number);
    // The last 8 bytes include a partial word. With mixed sizes, the end of a loop over it would be mispredicted.
    std::uint64_t last = 0;
    std::memcpy(&last, message + bytes - sizeof(last), sizeof(last));
    return are_words_equal(message + kFill, words, number) &&
           last == std::rotr(number, static_cast<int>(bytes % sizeof(number) * 8));
}

}  // namespace bowline::bench
