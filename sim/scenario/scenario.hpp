#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/event_kinds.hpp"
#include "sim/clock.hpp"
#include "sim/journal/deed.hpp"
#include "sim/multicast/group_faults.hpp"
#include "sim/network.hpp"
#include "sim/ranges.hpp"
#include "sim/scribble.hpp"
#include "sim/topics/deed.hpp"

/// A scenario as plain data: the contents of a scenario file (docs/reference/SCENARIOS.md), and the form that an
/// exploration generates, runs, shrinks and saves. parse_scenario(format(scenario)) round-trips.
namespace bowline::sim {

/// A line number in a file; 0: none. Ignored when statements are compared.
struct SourceLine {
    std::uint32_t number = 0;
    bool operator==(const SourceLine&) const { return true; }
};

/// One or both directions between two nodes, or all links.
struct LinkRef {
    NodeId from = kNoNode;  ///< kNoNode: all links
    NodeId to = kNoNode;
    bool both = false;
    bool operator==(const LinkRef&) const = default;

    [[nodiscard]] bool is_all() const { return from == kNoNode; }
    [[nodiscard]] bool covers(NodeId a, NodeId b) const {
        return is_all() || (a == from && b == to) || (both && a == to && b == from);
    }
};

/// A wire::Type as a number, or the wildcard.
using PacketKind = std::uint8_t;
inline constexpr PacketKind kAnyPacket = 0;
/// The name used in scenario files, such as "NEED_FIRST" or "*"; static storage.
[[nodiscard]] const char* name_of_packet(PacketKind kind);

/// A node's configuration setting, as text for check_setting() (keys.hpp).
struct Setting {
    SourceLine line;
    NodeId node = kNoNode;  ///< kNoNode: every node
    std::string key;
    std::string value;
    bool operator==(const Setting&) const = default;
};

/// New link properties. Unset ones keep their values.
struct LinkChange {
    LinkRef link;
    std::optional<Duration> delay;
    std::optional<Duration> jitter;
    std::optional<Duration> reorder_by;
    std::optional<Ppm> loss;
    std::optional<Ppm> dup;
    std::optional<Ppm> reorder;
    std::optional<Ppm> corrupt;
    std::optional<Ppm> forge;
    GroupChange groups;
    bool operator==(const LinkChange&) const = default;

    void apply(Link& to) const;
};
struct LinkSetting {
    SourceLine line;
    LinkChange change;
    bool operator==(const LinkSetting&) const = default;
};

/// A packet or repeat count that means "all".
inline constexpr std::uint64_t kEvery = UINT64_MAX;

/// A timed action on the simulation.
struct Action {
    enum class When : std::uint8_t {
        at,     ///< `time` after the start
        after,  ///< `time` after the previous action
        now,    ///< with the previous action, or at the current time if that is later
    };
    enum class Kind : std::uint8_t {
        send,  ///< node, peer, count, size, packed
        drop,  ///< this and the next five: link, packet, nth, count, message
        dup,
        corrupt,
        delay,     ///< also time_by
        hold,      ///< also name
        release,   ///< name, count: times
        clear,     ///< link
        cut,       ///< link
        heal,      ///< link
        link,      ///< change
        view,      ///< node (kNoNode: every member), members
        close,     ///< node, peer
        forget,    ///< node, peer
        rotate,    ///< node, peer
        rekey,     ///< node, peer
        scribble,  ///< node, peer, scribble
        tear,      ///< node, peer
        pause,     ///< this and the next eleven: node
        busy,
        resume,
        stall,
        unstall,
        crash,
        restart,
        stop,  ///< also time_by: linger
        exhaust,
        restore,
        exit,  ///< also time_by: linger
        die,
        withdraw,    ///< node, peer, message
        remove,      ///< node, peer
        add,         ///< node, peer
        reuse,       ///< node
        replace,     ///< node
        bring_back,  ///< node
        disk,        ///< node, disk
        topic,       ///< this and all that follow: node, topic
        publish,
        subscribe,
        unsubscribe,
        list,
        permit,
        unpublish,
        add_keys,
        remove_keys,
        abandon,
        replicas,
        ingest,
    };
    When when = When::at;
    Duration time;
    Kind kind = Kind::send;
    NodeId node = kNoNode;
    NodeId peer = kNoNode;
    std::uint64_t count = 1;
    std::uint32_t size = 32;  ///< bytes
    bool packed = false;
    LinkRef link;
    PacketKind packet = kAnyPacket;
    std::uint64_t nth = 1;
    std::uint64_t message = 0;  ///< the packets that carry it; 0: any
    Duration time_by;
    std::string name;
    std::vector<NodeId> members;
    LinkChange change;
    Scribble scribble = Scribble::rings;
    TopicDeed topic;
    DiskDeed disk;
    bool operator==(const Action&) const = default;
};
/// The action keywords in scenario files.
inline constexpr std::array kActionWords = {
    "send",        "drop",    "dup",      "corrupt",   "delay",       "hold",   "release", "clear",     "cut",
    "heal",        "link",    "view",     "close",     "forget",      "rotate", "rekey",   "scribble",  "tear",
    "pause",       "busy",    "resume",   "stall",     "unstall",     "crash",  "restart", "stop",      "exhaust",
    "restore",     "exit",    "die",      "withdraw",  "remove",      "add",    "reuse",   "replace",   "return",
    "disk",        "topic",   "publish",  "subscribe", "unsubscribe", "list",   "permit",  "unpublish", "add_keys",
    "remove_keys", "abandon", "replicas", "ingest"};
static_assert(kActionWords.size() == static_cast<std::size_t>(Action::Kind::ingest) + 1);
[[nodiscard]] inline const char* name_of(Action::Kind kind) { return kActionWords[static_cast<std::size_t>(kind)]; }
/// Nothing for an action that does not concern topics.
[[nodiscard]] inline std::optional<TopicDeed::Kind> deed_of(Action::Kind kind) {
    const int deed = static_cast<int>(kind) - static_cast<int>(Action::Kind::topic);
    return deed >= 0 ? std::optional(static_cast<TopicDeed::Kind>(deed)) : std::nullopt;
}

/// Default time that a stopping node waits for its messages to drain.
inline constexpr Duration kStopLinger = Duration::s(1);

/// Advances time.
struct Run {
    bool quiet = false;               ///< run until idle; otherwise for `time` after the last action
    Duration time = Duration::s(10);  ///< with `quiet`: the time limit
    bool operator==(const Run&) const = default;
};

/// Parses and formats percentages such as `1.5%`, to 1 ppm. parse_share returns nullopt for other text.
[[nodiscard]] std::optional<Ppm> parse_share(std::string_view text);
[[nodiscard]] std::string format_share(Ppm share);

enum class Comparison : std::uint8_t { equal, less, less_equal, greater, greater_equal };
[[nodiscard]] const char* name_of(Comparison comparison);
[[nodiscard]] bool holds(std::uint64_t seen, Comparison comparison, std::uint64_t number);

using protocol::EventKind;
/// The events that an expectation may name.
[[nodiscard]] std::vector<EventKind> expectable_events();

/// A condition that must hold at its position in the script.
struct Expectation {
    enum class Kind : std::uint8_t {
        delivered,    ///< node from peer: ranges, in order
        undelivered,  ///< node to peer: ranges
        uncertain,    ///< node to peer: ranges
        unacked,      ///< node to peer: comparison, number
        refused,      ///< node to peer: comparison, number
        window,       ///< node from peer: is
        conn,         ///< node to peer: comparison, number
        count,        ///< node, name, peer (kNoNode: all peers): comparison, number
        packets,      ///< link, packet: comparison, number
        event,        ///< node, event, peer: is (false: it must not have been seen)
        handled,      ///< node to peer: comparison, number
        read,         ///< node from peer, name: ranges, in order
        missed,       ///< the same
        initial,      ///< the same
        booked,       ///< the same
        recorded,     ///< the same
        reached,      ///< node from peer, name: comparison, number
        published,    ///< this and all that follow: node, name: comparison, number
        written,
        synced,
        oldest,
        subscribers,
        multicast,
        holders,
        committed,
        leads,
        in_sync,
    };
    Kind kind = Kind::delivered;
    NodeId node = kNoNode;
    NodeId peer = kNoNode;
    std::vector<NumberRange> ranges;
    Comparison comparison = Comparison::equal;
    std::uint64_t number = 0;
    bool is = true;
    bool counted = false;  ///< of an event: comparison and number say how often
    std::string name;
    LinkRef link;
    PacketKind packet = kAnyPacket;
    EventKind event = EventKind::peer_up;
    bool operator==(const Expectation&) const = default;
};

/// The expectations' keywords in scenario files.
inline constexpr std::array kExpectationWords = {
    "delivered", "undelivered", "uncertain", "unacked",     "refused",   "window",  "conn",      "count",   "packets",
    "event",     "handled",     "read",      "missed",      "initial",   "booked",  "recorded",  "reached", "published",
    "written",   "synced",      "oldest",    "subscribers", "multicast", "holders", "committed", "leads",   "in_sync"};
static_assert(kExpectationWords.size() == static_cast<std::size_t>(Expectation::Kind::in_sync) + 1);

struct Statement {
    SourceLine line;
    std::variant<Action, Run, Expectation> what;
    bool operator==(const Statement&) const = default;
};

struct Scenario {
    std::vector<std::string> nodes;
    bool apart = false;     ///< nodes start without an association
    bool detector = false;  ///< views follow heartbeats, not the script alone
    std::uint64_t seed = 1;
    std::vector<Setting> settings;
    std::vector<LinkSetting> links;  ///< applied before the first action
    std::vector<Statement> statements;
    bool operator==(const Scenario&) const = default;
};

/// Formats a complete scenario file.
[[nodiscard]] std::string format(const Scenario& scenario);
/// Formats one statement without a newline, for traces and expectation failures.
[[nodiscard]] std::string format(const Scenario& scenario, const Action& action);
[[nodiscard]] std::string format(const Scenario& scenario, const Expectation& expectation);
[[nodiscard]] std::string format(const Scenario& scenario, const LinkRef& link);

}  // namespace bowline::sim
