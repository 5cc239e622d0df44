#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane::ingest {

/// Finds the line to which a datagram belongs. Pure; any thread.
class LineTable {
public:
    static constexpr std::uint16_t kAnySegment = 0xFFFF;
    static constexpr std::uint16_t kNoLine = 0xFFFF;

    struct Entry {
        protocol::wire::IpAddress ip;
        protocol::wire::IpAddress source;  ///< unspecified: any
        std::uint16_t port = 0;
        /// Tells lines with one address apart: their VLAN or 0, or the number of their interface.
        std::uint16_t segment = 0;
        std::uint16_t line = kNoLine;
    };

    explicit LineTable(std::span<const Entry> entries) : slots_(std::bit_ceil(2 * entries.size() + 1)) {
        for (const Entry& entry : entries) {
            std::size_t at = first_slot(key_of(entry.ip, entry.port, 0));
            while (slots_[at].line != kNoLine) {
                at = (at + 1) & mask_;
            }
            slots_[at] = {key_of(entry.ip, entry.port, entry.segment), entry.line,
                          entry.source == protocol::wire::IpAddress(), entry.ip, entry.source};
        }
    }

    /// kNoLine if there is none. `source()` returns the sender's address.
    template <typename Source>
    [[nodiscard]] std::uint16_t find(const protocol::wire::IpAddress& ip, std::uint16_t port, std::uint16_t segment,
                                     const Source& source, std::uint64_t ignored = 0) const {
        const std::uint64_t key = key_of(ip, port, segment);
        for (std::size_t at = first_slot(key);; at = (at + 1) & mask_) {
            const Slot& slot = slots_[at];
            if (((slot.key & ~ignored) == key && (!ip.is_v6() || slot.ip == ip) &&
                 (slot.takes_any_source || slot.source == source())) ||
                slot.line == kNoLine) [[likely]] {
                return slot.line;
            }
        }
    }
    /// The same, also for kAnySegment.
    [[nodiscard]] std::uint16_t find(const protocol::wire::IpAddress& ip, std::uint16_t port,
                                     const protocol::wire::IpAddress& source, std::uint16_t segment) const {
        const auto sender = [&] { return source; };
        return segment == kAnySegment ? find(ip, port, 0, sender, kSegmentBits) : find(ip, port, segment, sender);
    }

private:
    static constexpr std::uint64_t kSegmentBits = std::uint64_t{0x7FFF} << 49U;

    struct Slot {
        std::uint64_t key = 0;
        std::uint16_t line = kNoLine;
        bool takes_any_source = false;
        protocol::wire::IpAddress ip;
        protocol::wire::IpAddress source;
    };

    /// All that tells IPv4 lines apart, except for their source.
    [[nodiscard]] static std::uint64_t key_of(const protocol::wire::IpAddress& ip, std::uint16_t port,
                                              std::uint16_t segment) {
        return std::uint64_t{segment} << 49U | std::uint64_t{ip.is_v6() ? 1U : 0U} << 48U | std::uint64_t{port} << 32U |
               ip.words()[3];
    }
    /// The factor ends in zeros, so the segment does not count.
    [[nodiscard]] std::size_t first_slot(std::uint64_t key) const {
        return (key * 0x9E37'79B9'7F4B'0000U >> 51U) & mask_;
    }

    std::vector<Slot> slots_;
    std::size_t mask_ = slots_.size() - 1;
};

}  // namespace bowline::dataplane::ingest
