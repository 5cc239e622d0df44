#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "control/counters.hpp"
#include "control/deadline_queue.hpp"
#include "dataplane/control_messages.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"

namespace bowline::control {

/// Decides when a peer needs a heartbeat, is suspect, or is silent. Silent means not heard from for `suspect_after`,
/// followed by several unanswered probes. A peer which says that it does not hear this node is not heard either, and is
/// suspect at once (R51).
///
/// Owner: the control thread. Sans-IO: reads the worker's receive and send times from PeerActivity. A peer costs
/// nothing until one of its deadlines is due.
class Liveness {
public:
    /// A peer is silent after kProbes unanswered probes, sent suspect_after / kProbeSpacing apart.
    static constexpr std::uint32_t kProbes = 3;
    static constexpr std::int64_t kProbeSpacing = 8;
    /// An unsent probe says nothing about the peer. But after this multiple of suspect_after in silence, stop waiting
    /// for a worker that cannot send (link down).
    static constexpr std::int64_t kUnsentPatience = 4;
    /// Heartbeat intervals vary between peers by up to 1 / kHeartbeatSpread, so that thousands of peers that come up
    /// together do not stay synchronized.
    static constexpr std::int64_t kHeartbeatSpread = 8;

    /// `activity` has one entry per peer. The arguments must outlive this object.
    Liveness(const protocol::Settings& settings, std::span<const dataplane::PeerActivity> activity, Counters& counters);

    /// Starts watching a peer whose association was just established, which counts as hearing from it.
    void watch(protocol::Time now, dataplane::PeerIndex peer);
    /// Like watch(), but only sends heartbeats and never suspects the peer.
    void keep_alive(protocol::Time now, dataplane::PeerIndex peer);
    void unwatch(dataplane::PeerIndex peer);
    /// The heartbeats for peers on this machine are all due together, so that a sleeping process wakes once for them.
    void set_on_host(dataplane::PeerIndex peer, bool on_host) { watches_[peer].on_host = on_host; }
    [[nodiscard]] bool watches(dataplane::PeerIndex peer) const { return watches_[peer].active; }

    /// Whether commands are waiting for the worker. While they are, an unsent probe is this node's own fault, and
    /// kUnsentPatience does not run out.
    void set_worker_behind(bool behind) { worker_behind_ = behind; }

    enum class Verdict : std::uint8_t { heartbeat, probe, silent };
    struct Due {
        dataplane::PeerIndex peer = dataplane::kNoPeer;
        Verdict verdict = Verdict::heartbeat;
        bool is_deaf = false;  ///< no packet at all has come from the peer for `suspect_after`
    };
    /// Pops the next due verdict; returns false if there is none. A silent peer is no longer watched.
    [[nodiscard]] bool poll(protocol::Time now, Due& due);
    [[nodiscard]] protocol::Time next_deadline() const { return deadlines_.next(); }

    /// Number of peer checks so far.
    [[nodiscard]] std::uint64_t looks() const { return looks_; }

private:
    struct Watch {
        bool active = false;
        bool on_host = false;         ///< outlives the watch
        bool suspected = true;        ///< silence raises suspicion
        std::uint32_t probes = 0;     ///< consecutive unanswered probes
        protocol::Time since;         ///< start of the watch; counts as activity
        protocol::Time heartbeat_at;  ///< when the last heartbeat was requested
        protocol::Time heard_at_suspicion;
        protocol::Time judge_at;          ///< reply deadline of the last probe
        std::int64_t sent_before_ns = 0;  ///< the worker's last_sent when that probe was requested
    };

    [[nodiscard]] bool look(protocol::Time now, dataplane::PeerIndex peer, Due& due);
    [[nodiscard]] bool suspect(protocol::Time now, dataplane::PeerIndex peer, Due& due);
    void arm(dataplane::PeerIndex peer);
    [[nodiscard]] protocol::Time next_heartbeat(dataplane::PeerIndex peer) const;
    [[nodiscard]] protocol::Time heard(dataplane::PeerIndex peer) const;
    [[nodiscard]] protocol::Time sent(dataplane::PeerIndex peer) const;

    protocol::Duration heartbeat_;
    protocol::Duration suspect_after_;
    protocol::Duration probe_spacing_;
    std::span<const dataplane::PeerActivity> activity_;
    Counters* counters_;
    std::vector<Watch> watches_;
    DeadlineQueue deadlines_;
    std::uint64_t looks_ = 0;
    bool worker_behind_ = false;
};

}  // namespace bowline::control
