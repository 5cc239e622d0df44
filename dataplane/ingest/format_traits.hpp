#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/format.hpp"
#include "protocol/wire/bytes.hpp"

/// What helps to tell one run of a format's numbers from the next. The usual datagram needs none of it. Pure; any
/// thread.
namespace bowline::dataplane::ingest {

/// When the exchange sent the datagram, by its own clock. 0 if the format does not say. Safe on any bytes.
[[nodiscard]] inline std::uint64_t sent_ns_of(const Format& format, std::span<const std::byte> datagram) {
    using protocol::wire::load_be32;
    using protocol::wire::load_le32;
    using protocol::wire::load_le64;
    constexpr std::uint64_t kSecond = 1'000'000'000;
    const std::byte* const at = datagram.data();
    switch (format.kind) {
        case Format::Kind::mdp3:
            return datagram.size() < 12 ? 0 : load_le64(at + 4);
        case Format::Kind::eobi:
            return datagram.size() < 32 ? 0 : load_le64(at + 24);
        case Format::Kind::iex_tp:
            return datagram.size() < 40 ? 0 : load_le64(at + 32);
        case Format::Kind::opra:
            return datagram.size() < 19 ? 0 : load_be32(at + 11) * kSecond + load_be32(at + 15);
        case Format::Kind::xdp:
            return datagram.size() < 16 ? 0 : load_le32(at + 8) * kSecond + load_le32(at + 12);
        default:
            return 0;
    }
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
