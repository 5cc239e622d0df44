#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "protocol/named_enum.hpp"

/// The journal's files (docs/reference/JOURNAL_FORMAT.md). A folder holds logs; a log is one publisher's history
/// under one topic's name. Every range of numbers is [first, end), and every time is in nanoseconds since 1970.
namespace bowline::journal {

struct LogName {
    std::string topic;      ///< at most 255 bytes, of any value
    std::string publisher;  ///< the same
    bool operator==(const LogName&) const = default;
};

/// Stands for the publisher in a replica's log, which is the same on every node. No node can have this name.
inline constexpr const char* kReplicaPublisher = "replica log";

/// A stretch of a log within which a number has only ever meant one message.
struct Epoch {
    std::uint64_t id = 0;
    std::uint64_t first = 0;
    std::uint64_t segment = 0;  ///< the first that it has, or will have
    std::uint64_t serial = 0;   ///< grows from each epoch to the next
    bool operator==(const Epoch&) const = default;
};

/// The number from which on the messages of epoch `id` are not part of the log: the least `first` of all later epochs.
/// UINT64_MAX for the last one, and nothing for one that is not listed.
[[nodiscard]] std::optional<std::uint64_t> end_of_epoch(std::span<const Epoch> epochs, std::uint64_t id);
/// The epoch to which `number` belongs; the oldest, if it lies before all. `epochs` is not empty.
[[nodiscard]] const Epoch& epoch_of(std::span<const Epoch> epochs, std::uint64_t number);

// clang-format off
/// Why a log cannot give some numbers.
BOWLINE_NAMED_ENUM(GapCause, std::uint8_t,
    recorded,   ///< its writer never had them, or had no room
    retired,    ///< retention has removed them
    damaged,    ///< their bytes are not those that were written
    truncated,  ///< their segment is cut short
    missing,    ///< their segment is gone
    foreign,    ///< another file stands in their segment's place
)
// clang-format on
/// Whether something has happened to the files that no writer did.
[[nodiscard]] constexpr bool is_harm(GapCause cause) { return cause > GapCause::retired; }

struct Gap {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    GapCause cause = GapCause::recorded;
    std::string file = {};  ///< with is_harm(): the segment's path
    bool operator==(const Gap&) const = default;
};

}  // namespace bowline::journal
