#include "control/replicas/replica_log.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::control::replicas {

using protocol::topics::RecordWord;
using topics::JournalLink;
using topics::Topic;

ReplicaLog::ReplicaLog(Context& node, const ReplicaSettings& settings, journaling::Journal& journal, OpenedCopy opened)
    : node_(node),
      settings_(settings),
      journal_(journal),
      writer_(opened.writer),
      path_(writer_.lock()->path()),
      state_(opened.state),
      summary_(std::move(opened.summary)),
      epochs_(epochs_in(writer_.lock()->epochs())),
      next_(writer_.lock()->end()),
      stored_number_(summary_.number()),
      durable_number_(stored_number_) {
    for (const journal::Epoch& epoch : writer_.lock()->epochs()) {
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
    return stage_ != nullptr && stage_->journal->state != JournalLink::State::writing ? stage_->journal->error() : "";
}

// — the files —

/// A job that meets a full or busy disk is repeated, so it drops each step that it has done.
void ReplicaLog::post(Change change) {
    ++jobs_->pending;
    journal_.post([change = std::move(change), jobs = jobs_, kept = writer_, &disk = journal_.disk(),
                   &bells = node_.publishing.journal_bells()]() mutable {
        journal::Writer& writer = *kept.lock();
        const auto store = [&](std::vector<std::byte>& state) -> journal::Outcome<void> {
            BOWLINE_TRY(state.empty() ? journal::Outcome<void>() : store_state(disk, writer.path(), state));
            state.clear();
            return {};
        };
        const auto take_steps = [&]() -> journal::Outcome<void> {
            BOWLINE_TRY(store(change.state_before));
            for (; !change.steps.empty(); change.steps.erase(change.steps.begin())) {
                BOWLINE_TRY(writer.begin_epoch(change.steps.front().epoch, change.steps.front().first));
            }
            return store(change.state_after);
        };
        const journal::Outcome<void> outcome = jobs->has_failed ? journal::Outcome<void>() : take_steps();
        if (outcome.may_pass() && !writer.fault()) {
            return false;
        }
        if (!outcome) {
            jobs->failure = outcome.fault().message;
            jobs->has_failed = true;
        }
        --jobs->pending;
        bells.has_news = true;
        return true;
    });
    node_.host.wake();
}

void ReplicaLog::store_state_soon() { store_at_ = Time(); }

void ReplicaLog::set_in_sync_among(std::uint64_t replicas) {
    if (std::exchange(state_.in_sync_among, replicas) != replicas) {
        store_state_soon();
    }
}

void ReplicaLog::end() {
    if (change_ == nullptr && !must_store_history_) {
        post({.steps = {}, .state_before = {}, .state_after = encode_state(state_, summary_)});
    }
}

void ReplicaLog::serve(Time now) {
    if (shown_ != nullptr && shown_->phase == Topic::Phase::closed) {
        shown_ = nullptr;
    }
    next_ = next();
    const bool is_idle = jobs_->pending == 0;
    if (!has_failed() &&
        (jobs_->has_failed || (stage_ != nullptr && stage_->journal->state == JournalLink::State::failed))) {
        failure_ = jobs_->has_failed ? jobs_->failure : stage_->journal->error();
        hide();
    }
    if (has_failed()) {
        return;
    }
    durable_number_ = is_idle ? stored_number_ : std::min(durable_number_, stored_number_);
    if (change_ != nullptr && !change_->is_posted && stage_->phase == Topic::Phase::closed) {
        stage_ = nullptr;
        post(*change_);
        change_->is_posted = true;
    } else if (change_ != nullptr && change_->is_posted && is_idle) {
        for (const Epoch& step : change_->steps) {
            add_epoch(epochs_, step);
            stored_epoch_ = std::max(stored_epoch_, step.epoch);
            next_ = step.first;
        }
        change_.reset();
        if (shown_ != nullptr) {
            ++shown_->journal->truncations;
        }
    }
    if (stage_ == nullptr && change_ == nullptr) {
        open_stage(now);
    }
    if (!is_ready()) {
        return;
    }
    stage_->journal->keep_from = durable_number_ + 1;       // the summary is derived again from there
    constexpr std::uint64_t kMessagesPerState = 4'000'000;  // which a restart reads again
    const bool has_changed = summary_.number() != stored_number_;
    if (is_idle && !must_store_history_ &&
        (store_at_ == Time() || (has_changed && store_at_ <= now) ||
         summary_.number() > stored_number_ + kMessagesPerState)) {
        store_at_ = now + settings_.store_state_every;
        stored_number_ = summary_.number();
        post({.steps = {}, .state_before = {}, .state_after = encode_state(state_, summary_)});
    }
}

// — the stage —

Topic* ReplicaLog::add_topic(Time now, topics::TopicSettings settings, std::uint64_t epoch, JournalLink& link) {
    link.is_of_replica = true;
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
    link->keep_from = durable_number_ + 1;
    stage_ = add_topic(
        now,
        {.shape = {.history_bytes = 4 * settings_.history_bytes}, .hold_for = {}, .role = topics::Role::replica_log},
        journaling::kNoLeaderYet, *link);
    if (stage_ != nullptr) {
        journal_.attach(std::move(link), path_, stage_->writer.view(), writer_.lock(), stage_->writer.view());
        read_stage();
    }
}

void ReplicaLog::change(Epochs steps) {
    committed_.expect(1);
    if (is_showing() && steps.front().first <= shown()) {
        hide();
    }
    change_ = std::make_unique<Change>(Change{.steps = std::move(steps), .state_before = {}, .state_after = {}});
    if (std::exchange(must_store_history_, false)) {
        stored_number_ = summary_.number();
        change_->state_after = encode_state(state_, summary_);
    }
    node_.publishing.close(*stage_);
}

void ReplicaLog::forget_from(std::uint64_t first) {
    state_.copy = node_.host.entropy() | 1U;
    state_.in_sync_among = 0;
    hide();
    std::vector<std::byte> state = encode_state(state_, summary_);
    change({{epoch_at(epochs_, first).epoch, first}});
    change_->state_before = std::move(state);
}

void ReplicaLog::adopt(Summary summary) {
    if (summary.history() != summary_.history()) {
        hide();
        shown_first_ = 0;
        must_store_history_ = true;
    } else if (summary.number() <= summary_.number()) {
        return;
    }
    summary_ = std::move(summary);
}

void ReplicaLog::begin_history(std::uint64_t epoch) {
    // A forced leader may have messages that differ from committed ones. A counter that has overflowed changes nothing.
    const std::uint64_t agreed = epoch == history_of(epoch) ? next() : std::min(summary_.number() + 1, next());
    summary_.begin_history(history_of(epoch), agreed, next());
    hide();
    shown_first_ = 0;
    must_store_history_ = true;
}

void ReplicaLog::run_cursor(PeerIndex peer, std::uint64_t first) const {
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
    shown_ = add_topic(now,
                       {.shape = {settings_.history_bytes, settings_.keys_max, kKeyedMessageMax + kTrailerMax},
                        .hold_for = {},
                        .role = topics::Role::replicated},
                       summary_.history(), *link);
    if (shown_ != nullptr) {
        shown_first_ = 0;
        offer_at_ = commit;
        journal_.attach(std::move(link), path_, shown_->writer.view());
        read_stage();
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
    if (shown_->is_withheld || shown_->leader_epoch != epoch) {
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
            if (!std::exchange(has_warned_of_keys_, true)) {
                node_.host.log(
                    LogLevel::warning,
                    fmt::format("topic '{}' has more than {} message keys, so the newest message is not kept for "
                                "the others; raise 'replica_keys_max'",
                                settings_.topic, settings_.keys_max));
            }
        }
        summary_.add(node_.publishing.commit_record(topic, word, key), record);
        committed_.pop(word.size());
        bytes += word.size();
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

// — damage —

std::uint64_t ReplicaLog::damaged_at() const {
    const std::uint64_t in_stage = stage_ != nullptr ? stage_->journal->damaged_at.load() : 0;
    return in_stage != 0 || !is_showing() ? in_stage : shown_->journal->damaged_at.load();
}

void ReplicaLog::set_may_be_repaired(bool may) {
    for (const Topic* const topic : {stage_, shown_}) {
        if (topic != nullptr) {
            topic->journal->may_be_repaired.store(may, std::memory_order_relaxed);
        }
    }
}

}  // namespace bowline::control::replicas
