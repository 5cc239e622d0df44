#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "bowline/result.hpp"
#include "tools/traffic/until.hpp"

namespace bowline::tools {

/// The options --from, --until and --last of `journal cat`.
struct JournalRange {
    std::uint64_t from_number = 0;  ///< 0: none
    std::optional<std::chrono::system_clock::time_point> from_time;
    Until until;
    std::uint64_t last = 0;  ///< 0: all
};

/// For a range that has selected nothing: a line that says which messages and which period the logs cover.
std::string describe_empty_range(std::span<const JournalLog> logs, const JournalRange& range);

/// Which entries of a reader lie in a JournalRange. A period ends where one that starts at that time begins, so periods
/// that follow each other have every message once.
class JournalBounds {
public:
    enum class Place : std::uint8_t { before, inside, behind };

    /// Moves the reader to the start.
    static Result<JournalBounds> seek(JournalReader& reader, const JournalRange& range);
    static Result<JournalBounds> seek(MergedJournalReader& reader, const JournalRange& range);

    /// For --last in a merge: counts the messages, for which `reader` is read to its end. Another reader then prints.
    Result<void> count_back(MergedJournalReader& reader, std::uint64_t last);

    /// Call it once for each entry but `end`. It cuts off the part of a gap that lies behind the end.
    Place place(JournalEntry& entry);
    /// For a reader that follows a journal log and has come to its end: whether it need not wait for message `next`.
    [[nodiscard]] bool is_over(std::uint64_t next) const;
    [[nodiscard]] bool are_all_passed() const;

private:
    /// In one journal log.
    struct End {
        std::uint64_t next = UINT64_MAX;  ///< the first number that is not wanted
        bool is_now = false;              ///< so the end of the log is wanted too
        bool is_passed = false;
    };

    static Result<End> find_end(const JournalLog& log, const Until& until);

    std::vector<End> ends_;
    std::optional<std::chrono::system_clock::time_point> until_;  // for messages that are written later
    std::uint64_t skipped_ = 0;                                   // messages before those of --last
};

}  // namespace bowline::tools
