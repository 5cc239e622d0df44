#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <memory_resource>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/check.hpp"
#include "topics/common/figures_lock.hpp"
#include "topics/common/permission_guard.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/publish/publishing.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics::replicas {
class Replication;
struct Host;
}  // namespace bowline::topics::replicas

namespace bowline::topics {

class ListAnswering;
class ListAsking;

/// All that a node decides about topics. It reads what the workers have received, hands frames to the two sides, and
/// keeps their items until the application has had them.
///
/// A poll is collect(), the application's handlers, and confirm(). Thread: the application's; figures() on any. Pure:
/// time, memory for logs and the way to neighbours come from outside. A poll never waits for figures(), and spreads its
/// other work over several polls by a WorkBudget.
class TopicManager {
public:
    /// A copy of the state, for operators.
    struct Figures {
        struct Subscriber {
            PeerIndex peer;
            std::uint64_t handled;
            bool is_up, holds, blocks, shares_log;
            bool replays = false;  ///< it is being served from the journal
            dataplane::multicast::Way way = {};
            std::uint64_t repairs = 0;  ///< of the channel's packets
        };
        struct Published {
            std::string name;
            std::uint64_t epoch, oldest, sent, history_bytes, keys, back_pressured;
            std::vector<Subscriber> subscribers;
            const JournalLink* journal = nullptr;  ///< valid as long as the topic manager, and read on any thread
            bool delivers_synced = false;
            std::string group = {};  ///< of line A; empty without multicast
        };
        struct Read {
            std::string name;
            PeerIndex publisher;
            std::uint64_t epoch, handled, missed;
            Feed::State state;
            bool shares_log;
            bool is_up;  ///< its publisher
            dataplane::multicast::Way way = {};
            std::string group = {};  ///< of line A; empty unless it has been joined
            std::uint64_t filtered = 0;
            std::uint64_t conflated = 0;
            std::optional<bool> has_leader = {};  ///< only for a replicated topic
        };
        std::vector<Published> published;
        std::vector<std::string> patterns;
        std::vector<Read> read;
        std::uint64_t malformed = 0;  ///< frames
    };

    /// `name_of` also answers for the node itself, which is the peer after the last. A poll allocates only from
    /// `memory`. That and `neighbours` outlive this.
    TopicManager(dataplane::topics::SharedState& shared_state, Neighbours& neighbours,
                 const Publishing::NameOf& name_of, std::pmr::memory_resource* memory = std::pmr::new_delete_resource(),
                 FiguresLock::Pause pause = nullptr);
    ~TopicManager();

    /// See Publishing::add().
    Topic& publish(protocol::Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                   std::uint64_t epoch, const Journaling& journaling = {});
    std::uint64_t subscribe(protocol::Time now, Interest interest);
    /// Between collect() and confirm(), it takes effect at the latter.
    void cancel(std::uint64_t subscription);
    /// See Subscribing for these three. They change nothing that figures() reads.
    void report_values(std::uint64_t subscription) { subscribing_.report_values(subscription); }
    void hold_until_stored(std::uint64_t subscription) { subscribing_.hold_until_stored(subscription); }
    bool mark_stored(std::uint64_t subscription, const Position& position) {
        return subscribing_.mark_stored(subscription, position);
    }
    /// See Subscribing for these three.
    std::uint64_t add_keys(std::uint64_t subscription, std::span<const std::uint64_t> keys) {
        return subscribing_.add_keys(subscription, keys);
    }
    void remove_keys(std::uint64_t subscription, std::span<const std::uint64_t> keys) {
        subscribing_.remove_keys(subscription, keys);
    }
    void set_clock(const ExactClock& clock) {
        clock_ = clock;
        publishing_.set_clock(clock);
        subscribing_.set_clock(clock);
    }
    /// Whether it has been cancelled, even if that has not taken effect yet.
    [[nodiscard]] bool is_cancelled(std::uint64_t subscription) const;
    /// The pattern of a subscription that could get the same topics as `interest`, where one of the two selects.
    [[nodiscard]] const std::string* find_rival(const Interest& interest) const;
    void ask_for_epochs() { subscribing_.ask_for_epochs(); }
    /// See Subscribing.
    void know_as_replicated(std::string_view name);
    [[nodiscard]] Publishing& publishing() { return publishing_; }
    [[nodiscard]] const Publishing& publishing() const { return publishing_; }
    [[nodiscard]] const Subscribing& subscribing() const { return subscribing_; }
    [[nodiscard]] ListAsking& list_asking() { return *list_asking_; }
    [[nodiscard]] const ListAsking& list_asking() const { return *list_asking_; }

    /// Once, before the node becomes a replica or a submitter.
    void begin_replication(replicas::Host host);
    /// nullptr until then. Any thread.
    [[nodiscard]] replicas::Replication* replication() const { return replication_.load(std::memory_order_acquire); }
    /// For changes to the replication outside a poll, and for reading its figures.
    [[nodiscard]] FiguresLock& lock() const { return lock_; }

    /// Before the first topic or subscription.
    void set_permission_hooks(PermissionGuard::Hooks hooks) { guard_.hooks = std::move(hooks); }
    /// Any thread. The rules take effect at the next apply_permissions() or poll.
    void set_permissions(protocol::topics::Permissions rules);
    /// Items that are already waiting stay, ahead of the events that this causes.
    void apply_permissions(protocol::Time now);
    [[nodiscard]] const PermissionGuard& guard() const { return guard_; }
    /// Whether the peer may read this node's topic of that name, and so may learn the name.
    [[nodiscard]] bool may_subscribe(PeerIndex peer, std::string_view topic) const {
        return publishing_.may_subscribe(peer, topic);
    }

    /// Calls `take(item, index)` for the next messages and events, at most `limit`, and returns their number. `take`
    /// must not subscribe or publish a new topic. Their bytes are valid until confirm(), which must follow.
    template <typename Take>
    std::size_t collect(protocol::Time now, std::size_t limit, Take&& take) {
        prepare(now);
        return hand_out(limit, take);
    }
    /// The first half of collect(): reads new items if none is waiting, and serves the journal and the deadlines.
    void prepare(protocol::Time now);
    /// The second half. It changes nothing, so a caller may read lone_run() instead.
    template <typename Take>
    std::size_t hand_out(std::size_t limit, Take&& take) const;
    /// Between prepare() and confirm(): the queue's only item, if that is a run. Otherwise nullptr.
    [[nodiscard]] const Item* lone_run() const {
        BOWLINE_DCHECK(items_.empty() || has_items());
        return items_.size() == 1 && items_.front().is_message() ? &items_.front() : nullptr;
    }
    /// The same as a list, which is valid until confirm().
    [[nodiscard]] std::span<const Item> collect(protocol::Time now, std::size_t limit);
    /// The run or the event with that index, which is below `limit`.
    [[nodiscard]] const Item& collected(std::size_t index) const { return items_[first_ + index]; }
    /// The application has had the first `count` of them. The others come again.
    void confirm(protocol::Time now, std::size_t count) {
        is_collected_ = false;
        const Item* const run = count != 0 ? lone_run() : nullptr;
        if (run != nullptr && run->count == count && cancelled_.empty()) [[likely]] {
            subscribing_.on_run_handled(now, *run);
            items_.pop_back();
            if (!borrowed_.empty() || subscribing_.needs_release()) {
                release();
            }
        } else if (is_lending() || !cancelled_.empty()) {
            pass_items(now, count);
        }
    }
    /// Items are waiting.
    [[nodiscard]] bool has_items() const { return items_.data() + first_ != items_.data() + items_.size(); }
    /// Whether collect() has something to do before deadline(). Work that it takes note of stays there.
    [[nodiscard]] bool has_work();
    [[nodiscard]] protocol::Time deadline() const { return earlier(publishing_.deadline(), subscribing_.deadline()); }

    /// Stops reading and tells the publishers how far it got. Not between collect() and confirm().
    void begin_stop();
    /// Whether the subscribers have everything, and the publishers have heard that.
    [[nodiscard]] bool is_drained() const;

    /// The topic's name, valid as long as this; empty for 0.
    [[nodiscard]] std::string_view name_of(Label label) const;
    /// Of the log that an item with that label is from.
    [[nodiscard]] std::uint64_t epoch_of(Label label) const { return subscribing_.feeds()[label - 1].epoch; }
    /// The positions of the first packets in the peer's mailbox and multicast queue that have not been read whole.
    [[nodiscard]] std::uint64_t stream_read(PeerIndex peer) const { return inputs_[peer].read; }
    [[nodiscard]] std::uint64_t multicast_read(PeerIndex peer) const { return inputs_[peer].multicast_read; }
    [[nodiscard]] const dataplane::topics::SharedState& shared_state() const { return shared_state_; }
    [[nodiscard]] Figures figures() const;
    /// As in those, without the lock. Any thread.
    [[nodiscard]] std::uint64_t malformed() const { return malformed_; }

private:
    static constexpr std::size_t kCopiesBytes = 16'384;

    struct PeerInput {
        /// `generation`: the one that the topic manager follows.
        [[nodiscard]] bool differs_from(dataplane::topics::Mailbox::State state, std::uint32_t generation) const {
            return state.generation != generation || state.is_up != is_up || state.has_stopped != has_stopped;
        }

        std::uint64_t read = 0;            ///< a position in its mailbox's ring
        std::uint64_t skimmed = 0;         ///< another, before which progress has been taken
        std::uint64_t multicast_read = 0;  ///< a position in its multicast queue
        std::uint64_t incarnation = 0;
        std::uint32_t read_bytes = 0;  ///< of the packet at `read`, if a poll has stopped inside it
        bool is_up = false;
        bool has_stopped = false;
        bool is_listed = false;
    };

    [[nodiscard]] bool is_lending() const { return !items_.empty() || !borrowed_.empty(); }
    bool keep_items();
    void pass_items(protocol::Time now, std::size_t count);
    void serve_deadlines(protocol::Time now);
    void serve_selections(protocol::Time now);
    /// Returns whether there may be more.
    bool read_more(protocol::Time now);
    void serve_other_threads(protocol::Time now);
    void take_permissions(protocol::Time now);
    void answer_bells();
    void read_mailboxes(protocol::Time now);
    void read_logs();
    void read_or_list_callers();
    void list(PeerIndex peer);
    bool read_lone_frame(PeerIndex peer);
    void skim_mailbox(PeerIndex peer);
    bool read_mailbox(protocol::Time now, PeerIndex peer, std::size_t packets);
    bool read_multicast(PeerIndex peer, std::size_t packets, std::uint64_t& end);
    [[nodiscard]] Figures::Published figures_of(const Topic& topic) const;
    [[nodiscard]] Figures::Read figures_of(const Feed& feed) const;
    bool read_packet(protocol::Time now, PeerIndex peer, std::span<const std::byte> content);
    void follow_state(protocol::Time now, PeerIndex peer, dataplane::topics::Mailbox::State state);
    void read_own(protocol::Time now);
    /// Nothing if the frame has to wait for a later poll. Otherwise whether it was well-formed.
    std::optional<bool> try_dispatch(protocol::Time now, PeerIndex peer, protocol::topics::Frame frame);
    bool dispatch_control(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);
    bool dispatch_permission(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame);
    void release();
    void apply_cancels();

    dataplane::topics::SharedState& shared_state_;
    std::vector<Item> items_;
    std::size_t first_ = 0;  ///< the next to be handed out
    Outbox outbox_;
    PermissionGuard guard_;
    Publishing publishing_;
    Subscribing subscribing_;
    std::vector<PeerInput> inputs_;
    std::pmr::vector<PeerIndex> ready_peers_;  ///< their mailboxes may have news
    std::pmr::vector<PeerIndex> borrowed_;     ///< items point into their rings
    std::vector<std::uint64_t> cancelled_;
    std::vector<std::byte>
        copies_;                ///< out of shared logs; the second half is for messages that move on to a Conflator
    std::vector<Item> listed_;  ///< what collect() returns as a list
    bool is_collected_ = false;
    std::atomic<std::uint64_t> malformed_{0};
    WorkBudget budget_;      ///< for frames from peers
    WorkBudget own_budget_;  ///< for frames from the node itself
    mutable FiguresLock lock_;
    protocol::topics::Permissions next_rules_;  ///< under the lock
    std::atomic<bool> has_next_rules_{false};
    const std::unique_ptr<ListAnswering> list_answering_;
    const std::unique_ptr<ListAsking> list_asking_;
    const Publishing::NameOf name_of_;
    ExactClock clock_;
    std::unique_ptr<replicas::Replication> owned_replication_;
    std::atomic<replicas::Replication*> replication_{nullptr};
};

[[gnu::always_inline]] inline void TopicManager::prepare(protocol::Time now) {
    if (publishing_.has_journal_news()) [[unlikely]] {
        serve_other_threads(now);
    }
    if (items_.empty() || !keep_items()) [[likely]] {
        if (shared_state_.application.may_have_rung()) {
            read_or_list_callers();
        }
        if (!ready_peers_.empty()) [[unlikely]] {
            read_mailboxes(now);
        }
        if (outbox_.has_own()) [[unlikely]] {
            read_own(now);
        }
        if (!subscribing_.try_read_shared({copies_.data(), kCopiesBytes})) [[unlikely]] {
            read_logs();
        }
    }
    if (publishing_.deadline() <= now || subscribing_.poll_deadline() <= now) [[unlikely]] {
        serve_deadlines(now);
    }
    is_collected_ = true;
}

template <typename Take>
[[gnu::always_inline]] inline std::size_t TopicManager::hand_out(std::size_t limit, Take&& take) const {
    using protocol::topics::RecordWord;
    std::size_t room = limit;
    std::size_t index = 0;
    for (auto it = items_.begin() + static_cast<std::ptrdiff_t>(first_); it != items_.end() && room != 0;
         ++it, ++index) {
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
