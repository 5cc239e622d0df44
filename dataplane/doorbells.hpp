#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "dataplane/control_messages.hpp"
#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane {

/// One bell per peer, signalling that there is work. Any number of threads ring; one thread answers. Bells are polled
/// and wake nobody. With more than 64 bells, a summary bit covers each 64, so idle peers cost the listener nothing: it
/// reads one word per 4,096 peers.
///
/// Writes made before ring() are visible to the thread that answers. A bell rung while it is being answered rings
/// again. All sides read the object itself, so it shares no cache line with its owner's fields.
class alignas(kCacheLine) Doorbells {
public:
    explicit Doorbells(std::size_t peers)
        : words_((peers + 63) / 64),
          summaries_((words_ + 63) / 64),
          bells_(std::make_unique<Word[]>(words_)),
          summary_(std::make_unique<Word[]>(summaries_ + (summaries_ == 1 ? 0 : 1))),
          top_(words_ == 1 ? bells_.get() : &summary_[summaries_ > 1 ? summaries_ : 0]) {
        top_->bits = summaries_ > 1 ? 1 : 0;
    }

    void ring(PeerIndex peer) {
        const std::uint64_t bell = std::uint64_t{1} << (peer % 64U);
        const std::size_t word = peer / 64U;
        // Ringing is idempotent, so a busy peer's bell costs one update. That update cannot be skipped: it publishes
        // the latest writes to the thread that clears the bell. Set the bell before the summary, so that a listener
        // that sees the summary also finds the bell.
        const bool has_rung = (set(bells_[word], bell) & bell) != 0;
        if (has_rung || words_ == 1) {
            return;
        }
        set(summary_[word / 64], std::uint64_t{1} << (word % 64));
    }

    /// Whether answer() may find a bell. Clears nothing.
    [[nodiscard]] bool may_have_rung() const { return top_->load() != 0; }

    /// True when only this peer's bell has rung. Clears nothing.
    [[nodiscard]] bool only(PeerIndex peer) const {
        const std::size_t word = peer / 64U;
        if (bells_[word].load() != std::uint64_t{1} << (peer % 64U)) {
            return false;
        }
        for (std::size_t s = 0; words_ > 1 && s < summaries_; ++s) {
            const std::uint64_t expected = s == word / 64 ? std::uint64_t{1} << (word % 64) : 0;
            if (summary_[s].load() != expected) {
                return false;
            }
        }
        return true;
    }

    /// Clears each bell that has rung, then calls `answer(peer)` for it. Returns the count.
    template <typename Answer>
    std::size_t answer(Answer&& answer) {
        if (words_ == 1) {
            return bells_[0].load() != 0 ? answer_word(0, answer) : 0;
        }
        std::size_t count = 0;
        for (std::size_t s = 0; s < summaries_; ++s) {
            if (summary_[s].load() == 0) {
                continue;
            }
            for (std::uint64_t words = take(summary_[s]); words != 0; words &= words - 1) {
                count += answer_word(s * 64 + static_cast<std::size_t>(std::countr_zero(words)), answer);
            }
        }
        return count;
    }

private:
    /// Written by both sides, so it needs its own cache line.
    struct alignas(kCacheLine) Word {
        [[nodiscard]] std::uint64_t load() { return std::atomic_ref(bits).load(std::memory_order_relaxed); }
        std::uint64_t bits = 0;
    };

    static std::uint64_t set(Word& word, std::uint64_t bit) {
        return std::atomic_ref(word.bits).fetch_or(bit, std::memory_order_acq_rel);
    }
    static std::uint64_t take(Word& word) { return std::atomic_ref(word.bits).exchange(0, std::memory_order_acq_rel); }

    template <typename Answer>
    std::size_t answer_word(std::size_t word, Answer& answer) {
        std::size_t count = 0;
        for (std::uint64_t bells = take(bells_[word]); bells != 0; bells &= bells - 1, ++count) {
            answer(static_cast<PeerIndex>(word * 64 + static_cast<std::size_t>(std::countr_zero(bells))));
        }
        return count;
    }

    std::size_t words_;
    std::size_t summaries_;
    std::unique_ptr<Word[]> bells_;
    std::unique_ptr<Word[]> summary_;
    Word* top_;  ///< the only word of bells, or else the only summary, or else a word that is never 0
};

}  // namespace bowline::dataplane
