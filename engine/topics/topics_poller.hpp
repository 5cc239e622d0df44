#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include "engine/api/batch.hpp"
#include "engine/journal/journal_threads.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/poller.hpp"
#include "engine/topics/own_logs.hpp"
#include "poll/topics_poll.hpp"
#include "processor/processor.hpp"
#include "topics/calls/publisher_calls.hpp"

namespace bowline::engine {

/// Gives TopicsPoll the engine's worker, clock and wake-ups, and turns its items into those of the public API.
///
/// Thread: the owner, unless noted.
class TopicsPoller final : public polling::TopicsPoll<TopicsPoller> {
public:
    struct Parts {
        topics::TopicManager& manager;
        dataplane::topics::SharedState& shared_state;
        dataplane::topics::TopicScheduler* scheduler;  ///< of an inline worker
        Poller& poller;                                ///< not used after the stop
        detail::PeerStates peers;
        OwnLogs& logs;
        Alarm& alarm;
        const Clock& clock;
    };

    explicit TopicsPoller(const Parts& parts) : TopicsPoll(parts.manager, parts.scheduler), parts_(parts) {}

    /// Replaces on_published() if nobody has to be woken, before the message is written to `writer`. Otherwise it does
    /// nothing, and returns false.
    [[nodiscard]] bool try_note_published(const dataplane::topics::TopicWriter& writer) {
        if (!sends_plainly()) [[unlikely]] {
            return false;
        }
        if (!has_published()) [[unlikely]] {
            if (reasons_.has(polling::Reason::waiting)) {
                return false;
            }
            processor::prefetch_record_for_writing(writer.next_record());
            note_published();
        }
        return true;
    }
    [[nodiscard]] topics::PublisherCalls publisher_calls() const { return topics::PublisherCalls(parts_.manager); }
    [[nodiscard]] dataplane::topics::ReadyTopics& ready_topics() const { return parts_.shared_state.ready; }
    /// on_published() as a function object, which is compiled with the code that runs for each message.
    [[nodiscard]] std::function<void()> publication_hook();
    /// Counts the polls that have found that a message which was held may fit now.
    [[nodiscard]] std::uint64_t rooms() const { return rooms_; }
    /// Any thread: the run behind a message's buffer, or nullptr if the message is a peer's.
    [[nodiscard]] const topics::Item* item_of(const detail::Opaque* buffer) const;
    /// Any thread: whether a message with that buffer is of a topic, and has a key.
    [[nodiscard]] bool is_keyed(const detail::Opaque* buffer) const;

    /// Between two polls of a stop. `is_unread`: nobody takes events any more.
    [[nodiscard]] bool drain(bool is_unread);

    // — for TopicsPoll —

    [[nodiscard]] protocol::Time worker_time() const { return parts_.poller.now; }
    [[nodiscard]] protocol::Time poll_time() const { return is_inline() ? worker_time() : parts_.clock.now(); }
    /// `index`: for TopicManager::collected().
    void add(detail::Batch& batch, const topics::Item& item, std::size_t index) {
        item.is_message() ? add_message(batch, item, index) : add_other(batch, item, index);
    }
    [[nodiscard]] bool send_topics() const {
        return parts_.poller.choose([this](auto path) { return decltype(path)::send_topics(parts_.poller); });
    }
    [[nodiscard]] bool send_topics_early() const {
        return parts_.poller.choose([this](auto path) { return decltype(path)::send_topics_early(parts_.poller); });
    }
    void on_messages() const { parts_.poller.had_topic_messages = true; }
    void wake_readers() const {
        parts_.logs.wake_readers();
        if (journal != nullptr) {
            journal->on_published();
        }
    }
    void wake_journal() const {
        if (journal != nullptr) [[unlikely]] {
            journal->pass_on_requests();
        }
    }
    void on_room();

    JournalThreads* journal = nullptr;  ///< once a topic has one

private:
    /// A Message cannot grow. So the address of one of these bytes, as its buffer, says which of the poll's runs it is
    /// in, and whether it has a key.
    struct RunMarks {
        std::byte plain;
        std::byte keyed;
    };

    void add_message(detail::Batch& batch, const topics::Item& message, std::size_t run) {
        std::byte* const mark =
            message.kind == topics::Item::Kind::keyed_message ? &marks_[run].keyed : &marks_[run].plain;
        batch.add_topic_message(parts_.peers[message.peer], message.bytes, message.size, message.number, mark);
    }
    void add_other(detail::Batch& batch, topics::Item item, std::size_t index);
    /// At least the size of `marks_`, if the buffer is none of them.
    [[nodiscard]] std::size_t run_of(const detail::Opaque* buffer) const;

    const Parts parts_;
    const polling::Reasons& reasons_ = parts_.poller.batch.reasons;
    std::uint64_t rooms_ = 0;
    bool is_stopping_ = false;
    std::array<RunMarks, detail::Batch::kMost> marks_{};
};

}  // namespace bowline::engine
