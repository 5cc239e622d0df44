#include "tools/session/session.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <vector>

#include <fmt/format.h>

#include "bowline/topic_list.hpp"
#include "tools/process/cpu.hpp"
#include "tools/session/node_kind.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

namespace {

std::string text(Duration duration) { return format_duration(duration); }

/// SA_RESETHAND has restored the default action, which ends the process when this handler returns.
void on_fatal_signal(int signal) {
    dump_recent_events();
    static_cast<void>(::raise(signal));
}

void dump_on_fatal_signals() {
    struct sigaction action {};
    action.sa_handler = on_fatal_signal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) {
        ::sigaction(signal, &action, nullptr);
    }
}

Result<Session> start(const CommonOptions& options, Config config, CtlSocket socket,
                      const std::string& only_peer = {}) {
    if (options.cpu) {
        if (Result<void> usable = check_cpu(*options.cpu); !usable) {
            return usable.error();
        }
    }
    dump_on_fatal_signals();
    if (socket == CtlSocket::only_if_named && config.control_socket == "auto") {
        config.control_socket = "none";
    }
    // Start before pinning this thread: new threads inherit its affinity.
    Result<Engine> engine =
        Engine::start_with(config, {.require_operator_sockets = true, .on_stop_request = request_stop});
    if (!engine) {
        return engine.error();
    }
    Session session{std::move(config), std::unique_ptr<Engine, EndEngine>(new Engine(*std::move(engine)))};
    session.absence = std::make_unique<AbsenceWarning>(session.engine, session.config, only_peer);
    if (options.cpu) {
        if (Result<void> pinned = pin_this_thread(*options.cpu); !pinned) {
            return pinned.error();
        }
    }
    return session;
}

// Lists counters on the attempts to reach peers: the totals, plus any relevant nonzero ones.
std::string attempts(const Session& session) {
    constexpr std::array<std::string_view, 3> totals = {"device_rx_packets", "device_tx_packets", "control_hello_sent"};
    constexpr std::array<std::string_view, 5> telling = {"arp", "hello", "handshake", "checksum", "vlan"};
    std::string list;
    for (const Counter& counter : session.engine.counters()) {
        const auto contains = [&](std::string_view word) { return counter.name.contains(word); };
        const bool total = std::find(totals.begin(), totals.end(), counter.name) != totals.end();
        if (total || (counter.value != 0 && std::any_of(telling.begin(), telling.end(), contains))) {
            list += fmt::format("{}{}={}", list.empty() ? "" : " ", counter.name, counter.value);
        }
    }
    return list;
}

/// For a peer that is looked for by name. Those who are there show a misspelt name or the wrong group.
Error not_in_group_error(Session& session, Peer peer, Duration waited) {
    constexpr std::size_t kListedMax = 16;
    std::string others;
    std::size_t listed = 0;
    for (const ViewMember& member : session.engine.view().members) {
        if (member.up && listed++ < kListedMax) {
            others += (others.empty() ? " These are up: " : ", ") + member.name;
        }
    }
    return system_error(fmt::format(
        "peer '{}' did not come up within {}: {}. Unless a warning above says why: is its process running, in the same "
        "folder, and like this one without an `address`?{}",
        peer.name(), text(waited), session.engine.describe(), others));
}

}  // namespace

void EndEngine::operator()(Engine* engine) const {
    // `ctl stop` uses the session's callback, so only an engine that has failed sets this.
    if (engine->stop_requested()) {
        note_engine_failure();
    }
    delete engine;
}

Result<void> require_peer(const Config& config, const std::string& name) {
    if (name == config.name) {
        return usage_error(fmt::format("'{}' is this node's own name: name another node", name));
    }
    if (discovers_peers(config)) {
        return !name.empty() && Config().set("name", name)  // it may appear later
                   ? Result<void>()
                   : usage_error(fmt::format("peer '{}': a name has 1 to 63 printable ASCII characters without space",
                                             excerpt(name)));
    }
    std::vector<std::string_view> known;
    constexpr std::size_t kListedMax = 16;
    std::string list;
    for (const PeerConfig& peer : config.peers) {
        if (peer.name == name) {
            return {};
        }
        known.emplace_back(peer.name);
        if (known.size() <= kListedMax) {
            list += (list.empty() ? "" : ", ") + peer.name;
        }
    }
    if (known.size() > kListedMax) {
        list += fmt::format(" and {} more", known.size() - kListedMax);
    }
    std::string message = fmt::format("peer '{}' is not configured; ", name);
    if (const auto meant = closest(name, known)) {
        message += fmt::format("did you mean '{}'? ", *meant);
    }
    message += known.empty() ? fmt::format("there are no peers: name one with --peer NAME{}",
                                           has_only_a_name(config) ? "" : "=ADDRESS")
                             : "configured peers: " + list;
    return usage_error(std::move(message));
}

bool lists_node_down(const Engine& engine) {
    const Result<std::vector<ListedNode>> nodes = topic_list(engine);
    return nodes && std::ranges::count(*nodes, ListedNode::State::down, &ListedNode::state) != 0;
}

std::string own_address_text(const Config& config) {
    if (!uses_device(config, "udp")) {
        return config.address;
    }
    return fmt::format("{} port {}", config.address.empty() ? "any address," : config.address, config.port);
}

Error interrupted_error(std::string_view what) { return system_error(fmt::format("interrupted {}", what)); }

Error absent_error(Session& session, Peer peer, Duration waited) {
    if (session.absence != nullptr) {
        session.absence->cancel();
    }
    if (has_only_a_name(session.config)) {
        return not_in_group_error(session, peer, waited);
    }
    std::string address = "?";
    for (const PeerConfig& known : session.config.peers) {
        address = known.name == peer.name() ? known.address : address;
    }
    const Result<Health> health = session.engine.health();
    if (!health) {
        return health.error();
    }
    const bool uses_etcd = session.config.views == Config::Views::etcd;
    if (const Result<std::vector<MemberStatus>> members = session.engine.members(); members && uses_etcd) {
        const auto member = std::ranges::find(*members, peer.name(), &MemberStatus::name);
        if (member == members->end()) {
            return system_error(fmt::format(
                "peer '{}' did not appear in cluster '{}' within {}; {}", peer.name(), session.config.cluster,
                text(waited),
                health->is_etcd_connected ? "is it running, with the same `cluster` and `etcd`?"
                                          : fmt::format("etcd at {}: {}", health->etcd_endpoint, health->etcd_error)));
        }
        if (!member->refusal.empty()) {
            return system_error(fmt::format("'{}' cannot be a peer: {}", peer.name(), member->refusal));
        }
        address = member->address;
    }
    if (!health->device_error.empty()) {
        return system_error(fmt::format("peer '{}' ({}) did not come up within {} on {}: {}", peer.name(), address,
                                        text(waited), session.config.device, health->device_error));
    }
    if (uses_device(session.config, "host")) {
        return system_error(fmt::format(
            "peer '{}' ({}) did not come up within {}: {}. Unless a warning above says why: is its process running, in "
            "the same folder, with the same `port`? A peer on another machine needs `bowline share`, and the same "
            "`vlan`",
            peer.name(), address, text(waited), session.engine.describe()));
    }
    const std::string seen = attempts(session);
    const std::string sharing = advice_on_shared_interface(session.config, " ");
    return system_error(fmt::format(
        "peer '{}' ({}) did not come up within {} on {}; is its process running, on the same network, with this node "
        "('{}', {}) among its peers?{}{}",
        peer.name(), address, text(waited), session.config.device, session.config.name,
        own_address_text(session.config), sharing.empty() ? "" : sharing + '.',
        seen.empty() ? "" : " Local counters: " + seen));
}

Error silent_error(Peer peer, Duration waited) {
    return system_error(fmt::format("peer '{}' has been silent for {}", peer.name(), text(waited)));
}

Result<bool> offer(Peer peer, std::span<const std::byte> bytes) {
    const SendStatus status = peer.send(bytes).status;
    switch (status) {
        case SendStatus::accepted:
            return true;
        case SendStatus::back_pressured:
        case SendStatus::excluded:
            return false;
        case SendStatus::too_large:
            return system_error(
                fmt::format("a message of {} bytes to '{}' is too large: raise message_max, here or there",
                            bytes.size(), peer.name()));
        case SendStatus::closed:
        case SendStatus::wrong_thread:
        case SendStatus::wrong_process:
        case SendStatus::too_many_keys:
        case SendStatus::journal_failed:
        case SendStatus::no_cause:
            break;
    }
    return system_error(fmt::format("a message of {} bytes to '{}' was refused: {}", bytes.size(), peer.name(),
                                    peer.explain(status, bytes.size())));
}

Result<void> still_well(const PeerWatch& watch, Duration patience, std::string_view what) {
    if (watch.failure()) {
        return system_error(*watch.failure());
    }
    if (watch.silent_for().count() > patience.ns()) {
        return silent_error(watch.peer(), patience);
    }
    return stop_requested() ? Result<void>(interrupted_error(what)) : Result<void>();
}

Result<Session> start_session(const CommonOptions& options, CtlSocket control) {
    Result<Config> config = options.config();
    return config ? start(options, *std::move(config), control) : Result<Session>(config.error());
}

Result<Session> start_session(const CommonOptions& options, Config config, CtlSocket control) {
    return start(options, std::move(config), control);
}

Result<Session> start_session(const CommonOptions& options, const std::string& name, std::uint64_t size,
                              std::uint64_t overhead, void (*adjust)(Config&)) {
    Result<Config> config = options.config();
    if (!config) {
        return config.error();
    }
    if (const Result<void> known = require_peer(*config, name); !known) {
        return known.error();
    }
    if (size > config->message_max || size + overhead > config->message_max) {
        const bool can_be_raised =
            size + overhead >= size && Config().set("message_max", std::to_string(size + overhead));
        return usage_error(fmt::format(
            "--size {}: must be at most {}, because message_max is {}; {}", size, config->message_max - overhead,
            config->message_max,
            can_be_raised ? "raise it with -o message_max=SIZE, on both nodes" : "no message can be that large"));
    }
    if (adjust != nullptr) {
        adjust(*config);
    }
    Result<Session> session = start(options, *std::move(config), CtlSocket::only_if_named, name);
    if (session) {
        const Result<Peer> peer = session->engine.peer(name);
        if (!peer) {
            return peer.error();
        }
        session->peer = *peer;
    }
    return session;
}

}  // namespace bowline::tools
