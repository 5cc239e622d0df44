#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/format.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/bytes.hpp"

/// What is known about a format besides its numbers. It mostly helps to tell one run from the next. Pure; any thread.
namespace bowline::dataplane::ingest {

/// Where the 8 bytes of the send time end. SIZE_MAX if the format has none.
[[nodiscard]] inline std::size_t send_time_end(const Format& format) {
    switch (format.kind) {
        case Format::Kind::mdp3:
            return 12;
        case Format::Kind::eobi:
            return 32;
        case Format::Kind::iex_tp:
            return 40;
        case Format::Kind::opra:
            return 19;
        case Format::Kind::xdp:
            return 16;
        default:
            return SIZE_MAX;
    }
}

/// The nanoseconds in those bytes, which have been loaded as a little-endian word.
[[nodiscard]] inline std::uint64_t sent_ns_in(const Format& format, std::uint64_t word) {
    constexpr std::uint64_t kSecond = 1'000'000'000;
    if (format.kind == Format::Kind::opra) {
        word = std::byteswap(word);
        return (word >> 32U) * kSecond + (word & UINT32_MAX);
    }
    return format.kind == Format::Kind::xdp ? (word & UINT32_MAX) * kSecond + (word >> 32U) : word;
}

/// When the exchange sent the datagram, by its own clock. 0 if the format does not say. Safe on any bytes.
[[nodiscard]] inline std::uint64_t sent_ns_of(const Format& format, std::span<const std::byte> datagram) {
    const std::size_t end = send_time_end(format);
    return datagram.size() < end ? 0 : sent_ns_in(format, protocol::wire::load_le64(&datagram[end - 8]));
}

/// Whether the specification says that each run begins with 1 at the latest.
[[nodiscard]] inline bool counts_from_one(const Format& format) {
    return format.kind == Format::Kind::custom ? format.number.is_from_one : format.kind != Format::Kind::none;
}

/// Whether a heartbeat of its own ends each session.
[[nodiscard]] inline bool marks_its_ends(const Format& format) {
    return format.kind == Format::Kind::moldudp64 || format.kind == Format::Kind::memx ||
           format.kind == Format::Kind::miax;
}

/// Whether the heartbeat is such an end. Safe on any bytes.
[[nodiscard]] inline bool ends_session(const Format& format, std::span<const std::byte> heartbeat) {
    const auto has = [heartbeat](std::size_t at, int byte) {
        return at < heartbeat.size() && protocol::wire::load_u8(&heartbeat[at]) == byte;
    };
    return (format.kind == Format::Kind::moldudp64 && has(18, 0xFF) && has(19, 0xFF)) ||
           (format.kind == Format::Kind::memx && has(0, 1)) || (format.kind == Format::Kind::miax && has(10, 2));
}

/// After how long without a datagram the feed counts as silent. Some formats have a heartbeat each second, and others
/// only every 30 seconds.
[[nodiscard]] inline protocol::Duration silence_of(const Format& format) {
    const bool beats_often = marks_its_ends(format) || format.kind == Format::Kind::iex_tp ||
                             format.kind == Format::Kind::pitch || format.kind == Format::Kind::xdp;
    return protocol::Duration::s(beats_often ? 5 : 35);
}

/// Whether some channels repeat a snapshot for ever, and number each loop from 1.
[[nodiscard]] inline bool has_loops(const Format& format) { return format.kind == Format::Kind::mdp3; }

/// Whether the exchange gives each run a session that it does not use again.
[[nodiscard]] inline bool names_its_runs(const Format& format) {
    return format.kind == Format::Kind::moldudp64 || format.kind == Format::Kind::iex_tp ||
           format.kind == Format::Kind::memx;
}

/// What the number `next` looks like in a field that is too narrow for it. `next` itself if it fits.
[[nodiscard]] inline std::uint64_t wrapped(const Format& format, std::uint64_t next) {
    const bool is_custom = format.kind == Format::Kind::custom;
    if (is_custom ? format.number.width >= 8 : names_its_runs(format) || format.kind == Format::Kind::miax) {
        return next;
    }
    const std::uint64_t range = std::uint64_t{1} << (is_custom ? 8U * format.number.width : 32U);
    return next < range ? next : next - range + (is_custom && !format.number.is_from_one ? 0 : 1);
}

}  // namespace bowline::dataplane::ingest
