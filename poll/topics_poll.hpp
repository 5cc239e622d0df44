#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "dataplane/topics/scheduler.hpp"
#include "protocol/time.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::polling {

/// The part of a poll that concerns topics. Poll calls the steps under "a poll" in their order.
///
/// In: the worker has left each packet of topics in its peer's Mailbox, and has listed that peer. add_items() has
/// TopicManager::prepare() turn those packets and the logs in memory into runs, and adds each message of a run to the
/// batch. end_poll() tells the manager how many the handler has had, which frees their packets.
///
/// Out: a send appends to its topic's log, which puts the topic on the worker's list of ready ones. flush() has an
/// inline worker pack and send those, and wakes the readers that sleep.
///
/// `Host` derives from this, and has the clock, the worker and the wake-ups: `poll_time()`, `worker_time()`,
/// `add(batch, item, index)`, `send_topics()`, `send_topics_early()`, `on_messages()`, `wake_readers()`,
/// `wake_journal()` and `on_room()`. Thread: the application's. Pure.
template <typename Host>
class TopicsPoll {
public:
    /// `scheduler`: nullptr unless the worker runs on this thread.
    TopicsPoll(topics::TopicManager& manager, dataplane::topics::TopicScheduler* scheduler)
        : manager_(manager), scheduler_(scheduler), sends_plainly_(scheduler != nullptr) {}

    // — sending —

    /// Call after each message. False if it is the first that needs a flush. `is_plain`: sends_plainly() has held.
    bool on_published(bool is_plain = false) {
        if (!is_plain && !is_inline()) [[unlikely]] {
            host().wake_readers();
        }
        return std::exchange(has_published_, true);
    }
    /// The same in inline mode, also before the message.
    void note_published() { has_published_ = true; }
    [[nodiscard]] bool has_published() const { return has_published_; }
    [[nodiscard]] bool is_inline() const { return scheduler_ != nullptr; }
    /// Whether polls follow the sends. Otherwise each send has to call Poll::poll_for_send(). Any thread may clear it.
    [[nodiscard]] bool is_polled() const { return is_polled_.load(std::memory_order_relaxed); }
    void set_polled(bool polled) {
        sends_plainly_ = polled && is_inline();
        is_polled_ = polled;
    }
    /// is_inline() and is_polled(), in one test.
    [[nodiscard]] bool sends_plainly() const { return sends_plainly_.load(std::memory_order_relaxed); }
    /// Sends all that the topics have: messages, frames of control and acknowledgements.
    void flush() {
        const bool needs_worker = is_inline() && !scheduler_->is_idle(host().worker_time());
        is_blocked_ = needs_worker && !host().send_topics();
        if (has_published_) {
            sends_packets_ = needs_worker;
            on_flushed();
        }
        host().wake_journal();
    }
    void flush_if_published() {
        if (has_published_) {
            flush();
        }
    }

    // — a poll —

    /// Returns whether the poll has only to read what is new. Otherwise it needs add_items().
    [[nodiscard]] bool before_peers(std::size_t limit) {
        manager_.subscribing().shared_logs.prefetch_awaited();
        send_early();
        return manager_.is_up_to_date() && limit != 0 && !was_starved_;
    }
    /// How many of a poll's items may be the peers'.
    [[nodiscard]] std::size_t share_of_peers(const auto& batch, std::size_t limit) const {
        return was_starved_ ? std::min(limit, batch.most()) / 2 : limit;
    }
    /// These two replace add_items() in such a poll, if the batch is empty. They return false if they do not apply.
    /// This one reads the packets and datagrams that an inline worker has just received.
    [[nodiscard]] bool add_arrivals(auto& batch, std::size_t limit) {
        if (!manager_.context().has_arrivals()) {
            return false;
        }
        if (has_published_) [[unlikely]] {
            flush_earlier();
        }
        now_ = host().worker_time();
        manager_.read_new(now_, has_published_);
        add_prepared(batch, limit, manager_.context().only_run());
        return true;
    }
    /// The shortcut, if there is nothing to do but to deliver at most one message of a shared log.
    [[nodiscard]] bool add_lone_message(auto& batch) {
        if (!manager_.has_only_logs(now_ = host().poll_time())) {
            return false;
        }
        manager_.subscribing().shared_logs.prefetch_awaited();
        flush_if_published();
        return manager_.collect_lone([&](const topics::Item& message) { add_one(batch, message); });
    }
    /// `limit`: for the whole batch, which it returns.
    template <typename Batch>
    [[gnu::flatten, gnu::noinline]] Batch* add_items(Batch& batch, std::size_t limit) {
        flush_if_published();
        now_ = host().poll_time();
        manager_.prepare(now_, has_published_);
        was_starved_ = false;
        add_prepared(batch, limit, batch.items().empty() && limit != 0 ? manager_.context().lone_run() : nullptr);
        return &batch;
    }
    /// Replaces add_items() in Poll::poll_for_send().
    [[nodiscard]] bool read_for_send() {
        flush_if_published();
        now_ = host().poll_time();
        return manager_.read_past_events(now_, has_published_);
    }
    void after_handler() {
        if (added_ != 0) {
            send_early();
        }
    }
    /// Leaves the batch as the peers had it. Returns how many of the topics' items were handed out, for end_poll().
    [[nodiscard]] std::size_t take_back(auto& batch) {
        if (added_ == 0) {
            return 0;
        }
        host().on_messages();
        return batch.remove_last(std::exchange(added_, 0));
    }
    void end_poll(std::size_t had) {
        manager_.confirm(now_, had);
        if (manager_.take_room()) [[unlikely]] {
            host().on_room();
        }
        flush();
    }
    /// Replaces after_handler(), take_back() and end_poll() if add_lone_message() has found nothing.
    void end_idle_poll() {
        manager_.subscribing().shared_logs.prefetch_awaited();
        flush();
    }

    // — between polls —

    [[nodiscard]] bool has_items() const { return manager_.has_items(); }
    /// The device has taken no packet at the last flush.
    [[nodiscard]] bool is_blocked() const { return is_blocked_; }
    [[nodiscard]] bool needs_flush(protocol::Time now) {
        return has_published_ ||
               (is_inline() && !is_blocked_ && (scheduler_->deadline() <= now || scheduler_->begin_turn(now)));
    }
    /// For a stop without a handler: calls `discard(item)` for what a poll would deliver.
    template <typename Discard>
    void discard_items(protocol::Time now, Discard discard) {
        manager_.confirm(now, manager_.collect(now, SIZE_MAX, [&](const topics::Item& item, std::size_t /*index*/) {
            discard(item);
        }));
    }

private:
    [[nodiscard]] Host& host() { return static_cast<Host&>(*this); }

    [[gnu::flatten, gnu::noinline]] void flush_earlier() { flush(); }
    /// `run`: the manager's only one, if the batch is empty and has room.
    void add_prepared(auto& batch, std::size_t limit, const topics::Item* run) {
        if (run != nullptr && run->count == 1) [[likely]] {
            add_one(batch, run->first_message());
        } else if (manager_.has_items()) {
            add_several(batch, limit);
        }
    }
    void on_flushed() {
        has_published_ = false;
        host().on_messages();
        if (is_inline()) [[likely]] {
            host().wake_readers();
        }
    }
    /// So that a message waits neither for the device to be read, nor for the end of the poll.
    void send_early() {
        if (sends_packets_ && has_published_ && host().send_topics_early()) {
            on_flushed();
        }
    }
    void add_one(auto& batch, const topics::Item& message) {
        host().add(batch, message, 0);
        added_ = 1;
        batch.begin_handing_out();
    }
    template <typename Batch>
    [[gnu::flatten, gnu::noinline]] void add_several(Batch& batch, std::size_t limit) {
        const std::size_t room = std::min(limit, batch.most()) - batch.items().size();
        added_ = manager_.hand_out(
            room, [&](const topics::Item& item, std::size_t index) { host().add(batch, item, index); });
        was_starved_ = room == 0;
        if (added_ != 0) {
            batch.begin_handing_out();
        }
    }

    topics::TopicManager& manager_;
    dataplane::topics::TopicScheduler* const scheduler_;
    std::atomic<bool> sends_plainly_;
    std::atomic<bool> is_polled_{true};
    bool has_published_ = false;  ///< since the last flush()
    bool sends_packets_ = false;  ///< the latest message was work for an inline worker
    bool was_starved_ = false;    ///< the peers filled the last poll while items waited here
    bool is_blocked_ = false;
    std::size_t added_ = 0;  ///< to the batch
    protocol::Time now_;     ///< of the poll
};

}  // namespace bowline::polling
