#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <vector>

#include "dataplane/host/host_port.hpp"
#include "dataplane/worker/worker.hpp"
#include "protocol/inspector.hpp"
#include "protocol/random.hpp"
#include "sim/clock.hpp"
#include "sim/content.hpp"
#include "sim/oracle.hpp"
#include "sim/sim_port.hpp"

namespace bowline::sim {

using NodePort = dataplane::host::HostPort<SimPort>;
using SimWorker = dataplane::Worker<NodePort>;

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
        : config_(config), self_(self), nodes_(static_cast<NodeId>(nodes)), oracle_(oracle), random_(random) {}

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
    /// The process must end before its worker does anything else.
    [[nodiscard]] bool has_died() const { return has_died_; }
    [[nodiscard]] bool stalled() const { return stalled_; }
    [[nodiscard]] bool has_nothing_to_send() const { return jobs_.empty(); }
    [[nodiscard]] bool has_batch() const { return !batch_.empty(); }
    /// True if all pending jobs pack their messages.
    [[nodiscard]] bool packs() const {
        return std::all_of(jobs_.begin(), jobs_.end(), [](const SendJob& job) { return job.packed; });
    }
    /// True if nothing is left to send and nothing is held.
    [[nodiscard]] bool idle() const { return jobs_.empty() && withdrawals_.empty() && held_.empty() && batch_.empty(); }

    // — in a turn of its worker, whose moment `local` is —

    /// Reads a batch. Returns true if there may be more.
    bool read(SimWorker& worker, SimPort& port, Time local);
    /// In place of a turn's receiving and read(). False if the turn has to follow; otherwise the worker's end_glance().
    bool glance(SimWorker& worker, SimPort& port, Time local);
    /// Before the worker receives: handles a batch that was only collected, unless it is stalled.
    void confirm(SimWorker& worker, SimPort& port, Time local);
    /// As a stop without a handler does: reads all that is left, and takes only the reports.
    void discard_leftovers(SimWorker& worker);
    /// Has the worker send, after read().
    void let_send(SimWorker& worker, Time local) const {
        batch_.empty() ? worker.send(local) : worker.send_before_handling(local);
    }
    /// Offers pending messages. Returns true if more could be offered immediately.
    bool offer(SimWorker& worker, Time local);
    /// When the application next needs a turn.
    [[nodiscard]] Time next_deadline(Time local) const;
    /// On process exit: releases held messages and drops pending jobs.
    void end(SimPort& port);

    /// A process begins.
    void begin(std::uint64_t incarnation) { incarnation_ = incarnation; }

    /// Converts between node ids and this node's peer indexes.
    [[nodiscard]] dataplane::PeerIndex peer_of(NodeId node) const {
        return static_cast<dataplane::PeerIndex>(node < self_ ? node : node == self_ ? nodes_ - 1 : node - 1);
    }
    [[nodiscard]] NodeId node_of(dataplane::PeerIndex peer) const {
        return static_cast<NodeId>(peer + 1 == nodes_ ? self_ : peer < self_ ? peer : peer + 1);
    }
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
    struct Item {
        dataplane::PeerIndex peer;
        dataplane::PeerEvent event;
        std::span<const std::byte> bytes;
        std::uint64_t number;  ///< 0: an event
        Packet* packet;
    };
    struct Withdrawal {
        NodeId to;
        std::uint64_t number;
    };
    enum class Offered : std::uint8_t { accepted, later, never };

    void handle_batch(SimWorker& worker, SimPort& port, Time local);
    void end_batch(SimWorker& worker, std::size_t handled);
    void on_message(SimWorker& worker, SimPort& port, Time local, const Item& item);
    static void transmit(SimWorker& worker, dataplane::PeerIndex peer, Time local);
    void try_withdraw(SimWorker& worker, NodeId to, std::uint64_t number);
    void withdraw_due(SimWorker& worker);
    void withdraw_by_chance(SimWorker& worker, NodeId to);
    void die_writing(SimWorker& worker, Time local);
    void on_event(dataplane::PeerIndex peer, const dataplane::PeerEvent& event);
    void release_due(SimPort& port, Time local);
    Offered offer_one(SimWorker& worker, Time local, SendJob& job);
    [[nodiscard]] static bool goes_alone(const dataplane::Peer& peer, Time local, SendJob& job);
    [[nodiscard]] bool chance(std::uint32_t ppm) { return ppm != 0 && random_.below(1'000'000) < ppm; }

    ApplicationConfig config_;
    NodeId self_;
    NodeId nodes_;
    Oracle& oracle_;
    protocol::Random random_;
    Listener listener_;
    std::uint64_t incarnation_ = 0;
    bool stalled_ = false;
    bool reads_one_ = false;
    bool doomed_ = false;
    bool has_died_ = false;
    NodeId tears_to_ = kNoNode;
    std::vector<Item> batch_;  ///< read, and not yet handled
    std::deque<SendJob> jobs_;
    std::vector<Withdrawal> withdrawals_;
    std::vector<std::byte> buffer_;
    ContentKey buffered_;  ///< identifies the buffer's contents
    std::uint32_t buffered_size_ = 0;
    std::deque<Held> held_;
};

}  // namespace bowline::sim
