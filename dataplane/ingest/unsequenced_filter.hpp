#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

/// Recognizes the copies of datagrams that have no number, by their bytes. An exchange may send the same bytes again,
/// so a datagram that was admitted stands for only one on each other line.
///
/// A source can bring its copy at any time. So with sources, the times of arrival are compared, and a datagram counts
/// as a copy if the one that it may repeat has been forgotten.
///
/// Thread: one. Pure; allocates only in the constructor.
class UnsequencedFilter {
public:
    /// One that an earlier process has published.
    struct Journaled {
        std::uint64_t hash = 0;
        std::int64_t stamp_ns = 0;
    };

    /// The first `sources` lines are sources.
    explicit UnsequencedFilter(std::size_t sources)
        : others_until_ns_(sources, -1), forgotten_ns_(sources * kBuckets, -1) {}

    [[nodiscard]] static std::uint64_t hash_of(std::span<const std::byte> bytes) {
        return std::hash<std::string_view>()(
            {static_cast<const char*>(static_cast<const void*>(bytes.data())), bytes.size()});
    }
    /// Before any datagram. `journaled` has all that arrived from `from_ns` on, in order. No stamp is negative.
    void resume(std::span<const Journaled> journaled, std::int64_t from_ns) {
        known_from_ns_ = from_ns;
        for (const Journaled& it : journaled) {
            if (!protocol::mutated("ingest_unsequenced_after_resume")) {
                remember({it.hash, 0, it.stamp_ns, kClockSkewMax});
            }
        }
    }
    /// False for a copy.
    [[nodiscard]] bool admit(const Datagram& datagram) {
        const std::uint64_t hash = hash_of(datagram.bytes);
        const std::int64_t ns = sources() != 0 ? std::max<std::int64_t>(datagram.stamp_ns, 0) : datagram.at.ns();
        const bool is_forgotten = may_be_forgotten(datagram.line, hash, ns);
        Seen* found = nullptr;
        for (Seen& seen : buckets_[hash % kBuckets]) {
            const std::int64_t apart_ns = sources() != 0 ? std::abs(ns - seen.ns) : ns - seen.ns;
            if (seen.hash == hash && (seen.lines & bit_of(datagram.line)) == 0 && apart_ns < seen.within.ns() &&
                (!is_forgotten || ns - apart_ns > forgotten_ns(datagram.line, hash)) &&
                (found == nullptr || (sources() != 0 && apart_ns < std::abs(ns - found->ns)))) {
                found = &seen;
            }
        }
        if (found != nullptr) {
            found->lines |= bit_of(datagram.line);
        } else if (!is_forgotten) {
            remember({hash, bit_of(datagram.line), ns, kRememberFor});
        }
        return found == nullptr && !is_forgotten;
    }

private:
    struct Seen {
        std::uint64_t hash = 0;
        std::uint64_t lines = UINT64_MAX;  ///< a bit for each that has brought it
        std::int64_t ns = 0;
        protocol::Duration within = {};  ///< how far from that a copy may be
    };
    using Bucket = std::array<Seen, 16>;  ///< the oldest first

    static constexpr std::size_t kBuckets = 256;
    /// Less than the minute after which Cboe repeats its instrument definitions.
    static constexpr protocol::Duration kRememberFor = protocol::Duration::s(30);

    [[nodiscard]] static std::uint64_t bit_of(std::size_t line) { return std::uint64_t{1} << (line % 64U); }
    [[nodiscard]] std::size_t sources() const { return others_until_ns_.size(); }
    [[nodiscard]] std::int64_t forgotten_ns(std::size_t source, std::uint64_t hash) const {
        return forgotten_ns_[source * kBuckets + hash % kBuckets];
    }
    [[nodiscard]] bool may_be_forgotten(std::size_t line, std::uint64_t hash, std::int64_t ns) const {
        if (line >= sources() || protocol::mutated("ingest_unsequenced_forgotten")) {
            return false;
        }
        const std::int64_t last_ns = forgotten_ns(line, hash);
        return ns < known_from_ns_ ||
               (last_ns >= 0 && ns - kClockSkewMax.ns() <= last_ns && ns <= others_until_ns_[line]);
    }
    void remember(const Seen& seen) {
        Bucket& bucket = buckets_[seen.hash % kBuckets];
        for (std::size_t source = 0; source != sources(); ++source) {
            if (std::int64_t& ns = forgotten_ns_[source * kBuckets + seen.hash % kBuckets];
                (bucket.front().lines & bit_of(source)) == 0) {
                ns = std::max(ns, bucket.front().ns);
            }
            if ((seen.lines & bit_of(source)) == 0) {
                others_until_ns_[source] = std::max(others_until_ns_[source], seen.ns);
            }
        }
        std::copy(bucket.begin() + 1, bucket.end(), bucket.begin());
        bucket.back() = seen;
    }

    std::vector<Bucket> buckets_ = std::vector<Bucket>(kBuckets);
    std::vector<std::int64_t> others_until_ns_;  ///< by source: the latest that was admitted from elsewhere
    std::vector<std::int64_t> forgotten_ns_;  ///< by source and bucket: the latest that went before it had brought it
    std::int64_t known_from_ns_ = 0;
};

}  // namespace bowline::dataplane::ingest
