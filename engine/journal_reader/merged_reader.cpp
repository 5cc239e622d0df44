// MergedJournalReader: a tournament of the next item of each topic.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "bowline/topic.hpp"
#include "engine/errors.hpp"
#include "engine/journal_reader/batch_builder.hpp"
#include "engine/journal_reader/ingest_events.hpp"
#include "engine/journal_reader/logs.hpp"
#include "engine/journal_reader/merge_track.hpp"
#include "engine/journal_reader/tournament.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "journal/listing.hpp"
#include "journal/posix_disk.hpp"
#include "journal/reader.hpp"
#include "os/memory_limit.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline {

namespace {

constexpr std::size_t kMergeFilesMax = 64;
/// How much all tracks together read ahead, and the bounds for one track.
constexpr std::size_t kMergeAheadBytes = std::size_t{192} << 20U;
constexpr std::size_t kMergeWindowBytesMin = std::size_t{12} << 10U;
constexpr std::size_t kMergeWindowBytesMax = std::size_t{2} << 20U;

Error moved_merge_error() { return {Error::Kind::misuse, "this MergedJournalReader has been moved from"}; }

}  // namespace

struct detail::MergedReaderState {
    using Track = engine::journal_reader::MergeTrack;

    [[gnu::cold]] Result<void> open(std::vector<JournalLog> given);

    [[nodiscard]] bool continues_topic(std::size_t index) const {
        return index > 0 && index < logs.size() && logs[index].topic == logs[index - 1].topic &&
               logs[index].publisher == logs[index - 1].publisher;
    }

    /// After the tracks have moved. Only the first call needs memory.
    void restart() {
        turns.reset(tracks.size());
        ingest_events.on_moved();
        unplaced.clear();
        for (std::uint32_t index = 0; index < tracks.size(); ++index) {
            if (!continues_topic(index)) {
                unplaced.push_back(index);
            }
        }
    }

    /// Moves a track over the messages of its window that have other keys. Returns whether it has an item left.
    bool skip_unwanted(Track& track) const {
        if (keys) {
            track.skip_other_keys(*keys);
        }
        return track.has_item();
    }

    /// Reads until each topic is in `turns` or has ended.
    [[gnu::noinline]] Result<void> place_all() {
        while (!unplaced.empty()) {
            std::uint32_t& index = unplaced.back();
            Track& track = tracks[index];
            if (skip_unwanted(track)) {
                turns.enter(index, track.time_ns());
                unplaced.pop_back();
                continue;
            }
            if (const journal::Outcome<void> filled = track.fill(scratch); !filled) {
                return engine::system_error(filled.fault().message);
            }
            if (!track.has_item() && track.take_failure() && ingest_events.on_failure()) {
                track.add_failure();
            }
            if (!track.has_item() && !continues_topic(++index)) {
                unplaced.pop_back();
            }
        }
        return {};
    }

    /// Takes the item of the winner. Its bytes stay valid until place_all().
    void pop(std::uint32_t index, Track& track) {
        track.pop();
        ingest_events.on_moved();
        if (skip_unwanted(track)) [[likely]] {
            turns.enter(index, track.time_ns());
        } else {
            unplace(index);
        }
    }

    [[gnu::noinline]] void unplace(std::uint32_t index) {
        turns.withdraw(index);
        unplaced.push_back(index);
    }

    /// Needs all topics to be placed.
    [[gnu::always_inline, gnu::flatten]] Result<JournalEntry> take_entry() {
        Result<JournalEntry> entry = engine::journal_reader::kEmptyEntry;
        if (!turns.is_empty()) {
            const std::uint32_t index = turns.winner();
            Track& track = tracks[index];
            track.describe(*entry);
            entry->log_index = index;
            if (track.record() != nullptr && ingest_events.is_due(track.record())) {
                ingest_events.take(track.record(), *entry);
            } else {
                pop(index, track);
            }
        }
        return entry;
    }

    /// After a failure the batch has the messages before it.
    [[gnu::flatten]] Result<void> fill_batch() try {
        while (!builder.is_full()) {
            if (!unplaced.empty()) {
                BOWLINE_TRY(place_all());
            }
            const std::uint32_t index = turns.winner();
            const std::byte* const record = turns.is_empty() ? nullptr : tracks[index].record();
            if (record == nullptr || ingest_events.is_due(record)) {
                break;
            }
            Track& track = tracks[index];
            if (!builder.add(record, track.number(), track.time_ns(), index)) {
                return os::no_memory();
            }
            pop(index, track);
        }
        return {};
    } catch (const std::bad_alloc&) {
        return os::no_memory();
    }

    const std::shared_ptr<journal::Disk> kept_disk = engine::callers_disk();
    journal::Disk& disk = *kept_disk;
    std::vector<JournalLog> logs;
    std::vector<Track> tracks;                       ///< one for each of `logs`
    std::optional<std::vector<std::uint64_t>> keys;  ///< sorted
    engine::journal_reader::Tournament turns;        ///< the tracks are sorted by name, which breaks a tie
    std::vector<std::uint32_t> unplaced;             ///< the tracks that must read before their turn is known
    std::vector<std::byte> scratch;
    engine::journal_reader::BatchBuilder builder;
    engine::journal_reader::IngestEvents ingest_events;
};

Result<void> detail::MergedReaderState::open(std::vector<JournalLog> given) {
    namespace reading = engine::journal_reader;
    std::vector<std::unique_ptr<journal::Reader>> readers;
    std::set<std::string> paths;
    std::uint64_t latest_ns = 0;
    for (JournalLog& log : given) {
        BOWLINE_TRY(reading::check_path(log.path));
        if (!paths.insert(log.path).second) {
            return engine::usage_error(
                fmt::format("the journal log '{}' is given twice: give it once", protocol::excerpt(log.path)));
        }
        if (log.epochs.empty()) {  // only its path is known
            const journal::Outcome<journal::LogInfo> info = journal::describe(disk, log.path);
            if (!info) {
                return reading::error_of(info.fault());
            }
            log = reading::log_of(*info);
        }
        journal::Outcome<std::unique_ptr<journal::Reader>> reader = journal::Reader::open(disk, log.path);
        if (!reader) {
            return reading::error_of(reader.fault());
        }
        const journal::Head& head = readers.emplace_back(*std::move(reader))->head();
        log.newest = std::min(log.newest, protocol::topics::kNumberLimit);
        latest_ns = std::max({latest_ns, static_cast<std::uint64_t>(log.newest_time.time_since_epoch().count()),
                              head.clock_steps.empty() ? 0 : head.clock_steps.back().to_ns});
    }
    std::vector<std::size_t> order(given.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::sort(order, {}, [&](std::size_t index) {
        const JournalLog& log = given[index];
        return std::tie(log.topic, log.publisher, readers[index]->head().created_ns, log.path);
    });
    logs.reserve(given.size());  // the tracks point into it
    for (const std::size_t index : order) {
        const Track::Budget budget{
            .window_bytes = std::clamp(kMergeAheadBytes / given.size(), kMergeWindowBytesMin, kMergeWindowBytesMax),
            // A track that is reading has up to three more files open.
            .keeps_file = tracks.size() + 4 < kMergeFilesMax,
            .latest_ns = latest_ns};
        tracks.emplace_back(logs.emplace_back(std::move(given[index])), std::move(readers[index]), budget);
    }
    unplaced.reserve(tracks.size());
    restart();
    return {};
}

namespace {

/// Apart from MergedJournalReader::next(), which then needs no stack for an error.
[[gnu::noinline]] Result<JournalEntry> read_and_take_entry(detail::MergedReaderState* state) {
    if (state == nullptr) {
        return moved_merge_error();
    }
    BOWLINE_TRY(state->place_all());
    return state->take_entry();
}

}  // namespace

MergedJournalReader::MergedJournalReader(std::unique_ptr<detail::MergedReaderState> state) : state_(std::move(state)) {}
MergedJournalReader::MergedJournalReader(MergedJournalReader&& other) noexcept = default;
MergedJournalReader& MergedJournalReader::operator=(MergedJournalReader&& other) noexcept = default;
MergedJournalReader::~MergedJournalReader() = default;

Result<MergedJournalReader> MergedJournalReader::open(const std::string& folder, std::string_view pattern,
                                                      const MergeOptions& options) try {
    BOWLINE_TRY(check_topic_pattern(pattern));
    Result<std::vector<JournalLog>> logs = list_journal(folder);
    BOWLINE_TRY(logs);
    for (const JournalLog& log : *logs) {
        if (log.state == JournalLog::State::unreadable) {  // not even its topic is known
            return engine::system_error(log.error);
        }
    }
    std::erase_if(*logs, [&](const JournalLog& log) { return !topic_matches(pattern, log.topic); });
    if (logs->empty()) {
        return engine::usage_error(
            fmt::format("the journal '{}' has no topic that matches '{}': `bowline journal list` shows its topics",
                        protocol::excerpt(folder), protocol::excerpt(pattern)));
    }
    return open(*std::move(logs), options);
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<MergedJournalReader> MergedJournalReader::open(std::vector<JournalLog> logs, const MergeOptions& options) try {
    auto state = std::make_unique<detail::MergedReaderState>();
    BOWLINE_TRY(state->open(std::move(logs)));
    state->keys = options.keys;
    if (state->keys) {
        std::ranges::sort(*state->keys);
    }
    return MergedJournalReader(std::move(state));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<JournalEntry> MergedJournalReader::next() try {
    if (state_ == nullptr || !state_->unplaced.empty()) [[unlikely]] {
        return read_and_take_entry(state_.get());
    }
    return state_->take_entry();
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<JournalBatch> MergedJournalReader::next_batch(std::size_t messages_max) try {
    if (state_ == nullptr || messages_max == 0) {
        return state_ == nullptr ? moved_merge_error() : engine::journal_reader::empty_batch_error();
    }
    state_->builder.begin(messages_max);
    const Result<void> filled = state_->fill_batch();
    if (!state_->builder.is_empty()) {
        return state_->builder.batch();  // the next call meets a failure again
    }
    BOWLINE_TRY(filled);
    return engine::journal_reader::BatchBuilder::batch_of(*state_->take_entry());
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> MergedJournalReader::seek(std::chrono::system_clock::time_point time) try {
    if (state_ == nullptr) {
        return moved_merge_error();
    }
    std::vector<std::uint64_t> numbers;
    for (engine::journal_reader::MergeTrack& track : state_->tracks) {
        const auto number = track.number_at(std::chrono::nanoseconds(time.time_since_epoch()).count());
        if (!number) {
            return engine::system_error(number.fault().message);
        }
        numbers.push_back(*number);
    }
    state_->restart();
    for (std::size_t index = 0; index < numbers.size(); ++index) {
        state_->tracks[index].seek(numbers[index]);
    }
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> MergedJournalReader::seek(std::uint64_t number) try {
    if (state_ == nullptr) {
        return moved_merge_error();
    }
    BOWLINE_TRY(engine::journal_reader::check_number(number));
    state_->restart();
    for (engine::journal_reader::MergeTrack& track : state_->tracks) {
        track.seek(number);
    }
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> MergedJournalReader::report_feed_events() try {
    if (state_ == nullptr) {
        return moved_merge_error();
    }
    state_->ingest_events.report_all();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> MergedJournalReader::report_ingest_events() try {
    if (state_ == nullptr) {
        return moved_merge_error();
    }
    state_->ingest_events.report();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

const std::vector<JournalLog>& MergedJournalReader::logs() const {
    static const std::vector<JournalLog> kNone;
    return state_ != nullptr ? state_->logs : kNone;
}

}  // namespace bowline
