#include "topics/replicas/snapshots/snapshots.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

bool Snapshots::is_valid(SnapshotId id) const {
    const Epochs& histories = self_.log().summary().histories();
    const auto own = std::ranges::find(histories, id.history, &Epoch::epoch);
    return id.number != 0 && own != histories.end() &&
           std::all_of(own + 1, histories.end(), [id](const Epoch& later) { return id.number < later.first; });
}

SnapshotId Snapshots::newest_valid() const {
    const auto found = std::ranges::find_if(store_.kept(), [this](SnapshotId id) { return is_valid(id); });
    return found != store_.kept().end() ? *found : SnapshotId();
}

bool Snapshots::is_drained() const {
    return !self_.log().is_ready() ||
           (store_.is_idle() && (saved_.empty() || !self_.has_caught_up() || !trouble_.empty()));
}

void Snapshots::use() {
    is_used_ = has_news_ = true;
    self_.node().serve_by(Time());
}

std::string Snapshots::save(SnapshotId id, journal::Bytes state, const std::vector<const Submitter*>& services) {
    if (const Other* const old = set_.old_replica()) {
        return fmt::format("replica '{}' runs Bowline 0.4.0, which keeps no snapshots; upgrade that node", old->name);
    }
    if (state.size() > kSnapshotStateMax) {
        return fmt::format("the state has {} bytes, and may have 1 GiB", state.size());
    }
    Saved saved{{.kind = Task::Kind::save, .id = id, .content = make_snapshot(id, state)}, {}};
    for (const Submitter* const service : services) {
        saved.results.push_back({service, service->log().writer.next_number() - 1, service->reports().count()});
    }
    saved_.resize(std::min<std::size_t>(saved_.size(), 1));
    saved_.push_back(std::move(saved));
    use();
    return {};
}

std::optional<Snapshots::Loaded> Snapshots::load() {
    if (!loaded_ && !std::exchange(is_loading_, true)) {
        heard_by_ = Time::never();
        has_copied_ = false;
        probed_.reset();
        use();
    }
    return std::exchange(loaded_, std::nullopt);
}

void Snapshots::check() {
    checked_ = {.number = UINT64_MAX};
    use();
}

bool Snapshots::on_frame(PeerIndex peer, const Frame& frame) {
    use();
    return exchange_.on_frame(peer, frame);
}

void Snapshots::on_ended(Task task) {
    const bool writes = task.kind == Task::Kind::save || task.kind == Task::Kind::copy;
    if (task.is_damaged && task.kind == Task::Kind::copy) {
        self_.warn(fmt::format("the snapshot after message {} is damaged on '{}', so it is not used", task.id.number,
                               self_.node().name_of(copied_.peer)));
        exchange_.distrust(copied_, true);
    } else if (task.is_damaged) {
        self_.warn(
            fmt::format("the snapshot after message {} is damaged, so this replica removes it, and takes another "
                        "replica's or the one before",
                        task.id.number));
        store_.begin({.kind = Task::Kind::remove, .id = task.id});
    } else if (!task.fault.empty()) {
        trouble_ =
            fmt::format("this replica cannot {} a snapshot: {}", writes ? "store" : "read or remove", task.fault);
        retry_at_ = self_.now() + self_.patience();
    } else if (task.kind == Task::Kind::read) {
        const std::size_t header = std::min(kSnapshotHeaderBytes, task.content.size());
        task.content.erase(task.content.begin(), task.content.begin() + static_cast<std::ptrdiff_t>(header));
        loaded_ = {task.id, std::move(task.content)};
        is_loading_ = false;
        trouble_.clear();
    } else if (task.kind == Task::Kind::probe) {
        probed_ = {task.id, !task.meets_gap};
    } else if (task.kind != Task::Kind::remove) {
        trouble_.clear();
        has_copied_ = has_copied_ || task.kind == Task::Kind::copy;
        if (writes) {
            self_.inform(fmt::format("this replica has stored the snapshot after message {}", task.id.number));
        }
    }
}

void Snapshots::remove_obsolete() {
    const std::vector<SnapshotId>& kept = store_.kept();
    for (std::size_t index = kept.size(); index-- != 0;) {
        if (!is_valid(kept[index]) || (index >= kSnapshotsKept && !exchange_.is_sending(kept[index]))) {
            return store_.begin({.kind = Task::Kind::remove, .id = kept[index]});
        }
    }
}

void Snapshots::check_next() {
    const auto next = std::ranges::find_if(store_.kept(), [this](SnapshotId id) { return id < checked_; });
    checked_ = next != store_.kept().end() ? *next : SnapshotId();
    if (checked_.number != 0) {
        store_.begin({.kind = Task::Kind::check, .id = checked_});
    }
}

/// An instance that starts from a snapshot sends no results for the messages before it. So those must be committed.
void Snapshots::store_next() {
    const auto is_committed = [](const Results& it) {
        return it.submitter->committed() >= it.sent || protocol::mutated(protocol::Mutant::r44_before_results);
    };
    const auto is_reported = [](const Results& it) { return it.submitter->reports().count() != it.reports; };
    const std::vector<SnapshotId>& kept = store_.kept();
    while (store_.is_idle() && !saved_.empty() && std::ranges::all_of(saved_.front().results, is_committed)) {
        Saved saved = std::move(saved_.front());
        saved_.erase(saved_.begin());
        const SnapshotId id = saved.task.id;
        if (is_valid(id) && std::ranges::none_of(saved.results, is_reported) && std::ranges::count(kept, id) == 0 &&
            (kept.size() < kSnapshotsKept || id > kept.back())) {
            store_.begin(std::move(saved.task));
        }
    }
    if (!store_.is_idle()) {
        return;
    }
    if (std::optional<SnapshotExchange::Fetched> fetched = exchange_.take_fetched()) {
        copied_ = fetched->offer;
        store_.begin({.kind = Task::Kind::copy, .id = copied_.id, .content = std::move(fetched->content)});
    }
}

/// The program on this node may be about to save the same snapshot, so only one that is loading makes it hurry.
bool Snapshots::fetch_newer() {
    const SnapshotId own = newest_valid();
    const SnapshotExchange::Offer offer = exchange_.newest([this](SnapshotId id) { return is_valid(id); });
    if (offer.id.number <= own.number || self_.now() < retry_at_ || self_.is_stopping() ||
        protocol::mutated(protocol::Mutant::r44_only_own)) {
        behind_since_ = Time::never();
        return false;
    }
    behind_since_ = earlier(behind_since_, self_.now());
    if (!exchange_.is_fetching() && (is_loading_ || behind_since_ + self_.failover_after() <= self_.now())) {
        exchange_.fetch(offer);
    }
    return true;
}

/// After one usable snapshot has arrived, it waits for no newer one: they may be saved faster than they are fetched.
void Snapshots::continue_loading(bool has_newer) {
    const SnapshotId id = newest_valid();
    heard_by_ = earlier(heard_by_, self_.now() + self_.settings().repair_wait / 4);
    if ((has_newer && !has_copied_) || (!exchange_.has_heard_all() && self_.now() < heard_by_)) {
        return;
    }
    if (!probed_ || probed_->id != id) {
        return store_.begin({.kind = Task::Kind::probe, .id = id});
    }
    const bool is_usable = probed_->is_usable;
    if (has_newer && !is_usable) {
        return;
    }
    const auto is_newer = [&](SnapshotId it) { return it > id && is_valid(it); };
    if (const Other* const other = is_usable ? nullptr : exchange_.unanswering(is_newer);
        other != nullptr && !protocol::mutated(protocol::Mutant::r44_loads_unusable)) {
        trouble_ = fmt::format(
            "the program waits for a snapshot, because retention has removed message {}, and replica '{}', which may "
            "have a later snapshot, does not answer; start that replica, or remove it",
            id.number + 1, other->name);
    } else if (id.number == 0) {
        trouble_.clear();
        loaded_ = {{.history = self_.log().summary().history()}};
        is_loading_ = false;
    } else {
        store_.begin({.kind = Task::Kind::read, .id = id});
    }
}

void Snapshots::serve(bool is_heartbeat) {
    if (!std::exchange(has_news_, false) && !is_heartbeat && store_.is_idle() && saved_.empty() &&
        !exchange_.is_busy()) {
        return;
    }
    exchange_.serve();
    std::optional<Task> ended = store_.serve();
    const bool has_ended = ended.has_value();
    const bool has_failed = ended && !ended->fault.empty();
    if (ended) {
        on_ended(*std::move(ended));
    }
    if (store_.is_listed() && (has_ended || is_heartbeat)) {
        exchange_.tell(store_.kept());
    }
    if (has_failed || !self_.log().is_ready() || !store_.is_idle()) {
        return;
    }
    if (!store_.is_listed()) {
        return store_.begin({.kind = Task::Kind::list});
    }
    if (!self_.has_caught_up() || !self_.is_log_in_epoch()) {  // so it may not know the topic's histories
        return;
    }
    remove_obsolete();
    if (store_.is_idle()) {
        self_.log().retain_from(first_needed(store_.kept()));
        store_next();
    }
    if (const bool has_newer = store_.is_idle() && fetch_newer(); store_.is_idle() && is_loading_) {
        continue_loading(has_newer);
    }
    if (store_.is_idle()) {
        check_next();
    }
}

void Snapshots::check_invariants() const {
    BOWLINE_CHECK(saved_.size() <= 2 && (is_used_ || (saved_.empty() && store_.is_idle())));
    store_.check_invariants();
}

}  // namespace bowline::topics::replicas
