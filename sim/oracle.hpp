#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "protocol/inspector.hpp"
#include "sim/clock.hpp"
#include "sim/content.hpp"
#include "sim/ranges.hpp"

namespace bowline::sim {

/// A worker's observable send state.
struct SenderView {
    std::uint64_t una = 0;
    std::uint64_t acknowledged_message = 0;
    std::uint64_t given_up_first = 1;  ///< the messages most recently given up
    std::uint64_t given_up_last = 0;
    std::uint64_t peer_incarnation = 0;  ///< the receiver's incarnation; 0: none yet
    std::uint64_t handled_shown = 0;     ///< the watermark `handled`, as the application would be told
};

/// A worker's observable receive state.
struct ReceiverView {
    bool known = false;
    std::uint64_t incarnation = 0;  ///< the sender's incarnation
    std::uint64_t rcv_nxt = 0;
};

/// Checks a run against the contract (§1 of the design) for each ordered pair of incarnations. It compares what the
/// applications did with what they were told, at each step and at the end. Its only protocol knowledge is the two
/// numbers behind an acknowledgement (una, rcv_nxt).
///
/// The oracle only records violations; the first is the one to investigate. Thread: the one that runs the simulation.
class Oracle {
public:
    explicit Oracle(const Clock& clock, std::size_t nodes);
    /// Sets the node names and time origin used in violation messages.
    void set_words(std::vector<std::string> names, Time origin);
    /// `node` resends messages that a peer had to forget, so delivery is at least once, not exactly once.
    void set_resends(NodeId node, bool resends) { nodes_[node].resends = resends; }

    // — what happens to processes —

    void on_start(NodeId node, std::uint64_t incarnation);
    void on_crash(NodeId node);
    /// The process is frozen while others take its place, and later continues with all that it had sent and received.
    void on_set_aside(NodeId node);
    void on_return(NodeId node);
    /// `node` forgets the stream from `from`, which continues wherever the sender resumes it.
    void on_forget(NodeId node, NodeId from);

    // — what the application of `node` does and hears —

    /// send() accepted a message for `to`.
    void on_accepted(NodeId node, NodeId to, std::uint64_t number, std::uint32_t size);
    /// withdraw() has said that the message will never be delivered.
    void on_withdrawn(NodeId node, NodeId to, std::uint64_t number);
    /// send() refused messages for `to`, for a reason other than back pressure.
    void on_refused(NodeId node, NodeId to, std::uint64_t count);
    void on_message(NodeId node, NodeId from, std::uint64_t number, std::span<const std::byte> bytes);
    void on_up(NodeId node, NodeId peer, std::uint64_t incarnation);
    void on_down(NodeId node, NodeId peer);
    void on_gap(NodeId node, NodeId from, std::uint64_t first, std::uint64_t last);
    void on_undelivered(NodeId node, NodeId to, std::uint64_t first, std::uint64_t last, bool certain);

    // — what its worker shows, after each step —

    /// `receiver`: the current worker state of `to`. `receiver_alive`: whether that process is running.
    void on_state(NodeId node, NodeId to, const SenderView& sender, const ReceiverView& receiver,
                  std::uint64_t receiver_incarnation, bool receiver_alive);

    /// `what` could be sent, but the worker has no plan to send it.
    void on_needless_wait(NodeId node, NodeId to, const char* what);

    /// `to` has died without having admitted these, and its cursor has told `node` so. Their report must be certain.
    void on_unseen(NodeId node, NodeId to, NumberRange messages);

    // — the end —

    /// Final check, once traffic has ended. `owed`: messages may still be pending for this pair (unreachable peer).
    void on_end(NodeId node, NodeId to, bool owed);

    // — the verdict —

    [[nodiscard]] bool violated() const { return !violation_.empty(); }
    /// The first violation, or empty.
    [[nodiscard]] const std::string& violation() const { return violation_; }

    // — what is known, for expectations and figures —

    /// The incarnation of `from` as last reported to the application on `node`; 0: none.
    [[nodiscard]] std::uint64_t sender_incarnation(NodeId node, NodeId from) const {
        const Stream* stream = nodes_[node].in[from].stream;
        return stream == nullptr ? 0 : stream->incarnation;
    }
    /// The messages that `node` has received from `from` since its last start, in delivery order.
    [[nodiscard]] const std::vector<NumberRange>& delivered_to(NodeId node, NodeId from) const {
        return nodes_[node].in[from].delivered;
    }
    /// The reports that the latest incarnation of `node` has received about its messages to `to`.
    struct Told {
        std::vector<NumberRange> undelivered;  ///< all reported messages
        std::vector<NumberRange> uncertain;    ///< the subset that may have been delivered
        std::uint64_t refused = 0;
    };
    [[nodiscard]] const Told& told(NodeId node, NodeId to) const { return nodes_[node].out[to]->told; }
    [[nodiscard]] std::uint64_t last_accepted(NodeId node, NodeId to) const {
        return nodes_[node].out[to]->messages.size();
    }
    [[nodiscard]] std::uint64_t accepted() const { return accepted_; }
    [[nodiscard]] std::uint64_t delivered() const { return delivered_; }
    [[nodiscard]] std::uint64_t reported() const { return reported_; }

private:
    friend struct bowline::Inspector;
    enum class Fate : std::uint8_t {
        delivered = 1,
        reported_certain = 2,
        reported_uncertain = 4,
        gap = 8,  ///< reported to the receiver as missing
        withdrawn = 16,
        unseen = 32,             ///< see on_unseen()
        went_to_successor = 64,  ///< delivered while the receiver's earlier process was set aside
    };
    struct Message {
        std::uint32_t size = 0;
        std::uint8_t fate = 0;
        [[nodiscard]] bool is(Fate f) const { return (fate & static_cast<std::uint8_t>(f)) != 0; }
        void set(Fate f) { fate = static_cast<std::uint8_t>(fate | static_cast<std::uint8_t>(f)); }
        [[nodiscard]] bool reported() const { return is(Fate::reported_certain) || is(Fate::reported_uncertain); }
    };
    /// The messages from one sender incarnation to one node.
    struct Stream {
        std::uint64_t incarnation = 0;
        NodeId from = kNoNode;
        NodeId to = kNoNode;
        bool alive = true;
        std::vector<Message> messages;  ///< starting at number 1
        struct Acknowledged {
            std::uint64_t first = 1;
            std::uint64_t last = 0;
            std::uint64_t receiver = 0;  ///< the receiver's incarnation
        };
        std::vector<Acknowledged> acknowledged;  ///< in order, without overlap
        std::uint64_t settled = 0;               ///< all messages through this one are acknowledged or given up
        std::uint64_t given_up_last = 0;
        std::uint64_t given_up_una = 0;  ///< earlier packets may be unacknowledged
        std::uint64_t peer_incarnation = 0;
        std::uint64_t handled = 0;        ///< the watermark, as far as it has been checked
        std::uint64_t twice_through = 0;  ///< messages through this one may be redelivered after a forget
        std::uint64_t repeats = 0;        ///< how many times the numbering may rewind
        Told told;
    };
    /// A receiver incarnation's state for one sender.
    struct Inbound {
        bool up = false;
        Stream* stream = nullptr;
        std::uint64_t next = 0;  ///< next expected message number; 0: any
        std::vector<NumberRange> delivered;
    };
    struct Node {
        bool alive = false;
        bool resends = false;
        std::uint64_t incarnation = 0;
        std::vector<Stream*> out;  ///< streams of the current incarnation
        std::vector<Inbound> in;
    };

    void fail(NodeId node, NodeId peer, const std::string& what);
    [[nodiscard]] Stream* find(std::uint64_t incarnation, NodeId from, NodeId to);
    static void acknowledge(Stream& stream, std::uint64_t through, std::uint64_t receiver);

    const Clock& clock_;
    Time origin_;
    std::vector<std::string> names_;
    std::vector<Node> nodes_;
    std::map<NodeId, Node> set_aside_;
    std::vector<std::unique_ptr<Stream>> streams_;
    std::vector<std::uint64_t> incarnations_;  ///< every incarnation so far, again after each return
    std::string violation_;
    std::uint64_t accepted_ = 0;
    std::uint64_t delivered_ = 0;
    std::uint64_t reported_ = 0;
};

}  // namespace bowline::sim
