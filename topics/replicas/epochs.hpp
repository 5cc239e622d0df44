#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "journal/log.hpp"
#include "topics/common/journal_link.hpp"

namespace bowline::topics::replicas {

using Epoch = topics::JournalLink::Epoch;
/// Rising by epoch and by first number. Only the last may be empty.
using Epochs = std::vector<Epoch>;

/// The low bits of a leader's epoch count the takeovers. The others name the *history*, in which a number has only ever
/// meant one committed message. Subscribers see the history as the topic's epoch.
inline constexpr std::uint64_t kEpochsPerHistory = std::uint64_t{1} << 16U;
[[nodiscard]] constexpr std::uint64_t history_of(std::uint64_t epoch) { return epoch - epoch % kEpochsPerHistory; }
/// The first epoch of a history that is later than `known`. It comes from the time of day, so that a topic that is
/// created again does not repeat an earlier one.
[[nodiscard]] std::uint64_t begin_history(std::uint64_t known, std::int64_t wall_ns);

/// The last message that a replica knows to be committed. Two logs that have a number in the same epoch agree up to it.
struct CommitPoint {
    std::uint64_t history = 0;
    std::uint64_t number = 0;  ///< 0: none
    std::uint64_t epoch = 0;   ///< to which that number belongs
};
/// Whether a log that ends before `end` has that message.
[[nodiscard]] bool contains(const Epochs& epochs, std::uint64_t end, const CommitPoint& point);

/// Whether the messages of that history up to `number` are part of the last of the `histories`.
[[nodiscard]] bool survives(const Epochs& histories, std::uint64_t history, std::uint64_t number);

/// Makes `next` the last epoch. Those that it replaces go.
void add_epoch(Epochs& epochs, Epoch next);
/// Of a journal, whose list also has the epochs that have been replaced.
[[nodiscard]] Epochs epochs_in(std::span<const journal::Epoch> stored);
/// The epoch to which `number` belongs. `epochs` is not empty.
[[nodiscard]] const Epoch& epoch_at(const Epochs& epochs, std::uint64_t number);
/// The first number at which a log that ends before `end` differs from the leader's; at most `end`.
[[nodiscard]] std::uint64_t first_difference(const Epochs& own, std::uint64_t end, const Epochs& leaders);
/// The epochs to begin, so that a log that agrees with the leader's below `from` goes on at `to`.
[[nodiscard]] Epochs steps_to(const Epochs& leaders, std::uint64_t from, std::uint64_t to);

}  // namespace bowline::topics::replicas
