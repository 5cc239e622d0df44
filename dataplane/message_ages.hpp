#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::dataplane {

/// How old the messages to one peer are, for `expire_after`, wherever they wait.
///
/// Messages have no timestamps. Instead the application leaves a mark with the time and the next number whenever an
/// eighth of the limit has passed. The messages of a mark expire together, so none leaves late, and none expires more
/// than an eighth early. Only the latest marks matter, so the writer never waits for the reader.
class MessageAges {
public:
    // — application —

    /// Call before offering message `number`.
    void stamp(protocol::Time now, std::uint64_t number, protocol::Duration limit) {
        const std::uint64_t count = count_.load(std::memory_order_relaxed);
        if (count != 0 && now - mark(count - 1).at < limit / kSlices) {
            return;
        }
        marks_[count % kMarks].at_ns.store(now.ns(), std::memory_order_release);
        marks_[count % kMarks].first.store(number, std::memory_order_release);
        count_.store(count + 1, std::memory_order_release);
    }

    // — worker —

    /// Whether the messages from `first` on all have the latest mark, and none of them has expired.
    [[nodiscard]] bool are_new(protocol::Time now, std::uint64_t first, protocol::Duration limit) const {
        const std::uint64_t count = count_.load(std::memory_order_acquire);
        const Mark it = mark(count - 1);
        return expired < first && it.first <= first && now - it.at < limit &&
               count_.load(std::memory_order_acquire) == count;
    }

    struct Verdict {
        std::uint64_t expired = 0;                      ///< the last message that has; 0: none
        protocol::Time next = protocol::Time::never();  ///< when more will
    };
    /// Judges the messages from `first` to `last`, which were stamped before the call.
    [[nodiscard]] Verdict judge(protocol::Time now, std::uint64_t first, std::uint64_t last,
                                protocol::Duration limit) const {
        for (;;) {
            const std::uint64_t count = count_.load(std::memory_order_acquire);
            Verdict verdict;
            std::uint64_t end = last;  // of the mark's messages
            for (std::uint64_t back = 1; back <= std::min(count, kMarksRead) && first <= end; ++back) {
                const Mark it = mark(count - back);
                if (it.at + limit <= now) {
                    verdict.expired = end;
                    break;
                }
                verdict.next = it.at + limit;
                end = std::min(end, it.first - 1);
            }
            if (count_.load(std::memory_order_acquire) - count < kMarks - kMarksRead) {
                return verdict;  // nothing was overwritten meanwhile
            }
        }
    }

    std::uint64_t expired = 0;   ///< the worker's: every message up to this one that has not left is withdrawn
    std::uint64_t reported = 0;  ///< the worker's: the same, and its event is in the ring

private:
    static constexpr std::int64_t kSlices = 8;
    static constexpr std::uint64_t kMarks = 16;
    static constexpr std::uint64_t kMarksRead = 12;  ///< more than kSlices, so the oldest of them has expired

    struct Mark {
        protocol::Time at;
        std::uint64_t first;
    };
    struct SharedMark {
        std::atomic<std::int64_t> at_ns{0};
        std::atomic<std::uint64_t> first{0};
    };
    [[nodiscard]] Mark mark(std::uint64_t index) const {
        const SharedMark& shared = marks_[index % kMarks];
        return {protocol::Time::at_ns(shared.at_ns.load(std::memory_order_acquire)),
                shared.first.load(std::memory_order_acquire)};
    }

    std::atomic<std::uint64_t> count_{0};
    std::array<SharedMark, kMarks> marks_{};
};

}  // namespace bowline::dataplane
