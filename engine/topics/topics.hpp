#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bowline/config.hpp"
#include "control/log.hpp"
#include "dataplane/block_pool.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "engine/api/batch.hpp"
#include "engine/journal/journal_threads.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/poller.hpp"
#include "engine/topics/borrowed_logs.hpp"
#include "engine/topics/own_logs.hpp"
#include "engine/topics/page_thread.hpp"
#include "engine/topics/topic_counters.hpp"
#include "engine/topics/topics_slot.hpp"
#include "engine/waiting/waiter.hpp"
#include "topics/poll/manager.hpp"
#include "topics/replicas/figures.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::topics::replicas {
class Submitter;
}

namespace bowline::detail {

/// The state behind a Publisher handle.
struct PublisherState {
    EngineState& engine;
    engine::Topics& topics;
    topics::Topic& topic;                                 ///< to which it sends
    topics::Topic& shown;                                 ///< that subscribers read: the same, unless that is a stage
    std::array<std::shared_ptr<const void>, 2> memories;  ///< of their logs, until it is closed
    // The open claim.
    std::uint64_t ticket = 0;
    std::uint64_t claimed_number = 0;
    std::optional<std::uint64_t> claimed_key = {};
    /// For a short record that is written in several steps; see Topics::wants_draft().
    alignas(8) std::array<std::byte, 256> draft = {};
    // Another thread may ask for the status while the logs are being freed.
    std::uint64_t last_oldest = 1;  ///< of the log, once `is_freed` is set
    std::atomic<bool> is_freed = false;
    std::atomic<unsigned> readers = 0;
    topics::replicas::Submitter* submitter = nullptr;  ///< with PublishOptions::submit
};

}  // namespace bowline::detail

namespace bowline::engine {

struct ReplicaThreads;

/// An engine's topics: the TopicManager and the schedulers, with the memory, the clock and the descriptors that those
/// lack. It adds their items to the owner's polls, behind those of the peers.
///
/// Thread: the owner, unless noted. It outlives the stop, so that handles stay safe to use.
class Topics final : public Waiter::Guest {
public:
    struct Setup {
        dataplane::Spread spread;
        std::size_t packet_bytes_max;
        protocol::Settings settings;
        dataplane::host::Mesh* mesh;  ///< nullptr if no logs are shared; not used after the stop
        topics::NameOf name_of;
        std::span<detail::PeerState> peers;
        Poller& poller;  ///< not used after the stop
        Alarm& alarm;
        const Clock& clock;
        std::optional<dataplane::multicast::Setup> multicast;
        bool prefaults;
        const std::vector<int>& cpus;  ///< for the PageThread
        control::LogSink log;
        /// See Workers::between_turns(). Not used after the stop.
        std::function<void(std::size_t worker, const std::function<void()>& work)> between_turns;
    };
    struct Wanted {
        std::string name;
        topics::TopicSettings settings;
        bool delivers_synced = false;
        bool restores_latest = false;
        topics::replicas::Terms terms = {};
    };

    static Result<std::unique_ptr<Topics>> open(const Setup& setup);

    /// One for each worker, to be attached before the next call.
    [[nodiscard]] std::span<const std::unique_ptr<dataplane::topics::TopicScheduler>> schedulers() const {
        return schedulers_;
    }
    [[nodiscard]] topics::TopicManager& manager() { return manager_; }
    /// Name, settings and limit have been checked.
    Result<detail::PublisherState*> publish(detail::EngineState& engine, Wanted wanted);
    /// Call after each message. False if it is the first that needs a poll.
    [[nodiscard]] bool on_published() {
        if (!is_inline_) [[unlikely]] {
            wake_readers();
        }
        return std::exchange(has_published_, true);
    }
    /// Replaces on_published() if nobody has to be woken, before the message is written to `writer`. Otherwise it does
    /// nothing, and returns false.
    [[nodiscard]] bool try_note_published(const std::unique_ptr<Waiter>& waiter,
                                          const dataplane::topics::TopicWriter& writer) {
        if (is_inline_ && !has_published_ && waiter == nullptr) [[unlikely]] {
            dataplane::prefetch_record_for_writing(writer.next_record());
            has_published_ = true;
        }
        return is_inline_ && has_published_;
    }
    /// Whether a local subscriber may be polling the place of the next record, since no other has just been published.
    [[nodiscard]] bool wants_draft() const { return !has_published_ && mesh_ != nullptr; }
    void transmit();
    /// Counts the polls that have found that a message which was held may fit now.
    [[nodiscard]] std::uint64_t rooms() const { return rooms_; }

    // — permissions: permissions.cpp —

    /// Any thread. The rules take effect at the next apply_permissions() or poll.
    void set_permissions(const std::vector<TopicPermission>& rules);
    void apply_permissions() { manager_.apply_permissions(clock_.now()); }

    // — replicated topics: replicas.cpp —

    /// Opens the replicas that the configuration gives this node, of which there is at least one.
    Result<void> start_replicas(detail::EngineState& engine);
    /// A stop waits no longer for commits.
    void give_up_submissions();
    /// Before the journal is closed.
    void end_replicas();
    /// Any thread.
    [[nodiscard]] topics::replicas::Figures replication_figures() const;
    /// Any thread but the owner. Waits for the outcome.
    Result<void> carry_out(const std::shared_ptr<topics::replicas::Order>& order);

    // — a poll: the peers' items are read, add_items(), the handler, take_back(), the peers' are ended, end_poll() —

    /// Sends the packets of what was published since the last poll, so that they do not wait for the device to be read.
    void before_poll() {
        manager_.subscribing().shared_logs.prefetch_awaited();
        if (sends_packets_ && has_published_) {
            poller_.choose([this](auto path) { decltype(path)::serve_topics_first(poller_); });
        }
    }
    /// The same for what a handler has published, so that it does not wait for the end of the poll.
    void send_answers() {
        if (sends_packets_ && has_published_ && added_ != 0) {
            poller_.choose([this](auto path) { decltype(path)::serve_topics_first(poller_); });
        }
    }
    /// How many of a poll's items may be the peers'.
    [[nodiscard]] std::size_t share_of_peers(std::size_t limit) const {
        return was_starved_ ? std::min(limit, detail::Batch::kMost) / 2 : limit;
    }
    /// Replaces add_items() for an empty batch with room, if there is nothing to do but to deliver at most one message;
    /// see TopicManager::collect_lone(). It serves first, so a poll that has no message is then over for the topics.
    [[nodiscard]] bool add_lone_message(detail::Batch& batch);
    /// `limit`: for the whole batch.
    void add_items(detail::Batch& batch, std::size_t limit);
    /// Leaves the batch as the peers had it. Returns how many of the topics' items were handed out, for end_poll().
    [[nodiscard]] std::size_t take_back(detail::Batch& batch);
    void end_poll(std::size_t had);
    /// What the end of a poll sends.
    void serve();

    /// Any thread: the run behind a message's buffer, or nullptr if the message is a peer's.
    [[nodiscard]] const topics::Item* item_of(const detail::Opaque* buffer) const;
    /// Any thread: whether a message with that buffer is of a topic, and has a key.
    [[nodiscard]] bool is_keyed(const detail::Opaque* buffer) const;

    /// Between two polls of a stop. `is_unread`: nobody takes events any more.
    [[nodiscard]] bool drain(bool is_unread);
    /// Before the mesh goes.
    void end_thread() { page_thread_.end(); }
    /// Any thread.
    [[nodiscard]] TopicCounters counters() const;

    [[nodiscard]] int descriptor() const override { return epoll_.get(); }
    [[nodiscard]] bool has_work() override;
    [[nodiscard]] bool arm() override;

private:
    Topics(const Setup& setup, std::unique_ptr<OwnLogs> logs, os::Descriptor epoll, os::Descriptor timer);
    [[nodiscard]] protocol::Time poll_time() const { return is_inline_ ? poller_.now : clock_.now(); }
    void wake_readers() {
        logs_->wake_readers();
        if (journal_ != nullptr) {
            journal_->on_published();
        }
    }
    /// Allocates what the first packet of each peer would.
    Result<void> reserve_mailboxes();
    /// The memory of a topic's log, and that of its stage if it has one.
    using Memories = std::array<OwnLogs::Memory, 2>;
    Result<topics::Topic*> add_topic(detail::EngineState& engine, Wanted wanted, Memories& memories);
    /// For the next topic.
    Result<OwnLogs::Memory> add_log(const std::string& name, const dataplane::topics::LogShape& shape,
                                    bool is_replicated = false);
    /// For a log that no other process may map.
    static Result<OwnLogs::Memory> private_log(const dataplane::topics::LogShape& shape);
    /// Takes care of a new topic's memory.
    detail::PublisherState* adopt(detail::EngineState& engine, topics::Topic& topic, const Memories& memories);
    topics::replicas::Replication& use_replication(detail::EngineState& engine);
    Result<topics::Topic*> add_submissions(detail::EngineState& engine, Wanted wanted, Memories& memories);
    void release(const topics::Topic& topic);
    [[nodiscard]] std::optional<topics::SharedLog> own_log(protocol::topics::TopicId id, std::uint64_t epoch);
    /// Returns false if a neighbour has been given the log, and may not read it under the rules in force.
    bool restrict_log(protocol::topics::TopicId id, const std::string& name, bool is_replicated);
    void follow_permissions(const topics::Topic& topic);
    Result<topics::Topic*> publish_journaled(detail::EngineState& engine, Wanted wanted, Memories& memories);
    /// `run`: its index for TopicManager::collected().
    void add_message(detail::Batch& batch, detail::PeerState& publisher, const topics::Item& message, std::size_t run);
    void serve_after_handler();
    void add_waiting_items(detail::Batch& batch, std::size_t limit);

    const bool is_inline_;
    bool has_published_ = false;  ///< since the last serve()
    bool sends_packets_ = false;  ///< the latest message was work for an inline worker
    bool was_starved_ = false;    ///< the peers filled the last poll while items waited here
    bool is_blocked_ = false;     ///< the device took no packet
    bool is_stopping_ = false;
    std::size_t added_ = 0;  ///< to the batch
    protocol::Time now_;     ///< of the poll
    Poller& poller_;
    std::span<detail::PeerState> peers_;
    Alarm& alarm_;
    const Clock& clock_;
    os::Descriptor epoll_;  ///< the timer, and the alarms of publishers on this machine
    os::Descriptor timer_;
    protocol::Time timer_at_ = protocol::Time::never();
    struct {
        protocol::Time at;          ///< when arm() first found the device full
        std::uint64_t packets = 0;  ///< that had been sent by then
    } blocked_;
    std::uint64_t rooms_ = 0;
    std::unique_ptr<OwnLogs> logs_;
    JournalThreads* journal_ = nullptr;                                ///< once a topic has one
    std::vector<std::unique_ptr<detail::PublisherState>> publishers_;  ///< by label; nullptr if memory had run out
    std::vector<Memories> unowned_;                                    ///< of topics that have no PublisherState
    BorrowedLogs borrowed_;
    const bool prefaults_;
    PageThread page_thread_;
    dataplane::LargeBuffer records_;  ///< of subscribers and feeds; empty unless it prefaults
    dataplane::BlockPool record_pool_{records_.bytes()};
    dataplane::topics::SharedState shared_state_;
    std::vector<std::unique_ptr<dataplane::topics::TopicScheduler>> schedulers_;
    topics::TopicManager manager_;
    dataplane::host::Mesh* const mesh_;
    const topics::NameOf name_of_;
    const decltype(Setup::between_turns) between_turns_;
    std::shared_ptr<ReplicaThreads> replica_threads_;  ///< on a replica
    /// A Message cannot grow, so the address of one of these, as its buffer, says which of the poll's runs it is in.
    /// Each run has two, and the odd one is for messages with a key.
    alignas(2) std::array<std::byte, 2 * detail::Batch::kMost> marks_{};
};

}  // namespace bowline::engine
