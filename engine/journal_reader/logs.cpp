#include "engine/journal_reader/logs.hpp"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <iterator>
#include <new>
#include <set>
#include <system_error>

#include <fmt/format.h>

#include "engine/errors.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "journal/paths.hpp"
#include "journal/posix_disk.hpp"
#include "os/memory_limit.hpp"
#include "protocol/printable.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::engine::journal_reader {

namespace {

/// `'a', 'b'`: the first few of the different values.
std::string names_among(const std::vector<JournalLog>& logs, std::string JournalLog::*field) {
    constexpr std::size_t kNamedMax = 8;
    std::set<std::string> names;
    for (const JournalLog& log : logs) {
        names.insert(log.*field);
    }
    std::string text;
    std::size_t named = 0;
    for (const std::string& name : names) {
        if (named == kNamedMax) {
            return fmt::format("{} and {} more", text, names.size() - named);
        }
        text += fmt::format("{}'{}'", named++ == 0 ? "" : ", ", protocol::excerpt(name));
    }
    return text;
}

/// Of a log that cannot be read, only its folder's name is known.
bool may_be_of(const std::string& path, std::string_view topic, std::string_view publisher) {
    const std::string stem = journal::log_stem({std::string(topic), std::string(publisher)});
    return path.substr(path.rfind('/') + 1).starts_with(publisher.empty() ? stem.substr(0, stem.find('@') + 1) : stem);
}

JournalLog::State state_of(journal::LogState state) {
    switch (state) {
        case journal::LogState::writing:
            return JournalLog::State::writing;
        case journal::LogState::crashed:
            return JournalLog::State::crashed;
        case journal::LogState::closed:
            break;
    }
    return JournalLog::State::closed;
}

}  // namespace

Error error_of(const journal::Fault& fault) {
    return fault.kind == journal::Fault::Kind::absent ? usage_error(fault.message) : system_error(fault.message);
}

JournalEntry::Cause cause_of(journal::GapCause cause) {
    switch (cause) {
        case journal::GapCause::recorded:
            return JournalEntry::Cause::not_recorded;
        case journal::GapCause::retired:
            return JournalEntry::Cause::expired;
        case journal::GapCause::truncated:
            return JournalEntry::Cause::truncated;
        case journal::GapCause::missing:
            return JournalEntry::Cause::missing;
        case journal::GapCause::foreign:
            return JournalEntry::Cause::foreign;
        case journal::GapCause::damaged:
            break;
    }
    return JournalEntry::Cause::damaged;
}

JournalLog log_of(const journal::LogInfo& info) {
    if (info.fault) {
        return {.state = JournalLog::State::unreadable, .path = info.path, .error = info.fault->message};
    }
    const auto last_before = [](std::uint64_t end) { return std::max<std::uint64_t>(end, 1) - 1; };
    JournalLog log{.publisher = info.name.publisher,
                   .topic = info.name.topic,
                   .id = info.id,
                   .state = state_of(info.state),
                   .oldest = info.first,
                   .newest = last_before(info.end),
                   .synced = last_before(info.synced),
                   .oldest_time = time_of(info.first_time_ns),
                   .newest_time = time_of(info.last_time_ns),
                   .bytes = info.bytes,
                   .path = info.path};
    for (const journal::Epoch& epoch : info.epochs) {
        log.epochs.push_back({.epoch = epoch.id, .first = epoch.first});
    }
    return log;
}

Result<void> check_path(const std::string& path) {
    if (path.empty() || path.contains('\0')) {
        return usage_error(fmt::format("'{}' is no path: give the journal's folder", protocol::excerpt(path)));
    }
    std::error_code unknown;  // the store says why
    if (const std::filesystem::file_status status = std::filesystem::status(path, unknown);
        std::filesystem::exists(status) && !std::filesystem::is_directory(status)) {
        return usage_error(fmt::format("'{}' is a file: give the journal's folder", protocol::excerpt(path)));
    }
    return {};
}

Result<void> check_number(std::uint64_t number) {
    if (number == 0 || number >= protocol::topics::kNumberLimit) {
        return Error{Error::Kind::misuse,
                     fmt::format("cannot go to message {}: messages are numbered from 1 to 2^63 - 1", number)};
    }
    return {};
}

Result<std::vector<JournalLog>> find_logs(const std::string& folder, std::string_view topic,
                                          std::string_view publisher) {
    const Result<std::vector<JournalLog>> listed = list_journal(folder);
    BOWLINE_TRY(listed);
    const std::string where = fmt::format("the journal '{}'", protocol::excerpt(folder));
    const std::string name = protocol::excerpt(topic);
    std::vector<JournalLog> readable;
    for (const JournalLog& log : *listed) {
        if (log.state != JournalLog::State::unreadable) {
            readable.push_back(log);
        } else if (may_be_of(log.path, topic, publisher)) {  // an older log must not pass for it
            return system_error(log.error);
        }
    }
    std::vector<JournalLog> of_topic;
    std::ranges::copy_if(readable, std::back_inserter(of_topic),
                         [&](const JournalLog& log) { return log.topic == topic; });
    if (of_topic.empty()) {
        return usage_error(fmt::format("{} has no topic '{}': it has {}", where, name,
                                       readable.empty() ? "none" : names_among(readable, &JournalLog::topic)));
    }
    const std::string publishers = names_among(of_topic, &JournalLog::publisher);
    if (publisher.empty() && of_topic.front().publisher != of_topic.back().publisher) {
        return usage_error(
            fmt::format("{} has '{}' from several publishers: choose one of {}", where, name, publishers));
    }
    std::erase_if(of_topic, [&](const JournalLog& log) { return !publisher.empty() && log.publisher != publisher; });
    if (of_topic.empty()) {
        return usage_error(fmt::format("{} has no '{}' from '{}': it has that topic from {}", where, name,
                                       protocol::excerpt(publisher), publishers));
    }
    return of_topic;
}

}  // namespace bowline::engine::journal_reader

namespace bowline {

Result<std::vector<JournalLog>> list_journal(const std::string& folder) try {
    namespace reading = engine::journal_reader;
    BOWLINE_TRY(reading::check_path(folder));
    const std::shared_ptr<journal::Disk> kept_disk = engine::callers_disk();
    journal::Disk& disk = *kept_disk;
    const journal::Outcome<std::vector<journal::LogInfo>> found = journal::list(disk, folder);
    if (!found) {
        return reading::error_of(found.fault());
    }
    if (std::error_code unknown; found->empty() && std::filesystem::exists(journal::head_path(folder, 0), unknown)) {
        return engine::usage_error(
            fmt::format("'{}' is one log of a journal: give the folder above it", protocol::excerpt(folder)));
    }
    std::vector<JournalLog> logs;
    std::ranges::transform(*found, std::back_inserter(logs), reading::log_of);
    return logs;
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

const char* to_string(JournalLog::State state) {
    switch (state) {
        case JournalLog::State::closed:
            return "closed";
        case JournalLog::State::writing:
            return "writing";
        case JournalLog::State::crashed:
            return "crashed";
        case JournalLog::State::unreadable:
            return "unreadable";
    }
    return "unknown";
}

const char* to_string(JournalEntry::Cause cause) {
    switch (cause) {
        case JournalEntry::Cause::none:
            return "none";
        case JournalEntry::Cause::expired:
            return "expired";
        case JournalEntry::Cause::not_recorded:
            return "not_recorded";
        case JournalEntry::Cause::damaged:
            return "damaged";
        case JournalEntry::Cause::truncated:
            return "truncated";
        case JournalEntry::Cause::missing:
            return "missing";
        case JournalEntry::Cause::foreign:
            return "foreign";
    }
    return "unknown";
}

}  // namespace bowline
