#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "bowline/result.hpp"
#include "tools/cli/command_line.hpp"
#include "tools/session/deadline.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/ingest_tally.hpp"
#include "tools/traffic/publication.hpp"

namespace bowline::tools {

/// The options of `pub --replay`.
struct PlaybackOptions {
    bool is_wanted = false;
    std::string folder;
    double speed = 1;  ///< 0: as fast as the topics accept
    Duration gap_max;  ///< zero: no limit
    std::uint64_t from_number = 0;
    std::optional<std::chrono::system_clock::time_point> from_time;
    std::string into;  ///< the topic that gets all messages; empty: each its own
};

/// Adds --replay, which it returns, and --speed, --gap-max, --from and --into.
Option bind_playback(Command& command, PlaybackOptions& options);

/// Publishes again what a journal held when it was opened: each log under its topic's name, with its keys, and all in
/// the order of a MergedJournalReader, at their original pace.
///
/// Thread: the engine's. The options outlive it.
class Playback {
public:
    /// Reads the logs once, to find out what each topic needs.
    /// Errors: a bad pattern; no log matches it; one is unreadable.
    static Result<Playback> open(const PlaybackOptions& options, const std::string& pattern, const Deadline& deadline);

    /// Each once, however many publishers it has had.
    [[nodiscard]] const std::vector<TopicNeeds>& topics() const { return topics_; }
    /// `publication` has some of those, from `first_topic` on. Returns the bytes of each. Gaps are told on standard
    /// error, and passed on to the subscribers.
    Result<std::vector<std::uint64_t>> play(Publication& publication, std::size_t first_topic, bool json);
    /// Fails if there was a gap, or if an ingest has failed. Warns if subscribers were not told of an ingest's gap.
    [[nodiscard]] Result<void> verdict(bool json) const;

private:
    explicit Playback(const PlaybackOptions& options) : options_(&options) {}

    /// A reader that stands at --from.
    [[nodiscard]] Result<MergedJournalReader> open_reader(std::vector<JournalLog> logs) const;
    /// Adds to the needs of the last topic. Lowers `log.newest` to the last message that it could read.
    Result<void> measure(JournalLog& log, const Deadline& deadline);
    /// The place in topics() of the topic on which `log` is replayed.
    [[nodiscard]] std::size_t topic_of(const JournalLog& log) const;
    Result<void> send(Publication& publication, const Publisher& publisher, const JournalBatch& batch,
                      std::size_t index, Publication::Clock::time_point due, bool json);
    void report_gap(const JournalLog& log, const JournalEntry& gap, bool json);

    const PlaybackOptions* options_;
    std::vector<TopicNeeds> topics_;  // sorted by name
    std::vector<JournalLog> logs_;
    std::unordered_set<std::uint64_t> keys_;  // of the last topic, while the logs are measured
    std::unordered_set<std::string> topics_out_of_keys_;
    std::uint64_t missed_ = 0;
    std::vector<Event> ingest_events_;  // of the next message
    IngestTally ingests_;
    std::uint64_t untold_ = 0;  // gaps and overlaps of feeds that were submitted
};

}  // namespace bowline::tools
