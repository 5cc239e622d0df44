#include "topics/replicas/snapshots/snapshots.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"

namespace bowline::topics::replicas {

std::uint64_t Snapshots::flags() const {
    return (is_used_ ? Status::kUsesSnapshots : 0) |
           (self_.settings().retains_since_snapshot ? Status::kRetainsSinceSnapshot : 0) |
           (points_.is_lacking() ? Status::kLacksSnapshot : 0);
}

std::string Snapshots::trouble() const {
    if (!store_.unreadable().empty()) {
        return fmt::format(
            "this replica cannot read the snapshot {}, and keeps trying; repair the disk, or move that file away",
            protocol::printable(snapshot_path(self_.log().files().path, *store_.unreadable().rbegin())));
    }
    if (!trouble_.empty() || !loader_.trouble().empty()) {
        return trouble_.empty() ? loader_.trouble() : trouble_;
    }
    if (points_.is_lacking() && !points_.is_awaited()) {
        return fmt::format(
            "no program can start on this replica, because it lacks message {} and has no later snapshot; "
            "start a replica that has one, or have the running program save one",
            self_.log().whole_from() - 1);
    }
    return {};
}

bool Snapshots::is_drained() const {
    return !self_.log().is_ready() ||
           (store_.is_idle() && (saved_.empty() || !self_.has_caught_up() || !trouble_.empty()));
}

void Snapshots::use() {
    is_used_ = has_news_ = true;
    self_.node().serve_by(Time());
}

std::string Snapshots::save(SnapshotId id, SnapshotState state, const std::vector<const Submitter*>& services,
                            const std::function<void()>& meanwhile) {
    if (const Other* const old = set_.old_replica()) {
        return fmt::format("replica '{}' runs Bowline 0.4.0, which keeps no snapshots; upgrade that node", old->name);
    }
    if (state.bytes.size() > kSnapshotStateMax) {
        return fmt::format("the state has {} bytes, and may have 1 GiB", state.bytes.size());
    }
    if (state.owner.use_count() == 0) {
        state = SnapshotState::copy_of(state.bytes, meanwhile);
    }
    Saved saved{{.kind = Task::Kind::save, .id = id, .saved = std::move(state)}, {}};
    for (const Submitter* const service : services) {
        if (const ServiceInput& input = service->service()->input();
            input.name().empty() || input.replica() == &self_) {
            saved.results.push_back({service, service->log().writer.next_number() - 1, service->reports().count(),
                                     service->service()->last_sent()});
        }
    }
    if (saved_.size() == 2) {
        discard(saved_.back().task, "the program has saved another one before it could be stored");
        saved_.pop_back();
    }
    saved_.push_back(std::move(saved));
    use();
    return {};
}

std::optional<Snapshots::Loaded> Snapshots::load(std::vector<const Submitter*> services) {
    if (!loader_.is_loading()) {
        use();
    }
    return loader_.load(std::move(services));
}

void Snapshots::check() {
    checked_ = {.number = UINT64_MAX};
    use();
}

void Snapshots::tell_program(topics::Item::Kind kind, SnapshotId id, bool is_uncertain) const {
    if (reports_) {
        self_.node().tell(kind, self_.log().label(), id.number + 1, id.history);
        self_.node().items.back().size = is_uncertain ? 1 : 0;
    }
}

void Snapshots::discard(Task& task, const char* why) {
    self_.inform(fmt::format("the snapshot after message {} is discarded, because {}", task.id.number, why));
    tell_program(topics::Item::Kind::snapshot_discarded, task.id);
    discard_memory_of(task);
}

void Snapshots::on_ended(Task task) {
    if (task.kind == Task::Kind::save && std::exchange(storing_, std::nullopt)) {
        tell_program(task.fault.empty() ? topics::Item::Kind::snapshot_stored : topics::Item::Kind::snapshot_discarded,
                     task.id);
    }
    if (task.is_damaged) {
        self_.warn(
            fmt::format("the snapshot after message {} is damaged, so this replica sets it aside, and takes another "
                        "replica's or the one before",
                        task.id.number));
        store_.begin({.kind = Task::Kind::set_aside, .id = task.id});
    } else if (task.reads() && store_.unreadable().contains(task.id)) {
        reread_at_ = self_.now() + self_.patience();
    } else if (!task.fault.empty()) {
        trouble_ = fmt::format("this replica cannot {} a snapshot: {}", task.writes() ? "store" : "read or remove",
                               task.fault);
        retry_at_ = self_.now() + self_.patience();
    } else if (task.kind != Task::Kind::remove && task.kind != Task::Kind::set_aside) {
        trouble_.clear();
        if (task.kind == Task::Kind::read) {
            loader_.on_read(task.id, std::exchange(task.content, {}));
        } else if (task.kind == Task::Kind::copy) {
            loader_.on_copied();
        }
        if (task.writes()) {
            self_.inform(fmt::format("this replica has stored the snapshot after message {}", task.id.number));
        }
    }
    discard_memory_of(task);
}

void Snapshots::discard_memory_of(Task& task) const {
    self_.log().files().discard(std::move(task.content));
    self_.log().files().discard(task.saved.bytes.size(), task.saved.owner);
}

void Snapshots::tell() const {
    const SnapshotId newest = points_.newest();
    exchange_.tell(std::array{newest, points_.newest(newest.number)});
}

void Snapshots::set_invalid_aside() {
    const auto invalid = std::ranges::find_if(
        store_.kept(), [this](SnapshotId id) { return !points_.is_valid(id) && !store_.unreadable().contains(id); });
    if (invalid != store_.kept().end()) {
        self_.warn(fmt::format(
            "the forced leader lacks messages of the snapshot after message {}, so that is moved to {}",
            invalid->number, protocol::printable(path_aside(snapshot_path(self_.log().files().path, *invalid)))));
        store_.begin({.kind = Task::Kind::set_aside, .id = *invalid});
    }
}

void Snapshots::remove_obsolete() {
    const SnapshotId newest = points_.newest(self_.log().next());
    const SnapshotId second = points_.newest(newest.number);
    const auto obsolete =
        std::ranges::find_if(store_.kept(), [&](SnapshotId id) { return id < second && !exchange_.is_sending(id); });
    if (obsolete == store_.kept().end()) {
        return;
    }
    const SnapshotId id = protocol::mutated("r44_removes_newest") ? newest : *obsolete;
    const auto replaces_it = [&](SnapshotId it) {
        return it > id && it.number < self_.log().next() && points_.is_usable(it);
    };
    if (self_.log().require(std::cmp_greater_equal(std::ranges::count_if(store_.kept(), replaces_it), kSnapshotsKept),
                            "it would remove a snapshot that two newer ones have not replaced")) {
        store_.begin({.kind = Task::Kind::remove, .id = id});
    }
}

void Snapshots::check_next() {
    if (checked_.number == 0 && !store_.unreadable().empty() && reread_at_ <= self_.now()) {
        checked_ = {.number = store_.unreadable().rbegin()->number + 1};
    }
    const auto next = std::ranges::find_if(store_.kept(), [this](SnapshotId id) { return id < checked_; });
    checked_ = next != store_.kept().end() ? *next : SnapshotId();
    if (checked_.number != 0) {
        store_.begin({.kind = Task::Kind::check, .id = checked_});
    }
}

/// Otherwise a power cut could leave a log that ends before both snapshots.
bool Snapshots::is_backed(SnapshotId id) const {
    if (!points_.is_reached(id)) {
        return false;
    }
    topics::JournalLink& journal = *self_.log().stage().journal;
    journal.request_sync(id.number);
    return journal.synced >= id.number;
}

/// An instance that starts from a snapshot sends no results for the messages before it. So those must be committed, and
/// the next instance must be able to tell if a forced leader lacks them.
std::optional<std::vector<SentResult>> Snapshots::results_before(const Saved& saved) const {
    const auto is_committed = [](const Results& it) {
        return it.submitter->committed() >= it.sent || protocol::mutated("r44_before_results");
    };
    if (!std::ranges::all_of(saved.results, is_committed)) {
        return std::nullopt;
    }
    std::vector<SentResult> sent = self_.loaded_results().value_or(std::vector<SentResult>());
    for (const Results& it : saved.results) {
        const Service& service = *it.submitter->service();
        if (it.last_result != 0) {
            std::erase_if(sent, [&](const SentResult& before) { return before.service == service.key(); });
            sent.push_back(
                {service.key(), {service.epoch_of(it.last_result).value_or(0), it.last_result}, service.history()});
        }
    }
    return sent;
}

void Snapshots::store_saved() {
    const auto is_reported = [](const Results& it) { return it.submitter->reports().count() != it.reports; };
    for (; store_.is_idle() && !saved_.empty(); saved_.erase(saved_.begin())) {
        Task& task = saved_.front().task;
        if (points_.is_valid(task.id) && points_.newest(task.id.number + 1).number == task.id.number) {
            tell_program(topics::Item::Kind::snapshot_stored, task.id);  // an earlier one has the same state
            discard_memory_of(task);
            continue;
        }
        if (const char* const why = !points_.is_valid(task.id) ? "a forced leader lacks some of its messages"
                                    : std::ranges::any_of(saved_.front().results, is_reported)
                                        ? "results from before it may be missing"
                                    : task.id < points_.newest(newest()) ? "this replica has two newer ones"
                                                                         : nullptr) {
            discard(task, why);
            continue;
        }
        std::optional<std::vector<SentResult>> results =
            is_backed(task.id) ? results_before(saved_.front()) : std::nullopt;
        if (!results) {
            return;
        }
        task.id.epoch = epoch_at(self_.log().epochs(), task.id.number).epoch;
        task.results = *std::move(results);
        storing_ = task.id;
        store_.begin(std::move(task));
    }
}

void Snapshots::store_fetched() {
    const std::optional<SnapshotId> id = exchange_.fetched();
    if (id && !points_.is_within_reach(*id)) {
        exchange_.drop_fetch();
    } else if (id && is_backed(*id)) {
        auto [offer, results] = *exchange_.take_fetched();
        offer.id.epoch = id->epoch != 0 ? id->epoch : epoch_at(self_.log().epochs(), id->number).epoch;
        store_.begin({.kind = Task::Kind::copy, .id = offer.id, .results = std::move(results)});
    }
}

/// The program on this node may be about to save the same snapshot, so it hurries only if it needs one.
bool Snapshots::fetch_newer() {
    const SnapshotExchange::Offer offer =
        exchange_.newest([this](SnapshotId id) { return points_.is_within_reach(id); });
    if (offer.id.number <= newest() || self_.now() < retry_at_ || self_.is_stopping() ||
        protocol::mutated("r44_only_own")) {
        behind_since_ = Time::never();
        return false;
    }
    behind_since_ = earlier(behind_since_, self_.now());
    const bool lacks_one = !points_.has_any() && !protocol::mutated("r44_joins_without");
    if (!exchange_.is_fetching() &&
        (loader_.is_loading() || lacks_one || behind_since_ + self_.failover_after() <= self_.now())) {
        exchange_.fetch(offer);
    }
    return true;
}

void Snapshots::serve(bool is_heartbeat) {
    if (!std::exchange(has_news_, false) && !is_heartbeat && store_.is_idle() && saved_.empty() &&
        !exchange_.is_busy() && !loader_.is_loading()) {
        return;
    }
    if (exchange_.serve()) {
        check();
    }
    if (std::string fault = exchange_.take_fault(); !fault.empty()) {
        on_ended({.kind = Task::Kind::copy, .fault = std::move(fault)});
    }
    std::optional<Task> ended = store_.serve();
    const bool has_ended = ended.has_value();
    has_failed_ = (ended && !ended->fault.empty()) || (has_failed_ && !is_heartbeat);
    if (ended) {
        on_ended(*std::move(ended));
    }
    if (store_.is_listed() && (std::exchange(owes_list_, false) || has_ended || is_heartbeat)) {
        tell();
    }
    const auto may_begin = [this] { return self_.log().is_ready() && store_.is_idle(); };
    if (has_failed_ || !may_begin()) {
        return;
    }
    if (!store_.is_listed()) {
        return store_.begin({.kind = Task::Kind::list});
    }
    const bool knows_histories = self_.has_caught_up() && self_.is_log_in_epoch();
    if (knows_histories) {
        set_invalid_aside();
    }
    if (knows_histories && may_begin()) {
        remove_obsolete();
    }
    if (knows_histories && may_begin()) {
        self_.log().retain_from(first_needed(store_.kept()));
        store_saved();
    }
    if (may_begin()) {
        store_fetched();
    }
    if (const bool has_newer = may_begin() && fetch_newer(); knows_histories && may_begin() && loader_.is_loading()) {
        loader_.serve(has_newer);
    }
    if (may_begin()) {
        check_next();
    }
}

void Snapshots::give_up() {
    const std::uint64_t number = saved_.empty() ? storing_.value_or(SnapshotId()).number : saved_.back().task.id.number;
    if (number > newest()) {
        self_.warn(
            fmt::format("the node stops before the snapshot after message {} is stored, so the next start may load "
                        "an older one; if the disk needs more time, stop with a longer linger",
                        number));
    }
    if (const std::optional<SnapshotId> id = std::exchange(storing_, std::nullopt)) {
        tell_program(topics::Item::Kind::snapshot_discarded, *id, true);
    }
    for (Saved& saved : std::exchange(saved_, {})) {
        discard(saved.task, "the node stops");
    }
}

void Snapshots::check_invariants() const {
    BOWLINE_CHECK(saved_.size() <= 2 && (is_used_ || (saved_.empty() && store_.is_idle())));
    store_.check_invariants();
}

}  // namespace bowline::topics::replicas
