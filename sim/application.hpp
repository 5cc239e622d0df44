#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <numeric>
#include <span>
#include <utility>
#include <vector>

#include "protocol/inspector.hpp"
#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/content.hpp"
#include "sim/oracle.hpp"
#include "sim/sim_poller.hpp"

namespace bowline::sim {

/// Messages for an application to send.
struct SendJob {
    NodeId to = kNoNode;
    std::uint64_t count = 1;
    std::uint32_t size_min = 32;  ///< bytes; each size is between size_min and size_max
    std::uint32_t size_max = 32;
    bool packed = false;               ///< as many per packet as fit; otherwise one each
    bool persistent = false;           ///< keep retrying if the peer is excluded; otherwise the job ends
    Time alone_until = Time::never();  ///< set by the application: when messages may start to share packets
};

/// How an application behaves.
struct ApplicationConfig {
    std::size_t read_limit = 64;    ///< messages and events per batch
    std::uint32_t offers_max = 64;  ///< messages per turn and peer
    std::uint32_t claim_ppm = 0;    ///< share of sends using try_claim() and commit_claim(), not offer()
    std::uint32_t hold_ppm = 0;     ///< share of messages held for `hold_for` after their batch
    Duration hold_for = Duration::us(100);
    std::uint32_t throw_ppm = 0;     ///< share of messages and events at which the handler throws
    std::uint32_t collect_ppm = 0;   ///< share of batches that are copied, and handled only in the next turn
    std::uint32_t withdraw_ppm = 0;  ///< share of sends after which it tries to withdraw one of its latest messages
    std::uint32_t send_now_ppm = 0;  ///< share of sends that it has transmitted at once
    std::uint32_t reply_ppm = 0;     ///< share of messages that its handler answers, and has transmitted at once
};

/// The application in a simulated process. It runs send jobs, reads incoming messages, verifies every byte through the
/// oracle, and can be slow, throw or die.
class Application {
public:
    /// `nodes`: the simulation's node count. The worker's last peer is the node itself.
    Application(const ApplicationConfig& config, NodeId self, std::size_t nodes, Oracle& oracle,
                protocol::Random random)
        : config_(config), self_(self), nodes_(nodes), oracle_(oracle), random_(random) {
        std::iota(nodes_.begin(), nodes_.end(), NodeId{0});
        std::rotate(nodes_.begin() + self, nodes_.begin() + self + 1, nodes_.end());
    }

    // — what it is to do —

    void send(const SendJob& job) { jobs_.push_back(job); }
    /// Tries to withdraw this message as soon as it has been accepted.
    void withdraw(NodeId to, std::uint64_t number) { withdrawals_.push_back({to, number}); }
    void set_stalled(bool stalled) { stalled_ = stalled; }
    /// While stalled: takes one item more.
    void read_one() { reads_one_ = true; }
    /// The process will end inside the handler of the next message.
    void doom() { doomed_ = true; }
    /// The process will end in its next turn, with half a message to `to` written in place.
    void tear(NodeId to) { tears_to_ = to; }
    /// As in an engine that is stopping.
    void refuse_sends() { refuses_sends_ = true; }
    /// The process must end before its worker does anything else.
    [[nodiscard]] bool has_died() const { return has_died_; }
    [[nodiscard]] bool stalled() const { return stalled_; }
    [[nodiscard]] bool has_nothing_to_send() const { return jobs_.empty(); }
    /// True if all pending jobs pack their messages.
    [[nodiscard]] bool packs() const {
        return std::all_of(jobs_.begin(), jobs_.end(), [](const SendJob& job) { return job.packed; });
    }
    /// True if nothing is left to send and nothing is held.
    [[nodiscard]] bool idle() const { return jobs_.empty() && withdrawals_.empty() && held_.empty(); }

    // — around a poll —

    /// How many items it takes from the next poll.
    [[nodiscard]] std::size_t take_limit() {
        return std::exchange(reads_one_, false) ? 1 : stalled_ ? 0 : config_.read_limit;
    }
    /// Whether it only collects those, and handles them before the poll after that.
    [[nodiscard]] bool wants_to_collect() { return chance(config_.collect_ppm); }
    /// Its handler. False if that throws, or the process dies in it.
    [[nodiscard]] bool handle(SimPoller& poller, SimPort& port, const SimItem& item);
    void on_event(dataplane::PeerIndex peer, const dataplane::PeerEvent& event);
    /// Lets go of the messages that it has held for long enough.
    void release_due(SimPort& port, Time local);
    /// Offers pending messages.
    void offer(SimPoller& poller);
    /// When the application next needs a turn.
    [[nodiscard]] Time next_deadline(Time local) const;
    /// On process exit: releases held messages and drops pending jobs.
    void end(SimPort& port);

    /// A process begins.
    void begin(std::uint64_t incarnation) { incarnation_ = incarnation; }

    /// Converts between node ids and this node's peer indexes.
    [[nodiscard]] dataplane::PeerIndex peer_of(NodeId node) const {
        return static_cast<dataplane::PeerIndex>(std::ranges::find(nodes_, node) - nodes_.begin());
    }
    [[nodiscard]] NodeId node_of(dataplane::PeerIndex peer) const { return nodes_[peer]; }
    void swap_slots(dataplane::PeerIndex a, dataplane::PeerIndex b) { std::swap(nodes_[a], nodes_[b]); }
    /// Called for every event that the application receives.
    using Listener = std::function<void(NodeId peer, const dataplane::PeerEvent& event)>;
    void set_listener(Listener listener) { listener_ = std::move(listener); }

private:
    friend struct bowline::Inspector;
    struct Held {
        Packet* packet;  ///< nullptr: `bytes` are those of `copy`
        std::span<const std::byte> bytes;
        std::vector<std::byte> copy;
        ContentKey key;
        Time until;
    };
    struct Withdrawal {
        NodeId to;
        std::uint64_t number;
    };
    enum class Offered : std::uint8_t { accepted, later, never };

    void on_message(SimPoller& poller, SimPort& port, const SimItem& item);
    void try_withdraw(SimWorker& worker, NodeId to, std::uint64_t number);
    void withdraw_due(SimWorker& worker);
    void withdraw_by_chance(SimWorker& worker, NodeId to);
    void die_writing(SimWorker& worker, Time local);
    Offered offer_one(SimPoller& poller, SendJob& job);
    [[nodiscard]] static bool goes_alone(const dataplane::Peer& peer, Time local, SendJob& job);
    [[nodiscard]] bool chance(std::uint32_t ppm) { return ppm != 0 && random_.below(1'000'000) < ppm; }

    ApplicationConfig config_;
    NodeId self_;
    std::vector<NodeId> nodes_;  ///< by slot
    Oracle& oracle_;
    protocol::Random random_;
    Listener listener_;
    std::uint64_t incarnation_ = 0;
    bool stalled_ = false;
    bool reads_one_ = false;
    bool refuses_sends_ = false;
    bool doomed_ = false;
    bool has_died_ = false;
    NodeId tears_to_ = kNoNode;
    std::deque<SendJob> jobs_;
    std::vector<Withdrawal> withdrawals_;
    std::vector<std::byte> buffer_;
    ContentKey buffered_;  ///< identifies the buffer's contents
    std::uint32_t buffered_size_ = 0;
    std::deque<Held> held_;
};

}  // namespace bowline::sim
