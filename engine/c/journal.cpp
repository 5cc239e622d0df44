#include "bowline/journal.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/merged_journal.hpp"
#include "engine/c/handles.hpp"

using bowline::c_abi::fail;
using bowline::c_abi::guarded;
using bowline::c_abi::status_of;

static_assert(BOWLINE_JOURNAL_STATE_UNREADABLE == static_cast<int>(bowline::JournalLog::State::unreadable));
static_assert(BOWLINE_ENTRY_RESTARTED == static_cast<int>(bowline::JournalEntry::Kind::restarted));
static_assert(BOWLINE_ENTRY_INGEST_RESTARTED == static_cast<int>(bowline::JournalEntry::Kind::ingest_restarted));
static_assert(BOWLINE_ENTRY_FEED_INCOMPLETE == static_cast<int>(bowline::JournalEntry::Kind::feed_incomplete));
static_assert(BOWLINE_ENTRY_INGEST_FAILED == static_cast<int>(bowline::JournalEntry::Kind::ingest_failed));
static_assert(BOWLINE_CAUSE_FOREIGN == static_cast<int>(bowline::JournalEntry::Cause::foreign));
static_assert(BOWLINE_JOURNAL_HAS_KEY == bowline::JournalBatch::kHasKey);
static_assert(BOWLINE_JOURNAL_HAS_SEND_TIME == bowline::JournalBatch::kHasSendTime);
static_assert(BOWLINE_JOURNAL_RETIRES_KEY == bowline::JournalBatch::kRetiresKey);

struct bowline_journal_reader {
    bowline::JournalReader reader;
};

struct bowline_merged_reader {
    bowline::MergedJournalReader reader;
};

namespace {

int64_t ns_since_1970(std::chrono::system_clock::time_point time) {
    return std::chrono::nanoseconds(time.time_since_epoch()).count();
}

void hand_over_log(const bowline::JournalLog& log, bowline_on_journal_log on_log, void* context) {
    std::vector<bowline_journal_epoch> epochs;
    for (const bowline::JournalEpoch& epoch : log.epochs) {
        epochs.push_back({.epoch = epoch.epoch, .first = epoch.first});
    }
    const bowline_journal_log out = {.size = sizeof(bowline_journal_log),
                                     .publisher = log.publisher.c_str(),
                                     .topic = log.topic.c_str(),
                                     .id = log.id,
                                     .oldest = log.oldest,
                                     .newest = log.newest,
                                     .synced = log.synced,
                                     .oldest_time_ns = ns_since_1970(log.oldest_time),
                                     .newest_time_ns = ns_since_1970(log.newest_time),
                                     .bytes = log.bytes,
                                     .epochs = epochs.data(),
                                     .epoch_count = epochs.size(),
                                     .path = log.path.c_str(),
                                     .error = log.error.empty() ? nullptr : log.error.c_str(),
                                     .state = static_cast<uint32_t>(log.state),
                                     .reserved = 0};
    on_log(context, &out);
}

template <typename Reader, typename Handle>
bowline_status hand_over_reader(bowline::Result<Reader> opened, Handle*& reader) {
    BOWLINE_RETURN_UNLESS_OK(status_of(opened));
    reader = new Handle{*std::move(opened)};
    return BOWLINE_OK;
}

template <typename Handle, typename Place>
bowline_status seek_reader(Handle* reader, Place place) {
    BOWLINE_RETURN_IF_NULL(reader);
    return status_of(reader->reader.seek(place));
}

bowline::MergeOptions merge_options(const uint64_t* keys, size_t count) {
    return {.keys = keys != nullptr ? std::optional(std::vector(keys, keys + count)) : std::nullopt};
}

std::chrono::nanoseconds journal_timeout(int64_t ns) { return std::chrono::nanoseconds(ns < 0 ? INT64_MAX : ns); }

/// To be called before reading, or the message would be lost.
bowline_status check_entry_size(const bowline_journal_entry* entry) {
    BOWLINE_RETURN_IF_NULL(entry);
    return entry->size < offsetof(bowline_journal_entry, send_time_ns)  // the size in 0.3.0
               ? fail(BOWLINE_INVALID_ARGUMENT, "entry: `size` must be sizeof(bowline_journal_entry)")
               : BOWLINE_OK;
}

bowline_status fill_journal_entry(bowline_journal_entry& entry, const bowline::JournalEntry& found) {
    const std::string_view submitter = found.send_time ? found.submitter() : std::string_view();
    const auto submitted = submitter.empty() ? std::nullopt : found.submission_time();
    return bowline::c_abi::fill(entry, {.size = 0,
                                        .kind = static_cast<uint32_t>(found.kind),
                                        .cause = static_cast<uint32_t>(found.cause),
                                        .number = found.number,
                                        .last = found.last,
                                        .epoch = found.epoch,
                                        .time_ns = ns_since_1970(found.time),
                                        .data = found.bytes.data(),
                                        .length = found.bytes.size(),
                                        .file = found.file.empty() ? nullptr : found.file.data(),  // a whole string
                                        .key = found.key.value_or(0),
                                        .has_key = found.key ? 1U : 0U,
                                        .reserved = 0,
                                        .send_time_ns = found.send_time ? ns_since_1970(*found.send_time) : 0,
                                        .has_send_time = found.send_time ? 1U : 0U,
                                        .log_index = found.log_index,
                                        .submitter = submitter.data(),
                                        .submitter_length = submitter.size(),
                                        .submission_number = submitter.empty() ? 0 : found.submission_number(),
                                        .retires_key = found.send_time && found.retires_key() ? 1U : 0U,
                                        .submission_time_ns = submitted ? ns_since_1970(*submitted) : 0,
                                        .has_submission_time = submitted ? 1U : 0U});
}

template <typename Read>
bowline_status read_journal_entry(bowline_journal_entry* entry, Read read) {
    BOWLINE_RETURN_UNLESS_OK(check_entry_size(entry));
    return guarded([&] {
        const bowline::Result<bowline::JournalEntry> found = read();
        BOWLINE_RETURN_UNLESS_OK(status_of(found));
        return fill_journal_entry(*entry, *found);
    });
}

template <typename Read>
bowline_status read_journal_batch(bowline_journal_batch* batch, bowline_journal_entry* entry, Read read) {
    BOWLINE_RETURN_IF_NULL(batch);
    BOWLINE_RETURN_UNLESS_OK(check_entry_size(entry));
    if (batch->size < sizeof *batch) {
        return fail(BOWLINE_INVALID_ARGUMENT, "batch: `size` must be sizeof(bowline_journal_batch)");
    }
    return guarded([&] {
        const bowline::Result<bowline::JournalBatch> found = read();
        BOWLINE_RETURN_UNLESS_OK(status_of(found));
        BOWLINE_RETURN_UNLESS_OK(fill_journal_entry(*entry, found->entry));
        return bowline::c_abi::fill(*batch, {.size = 0,
                                             .count = found->size(),
                                             .numbers = found->numbers.data(),
                                             .times_ns = found->times_ns.data(),
                                             .keys = found->keys.data(),
                                             .flags = found->flags.data(),
                                             .log_indices = found->log_indices.data(),
                                             .offsets = found->offsets.data(),
                                             .payloads = found->payloads.data()});
    });
}

}  // namespace

extern "C" {

const char* bowline_journal_state_name(uint32_t state) {
    return state <= BOWLINE_JOURNAL_STATE_UNREADABLE ? to_string(static_cast<bowline::JournalLog::State>(state))
                                                     : "unknown";
}

const char* bowline_gap_cause_name(uint32_t cause) {
    return cause <= BOWLINE_CAUSE_FOREIGN ? to_string(static_cast<bowline::JournalEntry::Cause>(cause)) : "unknown";
}

bowline_status bowline_journal_list(const char* folder, bowline_on_journal_log on_log, void* context) {
    BOWLINE_RETURN_IF_NULL(folder);
    BOWLINE_RETURN_IF_NULL(on_log);
    return guarded([&] {
        const bowline::Result<std::vector<bowline::JournalLog>> logs = bowline::list_journal(folder);
        BOWLINE_RETURN_UNLESS_OK(status_of(logs));
        for (const bowline::JournalLog& log : *logs) {
            hand_over_log(log, on_log, context);
        }
        return BOWLINE_OK;
    });
}

bowline_status bowline_journal_reader_open(const char* folder, const char* topic, const char* publisher,
                                           bowline_journal_reader** reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    *reader = nullptr;
    BOWLINE_RETURN_IF_NULL(folder);
    BOWLINE_RETURN_IF_NULL(topic);
    return guarded([&] {
        return hand_over_reader(bowline::JournalReader::open(folder, topic, publisher != nullptr ? publisher : ""),
                                *reader);
    });
}

bowline_status bowline_journal_reader_open_log(const char* path, bowline_journal_reader** reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    *reader = nullptr;
    BOWLINE_RETURN_IF_NULL(path);
    return guarded([&] { return hand_over_reader(bowline::JournalReader::open({.path = path}), *reader); });
}

void bowline_journal_reader_close(bowline_journal_reader* reader) { delete reader; }

bowline_status bowline_journal_reader_next(bowline_journal_reader* reader, int64_t timeout_ns,
                                           bowline_journal_entry* entry) {
    BOWLINE_RETURN_IF_NULL(reader);
    return read_journal_entry(entry, [&] { return reader->reader.next(journal_timeout(timeout_ns)); });
}

bowline_status bowline_journal_reader_next_batch(bowline_journal_reader* reader, size_t messages_max,
                                                 int64_t timeout_ns, bowline_journal_batch* batch,
                                                 bowline_journal_entry* entry) {
    BOWLINE_RETURN_IF_NULL(reader);
    return read_journal_batch(batch, entry,
                              [&] { return reader->reader.next_batch(messages_max, journal_timeout(timeout_ns)); });
}

bowline_status bowline_journal_reader_seek(bowline_journal_reader* reader, uint64_t number) {
    return seek_reader(reader, number);
}

bowline_status bowline_journal_reader_seek_time(bowline_journal_reader* reader, int64_t time_ns) {
    return seek_reader(reader, std::chrono::system_clock::time_point(std::chrono::nanoseconds(time_ns)));
}

bowline_status bowline_journal_reader_report_feed_events(bowline_journal_reader* reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    return status_of(reader->reader.report_feed_events());
}

bowline_status bowline_journal_reader_report_ingest_events(bowline_journal_reader* reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    return status_of(reader->reader.report_ingest_events());
}

bowline_status bowline_journal_reader_log(const bowline_journal_reader* reader, bowline_on_journal_log on_log,
                                          void* context) {
    BOWLINE_RETURN_IF_NULL(reader);
    BOWLINE_RETURN_IF_NULL(on_log);
    return guarded([&] {
        hand_over_log(reader->reader.log(), on_log, context);
        return BOWLINE_OK;
    });
}

bowline_status bowline_merged_reader_open(const char* folder, const char* pattern, const uint64_t* keys,
                                          size_t key_count, bowline_merged_reader** reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    *reader = nullptr;
    BOWLINE_RETURN_IF_NULL(folder);
    BOWLINE_RETURN_IF_NULL(pattern);
    return guarded([&] {
        return hand_over_reader(bowline::MergedJournalReader::open(folder, pattern, merge_options(keys, key_count)),
                                *reader);
    });
}

bowline_status bowline_merged_reader_open_logs(const char* const* paths, size_t path_count, const uint64_t* keys,
                                               size_t key_count, bowline_merged_reader** reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    *reader = nullptr;
    return guarded([&] {
        std::vector<bowline::JournalLog> logs;
        for (size_t i = 0; i < path_count; ++i) {
            BOWLINE_RETURN_IF_NULL(paths);
            BOWLINE_RETURN_IF_NULL(paths[i]);
            logs.push_back({.path = paths[i]});
        }
        return hand_over_reader(bowline::MergedJournalReader::open(std::move(logs), merge_options(keys, key_count)),
                                *reader);
    });
}

void bowline_merged_reader_close(bowline_merged_reader* reader) { delete reader; }

bowline_status bowline_merged_reader_next(bowline_merged_reader* reader, bowline_journal_entry* entry) {
    BOWLINE_RETURN_IF_NULL(reader);
    return read_journal_entry(entry, [&] { return reader->reader.next(); });
}

bowline_status bowline_merged_reader_next_batch(bowline_merged_reader* reader, size_t messages_max,
                                                bowline_journal_batch* batch, bowline_journal_entry* entry) {
    BOWLINE_RETURN_IF_NULL(reader);
    return read_journal_batch(batch, entry, [&] { return reader->reader.next_batch(messages_max); });
}

bowline_status bowline_merged_reader_seek(bowline_merged_reader* reader, uint64_t number) {
    return seek_reader(reader, number);
}

bowline_status bowline_merged_reader_seek_time(bowline_merged_reader* reader, int64_t time_ns) {
    return seek_reader(reader, std::chrono::system_clock::time_point(std::chrono::nanoseconds(time_ns)));
}

bowline_status bowline_merged_reader_report_feed_events(bowline_merged_reader* reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    return status_of(reader->reader.report_feed_events());
}

bowline_status bowline_merged_reader_report_ingest_events(bowline_merged_reader* reader) {
    BOWLINE_RETURN_IF_NULL(reader);
    return status_of(reader->reader.report_ingest_events());
}

bowline_status bowline_merged_reader_logs(const bowline_merged_reader* reader, bowline_on_journal_log on_log,
                                          void* context) {
    BOWLINE_RETURN_IF_NULL(reader);
    BOWLINE_RETURN_IF_NULL(on_log);
    return guarded([&] {
        for (const bowline::JournalLog& log : reader->reader.logs()) {
            hand_over_log(log, on_log, context);
        }
        return BOWLINE_OK;
    });
}

}  // extern "C"
