#include "topics/replicas/replica_log.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"
#include "topics/replicas/discarded.hpp"

namespace bowline::topics::replicas {

using protocol::topics::RecordWord;
using topics::JournalLink;
using topics::Topic;

ReplicaLog::ReplicaLog(Context& node, const ReplicaSettings& settings, journaling::Journal& journal, OpenedCopy opened)
    : node_(node),
      settings_(settings),
      files_{node, journal, opened.writer},
      path_(files_.writer.lock()->path()),
      keeper_(files_, opened, settings.store_state_every),
      summary_(std::move(opened.summary)),
      epochs_(epochs_in(files_.writer.lock()->epochs())),
      next_(files_.writer.lock()->end()),
      committed_number_(opened.committed) {
    for (const journal::Epoch& epoch : files_.writer.lock()->epochs()) {
        stored_epoch_ = std::max(stored_epoch_, epoch.id != journaling::kNoLeaderYet ? epoch.id : 0);
    }
}

std::uint64_t ReplicaLog::stored() const {
    return settings_.is_synced && !protocol::mutated(protocol::Mutant::r33_unsynced_acks)
               ? stage_->journal->synced.load()
               : next() - 1;
}

std::string ReplicaLog::trouble() const {
    if (has_failed() || lacks_memory_) {
        return has_failed() ? failure_ : "there is no memory or topic number for its log";
    }
    if (!keeper_.is_established() && keeper_.fault() != nullptr) {
        return keeper_.fault()->message;
    }
    if (jobs_->is_blocked) {
        return "its disk is full or busy, so it cannot begin the leader's epoch; make room in " + path_;
    }
    return stage_ != nullptr && stage_->journal->state != JournalLink::State::writing ? stage_->journal->error() : "";
}

// — what is committed —

CommitPoint ReplicaLog::point_at(std::uint64_t number) const {
    return number != 0 && !epochs_.empty() ? CommitPoint{summary_.history(), number, epoch_at(epochs_, number).epoch}
                                           : CommitPoint();
}

CommitPoint ReplicaLog::durable_commit_point() const {
    const bool is_known = is_ready() && !must_store_summary_;
    return point_at(is_known ? std::min(committed_number_, stage_->journal->synced.load()) : 0);
}

void ReplicaLog::learn(const CommitPoint& point) {
    if (point.history == summary_.history() && contains(epochs_, next(), point)) {
        committed_number_ = std::max(committed_number_, point.number);
    }
}

// — the files —

/// A job that meets a full or busy disk is repeated, so it drops each step that it has done.
void ReplicaLog::post(Change change) {
    jobs_->is_pending = true;
    files_.journal.post([change = std::move(change), jobs = jobs_, kept = files_.writer, &disk = files_.journal.disk(),
                         &bells = node_.publishing.journal_bells()]() mutable {
        journal::Writer& writer = *kept.lock();
        const auto take_steps = [&]() -> journal::Outcome<void> {
            if (change.aside_for != 0) {
                BOWLINE_TRY(keep_discarded(disk, writer, change.steps.front().first, change.aside_for));
                change.aside_for = 0;
            }
            for (; !change.steps.empty(); change.steps.erase(change.steps.begin())) {
                BOWLINE_TRY(writer.begin_epoch(change.steps.front().epoch, change.steps.front().first));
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
        bells.has_news = true;
        return true;
    });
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
    } else if (holes_->has_failed()) {
        failure_ = holes_->failure();
    } else if (keeper_.fault() != nullptr && !keeper_.fault()->may_pass()) {
        failure_ = keeper_.fault()->message;
    } else {
        return;
    }
    hide();
}

void ReplicaLog::continue_change() {
    if (!change_->is_posted && stage_->phase == Topic::Phase::closed) {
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
        if (shown_ != nullptr) {
            ++shown_->journal->truncations;
        }
    }
}

void ReplicaLog::serve(Time now) {
    if (shown_ != nullptr && shown_->phase == Topic::Phase::closed) {
        shown_ = nullptr;
    }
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
    stage_->journal->keep_from = (is_stuck && !must_store_summary_ ? summary_.number() : keeper_.durable_number()) + 1;
    if (is_restoring_) [[unlikely]] {
        continue_scan();
    }
}

void ReplicaLog::continue_scan() {
    if (scan_.step(is_showing() ? shown_ : nullptr)) {
        node_.serve_by(Time());
    }
    if (scan_.is_running()) {
        return;
    }
    if (std::exchange(is_restoring_, false) && is_showing()) {
        shown_->journal->has_restored_values = !scan_.has_gap();
        if (shown_->writer.view().keys() == 0 && !shown_->has_slotless_keys && shown() == summary_.number()) {
            summary_.clear_may_have_keys();
        }
    }
}

// — the stage —

Topic* ReplicaLog::add_topic(Time now, topics::TopicSettings settings, std::uint64_t epoch, JournalLink& link) {
    link.is_of_replica = true;
    link.holes = holes_;
    settings.has_timestamps = true;
    const std::span<std::byte> memory =
        node_.publishing.next_id() ? node_.host.allocate(settings_.topic, settings) : std::span<std::byte>();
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
    auto link = std::make_unique<JournalLink>(node_.publishing.journal_bells(), Epochs(), next_, false);
    link->keep_from = keeper_.durable_number() + 1;
    stage_ = add_topic(
        now,
        {.shape = {.history_bytes = 4 * settings_.history_bytes}, .hold_for = {}, .role = topics::Role::replica_log},
        journaling::kNoLeaderYet, *link);
    if (stage_ != nullptr) {
        files_.journal.attach(std::move(link), path_, stage_->writer.view(), files_.writer.lock(),
                              stage_->writer.view());
        read_stage();
        scan_.attach(*stage_, node_.self());
    }
}

void ReplicaLog::change(Epochs steps) {
    committed_.expect(1);
    const std::uint64_t first = steps.front().first;
    const bool leaves_gap = steps.back().first > next();
    scan_.detach(first);
    if (is_showing() && (first <= shown() || (leaves_gap && summary_.number() > shown()))) {
        hide();
    }
    truncations_ += first < next() ? 1U : 0U;
    change_ = std::make_unique<Change>(Change{.steps = std::move(steps)});
    if (std::exchange(has_new_history_, false) && first < next()) {
        change_->aside_for = summary_.history();
        node_.host.log(protocol::LogLevel::warning,
                       fmt::format("topic '{}': the forced leader lacks this replica's messages {} to {}, so they are "
                                   "moved to the journal {}",
                                   settings_.topic, first, next() - 1,
                                   protocol::printable(discarded_journal(path_, summary_.history()))));
    }
    if (std::exchange(must_store_summary_, false) || leaves_gap) {
        change_->store = keeper_.make_store(summary_);
    }
    node_.publishing.close(*stage_);
}

void ReplicaLog::adopt(Summary summary) {
    if (summary.history() != summary_.history()) {
        hide();
        shown_first_ = committed_number_ = 0;
        must_store_summary_ = has_new_history_ = true;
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
    summary_.begin_history(history_of(epoch), agreed, next());
    hide();
    shown_first_ = 0;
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

void ReplicaLog::open_shown(Time now, std::uint64_t commit) {
    const std::uint64_t first = std::max(shown_first_, std::min(summary_.number() + 1, next()));
    if (first > next() || first > stage_->journal->written + 1) {
        return;  // subscribers read what is older from the files
    }
    constexpr std::uint32_t kTrailerMax = RecordWord::kStampBytes + protocol::topics::Submission::kBytesMax;
    auto link = std::make_unique<JournalLink>(node_.publishing.journal_bells(), summary_.histories(), first, false);
    link->has_restored_values = !summary_.may_have_keys();
    shown_ = add_topic(now,
                       {.shape = {settings_.history_bytes, settings_.keys_max, kKeyedMessageMax + kTrailerMax},
                        .hold_for = {},
                        .role = topics::Role::replicated},
                       summary_.history(), *link);
    if (shown_ != nullptr) {
        shown_first_ = 0;
        offer_at_ = commit;
        files_.journal.attach(std::move(link), path_, shown_->writer.view());
        read_stage();
        is_restoring_ =
            first > 1 && summary_.may_have_keys() && !protocol::mutated(protocol::Mutant::r31_replica_forgets_values);
        if (is_restoring_) {
            scan_.begin(first);
            scan_.attach(*stage_, node_.self());
            node_.serve_by(Time());
        }
    }
}

void ReplicaLog::read_stage() {
    if (is_showing()) {
        committed_.read(stage_->writer.view(),
                        {.first = shown() + 1,
                         .wants_replay = true,
                         .replay = &stage_->journal->reader(node_.self(), std::pmr::new_delete_resource()).queue});
    }
}

void ReplicaLog::hide() {
    if (is_showing()) {
        committed_.expect(1);
        node_.publishing.close(*shown_);
    }
}

void ReplicaLog::announce(Time now, std::uint64_t epoch) {
    if (!is_restoring_ && (shown_->is_withheld || shown_->leader_epoch != epoch)) {
        node_.publishing.announce(now, *shown_, epoch);
    }
}

void ReplicaLog::resign(Time now) {
    if (is_showing() && shown_->leader_epoch != 0) {
        node_.publishing.announce(now, *shown_, 0);
    }
}

void ReplicaLog::set_has_heir(bool has) {
    if (is_showing()) {
        shown_->has_heir = has;
    }
}

std::vector<PeerIndex> ReplicaLog::left_behind() const {
    std::vector<PeerIndex> peers;
    if (is_showing() && !shown_->has_heir) {
        for (const auto& [peer, subscriber] : shown_->subscribers) {
            if (subscriber.is_up && subscriber.handled < shown() && peer != node_.self()) {
                peers.push_back(peer);
            }
        }
    }
    return peers;
}

void ReplicaLog::show(Time now, std::uint64_t commit) {
    committed_number_ = std::max(committed_number_, std::min(commit, next() - 1));
    if (shown_ == nullptr) {
        open_shown(now, commit);
    }
    if (!is_showing()) {
        return;
    }
    const std::uint64_t before = shown();
    shown_->journal->taken = stage_->journal->written.load();
    if (copy_committed(commit)) {
        node_.serve_by(Time());
    }
    if (!is_showing()) {
        return;
    }
    mirror_journal();
    if (shown() != before) {
        keeper_.count((shown() - before) * (journal::kBatchHeaderBytes + 4));  // each may be a batch
        node_.host.wake();
    }
    if (shown_->is_withheld && shown() >= offer_at_) {
        announce(now, 0);
    }
    if (node_.publishing.has_searches()) {
        node_.publishing.answer_searches(now);
    }
}

/// Returns whether it has stopped only to keep the poll short.
[[gnu::flatten]] bool ReplicaLog::copy_committed(std::uint64_t commit) {
    const std::size_t bytes_max = std::min(65'536U, settings_.history_bytes / 4);  // one poll overruns no reader
    Topic& topic = *shown_;
    const std::size_t slot_bytes = topic.writer.view().shape().slot_bytes();
    for (std::size_t bytes = 0; topic.writer.next_number() <= commit && committed_.has_next();) {
        const std::byte* const record = committed_.record();
        if (record == nullptr) [[unlikely]] {  // a topic log has no gaps, so another one begins behind this
            shown_first_ = std::min(committed_.gap_end(), commit + 1);
            summary_.skip_to(shown_first_);
            hide();
            return false;
        }
        const RecordWord word = protocol::topics::word_of(record);
        std::byte* const to = bytes < bytes_max ? node_.publishing.reserve(topic, word) : nullptr;
        if (to == nullptr) {
            return bytes >= bytes_max;
        }
        std::memcpy(to + RecordWord::kBytes, record + RecordWord::kBytes, word.size() - RecordWord::kBytes);
        std::optional<std::uint64_t> key = protocol::topics::key_of(record);
        if (key && (word.size() > slot_bytes || !topic.writer.has_room_for_key(*key))) [[unlikely]] {
            key.reset();  // the record keeps it
            topic.has_slotless_keys = true;
            if (!std::exchange(has_warned_of_keys_, true)) {
                node_.host.log(
                    protocol::LogLevel::warning,
                    fmt::format("topic '{}' has more than {} message keys, so the newest message is not kept for "
                                "the others; raise 'replica_keys_max'",
                                settings_.topic, settings_.keys_max));
            }
        }
        summary_.add(node_.publishing.commit_record(topic, word, key), record);
        committed_.pop(word.size());
        bytes += word.size();
        keeper_.count(word.size());
    }
    return false;
}

/// The shown topic's link has no Appender, but operators and subscribers read these from it.
void ReplicaLog::mirror_journal() const {
    const JournalLink& from = *stage_->journal;
    JournalLink& to = *shown_->journal;
    const auto copy = [](const auto& source, auto& target) { target.store(source, std::memory_order_relaxed); };
    copy(shown(), to.written);
    copy(shown(), to.synced);
    copy(from.oldest, to.oldest);
    copy(from.file_bytes, to.file_bytes);
    copy(from.segments, to.segments);
    copy(from.appended_bytes, to.appended_bytes);
    copy(from.writes, to.writes);
    copy(from.written_bytes, to.written_bytes);
    copy(from.syncs, to.syncs);
    copy(from.last_sync_ns, to.last_sync_ns);
}

}  // namespace bowline::topics::replicas
