#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "topics/replicas/epochs.hpp"
#include "topics/replicas/frames.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::topics::replicas {

/// Identifies a service's result (R43). A forced leader uses the numbers of causes again, but never in the same epoch.
struct ResultId {
    /// Whether `epoch` is a leader's.
    [[nodiscard]] bool is_exact() const { return epoch != history_of(epoch); }
    [[nodiscard]] std::uint64_t cause() const { return number / kNumbersPerCause; }
    bool operator==(const ResultId&) const = default;

    /// That of the leader which has put the cause in order. Only a replica of the input knows it. Another node gives
    /// the history in which it has read the cause, and one that does not know its input gives 0.
    std::uint64_t epoch = 0;
    std::uint64_t number = 0;  ///< see kNumbersPerCause
};

/// The last result that a service had sent when a snapshot was saved.
struct SentResult {
    bool operator==(const SentResult&) const = default;

    std::uint64_t service = 0;  ///< see Service::key()
    ResultId id = {};
    std::uint64_t history = 0;  ///< of the results' topic, in which it was committed. Only a later one can lack it
};

/// Stands for a service's input in frames, records and the summary. Each input has results of its own.
[[nodiscard]] constexpr std::uint64_t input_id(std::string_view topic) { return hash_of(topic) % kInputIdMax + 1; }

/// A record has its result's epoch in place of the run, which is otherwise odd. The name keeps two services' runs
/// apart.
[[nodiscard]] constexpr std::uint64_t run_for_epoch(std::string_view service, std::uint64_t epoch) {
    return (epoch ^ hash_of(service)) << 1U;
}
[[nodiscard]] constexpr std::uint64_t epoch_in_run(std::string_view service, std::uint64_t run) {
    return run % 2 == 0 ? (run ^ hash_of(service) << 1U) >> 1U : 0;
}

/// How far a topic has one service's results for one input: the last one of each of the latest epochs.
class LastResults {
public:
    static constexpr std::size_t kEpochsKept = 4;  ///< all that fits into `resume`
    static constexpr std::size_t kWords = 1 + 2 * kEpochsKept;

    /// The one that was added last comes last.
    [[nodiscard]] std::span<const ResultId> all() const { return std::span(last_).first(count_); }
    [[nodiscard]] std::uint64_t highest_epoch() const {
        std::uint64_t highest = forgotten_;
        for (const ResultId& it : all()) {
            highest = std::max(highest, it.epoch);
        }
        return highest;
    }
    /// Of exactly that epoch; 0: none.
    [[nodiscard]] std::uint64_t last_in(std::uint64_t epoch) const {
        const std::span<const ResultId> kept = all();
        const auto found = std::ranges::find(kept, epoch, &ResultId::epoch);
        return found != kept.end() ? found->number : 0;
    }
    /// A result of that epoch is certain to be new only if its number is above this.
    [[nodiscard]] std::uint64_t new_above(std::uint64_t epoch) const;

    void add(ResultId result);
    /// The topic may have had any results in the epochs up to that one.
    void forget_up_to(std::uint64_t epoch) { forgotten_ = std::max(forgotten_, epoch); }

    [[nodiscard]] std::array<std::uint64_t, kWords> words() const;
    /// Calls `next_word` kWords times.
    template <typename NextWord>
    [[nodiscard]] static LastResults read(const NextWord& next_word) {
        LastResults results;
        results.forgotten_ = next_word();
        for (std::size_t left = kEpochsKept; left != 0; --left) {
            if (const ResultId it{next_word(), next_word()}; it.number != 0) {
                results.last_[results.count_++] = it;
            }
        }
        return results;
    }

private:
    void put(ResultId result);

    std::array<ResultId, kEpochsKept> last_ = {};
    std::size_t count_ = 0;
    std::uint64_t forgotten_ = 0;
};

}  // namespace bowline::topics::replicas
