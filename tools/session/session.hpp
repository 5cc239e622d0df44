#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/session/absence_warning.hpp"
#include "tools/session/idle.hpp"
#include "tools/session/peer_watch.hpp"

namespace bowline::tools {

/// Destroys a session's engine, and calls note_engine_failure() if it has failed.
struct EndEngine {
    void operator()(Engine* engine) const;
};

/// A subcommand's engine and its configuration.
struct Session {
    Config config;
    /// On the heap, because the thread of `absence` uses it while the session moves.
    std::unique_ptr<Engine, EndEngine> owned_engine;
    Engine& engine = *owned_engine;
    Peer peer = {};  ///< for a subcommand that works with one peer
    std::unique_ptr<AbsenceWarning> absence = {};
};

/// How long the stop of a subcommand's engine may wait. The last replica of a topic needs time for subscribers that are
/// behind.
inline std::chrono::seconds linger_of(const Config& config) {
    return std::chrono::seconds(config.replicas.empty() || config.journal.empty() ? 1 : 20);
}

/// Whether `control_socket = auto` opens a socket.
enum class CtlSocket : std::uint8_t { only_if_named, by_default };

/// Starts the engine, and pins the calling thread if requested.
Result<Session> start_session(const CommonOptions& options, CtlSocket control = CtlSocket::only_if_named);
/// The same for a caller that has read `options.config()` already.
Result<Session> start_session(const CommonOptions& options, Config config, CtlSocket control);

/// Overload for a subcommand that sends peer `name` messages of up to `size` (its --size option) plus `overhead` bytes.
/// Before starting anything, checks that the peer is configured and that message_max allows the size. `adjust` sets the
/// subcommand's own defaults.
Result<Session> start_session(const CommonOptions& options, const std::string& name, std::uint64_t size = 0,
                              std::uint64_t overhead = 0, void (*adjust)(Config&) = nullptr);

/// Fails unless `name` is a configured peer, or may become one.
Result<void> require_peer(const Config& config, const std::string& name);

/// Error for a command interrupted by SIGINT or SIGTERM.
Error interrupted_error(std::string_view what);
/// Error for a peer that never came up: its name and address, the time waited, and what the engine observed.
Error absent_error(Session& session, Peer peer, Duration waited);
/// Error for a peer that stays silent too long mid-run.
Error silent_error(Peer peer, Duration waited);

/// Whether the list of topics has a node that is down. Such a node need not be a peer: a member of a host group becomes
/// one only when it answers.
bool lists_node_down(const Engine& engine);

/// Where the node is, for a person.
std::string own_address_text(const Config& config);

/// Tries to send. Returns true if accepted, false to retry after a poll (back-pressure or an absent peer), or an error
/// if it can never succeed.
Result<bool> offer(Peer peer, std::span<const std::byte> bytes);

/// Returns an error if work with the watched peer must stop: a failure, silence beyond `patience`, or a signal.
Result<void> still_well(const PeerWatch& watch, Duration patience, std::string_view what);

/// Polls until the peer is up or `patience` expires.
template <typename Handler>
Result<void> wait_for_peer(Session& session, Peer peer, Handler& handler, Duration patience) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(patience.ns());
    IdleBackoff idle;
    while (!peer.status().up) {
        idle.turn(session.engine.poll(handler));
        if (stop_requested()) {
            return interrupted_error("before the peer was up");
        }
        if (std::chrono::steady_clock::now() >= end) {
            return absent_error(session, peer, patience);
        }
    }
    return {};
}

/// Discards messages and events while an engine stops.
struct IgnoringHandler {
    void on_message(const Message&) {}
    void on_event(const Event&) {}
};

}  // namespace bowline::tools
