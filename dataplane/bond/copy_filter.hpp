#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataplane/bond/settings.hpp"

namespace bowline::dataplane::bond {

/// Pairs each datagram with its copy from the other member, so that only the first of the two passes. Equal datagrams
/// are counted, so a feed may repeat itself. A copy passes too if it comes about two seconds late, or a few thousand
/// datagrams.
///
/// Thread: any, since the members may give the copies to different workers. Allocates only in the constructor.
class CopyFilter {
public:
    /// `hash` is of all that the copies have in common.
    [[nodiscard]] bool admit(std::uint64_t hash, Member from, std::uint32_t now_ms) {
        Bucket& bucket = buckets_[hash % kBuckets];
        const std::uint64_t tick = now_ms / kTickMs & kFieldMask;
        for (;;) {
            const Found found = find(bucket, hash, tick);
            const bool is_copy = found.is_match && (found.word >> kMemberAt & 1U) != from;
            const std::uint64_t count = found.is_match ? found.word & kCountMax : 0;
            const std::uint64_t word = is_copy ? found.word - 1
                                               : hash >> kHashAt << kHashAt | tick << kTickAt |
                                                     std::uint64_t{from} << kMemberAt |
                                                     (count == kCountMax ? count : count + 1);
            if (std::uint64_t seen = found.word;
                bucket.words[found.at].compare_exchange_strong(seen, word, std::memory_order_relaxed)) {
                return !is_copy;
            }
        }
    }

private:
    // A word holds how many datagrams await their copy, the member that brought them, when, and most of their hash.
    static constexpr std::uint64_t kCountMax = 511;
    static constexpr unsigned kMemberAt = 9;
    static constexpr unsigned kTickAt = 10;
    static constexpr unsigned kHashAt = 18;
    static constexpr std::uint64_t kFieldMask = 255;
    static constexpr std::uint32_t kTickMs = 256;
    static constexpr std::uint64_t kAgeMax = 9;
    static constexpr std::size_t kBuckets = 4096;

    struct alignas(64) Bucket {
        std::array<std::atomic<std::uint64_t>, 8> words{};
    };
    struct Found {
        std::size_t at = 0;
        std::uint64_t word = 0;
        bool is_match = false;
    };

    /// The datagram's word, or else a free one, or else the oldest.
    [[nodiscard]] static Found find(Bucket& bucket, std::uint64_t hash, std::uint64_t tick) {
        Found oldest;
        std::uint64_t oldest_age = 0;
        for (std::size_t at = 0; at < bucket.words.size(); ++at) {
            const std::uint64_t word = bucket.words[at].load(std::memory_order_relaxed);
            // Another worker's clock may be a tick ahead.
            const std::uint64_t age =
                (word & kCountMax) == 0 ? kFieldMask : (tick + 1 - (word >> kTickAt)) & kFieldMask;
            if (word >> kHashAt == hash >> kHashAt && (word & kCountMax) != 0) {
                return {at, word, age <= kAgeMax};
            }
            if (at == 0 || age > oldest_age) {
                oldest = {at, word, false};
                oldest_age = age;
            }
        }
        return oldest;
    }

    std::vector<Bucket> buckets_ = std::vector<Bucket>(kBuckets);
};

}  // namespace bowline::dataplane::bond
