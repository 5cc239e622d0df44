#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "dataplane/ingest/datagram.hpp"

namespace bowline::dataplane::ingest {

/// Recognizes the copies of datagrams that have no number, by their bytes.
///
/// Thread: one. Pure; allocates only in the constructor.
class UnsequencedFilter {
public:
    /// Whether no other line has brought it.
    [[nodiscard]] bool admit(const Datagram& datagram) {
        const std::uint64_t hash = std::hash<std::string_view>()(
            {static_cast<const char*>(static_cast<const void*>(datagram.bytes.data())), datagram.bytes.size()});
        Seen& seen = seen_[hash % seen_.size()];
        if (seen.hash == hash && seen.line != datagram.line) {
            return false;
        }
        seen = {hash, datagram.line};
        return true;
    }

private:
    struct Seen {
        std::uint64_t hash = 0;
        std::uint16_t line = 0;
    };

    std::vector<Seen> seen_ = std::vector<Seen>(4096);
};

}  // namespace bowline::dataplane::ingest
