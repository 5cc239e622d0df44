#pragma once

#include <atomic>
#include <chrono>
#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/message.hpp"  // IWYU pragma: export
#include "bowline/peer.hpp"     // IWYU pragma: export
#include "bowline/result.hpp"
#include "bowline/waker.hpp"  // IWYU pragma: export

namespace bowline {

class Publisher;
class Sender;
class Subscription;
struct Snapshot;
struct TopicPosition;
struct [[gnu::abi_tag("v3")]] PublishOptions;
struct [[gnu::abi_tag("v2")]] SubscribeOptions;

namespace engine {
class Admin;
Admin& admin_of(Engine& engine);
}  // namespace engine

/// The reason why Engine::wait_for() returned.
enum class WaitStatus : std::uint8_t {
    ready,        ///< poll() has work to do
    timed_out,    ///< the timeout has passed
    interrupted,  ///< a signal handler has run
    closed,       ///< the engine is stopping or has stopped
    failed,       ///< called on the wrong thread or from a handler, or the process is out of file descriptors
};
/// Returns the status as text, such as "timed out".
const char* to_string(WaitStatus status);

/// The result of Engine::wait_for(). It converts to true only if poll() has work to do.
struct WaitResult {
    WaitStatus status = WaitStatus::closed;  ///< why the wait ended
    Error error = {};                        ///< the reason for `closed` and `failed`

    /// Whether the status is `ready`.
    [[nodiscard]] bool ready() const { return status == WaitStatus::ready; }
    /// The same as ready().
    explicit operator bool() const { return ready(); }
};

/// A member of the view, as seen by this node.
struct ViewMember {
    std::string name = {};  ///< the member's name
    /// An IPv4 or IPv6 address, or an unresolved host name. It includes the port if that differs from this node's port.
    std::string address = {};
    std::uint64_t incarnation = 0;  ///< last known incarnation; 0: never seen
    bool up = false;                ///< whether the member is up, as of the latest event
};

/// The members of the cluster as this node sees them. Another node's view may differ.
struct View {
    std::uint64_t id = 0;                  ///< increases with each view on this node
    std::string self = {};                 ///< the name of this node, which is always a member
    std::vector<ViewMember> members = {};  ///< the other members, in order
};

/// A node that is known to this node, whether or not it is in the view.
struct MemberStatus {
    std::string name = {};     ///< the node's name
    std::string address = {};  ///< the address in the same form as in a view; empty if the node's entry is unreadable
    std::string source = {};   ///< where the node was found: "config", "etcd" or "host"
    std::string refusal = {};  ///< why the node cannot be a peer; empty if it is a peer
    std::uint64_t incarnation = 0;  ///< the incarnation of the node's process; 0: unknown
    std::int64_t since_ns = 0;      ///< when the node appeared, came up or went down, as Unix time in nanoseconds
    bool listed = false;            ///< whether `source` currently lists the node
    bool answers = false;           ///< whether the node currently responds
};

/// The reasons why a node may be unable to reach its peers. See Engine::health().
struct Health {
    std::string device_error = {};  ///< what is wrong with the device or its link; empty: nothing is known
    /// The peers that are configured or discovered, and have never been up: the address of each, by its name.
    std::map<std::string, std::string> unseen_peers = {};
    bool has_seen_peer = false;      ///< whether any peer has been up since the start
    bool is_etcd_connected = false;  ///< whether the node receives updates from etcd
    std::string etcd_endpoint = {};  ///< the endpoint that is in use or was tried last; empty without etcd
    std::string etcd_error = {};     ///< why etcd is not connected, if that is known
};

/// A reading of the clock with which a NIC timestamps the packets that it receives. See Engine::nic_clock().
struct NicClock {
    /// How long ago the first worker's latest packet arrived at the NIC, if that is known.
    std::optional<std::int64_t> since_arrival_ns = {};
    double hz = 0;                         ///< the NIC's ticks per second of the host's clock; 0: not measured yet
    std::optional<double> drift_ppm = {};  ///< how much faster the NIC's clock is than the host's, if that is known
};

/// What a program decides about its engine, apart from the settings. See Engine::start_with().
struct StartOptions {
    /// Whether the start fails if `control_socket` or `metrics` cannot be opened. Otherwise the engine logs a warning.
    bool require_operator_sockets = false;
    /// If set, `bowline ctl stop` calls this function instead of setting Engine::stop_requested(). It runs on a thread
    /// of the engine, and must not block, throw or call the engine. The engine also calls it if it fails for lack of
    /// memory.
    std::function<void()> on_stop_request = {};
};

/// Writes the latest events of each running engine's workers to standard error, once for each engine. The function is
/// async-signal-safe. Call it from your handler of a fatal signal, such as SIGSEGV.
void dump_recent_events() noexcept;

/// A named engine statistic.
struct Counter {
    std::string name = {};    ///< the name, as listed in `docs/reference/COUNTERS.md`
    std::uint64_t value = 0;  ///< the total since the engine started, or the current value of a gauge
};

namespace detail {
/// Distinguishes a second callback from the other argument that an overload takes in the same position.
template <typename Type, typename Other>
concept AnythingBut = !std::convertible_to<Type, Other>;

/// Combines two functions into a handler.
template <typename OnMessage, typename OnEvent>
struct Callbacks {
    OnMessage& on_message;
    OnEvent& on_event;
};
}  // namespace detail

/// An engine is one node of the cluster, running on one device.
///
/// Thread: the thread that starts the engine is its owner. The owner polls, sends and stops the engine. In `inline`
/// mode, each poll() runs one iteration of the worker's loop. In `dedicated` mode, workers run on other cores and
/// poll() only collects what they have received. In that mode, other threads can take over some of the peers with
/// open_group().
///
/// A process can run any number of engines on the devices `host` and `udp`. It can run only one engine at a time that
/// uses DPDK, which means a DPDK device or `telemetry`. start() rejects a second such engine until the first has
/// stopped or has failed to start. Successive engines share one DPDK instance, whose memory stays allocated until the
/// process exits. If a configuration would require restarting DPDK, start() returns an error that names the setting
/// that differs.
///
/// Process: an engine belongs to the process that started it. In a forked child, every call fails as it would on the
/// wrong thread, but with the status `wrong_process`. Destructors do nothing in the child, and start() fails until the
/// child has called exec.
class Engine {
public:
    /// Starts an engine with the settings in `config`. If that fails, all resources are released, and the error
    /// explains what failed and what to do about it.
    ///
    /// On a network, the engine spends 0.1 s probing its address (RFC 5227), and fails if another host uses that
    /// address. With `views = "etcd"`, the engine also registers in etcd. It fails if etcd rejects its credentials or
    /// if its name is in use, but it does start if etcd is down.
    static Result<Engine> start(const Config& config);
    /// Like start(), with options.
    static Result<Engine> start_with(const Config& config, const StartOptions& options);

    /// Takes over the engine. Its peers, groups and senders stay valid, and its owner stays the same.
    Engine(Engine&& other) noexcept;
    /// Stops this engine first, as the destructor does.
    Engine& operator=(Engine&& other) noexcept;
    /// Stops the engine like stop() without a handler. If the engine is destroyed inside a handler, it stops when the
    /// current poll ends.
    ~Engine();

    /// Looks up a peer, or this node, by name. With `views = "etcd"` or `"host"`, any name is accepted as long as
    /// `peers_max` has room for another peer. With etcd, sends to such a peer return `excluded` until it has registered
    /// and responds. In a host group, they wait for it.
    Result<Peer> peer(std::string_view name) const;
    /// Returns the peers that are configured or have been discovered. This node is not included.
    [[nodiscard]] std::vector<Peer> peers() const;

    /// Creates a peer group, so that another thread can poll and send to the named peers. The group belongs to the
    /// first thread that polls it. The call requires dedicated mode, and waits for one iteration of each worker's loop.
    ///
    /// Fails with `mode = "inline"`, if `names` is empty or contains an unknown or duplicate name, or if a peer is
    /// already in a peer group or has a Sender. Also fails on the wrong thread, inside a handler, or if the engine is
    /// stopping.
    Result<PeerGroup> open_group(std::span<const std::string_view> names);

    /// Opens a queue through which another thread can send to `peer`. `queue_bytes` must be a power of two from 4 KiB
    /// to 1 GiB. One message can take up to a quarter of the queue.
    ///
    /// Fails if the size is invalid, if the peer is in a peer group, on the wrong thread, or if the engine is stopping.
    Result<Sender> open_sender(Peer peer, std::size_t queue_bytes = std::size_t{1} << 20U);

    /// Opens a topic for publishing. A topic is a sequence of numbered messages to which any peer, and this node
    /// itself, can subscribe. It exists until Publisher::close() or the stop. If a `journal` is configured, the call
    /// reads the disk, and the topic continues from where it ended. Include `bowline/topic.hpp` to use this function.
    ///
    /// `name` consists of parts separated by dots, such as `md.xnas`. It has up to 127 printable ASCII characters, and
    /// must not contain a space, `*` or `>`.
    ///
    /// Fails if the name or an option is invalid, if this node already publishes that name or 1,024 topics, if
    /// Config::permissions does not let it publish the topic, or if the journal returns an error. Also fails if memory
    /// or file descriptors run out, on the wrong thread, or if the engine is stopping.
    Result<Publisher> publish(std::string_view name, const PublishOptions& options);
    /// An overload that uses the default options.
    Result<Publisher> publish(std::string_view name);
    /// Subscribes to every topic that matches `pattern`, from any publisher, including topics that are opened later.
    /// poll() then delivers their messages. Include `bowline/topic.hpp` to use this function.
    ///
    /// In the pattern, `*` matches one part of a name, and a final `>` matches one or more parts. If several
    /// subscriptions match a topic, its messages are delivered once, with the options of the earliest subscription.
    /// A subscription with `keys` or `conflate_after` cannot share a topic with another one.
    ///
    /// Fails if the pattern or an option is invalid, if the pattern overlaps that of a subscription with which it
    /// cannot share a topic, if this node already has 1,024 subscriptions, on the wrong thread, or if the engine is
    /// stopping.
    Result<Subscription> subscribe(std::string_view pattern, const SubscribeOptions& options);
    /// An overload that uses the default options.
    Result<Subscription> subscribe(std::string_view pattern);

    /// Hands this node's replica a *snapshot*: the program's state after all messages before `position`. The call
    /// copies `state` and does not wait for the disk, so a handler may make it. `position.publisher` is ignored.
    /// The node's replicas commit nothing during the copy, so use save_snapshot_without_copy() for a large state.
    ///
    /// The replica stores the snapshot once the results that this node has sent so far are committed; see
    /// PublishOptions::service. The other replicas then fetch it. Each keeps the newest two, and the first for each
    /// position. A topic has one series of snapshots, so only the instances of one program may save them.
    ///
    /// Fails if this node is not a replica of the topic, if the message before `position` is not committed, if `state`
    /// exceeds 1 GiB, if a replica runs version 0.4.0, on the wrong thread, or if the engine is stopping.
    Result<void> save_snapshot(const TopicPosition& position, std::span<const std::byte> state);
    /// Like save_snapshot(), but another thread reads `state` where it is, so the call is quick at any size. `owner`
    /// must keep those bytes valid and unchanged; with an empty `owner`, they are copied. The engine lets go of `owner`
    /// on any thread, once the snapshot is stored or discarded, or the call has failed. Its deleter must not call the
    /// engine.
    Result<void> save_snapshot_without_copy(const TopicPosition& position, std::span<const std::byte> state,
                                            std::shared_ptr<const void> owner);
    /// From now on, each snapshot of that topic that this program saves is answered by one event, `snapshot_stored` or
    /// `snapshot_discarded`.
    ///
    /// Fails if this node is not a replica of the topic, on the wrong thread, or if the engine is stopping.
    Result<void> report_snapshots(std::string_view topic);
    /// Returns the newest undamaged snapshot of a replicated topic, from another replica if need be. Until the replica
    /// has caught up with a leader and has the snapshot, the call returns `std::nullopt`: poll, and call it again.
    /// It returns an older one if a forced leader lacks results of a service that this node has published.
    /// Include `bowline/topic.hpp` to use this function.
    ///
    /// Fails if this node is not a replica of the topic, on the wrong thread, or if the engine is stopping.
    Result<std::optional<Snapshot>> load_snapshot(std::string_view topic);

    /// Sets the view to the named nodes plus this node, which you need not list. Requires `views = "external"`. Removed
    /// peers go down with the reason `excluded`, and handshakes start with added peers. The call returns as soon as the
    /// request is queued. A `view_changed` event signals that the control thread has applied it.
    ///
    /// Fails if a name is unknown or duplicated, with `views = "static"`, on the wrong thread, if the engine is
    /// stopping, or if too many requests are pending.
    Result<void> install_view(std::span<const std::string_view> names);
    /// Applies the configuration changes that need no restart: added, removed or moved peers, `log_level` and
    /// `log_format`. Returns every difference between the running configuration and `wanted`. Differences that need a
    /// restart are marked and are not applied. Like install_view(), the call returns once the request is queued.
    ///
    /// A new peer gets a handshake immediately, and joins the view if views are static. A removed peer is notified as
    /// if this node had stopped, and goes down with the reason `excluded`. If you add that peer again, its old handle
    /// still refers to it.
    ///
    /// New Config::permissions apply to running topics and subscriptions before the call returns.
    ///
    /// Fails if `wanted` is invalid, either by itself or combined with the settings that cannot change, or if there
    /// would be more than `peers_max` peers. Also fails on the wrong thread, if the engine is stopping, or if too many
    /// requests are pending. A failed call changes nothing.
    Result<std::vector<ConfigChange>> reload(const Config& wanted);
    /// Rereads the file that Config::load() read and applies it like reload(). `bowline ctl reload` does the same.
    /// Settings, peers and public keys that the program set after loading the file are kept, and so are its
    /// permissions. New permissions take effect at the owner's next poll. Any thread.
    ///
    /// Fails for the same reasons as reload(), if the configuration did not come from a regular file, or if the file is
    /// unreadable or invalid. A failed call changes nothing.
    Result<std::vector<ConfigChange>> reload_file();
    /// Returns the current view, which may be newer than the latest `view_changed` event. The call briefly takes a
    /// lock, and is meant for diagnostics and tests. On any thread but the owner, the member list is empty.
    [[nodiscard]] View view() const;
    /// Lists the known nodes, whether each one responds, and since when. The call waits for the control thread. It
    /// fails if the engine has stopped. Any thread.
    [[nodiscard]] Result<std::vector<MemberStatus>> members() const;

    /// Runs the engine once, and passes up to `limit` items (messages and events) to `handler`, in order. Returns the
    /// number of items. Returns 0 on any thread but the owner, and inside a handler.
    ///
    /// `handler` is an object with the members `on_message(const Message&)` and `on_event(const Event&)`. It can also
    /// be a single function, which gets only the messages. All events are then discarded, and only the diagnostic log
    /// names lost messages.
    ///
    /// The handler may send, withdraw messages and stop the engine. If it throws, the current item counts as delivered,
    /// and the next poll continues with the following item. In inline mode, a poll ends early if the handler is slow,
    /// so that the node keeps responding to its peers.
    template <typename Handler>
    std::size_t poll(Handler&& handler, std::size_t limit = 256);
    /// An overload that takes one function for messages and one for events.
    template <typename OnMessage, detail::AnythingBut<std::size_t> OnEvent>
    std::size_t poll(OnMessage&& on_message, OnEvent&& on_event, std::size_t limit = 256) {
        return poll(detail::Callbacks<OnMessage, OnEvent>{on_message, on_event}, limit);
    }
    /// Call this from a handler to end the poll after the current item. The remaining items are kept for the next poll,
    /// and do not count as handled until then. The call does not cut stop() short. Outside a handler, it does nothing
    /// and returns false.
    bool break_poll();

    /// Returns a file descriptor for an event loop such as poll(2), epoll, Asio or libuv. Call poll() whenever the
    /// descriptor is readable. It is valid until the engine is destroyed. Do not read from it or close it.
    ///
    /// The descriptor is level-triggered. It is readable while messages or events are waiting, and when there is room
    /// again after `back_pressured`. It is also readable when the engine has internal work to do, so poll() may return
    /// 0. Once you have called this function, poll() makes system calls to keep the descriptor up to date.
    ///
    /// Fails on the wrong thread, if the engine is stopping, or if the process is out of file descriptors.
    /// A simulated engine has no descriptor, but it can wait.
    Result<int> descriptor();
    /// Sleeps until descriptor() would be readable, `timeout` has passed or a signal arrives. The result says which of
    /// these happened. A negative timeout never expires. Do not call this from a handler.
    WaitResult wait_for(std::chrono::nanoseconds timeout);
    /// A form of wait_for() for loops such as `while (engine.wait())`. The Result converts to true unless there is an
    /// error, so it is also true after a timeout. The `bool` inside it says whether poll() has work to do. Fails for
    /// the same reasons as descriptor().
    Result<bool> wait(std::chrono::nanoseconds timeout = std::chrono::nanoseconds(-1));
    /// Creates a handle with which other threads and signal handlers can end a wait, or ask for a stop. Any thread.
    Result<Waker> open_waker() const;

    /// Whether `bowline ctl stop` or a Waker has asked the program to stop. Such a request also wakes wait() and
    /// wait_for(). The engine rejects `bowline ctl stop` until the program has called this function at least once. The
    /// result is also true if the engine has failed for lack of memory. Any thread.
    [[nodiscard]] bool stop_requested() const;

    /// Shuts the engine down gracefully. The engine rejects new messages, and waits up to `linger` for the peers to
    /// handle the messages that it has accepted. Next, it passes to `handler` every message that this node has
    /// acknowledged, however long that takes. Finally, it notifies the peers, reports its remaining outgoing messages,
    /// and frees its resources.
    ///
    /// A thread that has a PeerGroup should keep polling it until PeerGroup::is_over(). The memory and the device are
    /// freed when the last peer group ends.
    ///
    /// When stop() is called from inside a handler, it ignores `handler`, makes the engine reject new messages, and
    /// returns. The current poll then completes the shutdown with its own handler before it returns. If a handler
    /// throws during a shutdown, the next poll() or stop() resumes the shutdown.
    template <typename Handler>
    void stop(Handler&& handler, std::chrono::nanoseconds linger = std::chrono::seconds(1));
    /// An overload that takes one function for messages and one for events.
    template <typename OnMessage, detail::AnythingBut<std::chrono::nanoseconds> OnEvent>
    void stop(OnMessage&& on_message, OnEvent&& on_event, std::chrono::nanoseconds linger = std::chrono::seconds(1)) {
        stop(detail::Callbacks<OnMessage, OnEvent>{on_message, on_event}, linger);
    }
    /// Shuts the engine down without reading any more messages, and gives the peers one second to acknowledge this
    /// node's messages. The peers report the messages that this node did not read as undelivered. Reports about this
    /// node's own messages go to its Senders and to the diagnostic log. If you call this from a handler, the current
    /// poll may still deliver the rest of its batch.
    void stop();

    /// Returns the engine's counters, for diagnostics and tests. The call is too expensive for the hot path.
    [[nodiscard]] std::vector<Counter> counters() const;

    /// A one-line description of the device: name, driver, MTU and software fallbacks.
    [[nodiscard]] std::string describe() const;
    /// Reports problems with the device and with etcd, and the peers that have never been up. With `views = "etcd"`,
    /// the call waits for the control thread. It also works after the engine has stopped. Any thread.
    [[nodiscard]] Result<Health> health() const;
    /// Adds a line to the engine's diagnostic log, as `log_level` and `log_format` select. Control characters are
    /// escaped. The call also works after the engine has stopped. Any thread, but not inside Config::on_log.
    void log(Config::LogLevel level, std::string_view text) const;
    /// Reads the NIC's clock, to measure latency without the host's receive path. Returns `std::nullopt` if the device
    /// does not timestamp packets, on the wrong thread, or if the engine is stopping.
    [[nodiscard]] std::optional<NicClock> nic_clock() const;

private:
    friend engine::Admin& engine::admin_of(Engine& engine);
    friend struct detail::Access;
    explicit Engine(std::shared_ptr<detail::EngineState> state);

    std::shared_ptr<detail::EngineState> state_;
};

namespace detail {

/// One message or event that a poll delivers.
struct Item {
    const std::byte* data;  ///< the message's bytes, or the Event
    std::uint64_t number;   ///< 0: an event
    PeerState* peer;
    Opaque* buffer;
    std::uint32_t size;
    std::uint32_t fragment;  ///< bytes of the message that follow, plus kLaterFragment if some came before

    [[nodiscard]] Message message() const { return {Peer(peer), number, data, size, buffer, fragment}; }
    [[nodiscard]] const Event& event() const { return *static_cast<const Event*>(static_cast<const void*>(data)); }
};

/// The items of a poll, and the handler's position among them.
struct Turn {
    const Item* next = nullptr;  ///< the first item that has not been passed to the handler
    const Item* end = nullptr;
    std::atomic<bool> worker_waits{false};  ///< set when the inline worker has other work, and by break_poll()
};

// The steps of a poll, for an engine and for a peer group. Compiled programs call them, so they must never change.

/// Returns nullptr if the caller may not poll. Otherwise the caller must later call end_turn() or break_turn().
Turn* begin_turn(EngineState* state, std::size_t limit);
Turn* begin_turn(Group* state, std::size_t limit);
/// Whether the remaining items should wait for the next poll, because this poll has taken too long or its handler has
/// called break_poll().
bool is_overdue(const Turn* turn);
/// Returns whether a shutdown has begun. If so, the caller must complete it.
bool end_turn(EngineState* state);
bool end_turn(Group* state);
/// Ends a poll whose handler has thrown. This may destroy the state.
void break_turn(EngineState* state) noexcept;
void break_turn(Group* state) noexcept;
/// Begins a shutdown. Returns false if there is nothing for the caller to do.
bool begin_stop(EngineState* state, std::chrono::nanoseconds linger);
/// Advances a shutdown between polls. Returns true once the engine has stopped, which may destroy the state.
bool step_stop(EngineState* state);
/// Returns a pointer that expires when the peer's engine is destroyed.
std::weak_ptr<const void> lifetime_of(Peer peer);
/// Has the diagnostic log name the loss that an event reports, in place of a handler.
void log_discarded(const Event& event) noexcept;
/// See Request::answer().
SendResult send_or_keep(Peer peer, std::span<const Piece> pieces);

template <typename Handler, typename Argument>
concept HasOnMessage = requires(Handler& handler) {
    handler.on_message(std::declval<Argument>());
};
template <typename Handler>
concept HasOnEvent = requires(Handler& handler, const Event& event) {
    handler.on_event(event);
};
template <typename Handler, typename Argument>
concept TakesMessages = HasOnMessage<Handler, Argument> || std::invocable<Handler&, Argument>;

template <typename Handler>
void hand_over(const Item& item, Handler& handler) {
    // `Message&&` binds only to a temporary, and `auto&` to anything else.
    using Argument = std::conditional_t<TakesMessages<Handler, Message>, Message, const Message&>;
    if constexpr (!TakesMessages<Handler, Argument>) {
        static_assert(sizeof(Handler*) == 0,
                      "a handler must take `const bowline::Message&`, as a function or in its member on_message()");
    } else if constexpr (!HasOnMessage<Handler, Argument>) {
        if (item.number != 0) [[likely]] {
            handler(static_cast<Argument>(item.message()));
        } else {
            log_discarded(item.event());
        }
    } else if constexpr (!HasOnEvent<Handler>) {
        static_assert(sizeof(Handler*) == 0,
                      "a handler's second function, or its member on_event(), must take `const bowline::Event&`");
    } else if (item.number != 0) [[likely]] {
        handler.on_message(static_cast<Argument>(item.message()));
    } else {
        handler.on_event(item.event());
    }
}

struct TurnTaken {
    std::size_t count = 0;
    bool stops = false;
};

/// Takes the state instead of the Engine or PeerGroup, because the handler may move or destroy that object.
template <typename State, typename Handler>
TurnTaken take_turn(State* state, Handler& handler, std::size_t limit) {
    Turn* const turn = begin_turn(state, limit);
    if (turn == nullptr) [[unlikely]] {
        return {};
    }
    struct Break {
        void operator()(State* broken) const { break_turn(broken); }
    };
    std::unique_ptr<State, Break> unless_ended(state);
    const Item* const begin = turn->next;
    const Item* const end = turn->end;
    const Item* at = begin;
    while (at != end) {
        turn->next = at + 1;
        hand_over(*at++, handler);
        if (turn->worker_waits.load(std::memory_order_relaxed) && is_overdue(turn)) [[unlikely]] {
            break;
        }
    }
    return {static_cast<std::size_t>(at - begin), end_turn(unless_ended.release())};
}

/// Polls until the engine has stopped. Returns the number of items delivered.
template <typename Handler>
[[gnu::noinline]] std::size_t run_stop(EngineState* state, Handler& handler) {
    std::size_t count = 0;
    while (!step_stop(state)) {
        count += take_turn(state, handler, 256).count;
    }
    return count;
}

}  // namespace detail

template <typename Handler>
std::size_t Engine::poll(Handler&& handler, std::size_t limit) {
    detail::EngineState* const state = state_.get();
    const detail::TurnTaken taken = detail::take_turn(state, handler, limit);
    if (taken.stops) [[unlikely]] {
        return taken.count + detail::run_stop(state, handler);
    }
    return taken.count;
}

template <typename Handler>
void Engine::stop(Handler&& handler, std::chrono::nanoseconds linger) {
    if (detail::begin_stop(state_.get(), linger)) {
        detail::run_stop(state_.get(), handler);
    }
}

}  // namespace bowline
