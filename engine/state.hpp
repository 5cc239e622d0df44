#pragma once

#include <atomic>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/peer_group.hpp"
#include "engine/api/answers.hpp"
#include "engine/api/holds.hpp"
#include "engine/api/owner.hpp"
#include "engine/api/peer_group.hpp"
#include "engine/api/peer_handles.hpp"
#include "engine/api/thread_end.hpp"
#include "engine/lifecycle/reload.hpp"
#include "engine/lifecycle/runtime.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/lifecycle/stop_state.hpp"
#include "engine/members/roster.hpp"
#include "engine/observe/admin.hpp"
#include "engine/observe/capture_switch.hpp"
#include "engine/observe/records.hpp"
#include "engine/operate/services.hpp"
#include "engine/operate/stop_request.hpp"
#include "engine/security/secrets.hpp"
#include "engine/threads/channels.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/control_thread.hpp"
#include "engine/threads/task.hpp"
#include "engine/topics/topics_slot.hpp"

namespace spdlog {
class logger;
}

namespace bowline::engine {
class JournalThreads;
}

namespace bowline::detail {

/// What is behind an Engine handle, in the order in which it is made. CODE_MAP.md lists the few parts that see it
/// whole. Every other part is given what it needs.
///
/// Thread: owner, unless noted otherwise.
struct EngineState : std::enable_shared_from_this<EngineState> {
    explicit EngineState(const Config& c, engine::SimulatedMachine* machine = nullptr);
    ~EngineState();
    EngineState(const EngineState&) = delete;
    EngineState& operator=(const EngineState&) = delete;

    /// Any thread: the name of a peer, or of this node for the last index. The reference stays valid.
    [[nodiscard]] const std::string& name_of(dataplane::PeerIndex index) const {
        return index < roster.capacity() ? roster.name(index) : config.name;
    }
    /// nullptr unless the engine is simulated. Not to be used after the stop.
    [[nodiscard]] engine::SimulatedMachine* machine() const { return background.machine; }
    /// Fails on another thread than the owner, and once the engine is stopping.
    [[nodiscard]] Result<void> check_running() const;
    /// Queues a request for the control thread; see ControlInbox.
    Result<void> post(engine::ControlRequest request) const;

    // — what the node is —
    EngineCount counted;
    Config config;                           ///< active configuration; for what a reload changes, see `reloading`
    engine::Roster roster;                   ///< any thread
    std::optional<engine::Secrets> secrets;  ///< with security on
    std::shared_ptr<spdlog::logger> logger;
    engine::Sizing sizing;
    std::string description;
    engine::Clock clock;
    /// Where the threads run that start later. By then, the owner may have pinned itself to a core of its own.
    const engine::TaskPlace background;

    // — the application's side —
    Owner owner;
    StopState stop;
    PeerHandles handles{*this};
    const PeerStates peers = handles.by_slot();
    Holds holds;
    std::atomic<std::size_t> open_peer_groups{0};  ///< they keep `runtime` until the last has closed

    // — what answers after a stop too; any thread —
    engine::Channels channels;
    engine::Records::Recorders recorders;  ///< each written by one worker
    std::unique_ptr<engine::Records> records;
    engine::CaptureSwitch capture;
    engine::StopRequest stop_request;
    Reloading reloading{config};
    Answers answers;
    engine::TopicsSlot topics;
    std::unique_ptr<engine::JournalThreads> journal;  ///< nullptr without one. Its threads read the topics' logs
    std::unique_ptr<engine::ControlThread> control;
    std::unique_ptr<engine::Admin> admin;

    std::unique_ptr<engine::Runtime> runtime = std::make_unique<engine::Runtime>();  ///< nullptr after the stop
    std::unique_ptr<engine::Services> services;
    /// With `arrival_times`, for messages that have no packet; in nanoseconds since 1970.
    std::int64_t polled_ns = 0;       ///< when the owner's poll had read its batch
    std::int64_t topics_read_ns = 0;  ///< when a poll had read the topics' waiting items
    ThreadEnd owners_end{[this] { on_owners_end(); }};

private:
    void on_owners_end();
};

/// Gives the C API access to the state behind the C++ handles.
struct Access {
    static Engine handle(std::shared_ptr<EngineState> state) { return Engine(std::move(state)); }
    static Peer handle(PeerState& state) { return Peer(&state); }
    template <std::same_as<Publisher> Handle>
    static Handle handle(PublisherState& state) {
        return Handle(&state);
    }
    static const PeerState& state(const Peer& peer) { return *peer.state_; }
    static const EngineState& state(const Engine& engine) { return *engine.state_; }
    static const Group& state(const PeerGroup& group) { return *group.group_; }
    /// nullptr for a handle that was moved from.
    static EngineState* pointer(const Engine& engine) { return engine.state_.get(); }
    static auto* state_of(const std::same_as<Publisher> auto& publisher) { return publisher.state_; }
    static auto* queue_of(const std::same_as<Sender> auto& sender) { return sender.queue_.get(); }
    static Group* pointer(const PeerGroup& group) { return group.group_.get(); }
    static PeerState* pointer(const Peer& peer) { return peer.state_; }
};

// engine.cpp
/// Creates the owner's waiter if there is none.
Result<void> make_waiter(EngineState& state);
/// Peer::send() for a message that a Sender has accepted, which a stopping engine still takes.
SendResult offer_message(PeerState& peer, std::span<const std::byte> bytes);
/// The peer's thread: offer_message() with `on_undelivered = hold`.
SendResult offer_unless_held(PeerState& peer, std::span<const std::byte> bytes);
/// The peer's thread: whichever of the two the settings call for.
inline SendResult offer_in_order(PeerState& peer, std::span<const std::byte> bytes) {
    return peer.engine->owner.holds_after_report ? offer_unless_held(peer, bytes) : offer_message(peer, bytes);
}
/// The peer's thread: with `expire_after`, call before offering a message.
void stamp(const PeerState& peer, protocol::Time time);
/// The peer's thread: how sending stands, with the watermarks that the application may see.
dataplane::SendProgress progress_of(const PeerState& peer);

// turn.cpp
/// A poll whose items count as handled only at confirm(), or at the next poll. nullptr as for begin_turn().
const Batch* collect(EngineState& engine, std::size_t limit);
void confirm(EngineState& engine);
/// See Poll::poll_for_send().
bool poll_for_send(EngineState& engine);
/// Has what was collected and not confirmed read again, but for the first `had` items. Returns how many that is.
std::size_t put_back_collected(EngineState& engine, std::size_t had = 0);
void pace_after_batch(EngineState& engine);

// stop.cpp
/// Stops without a handler, or goes on with a stop so. Inside a handler that waits for the end of the poll. The state
/// may be gone afterwards.
void stop_unread(EngineState* engine, std::chrono::nanoseconds linger = std::chrono::seconds(1));
/// Before a stop that is called with this stack frame: ends a poll that a throw has left open (ReleasedPoll).
void notice_throw(EngineState* engine, const void* frame);
/// Ends the engine's threads, once. Reports that nobody has read go to the Senders and the log.
void end_threads(EngineState& engine);

/// For a call on an Engine or PeerGroup that was moved from.
inline Error moved_from_error() {
    return {Error::Kind::misuse, "this handle was moved from: use the one it was moved to"};
}

/// What a call on an Engine checks first, if any thread of the process that has started it may make the call.
inline Result<void> check_handle(const EngineState* state) {
    return state == nullptr ? moved_from_error() : is_inherited() ? not_owner_error("engine") : Result<void>();
}
/// The same for a call that only the owner may make.
inline Result<void> check_owned_handle(const EngineState* state) {
    return state == nullptr           ? moved_from_error()
           : state->owner.is_caller() ? Result<void>()
                                      : not_owner_error("engine");
}
/// The same for a call that only the owner may make, and only before the stop.
inline Result<void> check_running_handle(const EngineState* state) {
    return state == nullptr ? moved_from_error() : state->check_running();
}

}  // namespace bowline::detail
