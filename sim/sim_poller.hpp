#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "dataplane/host/host_port.hpp"
#include "dataplane/worker/worker.hpp"
#include "poll/worker_poll.hpp"
#include "sim/clock.hpp"
#include "sim/sim_port.hpp"
#include "topics/common/item.hpp"

namespace bowline::sim {

using NodePort = dataplane::host::HostPort<SimPort>;
using SimWorker = dataplane::Worker<NodePort>;

/// What a poll hands to a simulated application.
struct SimItem {
    [[nodiscard]] bool is_of_topic() const { return peer == dataplane::kNoPeer; }

    dataplane::PeerIndex peer = dataplane::kNoPeer;
    dataplane::PeerEvent event = {};
    std::span<const std::byte> bytes = {};
    std::uint64_t number = 0;  ///< 0: an event
    Packet* packet = nullptr;
    topics::Item of_topic = {};
};

struct SimTurn {
    const SimItem* next = nullptr;
    const SimItem* end = nullptr;
    std::atomic<bool> worker_waits{false};
};

class SimBatch : public polling::Batch<SimTurn, SimItem> {
public:
    using Batch::Batch;

    void add_message(dataplane::PeerIndex peer, const std::byte* bytes, std::uint32_t size, std::uint64_t number,
                     Packet* packet) {
        add() = {.peer = peer, .bytes = {bytes, size}, .number = number, .packet = packet};
    }
    void add_event(dataplane::PeerIndex peer, const dataplane::PeerEvent& event) {
        add() = {.peer = peer, .event = event};
    }
    /// No simulated application asks for fragments.
    static void add_fragment(dataplane::PeerIndex /*peer*/, const dataplane::Fragment& /*fragment*/) {}
};

/// Gives WorkerPoll a simulated worker and clock.
class SimPoller : public polling::WorkerPoll<SimPoller, SimTurn, true> {
public:
    SimPoller(SimWorker& worker, const NodePort& port, std::size_t read_limit, bool catches_up, Time start)
        : batch(std::min(read_limit, SimBatch::kMost)), worker_(worker), port_(port), catches_up_(catches_up) {
        advance_to(start);
    }

    /// Unless the process has stood still, it counts as having polled all the while, and having found nothing.
    void advance_to(Time local) {
        if (has_paused_ && !catches_up_) {
            worker_.on_gap(clock_, local);
        }
        clock_ = local;
        if (!std::exchange(has_paused_, false) || !catches_up_) {
            now = batch.began = local;
        }
    }
    /// It stands still until the next advance_to().
    void pause_at(Time local) {
        advance_to(local);
        end_glances();
        has_paused_ = true;
    }

    /// Whether the next poll may be a glance.
    [[nodiscard]] bool is_glancing() const { return turn.glances != 0; }

    [[nodiscard]] SimWorker& its_worker() const { return worker_; }
    [[nodiscard]] static dataplane::PeerIndex peer_at(dataplane::PeerIndex index) { return index; }
    [[nodiscard]] Time read_clock() const { return clock_; }
    static void wake_control() {}
    static void on_idle() {}
    [[nodiscard]] bool has_backlog() const { return port_.has_backlog(); }

    SimBatch batch;
    polling::TurnState turn;
    Time now;
    bool had_topic_messages = true;  ///< the application may send in any poll, as the handler of a topic does

private:
    SimWorker& worker_;
    const NodePort& port_;
    const bool catches_up_;  ///< see NodeConfig
    Time clock_;
    bool has_paused_ = false;
};

}  // namespace bowline::sim
