#pragma once

// What travels in a measurement of tick to trade: an exchange's MoldUDP64 datagrams, and the orders that answer them.
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "bench/limit/message.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::bench {

inline constexpr std::uint32_t kTickBytes = 64;
inline constexpr std::uint32_t kOrderBytes = 64;
inline constexpr std::uint16_t kFeedPort = 26477;
inline constexpr std::uint8_t kTradedFeed = 0;   ///< only its ticks are answered
inline constexpr std::uint8_t kDeskFeeds = 101;  ///< including the traded one

enum class FeedLine : std::uint8_t { a, b };

/// Line A is in 239.255.76.0/24 and line B in 239.255.77.0/24, which have local scope (RFC 2365).
constexpr protocol::wire::Ipv4Address group_of(std::uint8_t feed, FeedLine line) {
    return {(line == FeedLine::a ? 0xEFFF'4C01U : 0xEFFF'4D01U) + feed};
}

/// A datagram with one message.
struct Tick {
    std::uint8_t feed = kTradedFeed;
    std::uint64_t number = 0;  ///< within the feed, from 1
    bool wants_order = true;   ///< in the traded feed

    [[nodiscard]] MessageKind kind() const { return wants_order ? MessageKind::ping : MessageKind::flood; }
};

namespace tick_layout {
inline constexpr std::size_t kFeedAt = 9;  ///< the last byte of the session
inline constexpr std::size_t kNumberAt = 10;
inline constexpr std::size_t kCountAt = 18;
inline constexpr std::size_t kLengthAt = 20;
inline constexpr std::uint32_t kMessageAt = 22;
}  // namespace tick_layout

inline void write_tick(std::byte* datagram, Tick tick) {
    using namespace tick_layout;
    std::memset(datagram, 'S', kFeedAt);
    protocol::wire::store_u8(datagram + kFeedAt, tick.feed);
    protocol::wire::store_le64(datagram + kNumberAt, std::byteswap(tick.number));
    protocol::wire::store_be16(datagram + kCountAt, 1);
    protocol::wire::store_be16(datagram + kLengthAt, kTickBytes - kMessageAt);
    write_message(datagram + kMessageAt, kTickBytes - kMessageAt, tick.kind(), tick.number);
}

/// Verifies every byte of the message. Nullopt if it is foreign or damaged.
inline std::optional<Tick> read_tick(std::span<const std::byte> datagram) {
    using namespace tick_layout;
    if (datagram.size() != kTickBytes) {
        return std::nullopt;
    }
    Tick tick{.wants_order = kind_of(&datagram[kMessageAt], kTickBytes - kMessageAt) == MessageKind::ping};
    if (!read_message(&datagram[kMessageAt], kTickBytes - kMessageAt, tick.kind(), tick.number)) {
        return std::nullopt;
    }
    tick.feed = protocol::wire::load_u8(&datagram[kFeedAt]);
    return tick.feed < kDeskFeeds ? std::optional(tick) : std::nullopt;
}

inline void write_order(std::byte* order, Tick tick) {
    write_message(order, kOrderBytes, MessageKind::pong, tick.number);
}

/// Returns the number of the order's tick, or 0 if the order is foreign or damaged.
inline std::uint64_t read_order(std::span<const std::byte> order) {
    std::uint64_t number = 0;
    return order.size() == kOrderBytes && read_message(order.data(), kOrderBytes, MessageKind::pong, number) ? number
                                                                                                             : 0;
}

}  // namespace bowline::bench
