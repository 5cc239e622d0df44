#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/result.hpp"
#include "protocol/time.hpp"
#include "tools/command_line.hpp"
#include "tools/traffic/publication.hpp"

namespace bowline::tools {

/// The options of `pub --replay`.
struct PlaybackOptions {
    bool is_wanted = false;
    std::string folder;
    double speed = 1;            ///< 0: as fast as the topics accept
    protocol::Duration gap_max;  ///< zero: no limit
    std::uint64_t from_number = 0;
    std::optional<std::chrono::system_clock::time_point> from_time;
};

/// Adds --replay, which it returns, and --speed, --gap-max and --from.
Option bind_playback(Command& command, PlaybackOptions& options);

/// Publishes again what a journal held when it was opened: each log under its topic's name, with its keys, and all in
/// the order and at the pace in which the journal took them.
///
/// Thread: the engine's. The options outlive it.
class Playback {
public:
    /// Errors: a bad pattern; no log matches it; one is unreadable.
    static Result<Playback> open(const PlaybackOptions& options, const std::string& pattern);

    /// Each once, however many publishers it has had.
    [[nodiscard]] const std::vector<std::string>& topics() const { return topics_; }
    /// `publication` has those topics. Returns the bytes of each. Gaps are told on standard error.
    Result<std::vector<std::uint64_t>> play(Publication& publication, bool json);
    /// Fails if there was a gap.
    [[nodiscard]] Result<void> verdict() const;

private:
    struct Track {
        JournalReader reader;
        std::size_t topic = 0;
        JournalEntry next = {};  ///< a message, or the end
    };

    explicit Playback(const PlaybackOptions& options) : options_(&options) {}

    Result<void> add(const JournalLog& log);
    Result<void> advance(Track& track, bool json);

    const PlaybackOptions* options_;
    std::vector<std::string> topics_;
    std::vector<Track> tracks_;
    std::uint64_t missed_ = 0;
};

}  // namespace bowline::tools
