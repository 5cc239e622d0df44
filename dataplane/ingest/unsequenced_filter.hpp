#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "dataplane/ingest/datagram.hpp"

namespace bowline::dataplane::ingest {

/// Recognizes the copies of datagrams that have no number, by their bytes. An exchange may send the same bytes again,
/// so a datagram that was admitted stands for only one on each other line.
///
/// Thread: one. Pure; allocates only in the constructor.
class UnsequencedFilter {
public:
    /// False for a copy.
    [[nodiscard]] bool admit(const Datagram& datagram) {
        const std::uint64_t hash = std::hash<std::string_view>()(
            {static_cast<const char*>(static_cast<const void*>(datagram.bytes.data())), datagram.bytes.size()});
        const std::uint64_t line = std::uint64_t{1} << (datagram.line % 64U);
        Bucket& bucket = buckets_[hash % kBuckets];
        for (Seen& seen : bucket) {
            if (seen.hash == hash && (seen.lines & line) == 0 && datagram.at < seen.until) {
                seen.lines |= line;
                return false;
            }
        }
        std::copy(bucket.begin() + 1, bucket.end(), bucket.begin());
        bucket.back() = {hash, line, datagram.at + kRememberFor};
        return true;
    }

private:
    struct Seen {
        std::uint64_t hash = 0;
        std::uint64_t lines = 0;  ///< a bit for each that has brought it
        protocol::Time until;
    };
    using Bucket = std::array<Seen, 16>;  ///< the oldest first

    static constexpr std::size_t kBuckets = 256;
    /// Less than the minute after which Cboe repeats its instrument definitions.
    static constexpr protocol::Duration kRememberFor = protocol::Duration::s(30);

    std::vector<Bucket> buckets_ = std::vector<Bucket>(kBuckets);
};

}  // namespace bowline::dataplane::ingest
