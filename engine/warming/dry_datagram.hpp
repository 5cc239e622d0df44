#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/format.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::engine {

/// The datagrams of a feed that exists only for dry runs. They are in MoldUDP64, unless the real feed is not
/// arbitrated.
class DryDatagram {
public:
    DryDatagram() {
        protocol::wire::store_be16(&bytes_[kCountAt], 1);
        protocol::wire::store_be16(&bytes_[kCountAt + 2], kBytes - kCountAt - 4);
    }

    [[nodiscard]] static dataplane::ingest::Format format_like(const dataplane::ingest::Format& real) {
        using Kind = dataplane::ingest::Format::Kind;
        return {.kind = real.kind == Kind::none ? Kind::none : Kind::moldudp64};
    }
    /// The one with the next number, until on_sent().
    [[nodiscard]] std::span<const std::byte> next() {
        protocol::wire::store_le64(&bytes_[kNumberAt], std::byteswap(number_));
        return bytes_;
    }
    void on_sent() { ++number_; }

private:
    static constexpr std::uint16_t kBytes = 64;
    static constexpr std::uint16_t kNumberAt = 10;
    static constexpr std::uint16_t kCountAt = 18;

    std::array<std::byte, kBytes> bytes_{};
    std::uint64_t number_ = std::uint64_t{1} << 32U;  ///< the lowest numbers of a feed take another way
};

}  // namespace bowline::engine
