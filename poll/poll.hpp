#pragma once

#include <cstddef>

#include "poll/batch.hpp"
#include "poll/reasons.hpp"

namespace bowline::polling {

/// What Poll needs from outside for each Reason. A thread overrides the functions of the reasons that it can have.
struct Hooks {
    static constexpr bool kMayHaveTopics = true;

    /// Reason::waiting.
    static void after_waiting() {}
    static void before_waiting() {}
    /// These two send what has room, and return whether their reason still holds.
    static bool feed_answers() { return false; }
    static bool feed_senders() { return false; }
    /// Passes on the reports that the handler has had.
    static void follow_senders() {}
    /// Reason::slots, while no batch is open.
    static void free_slots() {}
    /// Reason::unpolled.
    static void on_polled_again() {}
    /// Reason::expiry: before the peers send.
    static void check_ages() {}
    /// Reason::arrival_times. `are_new`: the items of topics have not been waiting since an earlier poll.
    static void note_arrival(bool /*are_new*/) {}
    /// The program has had all of a collected batch.
    static void on_confirmed() {}
};

/// The steps of a poll, in their order. The engine's owner, its peer groups, the C calls and the simulator all run
/// this.
///
/// begin() fills the thread's Batch: first from its peers (WorkerPoll, or the rings of dedicated workers), and then
/// from its topics (TopicsPoll). The program hands the items to its handler. end() puts back what that has not had,
/// sends its replies, and frees the buffers. All else has a Reason, so a poll without any tests one word and serves its
/// peers.
///
/// `Thread` is a handle with Hooks, and with:
/// - `batch()`, and `topics()` for Reason::topics;
/// - `is_caller()`, and `enter()`: whether the caller may poll, which is asked only if the poll has another reason;
/// - `begin_peers(limit)`, `collect_peers(limit)`, `end_peers()`, and `peers()` for the rest of a collected batch.
///
/// Pure.
template <typename Thread>
class Poll {
public:
    using Turn = typename Thread::Turn;

    /// nullptr if the caller may not poll, or if the poll has found nothing and is over. Otherwise end() must follow.
    [[gnu::always_inline]] static Turn* begin(Thread thread, std::size_t limit) {
        if (!thread.is_caller() || thread.batch().phase != Phase::idle) [[unlikely]] {
            return begin_with_reasons(thread, limit);
        }
        if (!thread.batch().reasons.any()) [[likely]] {
            return thread.begin_peers(limit);
        }
        return has_only_topics(thread) ? read<true>(thread, limit) : begin_with_reasons(thread, limit);
    }
    /// Returns whether a stop has begun.
    [[gnu::always_inline]] static bool end(Thread thread) {
        if (!thread.is_caller()) [[unlikely]] {
            return false;  // the handler has forked
        }
        if (thread.batch().reasons.any()) [[unlikely]] {
            return has_only_topics(thread) ? finish(thread) : end_with_reasons(thread);
        }
        thread.end_peers();
        return false;
    }

    /// A whole poll, whose items count as handled only at confirm() or at the next poll. False if the caller may not
    /// poll.
    static bool collect(Thread thread, std::size_t limit) {
        if (!prepare(thread)) {
            return false;
        }
        auto* const topics = has_topics(thread) ? &thread.topics() : nullptr;
        note_arrivals(thread, [&] {
            thread.collect_peers(topics != nullptr ? topics->share_of_peers(thread.batch(), limit) : limit);
            if (topics != nullptr) {
                topics->add_items(thread.batch(), limit);
            }
        });
        if (thread.batch().items().empty()) {
            end(thread);
            return true;
        }
        thread.batch().phase = Phase::collected;
        thread.peers().after_collecting();
        if (topics != nullptr) {
            topics->flush();
        }
        if (thread.batch().reasons.has(Reason::waiting)) {
            thread.before_waiting();
        }
        return true;
    }
    /// The work of a poll that delivers nothing, for a send to a topic. No batch is open. Returns false if items keep
    /// the topics from reading.
    static bool poll_for_send(Thread thread) {
        const Reasons& reasons = thread.batch().reasons;
        if (reasons.has(Reason::waiting)) {
            thread.after_waiting();
        }
        if (reasons.has(Reason::expiry)) {
            thread.check_ages();
        }
        bool has_read = false;
        note_arrivals(thread, [&] {
            thread.begin_peers(0);
            has_read = thread.topics().read_for_send();
        });
        thread.end_peers();
        thread.topics().end_poll(0);
        if (reasons.has(Reason::waiting)) {
            thread.before_waiting();
        }
        return has_read;
    }
    static void confirm(Thread thread) {
        if (thread.batch().phase == Phase::collected) {
            thread.on_confirmed();
            put_back_collected(thread, thread.batch().most());
        }
    }
    /// Has what was collected and not confirmed read again, but for the first `had` items. Returns how many that is.
    [[gnu::noinline]] static std::size_t put_back_collected(Thread thread, std::size_t had) {
        if (thread.batch().phase != Phase::collected) {
            return 0;
        }
        const std::size_t rest = thread.batch().hand_out_first(had);
        auto* const topics = has_topics(thread) ? &thread.topics() : nullptr;
        const std::size_t of_topics = topics != nullptr ? topics->take_back(thread.batch()) : 0;
        thread.peers().finish_collected();
        if (topics != nullptr) {
            topics->end_poll(of_topics);
        }
        if (thread.batch().reasons.has(Reason::senders)) {
            thread.follow_senders();
        }
        return rest;
    }

private:
    [[nodiscard]] static bool has_topics(Thread thread) {
        return Thread::kMayHaveTopics && thread.batch().reasons.has(Reason::topics);
    }
    [[nodiscard]] static bool has_only_topics(Thread thread) {
        return Thread::kMayHaveTopics && thread.batch().reasons.has_only(Reason::topics);
    }

    /// False if the caller may not poll.
    static bool prepare(Thread thread) {
        if (!thread.enter() || thread.batch().is_in_handler()) {
            return false;
        }
        confirm(thread);
        Reasons& reasons = thread.batch().reasons;
        if (reasons.has(Reason::waiting)) {
            thread.after_waiting();
        }
        if (reasons.has(Reason::unpolled)) [[unlikely]] {
            reasons.clear(Reason::unpolled);
            thread.on_polled_again();
        }
        if (reasons.has(Reason::slots)) [[unlikely]] {
            reasons.clear(Reason::slots);
            thread.free_slots();
        }
        if (reasons.has(Reason::answers)) {
            reasons.clear(Reason::answers);  // first, since another thread may hand over a peer that has some
            if (thread.feed_answers()) {
                reasons.set(Reason::answers);
            }
        }
        if (reasons.has(Reason::senders) && !thread.feed_senders()) {
            reasons.clear(Reason::senders);
        }
        if (reasons.has(Reason::expiry)) {
            thread.check_ages();
        }
        return true;
    }

    /// Topics read nothing while items are waiting, and those keep the time of the poll that has read them.
    template <typename Read>
    static void note_arrivals(Thread thread, Read read_items) {
        const bool notes = thread.batch().reasons.has(Reason::arrival_times);
        const auto has_topic_items = [&] { return has_topics(thread) && thread.topics().has_items(); };
        const bool were_waiting = notes && has_topic_items();
        read_items();
        if (notes && (!thread.batch().items().empty() || has_topic_items())) {
            thread.note_arrival(!were_waiting);
        }
    }

    [[gnu::flatten, gnu::noinline]] static Turn* begin_with_reasons(Thread thread, std::size_t limit) {
        if (!prepare(thread)) {
            return nullptr;
        }
        limit = thread.batch().reasons.has(Reason::unread) ? 0 : limit;
        note_arrivals(thread, [&] { has_topics(thread) ? read<false>(thread, limit) : thread.begin_peers(limit); });
        return &thread.batch();
    }

    /// Reads peers and topics. `kMayEnd`: if there is nothing, it ends the poll and returns nullptr.
    template <bool kMayEnd>
    [[gnu::flatten, gnu::noinline, gnu::hot]] static Turn* read(Thread thread, std::size_t limit) {
        auto& batch = thread.batch();
        auto& topics = thread.topics();
        if (!topics.before_peers(limit)) [[unlikely]] {
            thread.begin_peers(topics.share_of_peers(batch, limit));
            return topics.add_items(batch, limit);
        }
        thread.begin_peers(limit);
        if (batch.items().empty() && topics.add_arrivals(batch, limit)) {
            return &batch;
        }
        if (!batch.items().empty() || !topics.add_lone_message(batch)) {
            return topics.add_items(batch, limit);
        }
        if (!kMayEnd || !batch.items().empty()) {
            return &batch;
        }
        thread.end_peers();
        topics.end_idle_poll();
        return nullptr;
    }

    /// Ends the reading of peers and topics. Always false, so that end() can make this a tail call.
    [[gnu::flatten, gnu::noinline]] static bool finish(Thread thread) {
        auto& topics = thread.topics();
        topics.after_handler();
        const std::size_t had = topics.take_back(thread.batch());
        thread.end_peers();
        topics.end_poll(had);
        return false;
    }

    [[gnu::flatten, gnu::noinline]] static bool end_with_reasons(Thread thread) {
        const Reasons& reasons = thread.batch().reasons;
        if (reasons.has(Reason::expiry)) {
            thread.check_ages();
        }
        has_topics(thread) ? void(finish(thread)) : thread.end_peers();
        if (reasons.has(Reason::senders)) {
            thread.follow_senders();
        }
        if (reasons.has(Reason::waiting)) {
            thread.before_waiting();
        }
        return reasons.has(Reason::stop);
    }
};

}  // namespace bowline::polling
