// JournalReader: takes the store's batches apart, and waits for a log to grow.
#include "journal/reader.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/clock.hpp"
#include "bowline/journal.hpp"
#include "engine/errors.hpp"
#include "engine/journal_reader/batch_builder.hpp"
#include "engine/journal_reader/ingest_events.hpp"
#include "engine/journal_reader/logs.hpp"
#include "engine/journal_reader/successor.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "journal/listing.hpp"
#include "journal/posix_disk.hpp"
#include "os/memory_limit.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/records.hpp"

namespace bowline {

namespace {

// Nothing tells a reader that a file has grown, on every file system, so it looks: the more rarely, the longer in vain.
constexpr std::chrono::nanoseconds kJournalNapMin = std::chrono::microseconds(100);
constexpr std::chrono::nanoseconds kJournalNapMax = std::chrono::milliseconds(20);

Error moved_reader_error() { return {Error::Kind::misuse, "this JournalReader has been moved from"}; }

/// A JournalEntry cannot grow, but its bytes are in their record.
protocol::topics::Submission submission_around(const JournalEntry& entry) {
    if (entry.kind != JournalEntry::Kind::message || !entry.send_time) {
        return {};
    }
    return protocol::topics::submission_behind(entry.bytes.data(), entry.key.has_value());
}

}  // namespace

std::string_view JournalEntry::submitter() const {
    const std::string_view name = submission_around(*this).name;
    return protocol::is_printable(name) ? name : std::string_view();
}

std::string_view JournalEntry::submitter_node() const {
    const std::string_view node = submission_around(*this).node;
    return protocol::is_printable(node) ? node : std::string_view();
}

std::uint64_t JournalEntry::submission_number() const { return submission_around(*this).number; }

std::optional<std::chrono::system_clock::time_point> JournalEntry::submission_time() const {
    if (!submission_around(*this).wait_ns) {
        return std::nullopt;
    }
    const std::byte* const record =
        bytes.data() - protocol::topics::RecordWord::of(0, key.has_value()).message_offset();
    return std::chrono::system_clock::time_point(
        std::chrono::nanoseconds(*protocol::topics::submission_stamp_of(record)));
}

bool JournalEntry::retires_key() const {
    return kind == Kind::message && key && send_time &&
           protocol::topics::retires_key(bytes.data() - protocol::topics::RecordWord::of(0, true).message_offset());
}

struct detail::JournalReaderState {
    /// Changes nothing if it fails.
    journal::Outcome<void> open(const std::string& path) {
        const journal::Outcome<journal::LogInfo> info = journal::describe(disk, path);
        BOWLINE_TRY(info);
        journal::Outcome<std::unique_ptr<journal::Reader>> opened = journal::Reader::open(disk, path);
        BOWLINE_TRY(opened);
        log = engine::journal_reader::log_of(*info);
        reader = *std::move(opened);
        reader->respect_delivery();
        return {};
    }

    /// The next of `rest`.
    [[gnu::flatten]] Result<JournalEntry> take_entry() {
        Result<JournalEntry> entry = engine::journal_reader::kEmptyEntry;
        engine::journal_reader::describe_record(*entry, rest.data(), number);
        entry->epoch = item.epoch;
        entry->time = engine::journal_reader::time_of(item.time_ns);
        if (ingest_events.is_due(rest.data())) {
            ingest_events.take(rest.data(), *entry);
        } else {
            pop();
        }
        return entry;
    }

    void pop() {
        rest = rest.subspan(protocol::topics::word_of(rest.data()).size());
        ++number;
        ingest_events.on_moved();
    }

    /// Moves messages from `rest` into the batch. False without memory, and before an ingest's event.
    [[gnu::flatten]] bool move_to_batch() {
        const std::int64_t batch_ns = engine::journal_reader::time_of(item.time_ns).time_since_epoch().count();
        for (; !rest.empty() && !builder.is_full(); pop()) {
            if (ingest_events.is_due(rest.data()) ||
                !builder.add(rest.data(), number, protocol::topics::stamp_of(rest.data()).value_or(batch_ns), 0)) {
                return false;
            }
        }
        return true;
    }

    /// Adds the messages that are there already. Whatever else it meets is left to the next call on the reader.
    void fill_batch() try {
        while (move_to_batch() && !builder.is_full()) {
            const journal::Outcome<JournalEntry> entry = read();
            if (!entry || entry->kind != JournalEntry::Kind::message) {
                pending = entry && entry->kind != JournalEntry::Kind::end ? std::optional(*entry) : std::nullopt;
                break;
            }
        }
    } catch (const std::bad_alloc&) {
        return;
    }

    /// An entry of the kind `message` only says that `rest` has been filled.
    journal::Outcome<JournalEntry> read() {
        const std::uint64_t reached = reader->position();
        journal::Outcome<journal::Item> found = reader->next_growing(buffer);
        BOWLINE_TRY(found);
        item = *std::move(found);
        JournalEntry entry{.number = item.first, .epoch = item.epoch};
        if (item.kind == journal::Item::Kind::batch) {
            rest = item.records;
            number = item.first;
            entry.kind = JournalEntry::Kind::message;
        } else if (item.kind == journal::Item::Kind::gap) {
            entry.kind = JournalEntry::Kind::gap;
            entry.cause = engine::journal_reader::cause_of(item.cause);
            entry.last = item.first + item.count - 1;
            entry.file = item.file;
        } else if (item.kind == journal::Item::Kind::rewound) {
            entry.kind = JournalEntry::Kind::rewound;
            entry.last = reached - 1;
        } else if (const journal::Head& head = reader->head(); head.publishing.has_failed && item.first == head.next &&
                                                               std::exchange(failed_at, head.next) != head.next &&
                                                               ingest_events.on_failure()) {
            entry.kind = JournalEntry::Kind::ingest_failed;
            entry.number = 0;
        }
        nap = entry.kind == JournalEntry::Kind::end ? nap : kJournalNapMin;
        return entry;
    }

    /// Like read(), but continues in the next log at the end of this one.
    journal::Outcome<JournalEntry> read_across_logs() {
        journal::Outcome<JournalEntry> entry = read();
        if (!entry || entry->kind != JournalEntry::Kind::end || !successors) {
            return entry;
        }
        const journal::Outcome<std::string> next = successors->find(disk, log.path, reader->head());
        BOWLINE_TRY(next);
        if (next->empty()) {
            return entry;
        }
        entry = read();  // the old log may have grown before the new one was started
        if (!entry || entry->kind != JournalEntry::Kind::end) {
            return entry;
        }
        const std::uint64_t last = reader->head().next - 1;
        BOWLINE_TRY(open(*next));
        // A new log begins at 1. If retention has removed its first messages since, they are reported as a gap.
        seek(1);
        return JournalEntry{.kind = JournalEntry::Kind::restarted,
                            .number = 1,
                            .last = last,
                            .epoch = journal::epoch_of(reader->epochs(), 1).id};
    }

    /// False if a signal has interrupted it.
    bool sleep(std::chrono::nanoseconds most) {
        const timespec length{.tv_sec = 0, .tv_nsec = std::min(nap, most).count()};
        nap = std::min(2 * nap, kJournalNapMax);
        engine::SimulatedMachine* const machine = engine::callers_machine();
        return machine != nullptr ? machine->sleep(protocol::Duration::ns(length.tv_nsec))
                                  : ::nanosleep(&length, nullptr) == 0;
    }

    /// Like read_across_logs(), but it waits at the end.
    [[gnu::noinline]] Result<JournalEntry> await(std::chrono::nanoseconds timeout) {
        if (pending) {
            return *std::exchange(pending, std::nullopt);
        }
        // The thread of a simulation can also read real files.
        const auto read_clock = engine::callers_machine() != nullptr ? steady_now : std::chrono::steady_clock::now;
        const auto began = read_clock();
        while (true) {
            const journal::Outcome<JournalEntry> entry = read_across_logs();
            if (!entry) {
                return Error{Error::Kind::system, entry.fault().message};
            }
            if (entry->kind != JournalEntry::Kind::end) {
                return *entry;
            }
            const std::chrono::nanoseconds waited = read_clock() - began;
            if (waited >= timeout || !sleep(timeout - waited)) {
                return *entry;
            }
        }
    }

    void seek(std::uint64_t to) {
        rest = {};
        pending.reset();
        failed_at = 0;
        ingest_events.on_moved();
        reader->seek(to);
    }

    const std::shared_ptr<journal::Disk> kept_disk = engine::callers_disk();
    journal::Disk& disk = *kept_disk;
    std::unique_ptr<journal::Reader> reader;
    JournalLog log;
    std::optional<engine::journal_reader::SuccessorSearch> successors;  ///< if the reader was opened by topic
    std::vector<std::byte> buffer;
    journal::Item item;                   ///< the latest
    std::span<const std::byte> rest;      ///< of its records
    std::uint64_t number = 0;             ///< of the first of those
    std::optional<JournalEntry> pending;  ///< what has ended the last batch
    std::uint64_t failed_at = 0;          ///< the end at which it has met a failure of the ingest since the last seek
    engine::journal_reader::BatchBuilder builder;
    engine::journal_reader::IngestEvents ingest_events;
    std::chrono::nanoseconds nap = kJournalNapMin;
};

JournalReader::JournalReader(std::unique_ptr<detail::JournalReaderState> state) : state_(std::move(state)) {}
JournalReader::JournalReader(JournalReader&& other) noexcept = default;
JournalReader& JournalReader::operator=(JournalReader&& other) noexcept = default;
JournalReader::~JournalReader() = default;

Result<JournalReader> JournalReader::open(const std::string& folder, std::string_view topic,
                                          std::string_view publisher) try {
    const Result<std::vector<JournalLog>> logs = engine::journal_reader::find_logs(folder, topic, publisher);
    Result<JournalReader> reader = logs ? open(logs->back()) : logs.error();
    BOWLINE_TRY(reader);
    reader->state_->successors.emplace();
    return reader;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<JournalReader> JournalReader::open(const JournalLog& log) try {
    namespace reading = engine::journal_reader;
    BOWLINE_TRY(reading::check_path(log.path));
    auto state = std::make_unique<detail::JournalReaderState>();
    if (const journal::Outcome<void> opened = state->open(log.path); !opened) {
        return reading::error_of(opened.fault());
    }
    return JournalReader(std::move(state));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<JournalEntry> JournalReader::next(std::chrono::nanoseconds timeout) try {
    if (state_ == nullptr) {
        return moved_reader_error();
    }
    if (state_->rest.empty()) {
        if (Result<JournalEntry> entry = state_->await(timeout); state_->rest.empty()) {
            return entry;
        }
    }
    return state_->take_entry();
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<JournalBatch> JournalReader::next_batch(std::size_t messages_max, std::chrono::nanoseconds timeout) try {
    if (state_ == nullptr || messages_max == 0) {
        return state_ == nullptr ? moved_reader_error() : engine::journal_reader::empty_batch_error();
    }
    if (state_->rest.empty()) {
        const Result<JournalEntry> entry = state_->await(timeout);
        BOWLINE_TRY(entry);
        if (entry->kind != JournalEntry::Kind::message) {
            return engine::journal_reader::BatchBuilder::batch_of(*entry);
        }
    }
    if (state_->ingest_events.is_due(state_->rest.data())) {
        return engine::journal_reader::BatchBuilder::batch_of(*state_->take_entry());
    }
    state_->builder.begin(messages_max);
    state_->fill_batch();
    return state_->builder.is_empty() ? os::no_memory() : Result<JournalBatch>(state_->builder.batch());
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> JournalReader::seek(std::uint64_t number) try {
    if (state_ == nullptr) {
        return moved_reader_error();
    }
    BOWLINE_TRY(engine::journal_reader::check_number(number));
    state_->seek(number);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> JournalReader::seek(std::chrono::system_clock::time_point time) try {
    if (state_ == nullptr) {
        return moved_reader_error();
    }
    const std::int64_t ns = std::chrono::nanoseconds(time.time_since_epoch()).count();
    const journal::Outcome<std::uint64_t> number =
        state_->reader->number_at(static_cast<std::uint64_t>(std::max<std::int64_t>(ns, 0)));
    if (!number) {
        return Error{Error::Kind::system, number.fault().message};
    }
    state_->seek(*number);
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> JournalReader::report_feed_events() try {
    if (state_ == nullptr) {
        return moved_reader_error();
    }
    state_->ingest_events.report_all();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<void> JournalReader::report_ingest_events() try {
    if (state_ == nullptr) {
        return moved_reader_error();
    }
    state_->ingest_events.report();
    return {};
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

const JournalLog& JournalReader::log() const {
    static const JournalLog kNone;
    return state_ != nullptr ? state_->log : kNone;
}

}  // namespace bowline
