#include "topics/closed/log_search.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "journal/head_file.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"
#include "journal/tail.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

using protocol::topics::inquiry_time_of;
using protocol::topics::Remains;

namespace {

/// A subscriber with so many positions may have dropped some, so only its latest tell what it is owed.
constexpr std::size_t kPrunedPositions = 1024;

}  // namespace

LogSearch::LogSearch(Question question, const JournalFolder* folder)
    : question_(std::move(question)),
      folder_(folder),
      name_(question_.names.begin()),
      since_ns_(question_.terms.closed_since_ns) {}

journal::Outcome<void> LogSearch::step() {
    constexpr int kLogsPerStep = 256;  // other jobs share the thread
    for (int left = kLogsPerStep; !is_done() && (left > 0 || folder_ == nullptr); --left) {
        BOWLINE_TRY(take_next());
    }
    return {};
}

journal::Outcome<void> LogSearch::take_next() {
    if (stage_ == Stage::listing) {
        BOWLINE_TRY(list());
        stage_ = Stage::positions;
    } else if (stage_ != Stage::folder && name_ != question_.names.end()) {
        const auto& [name, known] = *name_;
        if (known.position.has_value() == (stage_ == Stage::positions)) {
            BOWLINE_TRY(known.position ? answer_position(name, known) : add_if_owed(name, known));
        }
        ++name_;
    } else if (stage_ == Stage::positions) {
        since_ns_ = std::min({since_ns_, reading_ns_ != 0 ? reading_ns_ : since_ns_,
                              positions_ < kPrunedPositions ? subscribed_ns_ : since_ns_});
        name_ = question_.names.begin();
        stage_ = Stage::ends;
    } else if (stage_ == Stage::ends) {
        const bool needs_folder = logs_since_ns() <= question_.remembered_ns;
        file_ = needs_folder ? static_cast<std::size_t>(std::ranges::lower_bound(files_, file_prefix_) - files_.begin())
                             : files_.size();
        stage_ = Stage::folder;
    } else if (file_ != files_.size() && files_[file_].starts_with(file_prefix_)) {
        BOWLINE_TRY(look_at(files_[file_]));
        ++file_;
    } else {
        std::ranges::stable_sort(entries_, {}, &Entry::closed_ns);
        files_ = {};
        question_.names.clear();
        stage_ = Stage::done;
    }
    return {};
}

/// Retention may have removed a log since the listing.
void LogSearch::note(const journal::Fault* fault) {
    if (fault != nullptr && fault->kind != journal::Fault::Kind::absent && fault_.empty()) {
        fault_ = fault->message;
    }
}

/// A folder that cannot be listed has nothing to serve, so its positions get the answer `unknown`.
journal::Outcome<void> LogSearch::list() {
    if (folder_ == nullptr) {
        return {};
    }
    journal::Outcome<std::vector<std::string>> names = folder_->disk->list(folder_->path);
    if (names.may_pass()) {
        return names.fault();
    }
    note(names ? nullptr : &names.fault());
    files_ = names ? *std::move(names) : std::vector<std::string>();
    const std::string stem = journal::log_stem(
        {.topic = question_.pattern.substr(0, question_.pattern.find_first_of("*>")), .publisher = {}});
    file_prefix_ = stem.substr(0, stem.find('@'));
    return {};
}

/// A crash can leave the mark behind the messages, so a log that may be served is read from there on.
journal::Outcome<journal::Point> LogSearch::end_of(const std::string& path, const journal::Head& head) const {
    if (!head.is_open) {
        return head.end;
    }
    const auto known = question_.names.find(head.name.topic);
    const bool may_be_served = known != question_.names.end()
                                   ? !known->second.open_epoch
                                   : protocol::topics::matches(question_.pattern, head.name.topic);
    if (may_be_served && head.is_growing()) {
        if (const auto tail = journal::find_tail(*folder_->disk, path, head); tail || tail.may_pass()) {
            return tail ? journal::Outcome<journal::Point>(tail->end) : tail.fault();
        }
    }
    return journal::read_synced_point(*folder_->disk, path, head);
}

journal::Outcome<std::optional<LogSearch::Log>> LogSearch::read(const std::string& file) {
    if (!journal::id_in_name(file)) {
        return std::optional<Log>();
    }
    Log log{.path = folder_->path + '/' + file, .head = {}};
    journal::Outcome<journal::Head> head = journal::HeadFile(*folder_->disk, log.path).load();
    const journal::Outcome<journal::Point> synced = head ? end_of(log.path, *head) : head.fault();
    if (synced.may_pass()) {
        return synced.fault();
    }
    note(synced ? nullptr : &synced.fault());
    if (!synced || head->name.publisher != folder_->publisher || !folder_->keeps(head->name.topic)) {
        return std::optional<Log>();
    }
    log.head = *std::move(head);
    log.last_ns = inquiry_time_of(std::max(log.head.created_ns, synced->time_ns));
    return std::optional(std::move(log));
}

journal::Outcome<std::optional<LogSearch::Log>> LogSearch::newest_log(const std::string& name, const Known& known) {
    std::optional<Log> newest;
    if (files_.empty() || known.is_hidden || (known.end && !known.end->has_journal)) {
        return newest;
    }
    const std::string stem = journal::log_stem({name, folder_->publisher});
    for (auto file = std::ranges::lower_bound(files_, stem); file != files_.end() && file->starts_with(stem); ++file) {
        journal::Outcome<std::optional<Log>> log = read(*file);
        BOWLINE_TRY(log);
        if (*log && (*log)->head.name.topic == name &&
            (!newest || (*log)->head.created_ns >= newest->head.created_ns)) {
            newest = *std::move(log);
        }
    }
    if (newest && known.end) {
        newest->last_ns = known.end->closed_ns;
    }
    return newest;
}

journal::Outcome<void> LogSearch::answer_position(const std::string& name, const Known& known) {
    const journal::Outcome<std::optional<Log>> found =
        known.open_epoch && !question_.terms.resumes ? std::optional<Log>() : newest_log(name, known);
    BOWLINE_TRY(found);
    const std::optional<Log>& log = *found;
    if (question_.terms.resumes && !known.is_hidden && !protocol::mutated("r56_missed_day_not_served")) {
        BOWLINE_TRY(date_position(known, log));
    }
    ++positions_;
    if (known.open_epoch) {
        return {};
    }
    if (log) {
        const Remains remains = known.position->is_complete_in(log->head) ? Remains::complete : Remains::journal;
        entries_.push_back({name, remains, log->head.epochs.back().id, log->head.first, log->path, log->last_ns});
    } else if (known.end) {
        entries_.push_back({name, Remains::end, known.end->epoch, known.end->end, {}, known.end->closed_ns});
    } else {
        entries_.push_back({.name = name});
    }
    return {};
}

/// A subscriber that has a position in a closed topic had subscribed by its close, so it is owed all later topics. It
/// was also reading once the last message before any position had been published.
journal::Outcome<void> LogSearch::date_position(const Known& known, const std::optional<Log>& log) {
    const AskedPosition& position = *known.position;
    if (!log) {
        if (known.end && known.end->epoch == position.epoch) {
            subscribed_ns_ = std::min(subscribed_ns_, known.end->closed_ns);
            reading_ns_ = std::max(reading_ns_, known.end->opened_ns);
        } else if (known.open_epoch != position.epoch && position.next > 1) {
            subscribed_ns_ = std::min(subscribed_ns_, question_.remembered_ns);
        }
        return {};
    }
    if (!journal::end_of_epoch(log->head.epochs, position.epoch)) {
        return {};
    }
    std::int64_t read_ns = inquiry_time_of(log->head.created_ns);
    if (!log->head.is_open && position.next >= log->head.next) {
        read_ns = std::max(read_ns, inquiry_time_of(log->head.end.time_ns));
    } else if (position.next > log->head.first) {
        const auto reader = journal::Reader::open(*folder_->disk, log->path);
        if (reader) {
            (*reader)->seek(position.next - 1);
        }
        std::vector<std::byte> buffer;
        const journal::Outcome<journal::Item> item = reader ? (*reader)->next_growing(buffer) : reader.fault();
        if (item.may_pass()) {
            return item.fault();
        }
        read_ns = std::max(read_ns, item ? inquiry_time_of(item->time_ns) : 0);
    }
    reading_ns_ = std::max(reading_ns_, read_ns);
    subscribed_ns_ = known.open_epoch ? subscribed_ns_ : std::min(subscribed_ns_, log->last_ns);
    return {};
}

journal::Outcome<std::uint64_t> LogSearch::first_wanted(const Log& log) const {
    if (question_.terms.from_ns == 0) {  // what retention has removed of a topic that it is owed whole is a gap
        return inquiry_time_of(log.head.created_ns) >= since_ns_ ? 1 : log.head.first;
    }
    if (question_.terms.is_from_now && inquiry_time_of(log.head.created_ns) >= question_.terms.from_ns) {
        return std::uint64_t{1};
    }
    const auto reader = journal::Reader::open(*folder_->disk, log.path);
    const journal::Outcome<std::uint64_t> found =
        reader ? (*reader)->number_at(static_cast<std::uint64_t>(question_.terms.from_ns)) : reader.fault();
    return found || found.may_pass() ? found : log.head.first;
}

journal::Outcome<void> LogSearch::add_if_owed(const std::string& name, const Known& known) {
    if (known.open_epoch || (known.end && known.end->closed_ns < logs_since_ns())) {
        return {};
    }
    const journal::Outcome<std::optional<Log>> found = newest_log(name, known);
    BOWLINE_TRY(found);
    if (const std::optional<Log>& log = *found; log && log->last_ns >= logs_since_ns()) {
        const journal::Outcome<std::uint64_t> first = first_wanted(*log);
        BOWLINE_TRY(first);
        if (*first < log->head.next || log->head.is_open) {
            entries_.push_back({name, Remains::journal, log->head.epochs.back().id, std::max<std::uint64_t>(*first, 1),
                                log->path, log->last_ns});
        }
    } else if (known.end && known.end->closed_ns >= since_ns_ &&
               (!question_.terms.is_from_now || known.end->opened_ns >= question_.terms.from_ns)) {
        entries_.push_back({name, Remains::end, known.end->epoch, known.end->end, {}, known.end->closed_ns});
    }
    return {};
}

journal::Outcome<void> LogSearch::look_at(const std::string& file) {
    const journal::Outcome<std::optional<Log>> log = read(file);
    BOWLINE_TRY(log);
    if (!*log || (*log)->last_ns < logs_since_ns()) {
        return {};
    }
    const std::string& name = (*log)->head.name.topic;
    if (protocol::topics::fault_of_name(name) == nullptr && protocol::topics::matches(question_.pattern, name) &&
        !question_.names.contains(name)) {
        BOWLINE_TRY(add_if_owed(name, {}));
        question_.names.try_emplace(name);  // it may have several logs
    }
    return {};
}

}  // namespace bowline::topics
