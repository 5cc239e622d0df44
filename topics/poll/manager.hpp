#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/check.hpp"
#include "topics/common/context.hpp"
#include "topics/ingest/inline_arrivals.hpp"
#include "topics/poll/mailbox_reader.hpp"

namespace bowline::topics {

namespace replicas {
struct Host;
}  // namespace replicas

/// All that a node decides about topics. It sequences a poll, and keeps the items of the two sides until the
/// application has had them.
///
/// A poll is collect(), the application's handlers, and confirm(). Thread: the application's; figures_of() on any.
/// Pure: time, memory for logs and the way to neighbours come from outside. A poll waits for figures_of() only if its
/// handler subscribes, cancels or opens a topic. It spreads its other work over several polls by a WorkBudget.
class TopicManager {
public:
    /// A poll allocates only from `memory`. That and `neighbours` outlive this.
    TopicManager(dataplane::topics::SharedState& shared_state, Neighbours& neighbours, const NameOf& name_of,
                 std::pmr::memory_resource* memory = std::pmr::new_delete_resource(),
                 FiguresLock::Pause pause = nullptr);
    ~TopicManager();

    /// See Publishing::add().
    Topic& publish(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory, std::uint64_t epoch,
                   const Journaling& journaling = {});
    std::uint64_t subscribe(Time now, Interest interest);
    /// Between collect() and confirm(), it takes effect at the latter.
    void cancel(std::uint64_t subscription);
    void set_clock(const ExactClock& clock) {
        node_.clock = clock;
        publishing_.table.set_clock(clock);
    }
    /// Whether it has been cancelled, even if that has not taken effect yet.
    [[nodiscard]] bool is_cancelled(std::uint64_t subscription) const;
    /// Forgets a peer that is down, so that its index can go to another name (R49). Its present association must never
    /// come up again, and its name must stay until this has returned true. Until then, poll and call it again: it waits
    /// for the application to get the peer's items, and for the peer's holds to expire. A replica keeps its slot.
    [[nodiscard]] bool release_peer(PeerIndex peer);
    /// See Denials.
    void know_as_replicated(std::string_view name);
    // The parts, for this layer, the simulator and tests. The engine uses topics/calls/.
    [[nodiscard]] Publishing& publishing() { return publishing_; }
    [[nodiscard]] const Publishing& publishing() const { return publishing_; }
    /// Outside a poll, call only what changes nothing that the figures show.
    [[nodiscard]] Subscribing& subscribing() { return subscribing_; }
    [[nodiscard]] const Subscribing& subscribing() const { return subscribing_; }
    [[nodiscard]] ListAsking& list_asking() const { return router_.list_asking(); }
    [[nodiscard]] const MailboxReader& mailboxes() const { return mailboxes_; }
    [[nodiscard]] TopicContext& context() { return node_; }
    [[nodiscard]] const TopicContext& context() const { return node_; }

    /// Once, before the node becomes a replica or a submitter.
    void begin_replication(replicas::Host host);
    /// nullptr until then. Any thread.
    [[nodiscard]] replicas::Replication* replication() const {
        return shown_replication_.load(std::memory_order_acquire);
    }

    /// Once, before the first poll.
    void begin_ingests(std::unique_ptr<Ingests> ingests);
    /// nullptr if the node has none. Any thread.
    [[nodiscard]] Ingests* ingests() const { return shown_ingests_.load(std::memory_order_acquire); }

    /// Any thread. The rules take effect at the next apply_permissions() or poll.
    void set_permissions(Permissions rules);
    /// Items that are already waiting stay, ahead of the events that this causes.
    void apply_permissions(Time now);

    /// Calls `take(item, index)` for the next messages and events, at most `limit`, and returns their number. `take`
    /// must not subscribe or publish a new topic. Their bytes are valid until confirm(), which must follow.
    template <typename Take>
    std::size_t collect(Time now, std::size_t limit, Take&& take) {
        bool has_published = false;
        prepare(now, has_published);
        return hand_out(limit, take);
    }
    /// Whether no work is left from earlier polls, or has come from the program or the journal. A poll asks this before
    /// it reads the device, so that no message waits for these tests.
    [[nodiscard, gnu::always_inline]] bool is_up_to_date() const {
        return !node_.agenda.has_news() && node_.items.empty() && shared_state_.callers.empty() &&
               !node_.outbox.has_own() && !subscribing_.shared_logs.has_own_news() && shared_state_.short_cuts;
    }
    /// Whether such a poll, without arrivals, has nothing to do but to look at the watched logs. It may use
    /// collect_lone() for that.
    [[nodiscard, gnu::always_inline]] bool has_only_logs(Time now) const {
        return !shared_state_.application.may_have_rung() && !node_.agenda.is_any_due(now);
    }
    /// The shortcut for collect(), if those logs have at most one message, for which it calls `take(message)`. If there
    /// is none, confirm() need not follow. Otherwise it does nothing, and returns false.
    template <typename Take>
    [[nodiscard, gnu::always_inline]] bool collect_lone(Take&& take) {
        // A message without a key is then aligned, so that no load of the handler spans two stores of the copy.
        constexpr std::size_t kOffset = 16 - protocol::topics::RecordWord::kBytes;
        return subscribing_.shared_logs.take_lone({&copies_[kOffset], kCopiesBytes - kOffset},
                                                  [&](const Item& message) {
                                                      is_collected_ = true;
                                                      take(message);
                                                  });
    }
    /// See SharedLogs.
    /// The first half of collect(): reads new items if none is waiting, and serves the journal and the deadlines.
    /// Sets `has_published` if it has taken datagrams from an inline worker.
    void prepare(Time now, bool& has_published);
    /// The part of prepare() that a poll needs which is_up_to_date(), and has arrivals.
    /// Without `is_reading`, it adds no messages to the items.
    void read_new(Time now, bool& has_published, bool is_reading = true);
    /// prepare() for a poll that hands out nothing. Events of the node's own topics do not keep it from reading.
    /// Returns false if other items do.
    bool read_past_events(Time now, bool& has_published);
    /// The second half. It changes nothing, so a caller may read TopicContext::lone_run() instead.
    template <typename Take>
    std::size_t hand_out(std::size_t limit, Take&& take) const;
    /// The same as a list, which is valid until confirm().
    [[nodiscard]] std::span<const Item> collect(Time now, std::size_t limit);
    /// The run or the event with that index, which is below `limit`.
    [[nodiscard]] const Item& collected(std::size_t index) const { return node_.items[node_.first_item + index]; }
    /// The application has had the first `count` of them. The others come again.
    void confirm(Time now, std::size_t count) {
        is_collected_ = false;
        const Item* const run = count != 0 ? node_.lone_run() : nullptr;
        if (run != nullptr && (run->count == count || protocol::mutated("short_run_drops_rest")) && cancelled_.empty())
            [[likely]] {
            subscribing_.progress.advance(now, subscribing_.feeds.at(run->label), run->number + run->count - 1);
            node_.items.pop_back();
            if (mailboxes_.has_borrowed() || subscribing_.intake.needs_release()) {
                release();
            }
        } else if (!node_.items.empty() || !cancelled_.empty()) {
            pass_items(now, count);
        } else if (mailboxes_.has_borrowed()) {
            release();
        }
    }
    /// Whether a message that was held may fit now. Asking clears it.
    [[nodiscard]] bool take_room() { return publishing_.subscribers.take_room(); }
    /// Items are waiting.
    [[nodiscard]] bool has_items() const { return node_.has_items(); }
    /// Whether collect() has something to do before deadline(). Work that it takes note of stays there.
    [[nodiscard]] bool has_work();
    [[nodiscard]] Time deadline() const { return node_.agenda.deadline(); }

    /// Stops reading and tells the publishers how far it got. Not between collect() and confirm().
    void begin_stop();
    /// Whether the subscribers have everything, and the publishers have heard that.
    [[nodiscard]] bool is_drained() const;

    /// The topic's name, valid as long as this; empty for 0.
    [[nodiscard]] std::string_view name_of(Label label) const;

    void check_invariants() const;

private:
    static constexpr std::size_t kCopiesBytes = 16'384;

    bool keep_items(Time now);
    void pass_items(Time now, std::size_t count);
    void serve_deadlines(Time now);
    void serve_selections(Time now);
    /// Returns whether there may be more.
    bool read_more(Time now);
    void take_news(Time now);
    void release();
    void apply_cancels();

    TopicContext node_;
    dataplane::topics::SharedState& shared_state_;
    bool is_collected_ = false;
    std::vector<std::uint64_t> cancelled_;
    /// Out of shared logs. The second half is for messages that move on to a Conflator.
    std::vector<std::byte> copies_;
    Publishing publishing_;
    Subscribing subscribing_;
    FrameRouter router_;
    MailboxReader mailboxes_;
    std::vector<Item> listed_;  ///< what collect() returns as a list, or read_past_events() sets aside
    Permissions next_rules_;    ///< under the lock
    std::unique_ptr<replicas::Replication> replication_;
    std::atomic<replicas::Replication*> shown_replication_{nullptr};  ///< the same, for other threads
    std::unique_ptr<Ingests> ingests_;
    std::atomic<Ingests*> shown_ingests_{nullptr};
};

[[gnu::always_inline]] inline void TopicManager::prepare(Time now, bool& has_published) {
    if (node_.agenda.has_news()) [[unlikely]] {
        take_news(now);
    }
    const bool is_reading = node_.items.empty() || !keep_items(now);
    if (is_reading && shared_state_.application.may_have_rung()) {
        mailboxes_.answer_bells();
    }
    read_new(now, has_published, is_reading);
}

[[gnu::always_inline]] inline void TopicManager::read_new(Time now, bool& has_published, bool is_reading) {
    if (node_.agenda.has_datagrams) {
        node_.agenda.has_datagrams = false;
        has_published = true;
        take_inline_arrivals(*ingests_, now, is_reading);
    }
    if (is_reading) [[likely]] {
        if (!node_.shared.callers.empty()) {
            mailboxes_.read(now);
            if (node_.agenda.advancing != 0) {
                router_.advance_replicas(now);
            }
        }
        if (node_.outbox.has_own()) [[unlikely]] {
            mailboxes_.read_own(now);
        }
        subscribing_.read_logs(copies_, kCopiesBytes);
    }
    if (node_.agenda.is_any_due(now)) [[unlikely]] {
        serve_deadlines(now);
    }
    is_collected_ = true;
}

template <typename Take>
[[gnu::always_inline]] inline std::size_t TopicManager::hand_out(std::size_t limit, Take&& take) const {
    using protocol::topics::RecordWord;
    std::size_t room = limit;
    std::size_t index = 0;
    for (auto it = node_.items.begin() + static_cast<std::ptrdiff_t>(node_.first_item);
         it != node_.items.end() && room != 0; ++it, ++index) {
        if (!it->is_message()) [[unlikely]] {
            take(*it, index);
            --room;
            continue;
        }
        const std::size_t count = std::min<std::size_t>(it->count, room);
        room -= count;
        const Item run = *it;
        const std::uint64_t end = run.number + count;
        std::uint64_t number = run.number;
        const std::byte* record = run.bytes;
        do {
            const RecordWord word{protocol::wire::load_le32(record)};
            do {  // among records of one size, no load waits for the one before
                take(run.message_at(record, word, number), index);
                record += word.size();
            } while (++number != end && protocol::wire::load_le32(record) == word.value);
        } while (number != end);
    }
    return limit - room;
}

}  // namespace bowline::topics
