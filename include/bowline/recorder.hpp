#pragma once

/// @file
/// Writes the topics that a node subscribes to into a journal directory, as `bowline sub --journal` does.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "bowline/topic.hpp"

namespace bowline {

namespace detail {
struct RecorderState;
}

/// A problem that does not stop a JournalRecorder. The texts are valid until the callback returns.
struct RecorderWarning {
    /// The type of a warning.
    enum class Kind : std::uint8_t {
        full,   ///< the disk refuses the topic's messages for now; `message` says why
        gap,    ///< messages `first` to `last` were left out, because the disk was full
        other,  ///< a problem with retention or with the system clock; only `message` is set
    };
    Kind kind = Kind::other;          ///< the type of the warning
    std::string_view publisher = {};  ///< the name of the publishing node
    std::string_view topic = {};      ///< the topic's name
    std::uint64_t first = 0;          ///< the first sequence number of a `gap`
    std::uint64_t last = 0;           ///< the last sequence number of a `gap`
    std::string_view message = {};    ///< what is wrong, where, and what to do; empty for a `gap`
};

/// The options of a JournalRecorder. The first four correspond to the settings that begin with `journal_`.
struct RecorderOptions {
    std::uint32_t segment_bytes = 64U << 20U;             ///< the size of each file, from 64 KiB to 1 GiB
    std::uint64_t retain_bytes = 0;                       ///< the size limit of each topic; 0: no limit
    std::chrono::nanoseconds retain_age = {};             ///< files are deleted at this age; 0: no limit
    Config::WhenFull when_full = Config::WhenFull::hold;  ///< whether to wait for free space, or leave messages out
    /// Returns whether to record a topic. Without a filter, all topics are recorded. The messages of the other topics
    /// count as stored at once. The filter must not throw.
    std::function<bool(std::string_view topic)> filter = {};
    /// Receives warnings during open(), write() and close(). It must not throw, or call the recorder.
    std::function<void(const RecorderWarning& warning)> on_warning = {};
};

/// Keeps a copy of topics in a journal directory. JournalReader can read the copy, and a publisher can continue it.
///
/// A recorder is a handler for Engine::poll(). It queues what a poll delivers, and write() stores the queue. The
/// recording has each message once and in order, or a gap in its place. Messages that a publisher rolls back are
/// removed. If a topic starts again from message 1, the recorder starts another journal log.
///
/// Thread: one at a time, in the process that opened it. Only the engine's owner may call attach(), on_message(),
/// on_event() and mark_stored(). Only open(), write() and close() wait for the disk. They do not use the engine, so
/// another thread can make these calls while the owner polls with a `limit` of 0.
class JournalRecorder {
public:
    /// Creates the directory if necessary, locks it, and recovers the recording that it contains.
    ///
    /// Fails if an option is invalid, if the directory has another writer, or if it cannot be read or written.
    static Result<JournalRecorder> open(const std::string& folder, const RecorderOptions& options = {});

    /// Takes over the recording. Every call on `other` then fails or does nothing.
    JournalRecorder(JournalRecorder&& other) noexcept;
    /// Ends this recorder as the destructor does, and takes over the recording of `other`.
    JournalRecorder& operator=(JournalRecorder&& other) noexcept;
    /// Unlocks the directory. Without close(), the queue is discarded, and the recording is left as after a crash.
    ~JournalRecorder();

    /// Returns where the recording of each topic ends. Pass the result to Engine::subscribe(), together with
    /// From::first for the topics that the recording does not have yet.
    [[nodiscard]] Result<std::vector<TopicPosition>> positions() const;
    /// Prepares a subscription for recording. Call this right after Engine::subscribe(), before the next poll. It calls
    /// Subscription::hold_until_stored(), and asks the publishers for their lists of epochs.
    ///
    /// Fails on the wrong thread, if the engine is stopping, or if the subscription is cancelled. It also fails if the
    /// subscription has no position for a topic that is already recorded, or if an earlier subscription gets that
    /// topic and has none. The recorder then writes nothing.
    Result<void> attach(Subscription subscription);

    /// Queues a copy of a topic message, with its send time. Unicast messages and initial values are ignored.
    void on_message(const Message& message);
    /// Queues the start of a topic, or a gap. After `topic_ended` and `peer_down`, the recorder closes journal logs.
    /// With a `topic_started` event, `first_wanted` makes the recorder skip the messages that have a lower sequence
    /// number. If the topic starts above that number, the recorder stores a gap for the messages in between.
    void on_event(const Event& event, std::uint64_t first_wanted = 0);
    /// Whether to poll for more messages. It is false if 1 MiB is queued, and while the recorder waits for free space
    /// or has journal logs left to open. The recorder still accepts messages then, but its queue grows. If more than 64
    /// topics have queued messages, the limit is 16 KiB for each of them, up to 32 MiB.
    [[nodiscard]] bool has_room() const;

    /// Writes the queue, and then syncs one topic or applies retention if that is due. A topic is synced 0.1 s after it
    /// was written, or earlier if its publisher seems to wait for that. A recorder of more than 16 topics syncs them
    /// all together, if the file system allows that.
    ///
    /// A full disk is not an error. The call fails if the disk has failed, if memory has run out, or if the recorder
    /// was given a message without its `topic_started` event. Every later call then fails too.
    Result<void> write();
    /// Returns how long it is until write() has work to do, even if no message arrives. It is never negative.
    [[nodiscard]] std::chrono::nanoseconds time_until_write() const;
    /// Calls Subscription::mark_stored() for the messages that are synced, or that the options leave out. Call this
    /// after write() and after close(), while the engine exists. Fails on the wrong thread.
    Result<void> mark_stored();
    /// Whether mark_stored() has covered everything that the recorder was given. If so, you can cancel the
    /// subscriptions without releasing a message that is not stored.
    [[nodiscard]] bool has_stored_all() const;

    /// Writes the queue, syncs, and marks the journal logs as closed. The recorder then ignores messages and events.
    ///
    /// Fails for the same reasons as write(), and if a full disk has made the recorder leave messages out.
    Result<void> close();

private:
    explicit JournalRecorder(std::unique_ptr<detail::RecorderState> state);
    std::unique_ptr<detail::RecorderState> state_;
};

}  // namespace bowline
