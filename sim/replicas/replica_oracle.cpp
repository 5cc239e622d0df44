#include "sim/replicas/replica_oracle.hpp"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "protocol/topics/records.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::sim {
namespace {

std::string service_submitter() { return std::string(topics::replicas::kServicePrefix) + kSimulatedService; }

/// The number of the service's next result. 0 stands before the first.
std::uint64_t result_after(std::uint64_t number) {
    std::uint64_t cause = number / topics::replicas::kNumbersPerCause;
    if (number % topics::replicas::kNumbersPerCause < results_of(cause)) {
        return number + 1;
    }
    while (results_of(++cause) == 0) {
    }
    return cause * topics::replicas::kNumbersPerCause + 1;
}

}  // namespace

ContentKey ReplicaOracle::on_accepted(const std::string& submitter, std::uint64_t process, std::uint64_t number,
                                      std::uint32_t size, std::int64_t expires_ns) {
    const ContentKey key{.incarnation = process, .number = number};
    accepted_.emplace(std::pair(submitter, number), Accepted{key, size, expires_ns});
    return key;
}

void ReplicaOracle::on_reported(const std::string& submitter, NumberRange range) {
    reported_.emplace(submitter, range);
}

std::string ReplicaOracle::on_dropped(const std::string& submitter, std::uint64_t process, NumberRange range) {
    on_reported(submitter, range);
    for (std::uint64_t number = range.first; number <= range.last; ++number) {
        dropped_.emplace(process, number);
    }
    for (const Entry& entry : logs_.empty() || was_forced ? std::span<const Entry>() : logs_.rbegin()->second.entries) {
        if (dropped_.contains({entry.accepted.key.incarnation, entry.number})) {
            return fmt::format("its submission {} is reported as dropped, but is committed", entry.number);
        }
    }
    return {};
}

void ReplicaOracle::on_withdrawn(std::uint64_t process, std::uint64_t number, bool is_unsent) {
    withdrawn_.emplace(std::pair(process, number), is_unsent);
}

std::uint64_t ReplicaOracle::identity_of(std::uint64_t history, std::uint64_t number) const {
    const auto log = logs_.find(history);
    if (log == logs_.end() || number - 1 >= log->second.entries.size()) {
        return 0;
    }
    const Entry& entry = log->second.entries[number - 1];
    return entry.run + entry.number * 0x9E37'79B9'7F4A'7C15U + static_cast<std::uint64_t>(entry.time_ns);
}

std::uint64_t ReplicaOracle::first_without_results() const {
    if (logs_.empty()) {
        return std::min<std::uint64_t>(causes->committed(), 1);
    }
    const Log& log = logs_.rbegin()->second;
    std::uint64_t& answered = log.answered[causes->history()];
    for (std::uint64_t cause = answered + 1; cause <= causes->committed() && log.ordered == log.entries.size();
         ++cause) {
        const std::uint64_t identity = causes->identity_of(causes->history(), cause);
        const auto has_it = [cause](NumberRange it) { return it.first <= cause && cause <= it.last; };
        for (std::uint64_t place = 1; identity != 0 && place <= results_of(cause); ++place) {
            if (!log.results.contains({identity, cause * topics::replicas::kNumbersPerCause + place}) &&
                std::ranges::none_of(missing_, has_it)) {
                return cause;
            }
        }
        answered += identity != 0 && answered + 1 == cause ? 1 : 0;
    }
    return 0;
}

bool ReplicaOracle::is_reported(const std::string& submitter, std::uint64_t number) const {
    const auto [first, end] = reported_.equal_range(submitter);
    return std::any_of(first, end,
                       [number](const auto& it) { return it.second.first <= number && number <= it.second.last; });
}

std::uint64_t ReplicaOracle::last_of(const std::string& submitter) const {
    if (logs_.empty()) {
        return 0;
    }
    const std::vector<Entry>& entries = logs_.rbegin()->second.entries;
    const auto last =
        std::find_if(entries.rbegin(), entries.rend(), [&](const Entry& it) { return it.submitter == submitter; });
    return last != entries.rend() ? last->number : 0;
}

std::string ReplicaOracle::on_committed(const std::string& submitter, std::uint64_t number) const {
    return was_forced || number <= last_of(submitter) || is_reported(submitter, number)
               ? ""
               : fmt::format("its submission {} counts as committed, but no replica has shown it", number);
}

std::string ReplicaOracle::on_ready(const std::string& submitter, std::uint64_t last) const {
    return was_forced || last == last_of(submitter)
               ? ""
               : fmt::format("it is told that its earlier processes got to {}, but they got to {}", last,
                             last_of(submitter));
}

std::string ReplicaOracle::on_forgotten(const std::string& submitter) {
    forgotten_.insert(submitter);
    return was_forced || was_damaged ? "" : "it is told that it may be forgotten, but no message was lost";
}

void ReplicaOracle::on_histories(const topics::replicas::Epochs& histories) {
    const auto [log, is_new] = logs_.try_emplace(histories.back().epoch);
    // A forced leader may have ended before it showed anything, so the history just before this one can be unknown.
    std::uint64_t first = histories.back().first;
    for (auto earlier = histories.rbegin() + 1; is_new && earlier != histories.rend(); ++earlier) {
        if (const auto before = logs_.find(earlier->epoch); before != logs_.end()) {
            log->second.entries = before->second.entries;
            log->second.entries.resize(std::min<std::size_t>(log->second.entries.size(), first - 1));
            static_cast<void>(check_order(log->second));  // they have been checked in that history
            return;
        }
        first = std::min(first, earlier->first);
    }
}

std::string ReplicaOracle::on_record(std::uint64_t history, std::uint64_t number, const std::byte* record) {
    const auto submission = protocol::topics::submission_of(record);
    if (!submission || !logs_.contains(history) ||
        (history != logs_.begin()->first && !was_forced && logs_.begin()->second.ordered != 0)) {
        return fmt::format("message {} has no submitter, or is of a history that no leader was forced to begin",
                           number);
    }
    Entry entry{
        std::string(submission->name), submission->number, submission->run, *protocol::topics::stamp_of(record), {}};
    const protocol::topics::RecordWord word = protocol::topics::word_of(record);
    const auto [first, end] = accepted_.equal_range({entry.submitter, entry.number});
    const auto accepted = std::find_if(first, end, [&](const auto& it) {
        return it.second.size == word.length() &&
               holds_content(it.second.key, {record + word.message_offset(), word.length()});
    });
    if (accepted == end) {
        return fmt::format("message {} is not what {} has submitted as {}", number, entry.submitter, entry.number);
    }
    entry.accepted = accepted->second;
    if (entry.time_ns >= entry.accepted.expires_ns ||
        (!was_forced && dropped_.contains({entry.accepted.key.incarnation, entry.number}))) {
        return fmt::format("message {} is submission {} of {}, which had expired or was reported as dropped", number,
                           entry.number, entry.submitter);
    }
    if (const auto withdrawn = withdrawn_.find({entry.accepted.key.incarnation, entry.number});
        withdrawn != withdrawn_.end() && withdrawn->second) {
        return fmt::format("message {} is submission {} of {}, which was withdrawn before it left that node", number,
                           entry.number, entry.submitter);
    }
    if (entry.accepted.expires_ns != INT64_MAX && blocked_.contains({number, entry.time_ns})) {
        return fmt::format("message {} has an expiry, and was put in order while a full disk kept it from a commit",
                           number);
    }
    entry.key = protocol::topics::key_of(record);
    Log& log = logs_.at(history);
    log.entries.resize(std::max<std::size_t>(log.entries.size(), number));
    Entry& known = log.entries[number - 1];
    if (!known.submitter.empty() && !(known == entry)) {
        return fmt::format(
            "message {} is submission {} of {} here, but was committed as submission {} of {}, or at another time",
            number, entry.number, entry.submitter, known.number, known.submitter);
    }
    known = std::move(entry);
    return check_order(log);
}

std::set<std::uint64_t> ReplicaOracle::keys_before(std::uint64_t history, std::uint64_t end) const {
    std::set<std::uint64_t> keys;
    const std::vector<Entry>& entries = logs_.at(history).entries;
    for (std::uint64_t number = retired_below; number < end && number <= entries.size(); ++number) {
        if (const std::optional<std::uint64_t>& key = entries[number - 1].key) {
            keys.insert(*key);
        }
    }
    return keys;
}

std::string ReplicaOracle::check_order(Log& log) const {
    for (; log.ordered != log.entries.size() && !log.entries[log.ordered].submitter.empty(); ++log.ordered) {
        const Entry& entry = log.entries[log.ordered];
        const std::uint64_t before = std::exchange(log.last[entry.submitter], entry.number);
        const bool is_result = causes != nullptr && entry.submitter == service_submitter();
        if (is_result && !log.results.emplace(entry.accepted.key.incarnation, entry.number).second &&
            !forgotten_.contains(entry.submitter)) {
            return fmt::format("message {} is the result {} of one cause for the second time", log.ordered + 1,
                               entry.number);
        }
        if (is_result && causes->was_forced &&
            (entry.run != std::exchange(log.runs[entry.submitter], entry.run) || entry.number > before)) {
            continue;  // in each epoch, the causes may begin anywhere
        }
        const std::uint64_t due = is_result ? result_after(before) : before + 1;
        const bool begins_again =
            entry.number == 1 && forgotten_.contains(entry.submitter) && entry.run != log.runs[entry.submitter];
        log.runs[entry.submitter] = entry.run;
        if ((entry.number < due && !begins_again) ||
            (entry.number > due && !was_forced && !is_reported(entry.submitter, entry.number - 1) &&
             !withdrawn_.contains({entry.accepted.key.incarnation, entry.number - 1}))) {
            return fmt::format("message {} is submission {} of {}, where {} is due", log.ordered + 1, entry.number,
                               entry.submitter, due);
        }
    }
    return {};
}

bool ReplicaOracle::is_committed(std::uint64_t history, std::uint64_t number, const std::byte* record) const {
    const std::vector<Entry>& entries = logs_.at(history).entries;
    const auto submission = protocol::topics::submission_of(record);
    return submission && number <= entries.size() &&
           entries[number - 1] == Entry{std::string(submission->name),
                                        submission->number,
                                        submission->run,
                                        *protocol::topics::stamp_of(record),
                                        {}};
}

bool ReplicaOracle::accounts_for(const std::string& submitter, std::uint64_t process, NumberRange range) const {
    std::vector<bool> is_logged(range.last + 1);
    for (const Entry& entry : logs_.rbegin()->second.entries) {
        if (entry.submitter.empty()) {
            return true;  // any of them may be this one
        }
        if (entry.accepted.key.incarnation == process && entry.number <= range.last) {
            is_logged[entry.number] = true;
        }
    }
    for (std::uint64_t number = range.first; number <= range.last; ++number) {
        if (!is_logged[number] && !is_reported(submitter, number)) {
            return false;
        }
    }
    return true;
}

std::vector<std::byte> ReplicaOracle::content_of(std::uint64_t number) const {
    std::vector<std::byte> bytes;
    if (number != 0 && number <= committed()) {
        const Accepted& accepted = logs_.rbegin()->second.entries[number - 1].accepted;
        bytes.resize(accepted.size);
        fill_content(accepted.key, bytes);
    }
    return bytes;
}

bool ReplicaOracle::agree(std::uint64_t one, std::uint64_t other, std::uint64_t end) const {
    if (one == other || end <= 1) {
        return true;
    }
    const std::vector<Entry>& first = logs_.at(one).entries;
    const std::vector<Entry>& second = logs_.at(other).entries;
    return std::min(first.size(), second.size()) + 1 >= end &&
           std::ranges::equal(std::span(first).first(end - 1), std::span(second).first(end - 1));
}

}  // namespace bowline::sim
