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
    is_restoring_ = last() != 0 && summary_.may_have_keys() && !protocol::mutated("r31_replica_forgets_values");
    if (is_restoring_) {
        node_.publishing.restorations.begin(topic, stage.journal->oldest);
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
}

[[gnu::noinline]] void ShownTopic::close() {
    if (is_open()) {
        committed_.expect(1);
        node_.publishing.table.close(*topic_);
        node_.serve_by(Time());
    }
}

void ShownTopic::announce(Time now, std::uint64_t epoch) {
    if (topic_->replica.is_withheld || topic_->replica.leader_epoch != epoch) {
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
    if (word.size() > topic.writer.view().shape().slot_bytes() || !topic.writer.has_room_for_key(*key) ||
        protocol::topics::retires_key(record)) [[unlikely]] {
        leave_slotless(record, *key);
        key.reset();  // the record keeps it
    }
    summary_.add(node_.publishing.writer.commit_record(topic, word, key), record);
    committed_.pop(word.size());
    return word.size();
}

[[gnu::noinline]] void ShownTopic::leave_slotless(const std::byte* record, std::uint64_t key) {
    node_.publishing.writer.free_key(*topic_, key);
    if (protocol::topics::retires_key(record)) {
        return;
    }
    topic_->replica.has_slotless_keys = true;
    if (std::exchange(has_warned_of_keys_, true)) {
        return;
    }
    const RecordWord word = protocol::topics::word_of(record);
    node_.host.log(
        protocol::LogLevel::warning,
        word.size() > topic_->writer.view().shape().slot_bytes()
            ? fmt::format("topic '{}' has a message of {} bytes, which is not kept as the newest of its key; "
                          "raise 'replica_keyed_message_max', which is {}",
                          settings_.topic, word.length(), settings_.keyed_message_max)
            : fmt::format("topic '{}' has more than {} message keys, so the newest message is not kept for "
                          "the others; raise 'replica_keys_max', or have the submitters retire keys",
                          settings_.topic, settings_.keys_max));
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

void ShownTopic::notice_restored_keys() {
    if (is_restoring_ && is_open() && !topic_->replica.is_restoring) {
        is_restoring_ = false;
        if (topic_->writer.view().keys() == 0 && !topic_->may_lack_values() && last() == summary_.number()) {
            summary_.clear_may_have_keys();
        }
    }
}

}  // namespace bowline::topics::replicas
