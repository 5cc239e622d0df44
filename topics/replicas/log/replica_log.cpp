#include "topics/replicas/log/replica_log.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"
#include "topics/replicas/log/discarded.hpp"

namespace bowline::topics::replicas {

using protocol::topics::RecordWord;
using topics::JournalLink;
using topics::Topic;

namespace {

CommitPoint point_at(const ReplicaLog& log, std::uint64_t number) {
    return number != 0 && !log.epochs().empty()
               ? CommitPoint{log.summary().history(), number, epoch_at(log.epochs(), number).epoch}
               : CommitPoint();
}

/// Whether the epochs of a log still rise after those steps.
bool keeps_rising(const Epochs& epochs, const Epochs& steps) {
    const auto [epoch, first] = steps.front();
    return std::ranges::is_sorted(steps, {}, &Epoch::epoch) && std::ranges::is_sorted(steps, {}, &Epoch::first) &&
           (epochs.empty() || first <= epochs.front().first || epoch >= epoch_at(epochs, first - 1).epoch);
}

}  // namespace

ReplicaLog::ReplicaLog(Context& node, const ReplicaSettings& settings, journaling::Journal& journal, OpenedCopy opened)
    : node_(node),
      settings_(settings),
      files_{node, journal, opened.writer},
      keeper_(files_, opened, settings.store_state_every, settings.retains_since_snapshot),
      summary_(std::move(opened.summary)),
      epochs_(epochs_in(files_.writer.lock()->epochs())),
      next_(files_.writer.lock()->end()),
      committed_number_(opened.committed),
      whole_from_(opened.whole_from) {
    for (const journal::Epoch& epoch : files_.writer.lock()->epochs()) {
        stored_epoch_ = std::max(stored_epoch_, epoch.id != journaling::kNoLeaderYet ? epoch.id : 0);
    }
}

std::uint64_t ReplicaLog::stored() const {
    return settings_.is_synced && !protocol::mutated("r33_unsynced_acks") ? stage_->journal->synced.load()
                                                                          : stage_->writer.next_number() - 1;
}

std::string ReplicaLog::trouble() const {
    if (has_failed() || lacks_memory_) {
        return has_failed() ? failure_ : "there is no memory or topic number for its log";
    }
    if (!keeper_.is_established() && keeper_.fault() != nullptr) {
        return keeper_.fault()->message;
    }
    if (jobs_->is_blocked) {
        return "its disk is full or busy, so it cannot begin the leader's epoch; make room in " + files_.path;
    }
    return stage_ != nullptr && stage_->journal->state != JournalLink::State::writing ? stage_->journal->error() : "";
}

// — checks —

bool ReplicaLog::require(bool holds, const char* otherwise) {
    if (!holds && !has_failed()) {
        failure_ = fmt::format(
            "{} {} (epoch {:016x}, last message {}, committed {}); that is a bug in Bowline, so keep a copy of {} for "
            "a report, and restart this node",
            kFailedCheck, otherwise, epoch(), last(), committed_number_, protocol::printable(files_.path));
        node_.host.log(protocol::LogLevel::error,
                       fmt::format("topic '{}': this replica stores no messages: {}", settings_.topic, failure_));
        if (stage_ != nullptr && change_ == nullptr) {
            stage_->journal->keep_from = 0;
        }
        node_.serve_by(Time());
        shown_.close();
    }
    return holds;
}

// — what is committed —

CommitPoint ReplicaLog::commit_point() const { return point_at(*this, committed_number_); }

CommitPoint ReplicaLog::durable_commit_point() const {
    const bool is_known = is_ready() && !must_store_summary_;
    return point_at(*this, is_known ? std::min(committed_number_, stage_->journal->synced.load()) : 0);
}

void ReplicaLog::learn(const CommitPoint& point) {
    if (aside_for_ == 0 && point.history == summary_.history() && contains(epochs_, next(), point)) {
        committed_number_ = std::max(committed_number_, point.number);
    }
}

// — the files —

/// A job that meets a full or busy disk is repeated, so it drops each step that it has done.
void ReplicaLog::post(Change change) {
    keeper_.finish_deferred_work();
    jobs_->is_pending = true;
    auto job = [change = std::move(change), jobs = jobs_, kept = files_.writer, &disk = files_.journal.disk(),
                &bells = node_.agenda.journal_bells(), &shared_files = files_.journal.shared_files_mutex(),
                replica = node_.mask]() mutable {
        journal::Writer& writer = *kept.lock();
        const auto take_steps = [&]() -> journal::Outcome<void> {
            if (change.aside_for != 0) {
                const std::lock_guard lock(shared_files);  // other topics may use the same journal for that
                BOWLINE_TRY(keep_discarded(disk, writer, change.steps.front().first, change.aside_for));
                change.aside_for = 0;
            }
            for (; !change.steps.empty(); change.steps.erase(change.steps.begin())) {
                if (change.whole_from != 0 && change.steps.front().first > writer.end()) {  // before the gap is made
                    BOWLINE_TRY(store_whole_from(disk, writer, change.whole_from));
                    change.whole_from = 0;
                }
                BOWLINE_TRY(writer.begin_epoch(change.steps.front().epoch, change.steps.front().first));
            }
            if (change.whole_from != 0) {
                BOWLINE_TRY(store_whole_from(disk, writer, change.whole_from));
            }
            if (change.store) {
                BOWLINE_TRY(change.store(disk, writer));
            }
            return {};
        };
        const journal::Outcome<void> outcome = take_steps();
        jobs->is_blocked = outcome.may_pass() && !writer.fault();
        if (jobs->is_blocked) {
            return false;
        }
        if (!outcome) {
            jobs->failure = outcome.fault().message;
            jobs->has_failed = true;
        }
        jobs->is_pending = false;
        bells.ring_replicas(replica);
        return true;
    };
    files_.journal.post(files_.path, std::move(job));
    node_.host.wake();
}

void ReplicaLog::end() {
    keeper_.store(durable_commit_point(), true);
    if (change_ == nullptr && !must_store_summary_ && !has_failed()) {
        keeper_.store_at_end(summary_);
    }
}

void ReplicaLog::notice_failure() {
    if (jobs_->has_failed) {
        failure_ = jobs_->failure;
    } else if (stage_ != nullptr && stage_->journal->state == JournalLink::State::failed) {
        failure_ = stage_->journal->error();
    } else if (files_.holes->has_failed()) {
        failure_ = files_.holes->failure();
    } else if (keeper_.fault() != nullptr && !keeper_.fault()->may_pass()) {
        failure_ = keeper_.fault()->message;
    } else {
        return;
    }
    shown_.close();
}

void ReplicaLog::continue_change() {
    if (!change_->is_posted && stage_->phase == Topic::Phase::closed) {
        const std::uint64_t first = change_->steps.front().first;
        const std::uint64_t last = change_->steps.back().first;
        const std::uint64_t before = whole_from_;
        whole_from_ = last > first ? last : std::min(before, first);
        change_->whole_from = whole_from_ != before ? whole_from_ : 0;
        stage_->closing.is_abandoned = true;
        stage_ = nullptr;
        post(*change_);
        change_->is_posted = true;
    } else if (change_->is_posted && !jobs_->is_pending && !jobs_->has_failed) {
        for (const Epoch& step : change_->steps) {
            add_epoch(epochs_, step);
            stored_epoch_ = std::max(stored_epoch_, step.epoch);
            next_ = step.first;
        }
        if (change_->store) {
            keeper_.on_stored();
        }
        change_.reset();
        shown_.on_files_changed();
    }
}

void ReplicaLog::serve(Time now) {
    shown_.drop_closed();
    shown_.renew_figures();
    next_ = next();
    keeper_.collect(now);
    if (!has_failed()) {
        notice_failure();
    }
    if (has_failed()) {
        return;
    }
    if (change_ != nullptr) {
        continue_change();
    }
    if (stage_ == nullptr && change_ == nullptr && keeper_.is_established()) {
        open_stage(now);
    }
    if (change_ == nullptr && !must_store_summary_) {
        keeper_.store_if_due(now, summary_);
    }
    if (!is_ready()) {
        return;
    }
    // A restart derives the summary again from there. But on a full disk, only retention can make room to store it.
    const bool is_stuck = keeper_.fault() != nullptr && keeper_.fault()->kind == journal::Fault::Kind::full;
    stage_->journal->keep_from = std::min(
        (is_stuck && !must_store_summary_ ? summary_.number() : keeper_.durable_number()) + 1, keeper_.retained_from());
    shown_.notice_restored_keys();
}

// — the stage —

Topic* ReplicaLog::add_topic(Time now, topics::TopicSettings settings, std::uint64_t epoch, JournalLink& link) {
    const std::unique_lock lock(node_.lock, std::try_to_lock);
    if (!lock) {
        node_.serve_by(Time());
        return nullptr;
    }
    link.user.is_replica = true;
    link.user.replica = node_.mask;
    link.holes = files_.holes;
    settings.has_timestamps = true;
    const std::span<std::byte> memory =
        node_.publishing.table.next_id() ? node_.host.allocate(settings_.topic, settings) : std::span<std::byte>();
    lacks_memory_ = memory.empty();
    if (lacks_memory_) {
        return nullptr;
    }
    Topic& topic = node_.publishing.add(now, settings_.topic, std::move(settings), memory, epoch, {.link = &link});
    node_.host.adopt(topic);
    label_ = topic.label;
    return &topic;
}

void ReplicaLog::open_stage(Time now) {
    auto link = std::make_unique<JournalLink>(node_.agenda.journal_bells(), Epochs(), next_, false);
    link->keep_from = std::min(keeper_.durable_number() + 1, keeper_.retained_from());
    link->requests.awaits_each_sync = settings_.is_synced;
    stage_ = add_topic(
        now,
        {.shape = {.history_bytes = 4 * settings_.history_bytes}, .hold_for = {}, .role = topics::Role::replica_log},
        journaling::kNoLeaderYet, *link);
    if (stage_ != nullptr) {
        files_.journal.attach(std::move(link), files_.path, stage_->writer.view(), files_.writer.lock(),
                              stage_->writer.view());
        shown_.attach(*stage_);
    }
}

void ReplicaLog::change(Epochs steps) {
    if (!require(steps.front().first > committed_number_, "it would remove a committed message") ||
        !require(aside_for_ != 0 || keeps_rising(epochs_, steps),
                 "an older epoch would follow a newer one in its log")) {
        return;
    }
    whole_from_ = whole_from();
    const std::uint64_t first = steps.front().first;
    const bool leaves_gap = steps.back().first > next();
    shown_.detach();
    if (first <= shown_.last() || (leaves_gap && summary_.number() > shown_.last())) {
        shown_.close();
    }
    changes_.truncations += first < next() ? 1U : 0U;
    changes_.gaps += leaves_gap ? 1U : 0U;
    change_ = std::make_unique<Change>(Change{.steps = std::move(steps)});
    if (const std::uint64_t aside_for = std::exchange(aside_for_, 0); aside_for != 0 && first < next()) {
        change_->aside_for = aside_for;
        keeper_.retain_from(1);  // until it is known which snapshots are left
        node_.warn(settings_.topic,
                   fmt::format("{} this replica's messages {} to {}, so they are moved to the journal {}",
                               must_store_summary_ ? "the forced leader lacks" : "no snapshot leads up to", first,
                               next() - 1, protocol::printable(discarded_journal(files_.path, aside_for))));
    }
    if (std::exchange(must_store_summary_, false) || leaves_gap) {
        change_->store = keeper_.make_store(summary_);
    }
    node_.publishing.table.close(*stage_);
}

void ReplicaLog::give_up(std::uint64_t aside_for) {
    shown_.on_new_history();
    committed_number_ = 0;
    aside_for_ = aside_for;
}

void ReplicaLog::adopt(Summary summary) {
    if (summary.history() != summary_.history()) {
        give_up(summary.history());
        must_store_summary_ = true;
    } else if (summary.number() <= summary_.number()) {
        return;
    }
    summary_ = std::move(summary);
    keeper_.store_soon();
}

void ReplicaLog::begin_history(std::uint64_t epoch) {
    // A forced leader may have messages that differ from committed ones. A counter that has overflowed changes nothing.
    const std::uint64_t known = std::max(summary_.number(), committed_number_);
    const std::uint64_t agreed = epoch == history_of(epoch) ? next() : std::min(known + 1, next());
    summary_.begin_history(history_of(epoch), agreed, next(), whole_from());
    shown_.on_new_history();
    must_store_summary_ = true;
}

void ReplicaLog::run_cursor(PeerIndex peer, std::uint64_t first) const {
    node_.outbox.set_barred(peer, stage_->id, false);
    node_.outbox.run(peer, stage_->id, stage_->serial(), stage_->writer.view(),
                     {.first = first,
                      .wants_replay = true,
                      .replay = &stage_->journal->reader(peer, std::pmr::new_delete_resource()).queue});
}

// — the shown topic —

[[gnu::noinline]] void ReplicaLog::open_shown(Time now, std::uint64_t commit) {
    const std::uint64_t first = shown_.next_first(next());
    if (first == 0 || first > next()) {
        return;
    }
    if (first > stage_->journal->written + 1) {
        return stage_->journal->request_sync(first - 1);  // subscribers read what is older from the files
    }
    constexpr std::uint32_t kTrailerMax = RecordWord::kStampBytes + protocol::topics::Submission::kBytesMax;
    auto link = std::make_unique<JournalLink>(node_.agenda.journal_bells(), summary_.histories(), first, false);
    link->has_restored_values = !summary_.may_have_keys();
    Topic* const topic =
        add_topic(now,
                  {.shape = {settings_.history_bytes, settings_.keys_max, settings_.keyed_message_max + kTrailerMax},
                   .hold_for = {},
                   .role = topics::Role::replicated},
                  summary_.history(), *link);
    if (topic != nullptr) {
        files_.journal.attach(std::move(link), files_.path, topic->writer.view());
        shown_.open(*topic, *stage_, commit);
    }
}

[[gnu::flatten, gnu::noinline]] void ReplicaLog::show(Time now, std::uint64_t commit) {
    committed_number_ = std::max(committed_number_, std::min(commit, next() - 1));
    if (!shown_.is_open()) [[unlikely]] {
        open_shown(now, commit);
    }
    if (shown_.is_open()) {
        shown_.show(now, *stage_, commit);
    }
}

void ReplicaLog::check_invariants() const {
    BOWLINE_CHECK(change_ == nullptr || change_->is_posted == (stage_ == nullptr));
    BOWLINE_CHECK(shown_.last() < next());
    summary_.check_invariants();
    keeper_.check_invariants();
    shown_.check_invariants();
}

}  // namespace bowline::topics::replicas
