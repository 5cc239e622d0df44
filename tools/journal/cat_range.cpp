#include "tools/journal/cat_range.hpp"

#include <algorithm>
#include <cstddef>

#include <fmt/format.h>

#include "tools/journal/commands.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/session.hpp"
#include "tools/traffic/time_text.hpp"

namespace bowline::tools {

namespace {

template <typename Reader>
Result<void> seek_from(Reader& reader, const JournalRange& range) {
    return range.from_time          ? reader.seek(*range.from_time)
           : range.from_number != 0 ? reader.seek(range.from_number)
                                    : Result<void>();
}

/// The first entry at or after `time`. Only its kind and its numbers are valid.
Result<JournalEntry> entry_at(const JournalLog& log, std::chrono::system_clock::time_point time) {
    Result<JournalReader> reader = JournalReader::open(log);
    const Result<void> moved = reader ? reader->seek(time) : reader.error();
    return moved ? reader->next() : moved.error();
}

/// The time with which --from and --until compare message `number`; `journaled` if that cannot be read.
std::chrono::system_clock::time_point time_of_message(const JournalLog& log, std::uint64_t number,
                                                      std::chrono::system_clock::time_point journaled) {
    Result<JournalReader> reader = JournalReader::open(log);
    const Result<void> moved = reader ? reader->seek(number) : reader.error();
    const Result<JournalEntry> entry = moved ? reader->next() : moved.error();
    return entry && entry->kind == JournalEntry::Kind::message ? entry->send_time.value_or(entry->time) : journaled;
}

}  // namespace

std::string describe_empty_range(std::span<const JournalLog> logs, const JournalRange& range) {
    using Time = std::chrono::system_clock::time_point;
    std::string text = "no message was selected";
    if (range.from_time && *range.from_time != Time::max()) {
        text += " from " + format_time(*range.from_time);
    }
    if (range.until.time) {
        text += " until " + format_time(*range.until.time);
    }
    Time first = Time::max();
    Time last = Time::min();
    std::uint64_t oldest = UINT64_MAX;
    std::uint64_t newest = 0;
    for (const JournalLog& log : logs) {
        if (log.oldest <= log.newest) {
            first = std::min(first, time_of_message(log, log.oldest, log.oldest_time));
            last = std::max(last, time_of_message(log, log.newest, log.newest_time));
            oldest = std::min(oldest, log.oldest);
            newest = std::max(newest, log.newest);
        }
    }
    text += logs.size() == 1 ? fmt::format("; {} has ", journal_log_text(logs.front()))
                             : fmt::format("; the {} journal logs have ", logs.size());
    return text + (newest == 0 ? "no messages"
                               : fmt::format("messages {}..{}, from {} to {}", oldest, newest, format_time(first),
                                             format_time(last)));
}

Result<JournalBounds::End> JournalBounds::find_end(const JournalLog& log, const Until& until) {
    if (!until.time) {
        return End{.next = until.is_now        ? log.newest + 1
                           : until.number != 0 ? until.number + 1
                                               : UINT64_MAX,
                   .is_now = until.is_now};
    }
    const Result<JournalEntry> entry = entry_at(log, *until.time);
    if (!entry) {
        return entry.error();
    }
    // The messages of a gap have no time, so they may be of the period.
    return End{.next = entry->kind == JournalEntry::Kind::end   ? UINT64_MAX
                       : entry->kind == JournalEntry::Kind::gap ? entry->last + 1
                                                                : entry->number};
}

Result<JournalBounds> JournalBounds::seek(JournalReader& reader, const JournalRange& range) {
    const JournalLog& log = reader.log();
    const Result<End> end = find_end(log, range.until);
    if (!end) {
        return end.error();
    }
    JournalRange start = range;
    if (range.last != 0) {
        const Result<JournalEntry> first =
            range.from_time ? entry_at(log, *range.from_time) : JournalEntry{.number = range.from_number};
        if (!first) {
            return first.error();
        }
        const std::uint64_t behind = std::min(end->next, log.newest + 1);
        start.from_time.reset();
        start.from_number = std::max({first->number, log.oldest, behind - std::min(behind - 1, range.last)});
    }
    JournalBounds bounds;
    bounds.ends_ = {*end};
    bounds.until_ = end->next == UINT64_MAX ? range.until.time : std::nullopt;
    const Result<void> moved = seek_from(reader, start);
    return moved ? Result(bounds) : moved.error();
}

Result<JournalBounds> JournalBounds::seek(MergedJournalReader& reader, const JournalRange& range) {
    JournalBounds bounds;
    for (const JournalLog& log : reader.logs()) {
        const Result<End> end = find_end(log, range.until);
        if (!end) {
            return end.error();
        }
        bounds.ends_.push_back(*end);
    }
    const Result<void> moved = seek_from(reader, range);
    return moved ? Result(bounds) : moved.error();
}

Result<void> JournalBounds::count_back(MergedJournalReader& reader, std::uint64_t last) {
    std::uint64_t messages = 0;
    for (;;) {
        const Result<JournalBatch> batch =
            stop_requested() ? interrupted_error("while counting the messages") : reader.next_batch();
        if (!batch) {
            return batch.error();
        }
        if (batch->entry.kind == JournalEntry::Kind::end) {
            skipped_ = messages - std::min(messages, last);
            return {};
        }
        for (std::size_t i = 0; i != batch->size(); ++i) {
            messages += batch->numbers[i] < ends_[batch->log_indices[i]].next ? 1U : 0U;
        }
    }
}

JournalBounds::Place JournalBounds::place(JournalEntry& entry) {
    End& end = ends_[entry.log_index];
    const bool is_message = entry.kind == JournalEntry::Kind::message;
    if (is_message || entry.kind == JournalEntry::Kind::gap) {
        const bool is_late = is_message && until_ && entry.send_time.value_or(entry.time) >= *until_;
        if (is_late || entry.number >= end.next) {
            end.is_passed = true;
            return Place::behind;
        }
        entry.last = std::min(entry.last, end.next - 1);
        end.is_passed = entry.last == end.next - 1;
    } else if (end.is_passed && !(end.is_now && entry.kind == JournalEntry::Kind::ingest_failed)) {
        return Place::behind;
    }
    if (skipped_ == 0) {
        return Place::inside;
    }
    skipped_ -= is_message ? 1 : 0;
    return Place::before;
}

bool JournalBounds::is_over(std::uint64_t next) const {
    constexpr std::chrono::seconds kTimeToWrite(1);  // for a message that was sent just before the end
    return next >= ends_.front().next || (until_ && std::chrono::system_clock::now() - kTimeToWrite > *until_);
}

bool JournalBounds::are_all_passed() const { return std::ranges::all_of(ends_, &End::is_passed); }

}  // namespace bowline::tools
