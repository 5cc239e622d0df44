#include "topics/replicas/log/shown_topic.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

using protocol::topics::RecordWord;

void ShownTopic::open(Topic& topic, const Topic& stage, std::uint64_t offer_at) {
    topic_ = &topic;
    behind_gap_ = 0;
    offer_at_ = offer_at;
    read(stage);
    is_restoring_ =
        last() != 0 && summary_.may_have_keys() && !protocol::mutated(protocol::Mutant::r31_replica_forgets_values);
    if (is_restoring_) {
        scan_.begin(last() + 1);
        scan_.attach(stage, node_.self());
        node_.serve_by(Time());
    }
}

void ShownTopic::read(const Topic& stage) {
    committed_.read(stage.writer.view(),
                    {.first = last() + 1,
                     .wants_replay = true,
                     .replay = &stage.journal->reader(node_.self(), std::pmr::new_delete_resource()).queue});
}

void ShownTopic::attach(const Topic& stage) {
    if (is_open()) {
        read(stage);
    }
    scan_.attach(stage, node_.self());
}

void ShownTopic::detach(std::uint64_t end) {
    committed_.expect(1);
    scan_.detach(end);
}

[[gnu::noinline]] void ShownTopic::close() {
    if (is_open()) {
        committed_.expect(1);
        node_.publishing.table.close(*topic_);
        node_.serve_by(Time());
    }
}

void ShownTopic::announce(Time now, std::uint64_t epoch) {
    if (!is_restoring_ && (topic_->replica.is_withheld || topic_->replica.leader_epoch != epoch)) {
        node_.publishing.offers.announce(now, *topic_, epoch);
    }
}

void ShownTopic::resign(Time now) {
    if (is_open() && topic_->replica.leader_epoch != 0) {
        node_.publishing.offers.announce(now, *topic_, 0);
    }
}

void ShownTopic::set_has_heir(bool has) {
    if (is_open()) {
        topic_->replica.has_heir = has;
    }
}

std::vector<PeerIndex> ShownTopic::left_behind() const {
    std::vector<PeerIndex> peers;
    if (is_open() && !topic_->replica.has_heir) {
        for (const auto& [peer, subscriber] : topic_->subscribers) {
            if (subscriber.is_up && subscriber.handled < last() && peer != node_.self()) {
                peers.push_back(peer);
            }
        }
    }
    return peers;
}

void ShownTopic::show(Time now, const Topic& stage, std::uint64_t commit) {
    Topic& topic = *topic_;
    const std::uint64_t before = topic.writer.next_number();
    topic.journal->taken.store(stage.journal->written, std::memory_order_release);
    if (copy_committed(commit)) {
        node_.serve_by(Time());
    }
    if (!is_open()) {
        return;
    }
    mirror_journal(*stage.journal);
    if (const std::uint64_t count = topic.writer.next_number() - before; count != 0) {
        keeper_.count(count * (journal::kBatchHeaderBytes + 4));  // each may be a batch
        node_.host.wake();
        if (keeper_.has_much_unstored()) [[unlikely]] {
            node_.serve_by(Time());
        }
    }
    if (topic_->replica.is_withheld && last() >= offer_at_) {
        announce(now, 0);
    }
    if (!node_.publishing.searches.empty()) {
        node_.agenda.raise(News::searches);
    }
}

/// Returns whether it has stopped only to keep the poll short.
[[gnu::flatten]] bool ShownTopic::copy_committed(std::uint64_t commit) {
    const std::size_t bytes_max = std::min(65'536U, settings_.history_bytes / 4);  // one poll overruns no reader
    Topic& topic = *topic_;
    for (std::size_t bytes = 0; topic.writer.next_number() <= commit && committed_.has_next();) {
        const std::byte* const record = committed_.record();
        if (record == nullptr) [[unlikely]] {  // a topic log has no gaps, so another one begins behind this
            behind_gap_ = std::min(committed_.gap_end(), commit + 1);
            summary_.skip_to(behind_gap_);
            close();
            return false;
        }
        const RecordWord word = protocol::topics::word_of(record);
        std::byte* const to = bytes < bytes_max ? node_.publishing.writer.reserve(topic, word) : nullptr;
        if (to == nullptr) {
            return bytes >= bytes_max;
        }
        const std::size_t copied =
            word.is_keyed() ? copy_keyed(to) : copy_run(commit, std::max(bytes_max - bytes, word.size()));
        bytes += copied;
        keeper_.count(copied);
    }
    return false;
}

/// All that the summary needs is one look at each record, so a run without keys is copied in one piece.
std::size_t ShownTopic::copy_run(std::uint64_t commit, std::size_t bytes_max) {
    const std::byte* const first = committed_.record();
    std::uint64_t number = topic_->writer.next_number();
    const protocol::topics::RunSize run =
        committed_.pop_while({.bytes = std::min(bytes_max, topic_->writer.room()), .count = commit + 1 - number},
                             [&](const std::byte* record, RecordWord word) {
                                 if (!word.is_keyed()) {
                                     summary_.add(number++, record);
                                 }
                                 return !word.is_keyed();
                             });
    node_.publishing.writer.append(*topic_, first, run);
    return run.bytes;
}

[[gnu::flatten, gnu::noinline]] std::size_t ShownTopic::copy_keyed(std::byte* to) {
    Topic& topic = *topic_;
    const std::byte* const record = committed_.record();
    const RecordWord word = protocol::topics::word_of(record);
    std::memcpy(to + RecordWord::kBytes, record + RecordWord::kBytes, word.size() - RecordWord::kBytes);
    std::optional<std::uint64_t> key = protocol::topics::key_of(record);
    if (word.size() > topic.writer.view().shape().slot_bytes() || !topic.writer.has_room_for_key(*key)) [[unlikely]] {
        key.reset();  // the record keeps it
        topic.replica.has_slotless_keys = true;
        if (!std::exchange(has_warned_of_keys_, true)) {
            node_.host.log(
                protocol::LogLevel::warning,
                fmt::format("topic '{}' has more than {} message keys, so the newest message is not kept for "
                            "the others; raise 'replica_keys_max'",
                            settings_.topic, settings_.keys_max));
        }
    }
    summary_.add(node_.publishing.writer.commit_record(topic, word, key), record);
    committed_.pop(word.size());
    return word.size();
}

/// The topic's link has no Appender, but operators and subscribers read these from it. Its `written` is how far
/// subscribers may ask, and its `taken` is what is in the files.
void ShownTopic::mirror_journal(const JournalLink& from) {
    JournalLink& to = *topic_->journal;
    const auto copy = [](const auto& source, auto& target) { target.store(source, std::memory_order_relaxed); };
    const std::uint64_t shown = topic_->writer.next_number() - 1;
    copy(shown, to.written);
    copy(from.oldest, to.oldest);
    copy(std::min(shown, from.synced.load()), to.synced);
    if (std::exchange(owes_figures_, false)) {
        copy(from.write_figures.unsynced_since_ns, to.write_figures.unsynced_since_ns);
        to.write_figures.copy_from(from.write_figures);
    }
}

void ShownTopic::restore_keys() {
    if (!is_restoring_) {
        return;
    }
    if (scan_.step(is_open() ? topic_ : nullptr)) {
        node_.serve_by(Time());
    }
    if (scan_.is_running()) {
        return;
    }
    if (std::exchange(is_restoring_, false) && is_open()) {
        topic_->journal->has_restored_values = !scan_.has_gap();
        if (topic_->writer.view().keys() == 0 && !topic_->replica.has_slotless_keys && last() == summary_.number()) {
            summary_.clear_may_have_keys();
        }
    }
}

}  // namespace bowline::topics::replicas
