// Part of TopicOracle: the journal's promise (R20 to R23).
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "journal/clock_monitor.hpp"
#include "journal/clock_steps.hpp"
#include "sim/topics/topic_oracle.hpp"

namespace bowline::sim {

namespace {

bool is_harmed(const DiskRecord& disk, const MessageRecord& message) {
    if (message.write == nullptr) {
        return false;
    }
    const auto file = disk.harmed_files.lower_bound(message.write->first_file);
    return (file != disk.harmed_files.end() && *file <= message.write->last_file) ||
           disk.harmed_writes.contains(message.write);
}

bool is_harmed(const DiskRecord& disk, const LogRecord& log) {
    const auto is_ours = [&](const std::string& file) { return file.starts_with(log.journal->path); };
    return std::ranges::any_of(disk.harmed_files, is_ours) ||
           std::ranges::any_of(log.messages, [&](const auto& entry) { return is_harmed(disk, entry.second); });
}

/// Whether retention by age may remove the message. The true age counts, whatever the system clock shows.
bool may_expire(const DiskRecord& disk, const MessageRecord& message, Time now) {
    Duration age = disk.config.retain_age;
    if (age == Duration()) {
        return false;
    }
    if (disk.clock.was_read_wrong) {
        // A journal does not notice a small step, and believes a clock that stays wrong after a start.
        const Duration tolerance = Duration::ns(journal::kClockToleranceNs);
        age = std::min(age, Duration::ns(journal::ClockMonitor::kStartGraceNs)) -
              (disk.clock.had_small_step ? tolerance : Duration());
    }
    return message.published + age <= now || disk.clock.misled_earlier_process;
}

std::string check_timestamp(const LogRecord& log, const journal::Item& batch) {
    const auto message = log.messages.find(batch.first);
    if (message == log.messages.end() || !message->second.is_written ||
        journal::distance_ns(batch.time_ns, message->second.write->wall_ns) <= journal::kClockToleranceNs) {
        return {};
    }
    return fmt::format("message {} has the time {}, but the clock showed {}", batch.first, batch.time_ns,
                       message->second.write->wall_ns);
}

/// For a journal that leaves its disk idle.
std::string check_delays(const LogRecord& log, const JournalConfig& config, Time now) {
    const auto check = [&](std::uint64_t done, Duration delay, const char* step) {
        const auto oldest = log.messages.upper_bound(done);
        // The node's clock may be slow.
        return oldest != log.messages.end() && oldest->second.published + delay + delay / 8 < now
                   ? fmt::format("message {} of {} is overdue for its {}", oldest->first, log.name, step)
                   : "";
    };
    const std::string wrong = check(log.journal->written, config.write_delay, "write");
    const Duration sync_delay = log.journal->delivers_synced ? Duration() : config.sync_delay;
    return wrong.empty() ? check(log.journal->synced, sync_delay, "sync") : wrong;
}

/// The messages from `first` to `last`.
template <typename Messages>
auto messages_in(Messages& messages, std::uint64_t first, std::uint64_t last) {
    using Place = decltype(messages.begin());
    struct Part {  // clang 14 cannot compile std::ranges::subrange
        [[nodiscard]] Place begin() const { return from; }
        [[nodiscard]] Place end() const { return to; }
        Place from, to;
    };
    return Part{messages.lower_bound(first), messages.lower_bound(std::max(first, last + 1))};
}

}  // namespace

// — publishers —

const LogRecord* TopicOracle::latest_log(NodeId node, std::string_view name) const {
    const auto found = std::find_if(logs_.rbegin(), logs_.rend(),
                                    [&](const LogRecord& log) { return log.node == node && log.name == name; });
    return found != logs_.rend() ? &*found : nullptr;
}

LogRecord* TopicOracle::log_on_disk(NodeId node, const std::string& name) {
    if (const LogRecord* const latest = latest_log(node, name); latest != nullptr && !latest->is_superseded) {
        return &logs_[latest->id - 1];
    }
    const auto restored = restored_[node].find(name);
    return restored != restored_[node].end() ? &restored->second : nullptr;
}

void TopicOracle::on_backup(NodeId node) {
    std::map<std::string, LogRecord>& backup = backups_[node];
    backup.clear();
    for (const LogRecord& log : logs_) {
        if (const LogRecord* const copied = log_on_disk(node, log.name)) {
            LogRecord& copy = backup.try_emplace(log.name, *copied).first->second;
            copy.topic = nullptr;
            copy.is_superseded = true;
        }
    }
}

void TopicOracle::on_restore(NodeId node) {
    restored_[node] = backups_[node];
    for (LogRecord& log : logs_) {
        log.is_superseded = log.is_superseded || log.node == node;
    }
    for (std::vector<Subscription>& of_node : subscriptions_) {
        for (Subscription& subscription : of_node) {
            std::erase_if(subscription.settled, [node](const auto& entry) { return entry.first.first == node; });
        }
    }
}

const MessageRecord* TopicOracle::message(NodeId node, std::string_view name, std::uint64_t number) const {
    const LogRecord* const log = latest_log(node, name);
    return log != nullptr && log->messages.contains(number) ? &log->messages.at(number) : nullptr;
}

void TopicOracle::on_refusal(NodeId node, const std::string& name, const journal::Fault& fault) {
    DiskRecord& disk = disks_[node];
    LogRecord* const log = log_on_disk(node, name);
    // Only the folder and its lock need room, and they exist for good once a message is synced.
    const bool lacks_room =
        fault.kind == journal::Fault::Kind::full && disk.is_full && (log == nullptr || log->journal->synced == 0);
    // Harm may leave too little to tell whether a segment belongs to the log.
    const bool is_allowed = lacks_room || (fault.kind == journal::Fault::Kind::busy && disk.is_busy) ||
                            (fault.kind == journal::Fault::Kind::foreign && log != nullptr && is_harmed(disk, *log));
    if (fault.kind == journal::Fault::Kind::io && disk.errors_left != 0) {
        --disk.errors_left;
        if (log != nullptr) {
            log->journal->has_failed = true;  // it may be the sync of what that has written
        }
    } else if (!is_allowed) {
        fail(node, fmt::format("the journal of {} does not open: {}", name, fault.message));
    }
}

LogId TopicOracle::on_recovery(NodeId node, const topics::Topic& topic, const std::string& path) {
    logs_.reserve(logs_.size() + 1);  // so that `earlier` stays valid
    const LogRecord* const earlier = log_on_disk(node, topic.name);
    const LogId id = on_open(node, topic);
    LogRecord& log = logs_.back();
    log.journal = {.path = path + '/',
                   .delivers_synced = topic.stage != nullptr,
                   .power_cuts = disks_[node].power_cuts,
                   .written = log.last,
                   .synced = log.last};
    std::erase_if(disks_[node].removed_files, [&](const std::string& file) { return file.starts_with(path); });
    if (earlier != nullptr) {
        const LogRecord& before = *earlier;
        log.parent = before.id;
        log.parent_synced = before.journal->synced;
        if (const std::string wrong = check_recovery(before, log); !wrong.empty()) {
            fail(node, fmt::format("the journal of {} goes on with {}, {}", log.name, log.first, wrong));
        }
        log.messages.insert(before.messages.begin(), before.messages.lower_bound(log.first));
        // Behind harm, recovery cannot tell what was synced. It passes over numbers whose messages were not.
        if (is_harmed(disks_[node], before)) {
            for (auto& [number, message] : messages_in(log.messages, before.journal->synced + 1, log.last)) {
                message.is_excused = true;
            }
        }
    } else if (log.first != 1) {
        fail(node, fmt::format("the new journal of {} begins with {}", log.name, log.first));
    }
    on_marks(id);
    return id;
}

std::string TopicOracle::check_recovery(const LogRecord& before, const LogRecord& log) const {
    const DiskRecord& disk = disks_[log.node];
    const JournalRecord& journal = *before.journal;
    // The mark that vouches for the last sync is not synced itself. Without it, harm there looks like a torn write.
    const auto cut = before.messages.find(log.first);
    const bool may_look_torn =
        disk.power_cuts != journal.power_cuts && cut != before.messages.end() && is_harmed(disk, cut->second);
    if (log.last < journal.synced && !may_look_torn) {
        return fmt::format("although {} was synced", journal.synced);
    }
    // Recovery does not believe the cache, which a failed sync may have left. A gap may be stored only by the sync.
    if (!check_missing(before, {log.first, journal.written}).empty() && disk.power_cuts == journal.power_cuts &&
        !disk.has_retention_failed && !journal.has_failed && !is_harmed(disk, before)) {
        return fmt::format("although {} was written, and the power has stayed on", journal.written);
    }
    if (log.last > before.last && !is_harmed(disk, before)) {
        return fmt::format("although {} was the last", before.last);
    }
    const bool has_had_epoch =
        std::any_of(logs_.data(), &log, [&](const LogRecord& it) { return it.epoch == log.epoch; });
    if (has_had_epoch && (log.epoch != before.epoch || log.last < before.last || before.is_superseded)) {
        return "and gives out numbers again in an old epoch";
    }
    return {};
}

void TopicOracle::on_write(LogId id, std::string first_file, std::string last_file, bool is_closing) {
    LogRecord& log = logs_[id - 1];
    const auto write =
        std::make_shared<const WriteRecord>(WriteRecord{clock_.now(), std::move(first_file), std::move(last_file),
                                                        time_of_day(clock_.now() + disks_[log.node].clock.error)});
    for (auto& [number, message] : messages_in(log.messages, log.journal->written + 1, log.last)) {
        message.write = write;
    }
    const std::uint64_t skipped = log.topic->journal->write_figures.skipped - log.journal->skipped;
    if (skipped == 0) {
        return;
    }
    const DiskRecord& disk = disks_[log.node];
    if (!log.journal->is_full && !disk.is_full && !disk.is_busy) {
        fail(log.node, fmt::format("the journal of {} leaves messages out although it has room", log.name));
    } else if (!disk.config.skips_when_full || log.journal->delivers_synced) {
        fail(log.node, fmt::format("the journal of {} leaves messages out although it is to hold", log.name));
    }
    // A skip is the last thing in a step. If its own write fails, the marks do not show where it ends.
    const std::uint64_t taken = log.topic->journal->taken;
    const bool has_failed = log.topic->journal->state == topics::JournalLink::State::failed;
    const std::uint64_t last = has_failed || is_closing ? log.last : taken;
    const std::uint64_t first = has_failed ? log.journal->written + 1 : last + 1 - skipped;
    for (auto& [number, message] : messages_in(log.messages, first, last)) {
        message.is_excused = true;
    }
    log.journal->skipped += skipped;
    log.journal->untold_skipped += skipped;
}

void TopicOracle::on_marks(LogId id, bool is_pausing) {
    using State = topics::JournalLink::State;
    LogRecord& log = logs_[id - 1];
    JournalRecord& journal = *log.journal;
    DiskRecord& disk = disks_[log.node];
    const topics::JournalLink& link = *log.topic->journal;
    if (link.written < journal.written || link.synced < journal.synced || link.synced > link.written ||
        link.written > log.last) {
        fail(log.node, fmt::format("{} has written {} and synced {} of {}, after {} and {}", log.name,
                                   link.written.load(), link.synced.load(), log.last, journal.written, journal.synced));
    }
    if (const auto newest = log.messages.find(link.synced);
        link.synced > journal.synced && newest != log.messages.end()) {
        const MessageRecord& message = newest->second;
        if (!message.is_excused && message.write != nullptr && disk.removed_files.contains(message.write->last_file)) {
            fail(log.node, fmt::format("{} has synced message {} in a file that was removed", log.name, newest->first));
        }
    }
    if (link.state == State::failed && !std::exchange(journal.has_failed, true)) {
        journal.is_failure_untold = true;
        if (!is_harmed(disk, log) && disk.errors_left-- == 0) {  // the segment that it writes may be gone
            fail(log.node, fmt::format("the journal of {} fails on a sound disk: {}", log.name, link.error()));
        }
    } else if (journal.has_failed && (link.state != State::failed || link.synced != journal.synced)) {
        fail(log.node, fmt::format("the journal of {} goes on after it has failed", log.name));
    }
    if (link.state == State::full && !journal.is_full) {
        journal.is_full_untold = true;
        if (!disk.is_full && !disk.is_busy) {
            fail(log.node, fmt::format("the journal of {} is full although the disk is not", log.name));
        }
    }
    journal.is_full = link.state == State::full;
    for (auto& [number, message] : messages_in(log.messages, journal.written + 1, link.written)) {
        message.is_written = message.write != nullptr;
    }
    journal.written = link.written;
    journal.synced = link.synced;
    for (auto& [number, message] : messages_in(log.messages, journal.oldest, link.oldest - 1)) {
        const bool is_old = may_expire(disk, message, clock_.now());
        if (!is_old && disk.config.retain_bytes == 0 && !message.is_excused && !is_harmed(disk, message)) {
            fail(log.node, fmt::format("the journal of {} has removed message {}", log.name, number));
        }
        message.is_excused = true;
    }
    journal.oldest = link.oldest;
    if (const std::string wrong = is_pausing ? check_delays(log, disk.config, clock_.now()) : ""; !wrong.empty()) {
        fail(log.node, wrong);
    }
}

void TopicOracle::on_close(LogId id) {
    const LogRecord& log = logs_[id - 1];
    if (log.journal->synced != log.last && !log.journal->has_failed && !disks_[log.node].is_full &&
        !disks_[log.node].is_busy) {
        fail(log.node,
             fmt::format("it has stopped with {} of {} synced in {}", log.journal->synced, log.last, log.name));
    }
}

void TopicOracle::on_journal_event(LogId id, const topics::Item& item) {
    using Kind = topics::Item::Kind;
    LogRecord& log = logs_[id - 1];
    JournalRecord& journal = *log.journal;
    journal.is_full_untold = journal.is_full_untold && item.kind != Kind::journal_full;
    if (item.kind == Kind::journal_failed) {
        if (!std::exchange(journal.is_failure_untold, false) || item.number != journal.synced + 1) {
            fail(log.node, fmt::format("it is told that {} has failed at {}", log.name, item.number));
        }
    } else if (item.kind == Kind::journal_gap) {
        const std::uint64_t count = item.second + 1 - item.number;
        if (count > journal.untold_skipped || !check_missing(log, {item.number, item.second}).empty()) {
            fail(log.node, fmt::format("it is told that {} lacks {}..{}", log.name, item.number, item.second));
        }
        journal.untold_skipped -= count;
    }
}

void TopicOracle::on_read_back(LogId id, const journal::Item& item) {
    const LogRecord& log = logs_[id - 1];
    std::string wrong;
    if (item.kind == journal::Item::Kind::gap) {
        wrong = check_missing(log, {item.first, item.first + item.count - 1});
    } else if (item.kind == journal::Item::Kind::batch) {
        wrong = check_timestamp(log, item);
    } else if (item.first != log.first) {
        wrong = fmt::format("it ends before {}, and goes on with {}", item.first, log.first);
    }
    std::uint64_t number = item.first;
    for (journal::Bytes rest = item.records; !rest.empty() && wrong.empty(); ++number) {
        const protocol::topics::RecordWord word{protocol::wire::load_le32(rest.data())};
        const std::optional<std::uint64_t> key =
            word.is_keyed() ? std::optional(protocol::wire::load_le64(&rest[word.kBytes])) : std::nullopt;
        wrong = check_message(log, number, key, rest.subspan(word.message_offset(), word.length()));
        rest = rest.subspan(word.size());
    }
    if (!wrong.empty()) {
        fail(log.node, fmt::format("in the files of {}, {}", log.name, wrong));
    }
}

const char* TopicOracle::owed_by_journal(const LogRecord& log) const {
    const JournalRecord& journal = *log.journal;
    if (journal.untold_skipped != 0 || journal.is_full_untold || journal.is_failure_untold) {
        return "hearing of trouble in the journal";
    }
    const bool is_stuck =
        journal.has_failed || (journal.is_full && (disks_[log.node].is_full || disks_[log.node].is_busy));
    if (journal.synced != log.last && !is_stuck) {
        return "syncing the journal";
    }
    return log.shown < journal.synced ? "delivering what is synced" : nullptr;
}

// — subscribers —

std::string TopicOracle::check_missing(const LogRecord& log, NumberRange gap) const {
    const DiskRecord& disk = disks_[log.node];
    const bool goes_on_without = log.journal->has_failed && disk.config.skips_when_full;
    for (const auto& [number, message] : messages_in(log.messages, gap.first, gap.last)) {
        if (!message.is_excused && !is_harmed(disk, message) && !(goes_on_without && number > log.journal->synced)) {
            return fmt::format("message {} is skipped although the journal has to have it", number);
        }
    }
    return {};
}

std::string TopicOracle::check_continuation(const LogRecord& log, std::uint64_t epoch, std::uint64_t next,
                                            const Reading& reading, std::uint64_t start) const {
    // The first number whose message may have been replaced, and the least that harm could make of it.
    std::uint64_t wanted = next;
    std::uint64_t least = next;
    const auto go_back_over = [&](const LogRecord& later) {
        wanted = std::min(wanted, later.first);
        least = std::min({least, wanted, is_harmed(disks_[log.node], later) ? later.parent_synced + 1 : wanted});
    };
    const auto has_epoch = [&] {
        const LogRecord* it = &log;
        for (; it != nullptr && it->epoch != epoch; it = parent_of(*it)) {
        }
        return it != nullptr;
    };
    // One that remembers the epochs before its own goes back to the latest that the journal has.
    for (const LogRecord* own = reading.is_open && reading.remembers_epochs ? &logs_[reading.started_in - 1] : nullptr;
         own != nullptr && own->parent != 0 && !has_epoch(); own = parent_of(*own)) {
        epoch = parent_of(*own)->epoch;
        if (epoch != own->epoch) {
            go_back_over(*own);
        }
    }
    // If the journal has never had that epoch, this ends with its first process, and so at 1.
    for (const LogRecord* later = &log; later != nullptr && later->epoch != epoch; later = parent_of(*later)) {
        go_back_over(*later);
    }
    if (start > wanted || start < least) {
        return fmt::format("it goes on at {}, not at {}", start, wanted);
    }
    const std::vector<NumberRange> lost =
        start < next ? std::vector{NumberRange{start, next - 1}} : std::vector<NumberRange>();
    return reading.rewound == lost
               ? ""
               : fmt::format("it is told that {} are rewound, and not {}", format(reading.rewound), format(lost));
}

std::string TopicOracle::check_time(const LogRecord& log, const Subscription& subscription, std::uint64_t start) const {
    const DiskRecord& disk = disks_[log.node];
    const auto since = static_cast<std::uint64_t>(*subscription.interest.since);
    const auto is_kept = [&](const MessageRecord& message) {
        return message.write != nullptr && !message.is_excused && !is_harmed(disk, message);
    };
    // A timestamp that is still in the future counts as the time to which the clock was corrected.
    const auto is_wanted = [&](const WriteRecord& write) {
        return write.wall_ns >= since && (write.wall_ns <= time_of_day(subscription.made + disk.clock.lowest_error) ||
                                          time_of_day(write.at + disk.clock.lowest_error) >= since);
    };
    const auto is_stamped = [](const auto& entry) { return entry.second.is_stamped; };
    if (disk.clock.was_read_wrong && std::ranges::any_of(log.messages, is_stamped)) {
        return {};  // the send times and the journal's are of different clocks
    }
    const auto time_of = [](const MessageRecord& message) {
        return message.is_stamped ? time_of_day(message.published) : message.write->wall_ns;
    };
    for (const auto& [number, message] : messages_in(log.messages, 1, start - 1)) {
        if (is_kept(message) && (message.is_stamped ? time_of(message) >= since : is_wanted(*message.write))) {
            return fmt::format("it starts at {}, although {} is not older than it asks", start, number);
        }
    }
    // It may get too much of what was not yet synced and shown when it asked, or where the files cannot say.
    const auto known = subscription.settled.find({log.node, log.name});
    const std::uint64_t settled = known != subscription.settled.end() ? known->second : 0;
    const auto first = log.messages.find(start);
    const bool is_too_old = first != log.messages.end() && is_kept(first->second) && time_of(first->second) < since &&
                            !disk.clock.had_small_step && start <= settled && !is_harmed(disk, log);
    return is_too_old ? fmt::format("it starts at {}, which is older than it asks", start) : "";
}

}  // namespace bowline::sim
