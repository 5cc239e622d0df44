#include "tools/traffic/playback.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"
#include "tools/journal/commands.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/disk_thread.hpp"
#include "tools/session/session.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/ingest_tally.hpp"
#include "tools/traffic/replay_pace.hpp"
#include "tools/traffic/time_text.hpp"
#include "tools/traffic/topic_limits.hpp"
#include "tools/traffic/until.hpp"

namespace bowline::tools {

namespace {

/// So many messages are read between two looks at the clock and at signals.
constexpr std::size_t kPlaybackBatchMessages = 1024;

}  // namespace

Option bind_playback(Command& command, PlaybackOptions& options) {
    const auto take_folder = [&options](const std::string& text) {
        options.is_wanted = true;
        options.folder = text;
        return text.empty() ? "must name a folder" : std::string();
    };
    const auto take_from = [&options](const std::string& text) {
        options.from_number = parse_count(text).value_or(0);
        options.from_time = parse_time(text);
        return same_word(text, "first") || options.from_number != 0 || options.from_time
                   ? std::string()
                   : fmt::format("must be first, a message's number, or a time {}", kTimeExamples);
    };
    const Option replay = command
                              .add_option_function("--replay", take_folder,
                                                   "publish the messages of this journal instead of standard input")
                              .type_name("DIR");
    add_speed(command, options.speed, "speed relative to the original timing; max: as fast as possible").needs(replay);
    add_duration(command, "--gap-max", options.gap_max,
                 "shorten longer pauses between messages to this; 0: keep all pauses")
        .needs(replay);
    command.add_option_function("--from", take_from, "where in the journal to start")
        .check(warning_of_missing_colon("--from"))
        .type_name("first|NUMBER|TIME")
        .default_str("first")
        .needs(replay);
    const auto take_into = [&options](const std::string& text) {
        options.into = text;
        const Result<void> valid = check_topic_name(text);
        return valid ? std::string() : valid.error().message;
    };
    command
        .add_option_function("--into", take_into,
                             "publish all messages on this one topic, so that subscribers get them in the same order")
        .type_name("TOPIC")
        .needs(replay);
    return replay;
}

Result<Playback> Playback::open(const PlaybackOptions& options, const std::string& pattern, const Deadline& deadline) {
    if (const Result<void> valid = check_topic_pattern(pattern); !valid) {
        return valid.error();
    }
    const Result<std::vector<JournalLog>> logs = list_journal_folder(options.folder);
    if (!logs) {
        return logs.error();
    }
    Playback playback(options);
    std::uint64_t newest = 0;
    for (const JournalLog& log : *logs) {
        // Of one that cannot be read, not even the name may be known.
        if (!log.topic.empty() && !topic_matches(pattern, log.topic)) {
            continue;
        }
        if (!log.error.empty()) {
            return system_error(log.error);
        }
        const std::string& name = options.into.empty() ? log.topic : options.into;
        if (playback.topics_.empty() || playback.topics_.back().name != name) {
            playback.topics_.push_back({.name = name});
            playback.keys_.clear();
        }
        if (const Result<void> measured = playback.measure(playback.logs_.emplace_back(log), deadline); !measured) {
            return measured.error();
        }
        newest = std::max(newest, log.newest);
    }
    if (playback.logs_.empty()) {
        return system_error(fmt::format("--replay {}: no topic there matches '{}'; `bowline journal list` shows them",
                                        printable(options.folder), pattern));
    }
    if (options.from_number > newest + 1) {
        return system_error(fmt::format("--from {}: the journal ends with message {}", options.from_number, newest));
    }
    return playback;
}

Result<MergedJournalReader> Playback::open_reader(std::vector<JournalLog> logs) const {
    Result<MergedJournalReader> reader = MergedJournalReader::open(std::move(logs));
    if (!reader) {
        return reader;
    }
    if (const Result<void> asked = reader->report_feed_events(); !asked) {
        return asked.error();
    }
    const Result<void> placed = options_->from_time          ? reader->seek(*options_->from_time)
                                : options_->from_number != 0 ? reader->seek(options_->from_number)
                                                             : Result<void>();
    return placed ? std::move(reader) : placed.error();
}

Result<void> Playback::measure(JournalLog& log, const Deadline& deadline) {
    Result<MergedJournalReader> reader = open_reader({log});
    if (!reader) {
        return reader.error();
    }
    TopicNeeds& needs = topics_.back();
    for (std::uint64_t last = 0;;) {
        if (Result<void> well = stop_requested() ? interrupted_error("while reading the journal") : deadline.check();
            !well) {
            return well;
        }
        const Result<JournalBatch> batch = reader->next_batch(kPlaybackBatchMessages);
        if (!batch) {  // the replay publishes the messages before the fault, and then reports it
            return last != 0 ? Result<void>() : batch.error();
        }
        if (batch->entry.kind == JournalEntry::Kind::end || batch->entry.kind == JournalEntry::Kind::rewound) {
            log.newest = last;
            return {};
        }
        if (ingest_event_of(batch->entry)) {
            needs.has_ingest_events = needs.has_ingest_events || batch->entry.kind != JournalEntry::Kind::ingest_failed;
            continue;
        }
        last = batch->size() != 0 ? batch->numbers.back() : batch->entry.last;
        for (std::size_t i = 0; i < batch->size(); ++i) {
            const std::size_t bytes = batch->payload(i).size();
            const bool retires_key = (batch->flags[i] & JournalBatch::kRetiresKey) != 0;
            needs.message_bytes = std::max(needs.message_bytes, bytes + (retires_key ? kRetirementBytes : 0));
            if ((batch->flags[i] & JournalBatch::kHasKey) != 0) {
                needs.keyed_message_bytes = std::max(needs.keyed_message_bytes, bytes);
                needs.keys += needs.keys < kTopicKeysMax && keys_.insert(batch->keys[i]).second ? 1U : 0U;
            }
        }
    }
}

std::size_t Playback::topic_of(const JournalLog& log) const {
    const std::string& name = options_->into.empty() ? log.topic : options_->into;
    return static_cast<std::size_t>(std::ranges::lower_bound(topics_, name, {}, &TopicNeeds::name) - topics_.begin());
}

void Playback::report_gap(const JournalLog& log, const JournalEntry& gap, bool json) {
    missed_ += gap.last - gap.number + 1;
    const JsonObject line = {{"event", "topic_gap"}, {"publisher", log.publisher}, {"topic", log.topic},
                             {"first", gap.number},  {"last", gap.last},           {"cause", to_string(gap.cause)}};
    say("{}\n", json ? line.as_event() : "gap: " + journal_gap_text(log, gap));
}

Result<void> Playback::send(Publication& publication, const Publisher& publisher, const JournalBatch& batch,
                            std::size_t index, Publication::Clock::time_point due, bool json) {
    const auto key =
        (batch.flags[index] & JournalBatch::kHasKey) != 0 ? std::optional(batch.keys[index]) : std::nullopt;
    Result<SendStatus> sent =
        publication.send_at(due, publisher, key, batch.payload(index), std::exchange(ingest_events_, {}),
                            (batch.flags[index] & JournalBatch::kRetiresKey) != 0);
    // Several publishers, or several runs of one, can together have used more keys than a topic may have.
    if (sent && *sent == SendStatus::too_many_keys) {
        if (topics_out_of_keys_.emplace(publisher.name()).second) {
            const JsonObject line = {{"event", "too_many_keys"}, {"topic", publisher.name()}};
            say("{}\n",
                json ? line.as_event()
                     : fmt::format(
                           "'{}' has too many message keys: messages with further keys are replayed without them",
                           publisher.name()));
        }
        sent = publication.send_at(due, publisher, std::nullopt, batch.payload(index));
    }
    if (!sent) {
        return sent.error();
    }
    return *sent == SendStatus::accepted
               ? Result<void>()
               : system_error(fmt::format("message {} of '{}' was refused: {}", batch.numbers[index], publisher.name(),
                                          to_string(*sent)));
}

Result<std::vector<std::uint64_t>> Playback::play(Publication& publication, std::size_t first_topic, bool json) {
    std::vector<std::uint64_t> bytes(publication.topics().size());
    std::vector<JournalLog> logs;
    std::ranges::copy_if(logs_, std::back_inserter(logs), [&](const JournalLog& log) {
        return topic_of(log) >= first_topic && topic_of(log) < first_topic + bytes.size();
    });
    Result<MergedJournalReader> reader = wait_for_disk([&] { return open_reader(std::move(logs)); });
    Result<JournalTimeline> timeline = JournalTimeline::for_merged_logs();
    if (!reader || !timeline) {
        return reader ? timeline.error() : reader.error();
    }
    std::vector<std::size_t> places;  // in the publication, by log
    for (const JournalLog& log : reader->logs()) {
        places.push_back(topic_of(log) - first_topic);
    }
    std::optional<ReplayPace> pace;  // which begins with the first message
    for (;;) {
        const Result<JournalBatch> batch = wait_for_disk([&] { return reader->next_batch(kPlaybackBatchMessages); });
        if (!batch) {
            return batch.error();
        }
        if (batch->entry.kind == JournalEntry::Kind::end) {
            return bytes;
        }
        if (batch->entry.kind == JournalEntry::Kind::gap) {
            report_gap(reader->logs()[batch->entry.log_index], batch->entry, json);
            const std::uint64_t count = batch->entry.last - batch->entry.number + 1;
            if (const Result<void> skipped = publication.skip(places[batch->entry.log_index], count); !skipped) {
                return skipped.error();
            }
        } else if (const auto event = ingest_event_of(batch->entry)) {
            const JournalLog& log = reader->logs()[batch->entry.log_index];
            say("{}\n", ingests_.add(*event, log.publisher, log.topic, json));
            using enum Event::Kind;
            if (publication.topics()[places[batch->entry.log_index]].submits()) {
                untold_ += event->kind == ingest_gap || event->kind == feed_incomplete || event->kind == feed_overlap
                               ? 1U
                               : 0U;
            } else if (event->kind != ingest_failed) {
                ingest_events_.push_back(*event);
            }
        }
        for (std::size_t i = 0; i < batch->size(); ++i) {
            if (!pace) {
                pace.emplace(options_->speed,
                             options_->gap_max.ns() != 0 ? options_->gap_max : Duration::ns(INT64_MAX));
            }
            const std::chrono::system_clock::time_point time(std::chrono::nanoseconds(batch->times_ns[i]));
            const auto due = pace->due(timeline->time_of({.time = time}).time_since_epoch().count());
            const std::size_t place = places[batch->log_indices[i]];
            bytes[place] += batch->payload(i).size();
            if (Result<void> sent = send(publication, publication.topics()[place].publisher(), *batch, i, due, json);
                !sent) {
                return sent.error();
            }
        }
    }
}

Result<void> Playback::verdict(bool json) const {
    if (untold_ != 0 && !json) {
        say("warning: subscribers are not told of {} of the feed's gaps or overlaps, because a replicated topic cannot "
            "carry them: replay without --submit, or have subscribers check the exchange's numbers\n",
            untold_);
    }
    return missed_ == 0 ? ingests_.verdict()
                        : system_error(fmt::format("the journal lacks {} messages, which were not replayed", missed_));
}

}  // namespace bowline::tools
