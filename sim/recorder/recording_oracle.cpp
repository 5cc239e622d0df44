#include "sim/recorder/recording_oracle.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "journal/reader.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::sim {

namespace {

bool has_damage(const DiskRecord& disk) { return !disk.harmed_files.empty() || !disk.harmed_writes.empty(); }

}  // namespace

void RecordingOracle::fail(const journal::LogName& name, const std::string& what) {
    topics_.fail(node_, fmt::format("the recording of {} of {} {}", name.topic, name.publisher, what));
}

bool RecordingOracle::may_leave_out() const {
    const DiskRecord& disk = topics_.disk(node_);
    return disk.config.skips_when_full && (disk.is_full || disk.is_busy);
}

bool RecordingOracle::may_lack(const StoredLog& log, MessageId message) const {
    const DiskRecord& disk = topics_.disk(node_);
    const bool has_retention = disk.config.retain_bytes != 0 || disk.config.retain_age != Duration();
    return has_damage(disk) || (has_retention && message.first < log.info.first);
}

const LogRecord* RecordingOracle::published(const journal::LogName& name, std::uint64_t epoch) const {
    return topics_.log_of(topics_.node_named(name.publisher), name.topic, epoch);
}

std::optional<RecordingOracle::MessageId> RecordingOracle::id_of(const journal::LogName& name, std::uint64_t epoch,
                                                                 std::uint64_t number) const {
    const LogRecord* const log = published(name, epoch);
    if (log == nullptr || !log->messages.contains(number)) {
        return std::nullopt;
    }
    return MessageId(number, topics_.logs_[log->messages.at(number).log - 1].epoch);
}

// — what the recorder does —

bool RecordingOracle::on_open(const std::vector<Position>& positions) {
    if (const std::uint64_t now = disk_.changed_ns(kRecordingFolder, journal::Syncing::alone);
        std::exchange(changed_ns_, now) != now) {
        histories_.clear();
    }
    for (const auto& [key, history] : histories_) {
        const journal::LogName name{.topic = key.second, .publisher = key.first};
        if (const std::optional<Logs> logs = read(name)) {
            check_nothing_lost(name, *logs);
        }
    }
    for (const Position& position : positions) {
        const std::optional<Logs> logs = read(position.name);
        if (!logs || logs->empty()) {
            return false;
        }
        // The recorder will not ask for these messages again, so they count as stored.
        History& history = history_of(position.name);
        history.current.clear();
        history.logs_max = logs->size();
        for (const MessageId& message : logs->back().messages) {
            history.current[message].is_stored = true;
            history.earlier.erase(message);
        }
        check_newest(position, *logs);
    }
    for (auto& [key, history] : histories_) {
        std::erase_if(history.current,
                      [](const auto& it) { return !it.second.is_stored || it.second.may_be_left_out; });
    }
    return true;
}

void RecordingOracle::on_started(const journal::LogName& name, std::uint64_t first) {
    History& history = history_of(name);
    history.logs_max += first == 1 || history.logs_max == 0 ? 1 : 0;
    for (const auto& [message, handed] : history.current) {
        if (first == 1 && handed.is_stored && !handed.may_be_left_out) {
            history.earlier.insert(message);
        }
    }
    history.current.erase(history.current.lower_bound({first, 0}), history.current.end());
}

void RecordingOracle::on_message(const journal::LogName& name, std::uint64_t epoch, std::uint64_t number) {
    if (const std::optional<MessageId> message = id_of(name, epoch, number)) {  // if not, TopicOracle has complained
        history_of(name).current[*message].is_queued = true;
    }
}

void RecordingOracle::on_write() {
    const bool may_skip = may_leave_out();
    for (auto& [key, history] : histories_) {
        for (auto it = history.current.rbegin(); it != history.current.rend() && it->second.is_queued; ++it) {
            it->second = {.may_be_left_out = may_skip};
        }
    }
}

void RecordingOracle::on_left_out(const journal::LogName& name, NumberRange range) {
    for (auto& [message, handed] : history_of(name).current) {
        handed.is_reported_left_out |= message.first >= range.first && message.first <= range.last;
    }
}

void RecordingOracle::on_stored(const Position& position) {
    for (auto& [message, handed] : history_of(position.name).current) {
        handed.is_stored |= message.first < position.next;
    }
    if (const std::optional<Logs> logs = read(position.name)) {
        check_nothing_lost(position.name, *logs);
        if (!may_leave_out()) {  // otherwise even a start or a gap may still wait for room
            check_newest(position, *logs);
        }
    }
}

void RecordingOracle::on_fault(const journal::Fault& fault) {
    DiskRecord& disk = topics_.disk(node_);
    if (fault.kind == journal::Fault::Kind::io &&
        std::exchange(repeated_errors_, disk_.repeated_errors()) != disk_.repeated_errors()) {
        return;  // group commit also reports the failed sync of a file that is not the recorder's
    }
    if (fault.kind == journal::Fault::Kind::io && disk.errors_left != 0) {
        --disk.errors_left;
    } else if (!(fault.may_pass() && (disk.is_full || disk.is_busy)) && !has_damage(disk)) {
        topics_.fail(node_, fmt::format("its recorder fails on a sound disk: {}", fault.message));
    }
}

// — the files —

journal::Outcome<void> RecordingOracle::read_messages(StoredLog& log) {
    const journal::LogName& name = log.info.name;
    const auto reader = journal::Reader::open(disk_, log.info.path);
    BOWLINE_TRY(reader);
    for (std::vector<std::byte> buffer;;) {
        const journal::Outcome<journal::Item> item = (*reader)->next_growing(buffer);
        BOWLINE_TRY(item);
        if (item->kind == journal::Item::Kind::end) {
            return {};
        }
        if (journal::is_harm(item->cause) && !has_damage(topics_.disk(node_))) {
            fail(name, fmt::format("is {} at message {}", journal::name_of(item->cause), item->first));
        }
        MessageId message(item->first, item->epoch);
        for (journal::Bytes rest = item->records; !rest.empty(); ++message.first) {
            const protocol::topics::RecordWord word{protocol::wire::load_le32(rest.data())};
            const std::optional<std::uint64_t> key =
                word.is_keyed() ? std::optional(protocol::wire::load_le64(&rest[word.kBytes])) : std::nullopt;
            const journal::Bytes bytes = rest.subspan(word.message_offset(), word.length());
            if (id_of(name, item->epoch, message.first) != message ||
                !TopicOracle::check_message(*published(name, item->epoch), message.first, key, bytes).empty()) {
                fail(name, fmt::format("has a message {} that was not published in its epoch", message.first));
            }
            if (!log.messages.empty() && log.messages.rbegin()->first >= message.first) {
                fail(name, fmt::format("has message {} twice or out of order", message.first));
            }
            log.messages.insert(log.messages.end(), message);
            rest = rest.subspan(word.size());
        }
    }
}

std::optional<RecordingOracle::Logs> RecordingOracle::read(const journal::LogName& name) {
    Logs logs;
    const journal::Outcome<void> done = [&]() -> journal::Outcome<void> {
        const auto listed = journal::list(disk_, kRecordingFolder);
        BOWLINE_TRY(listed);
        for (const journal::LogInfo& info : *listed) {
            if (info.fault) {
                return *info.fault;
            }
            if (info.name == name) {
                BOWLINE_TRY(read_messages(logs.emplace_back(StoredLog{info})));
            }
        }
        return {};
    }();
    if (!done && !done.may_pass() && !has_damage(topics_.disk(node_))) {
        fail(name, fmt::format("cannot be read: {}", done.fault().message));
    }
    return done ? std::optional(std::move(logs)) : std::nullopt;
}

std::vector<NumberRange> RecordingOracle::recorded(const journal::LogName& name) {
    std::vector<NumberRange> ranges;
    for (const StoredLog& log : read(name).value_or(Logs())) {
        for (const auto& [number, epoch] : log.messages) {
            append(ranges, {number, number});
        }
    }
    return ranges;
}

void RecordingOracle::check_nothing_lost(const journal::LogName& name, const Logs& logs) {
    const History& history = history_of(name);
    const auto check = [&](MessageId message) {
        const auto accounts = [&](const StoredLog& log) {
            return log.messages.contains(message) || may_lack(log, message);
        };
        if (std::ranges::none_of(logs, accounts)) {
            fail(name, fmt::format("lacks message {}, which was reported as stored", message.first));
        }
    };
    std::ranges::for_each(history.earlier, check);
    for (const auto& [message, handed] : history.current) {
        if (handed.is_stored && !handed.may_be_left_out) {
            check(message);
        }
    }
    if (logs.size() > history.logs_max) {
        fail(name, fmt::format("has {} logs, but the topic has started only {} times", logs.size(), history.logs_max));
    }
}

void RecordingOracle::check_newest(const Position& position, const Logs& logs) {
    const journal::LogName& name = position.name;
    if (has_damage(topics_.disk(node_))) {
        return;
    }
    if (logs.empty() || logs.back().info.end != position.next) {
        return fail(name, fmt::format("does not end at the recorder's position {}", position.next));
    }
    const StoredLog& log = logs.back();
    const History& history = history_of(name);
    for (const MessageId& message : log.messages) {
        if (!history.current.contains(message) ||
            id_of(name, position.epoch, message.first).value_or(message) != message) {
            fail(name, fmt::format("keeps message {}, which was rolled back", message.first));
        }
    }
    for (const auto& [message, handed] : history.current) {
        if (!log.messages.contains(message) && !may_lack(log, message) && !handed.is_reported_left_out) {
            fail(name, fmt::format("lacks message {} without a warning", message.first));
        }
    }
}

}  // namespace bowline::sim
