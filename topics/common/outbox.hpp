#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <memory_resource>
#include <utility>
#include <vector>

#include "dataplane/topics/shared_state.hpp"
#include "topics/common/frames.hpp"
#include "topics/common/item.hpp"

namespace bowline::topics {

/// Takes commands to the workers, and keeps those for which a peer's mailbox has no room yet. The node itself is the
/// peer after the last: its frames come straight back. Thread: the application's.
class Outbox {
public:
    using TopicCommand = dataplane::topics::TopicCommand;

    /// How many commands may wait for a peer before its stream is abandoned (R50).
    struct Limits {
        std::size_t while_down = 4 * protocol::topics::kTopicsMax;
        std::size_t while_up = 32 * protocol::topics::kTopicsMax;
    };

    Outbox(dataplane::topics::SharedState& shared_state, std::pmr::memory_resource* memory)
        : shared_state_(shared_state),
          generations_(self() + 1U),
          hellos_(self() + 1U),
          waiting_(memory),
          lent_(memory),
          returning_(memory) {}

    [[nodiscard]] PeerIndex self() const { return shared_state_.spread.peers(); }
    [[nodiscard]] std::uint32_t generation(PeerIndex peer) const { return generations_[peer]; }
    /// What has not left is void.
    void begin_generation(PeerIndex peer, std::uint32_t generation);
    /// The peer's stream is never going to flow again. What its cursors may read is kept until the next generation.
    void forget(PeerIndex peer) {
        hellos_[peer] = 0;
        waiting_.erase(peer);
    }
    /// Ends the peer's stream and drops its commands. The next association begins a new one, if the peer answers.
    void abandon(PeerIndex peer);
    /// The flags of the `hello` on the peer's present stream.
    void set_hello(PeerIndex peer, std::uint8_t flags) { hellos_[peer] = flags; }
    [[nodiscard]] bool has_said(PeerIndex peer, std::uint8_t flag) const { return (hellos_[peer] & flag) != 0; }
    [[nodiscard]] bool knows_symbols(PeerIndex peer) const { return has_said(peer, protocol::topics::kHelloSymbols); }
    [[nodiscard]] bool knows_replicas(PeerIndex peer) const { return has_said(peer, protocol::topics::kHelloReplicas); }
    [[nodiscard]] bool knows_order_flow(PeerIndex peer) const {
        return has_said(peer, protocol::topics::kHelloOrderFlow);
    }

    /// Unless there is a backlog() afterwards, no packet that the worker begins from now on has records ahead of this.
    template <typename Typed>
    void send(PeerIndex peer, const Typed& frame);
    /// Not to the node itself. It is kept until it has been sent and free_sent_bulk() is called.
    void send_bulk(PeerIndex peer, std::shared_ptr<dataplane::topics::Bulk> bulk);
    void free_sent_bulk();
    /// Needs the peer's `hello`, and is not for the node itself.
    [[nodiscard]] const dataplane::topics::Mailbox& mailbox(PeerIndex peer) const {
        return *shared_state_.mailbox(peer);
    }
    /// When the peer last said that it is busy. Needs its `hello`.
    [[nodiscard]] protocol::Time busy_at(PeerIndex peer) const {
        return protocol::Time::at_ns(shared_state_.mailbox(peer)->busy_at_ns.load(std::memory_order_relaxed));
    }
    /// `serial`: see Topic::serial(). `memory` is what `reading` points to. It is kept until the cursor has ended.
    void run(PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t serial,
             const dataplane::topics::LogView& log, const dataplane::topics::Reading& reading,
             std::shared_ptr<const void> memory = {});
    /// Sends `frame` with the next number of its topic's cursor as `first`.
    void mark(PeerIndex peer, const KeysAppliedFrame& frame);
    /// Keeps memory that the peer's worker may be reading now, until the worker has carried out a later command.
    void keep_for_worker(PeerIndex peer, std::shared_ptr<const void> memory);
    void halt(PeerIndex peer, protocol::topics::TopicId topic);
    /// See Mailbox::set_barred().
    void set_barred(PeerIndex peer, protocol::topics::TopicId topic, bool is_barred);
    /// Takes back the topic's `records` and `part` frames that the worker has packed for the peer by the time that it
    /// notices: each later transmission has FrameKind::recalled in their place. A copy that has been queued for the
    /// device may still arrive, and the cursor goes on. The worker notices in its next turn, and in any case before it
    /// retransmits, or packs records behind a later command. Does nothing for the node itself.
    void recall(PeerIndex peer, protocol::topics::TopicId topic);
    /// nullptr without multicast.
    [[nodiscard]] dataplane::multicast::MulticastContext* multicast_context() const {
        return shared_state_.multicast_context.get();
    }
    /// See TopicCommand::Kind.
    void cast(PeerIndex peer, protocol::topics::TopicId topic, bool holds);
    void set_source(PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t source);
    /// Call when the worker has rung for the peer.
    void retry(PeerIndex peer);

    /// The commands that wait here.
    [[nodiscard]] std::size_t backlog(PeerIndex peer) const { return has_backlog() ? count_waiting(peer) : 0; }
    [[nodiscard]] bool has_backlog() const { return !waiting_.empty(); }
    [[nodiscard]] bool has_own() const { return has_backlog() && count_waiting(self()) != 0; }
    /// The next frame that the node has sent to itself. Needs has_own().
    [[nodiscard]] const TopicCommand& next_own() const { return waiting_.at(self()).front(); }
    void pop_own();
    void check_invariants() const;

    Limits limits;
    /// Called once for each stream that is abandoned.
    std::function<void(PeerIndex)> on_abandoned = [](PeerIndex /*peer*/) {};

private:
    /// Memory that the worker no longer uses once it has taken so many commands.
    using Returning = std::pair<std::uint64_t, std::shared_ptr<const void>>;

    void give(PeerIndex peer, TopicCommand command);
    /// It takes a copy, so that send() need not keep the frame in memory.
    template <typename Typed>
    [[gnu::noinline]] void give_frame(PeerIndex peer, Typed frame) {
        TopicCommand command;
        command.set_frame(frame);
        give(peer, command);
    }
    [[nodiscard]] std::size_t count_waiting(PeerIndex peer) const;
    /// Call just before the command that ends the cursor.
    void take_back(PeerIndex peer, protocol::topics::TopicId topic);
    void free_returned(PeerIndex peer);

    dataplane::topics::SharedState& shared_state_;
    std::vector<std::uint32_t> generations_;
    std::vector<std::uint8_t> hellos_;
    std::pmr::map<PeerIndex, std::pmr::deque<TopicCommand>> waiting_;  ///< none is empty
    std::pmr::map<std::pair<PeerIndex, protocol::topics::TopicId>, std::shared_ptr<const void>> lent_;  ///< to cursors
    std::pmr::multimap<PeerIndex, Returning> returning_;
    std::multimap<PeerIndex, std::shared_ptr<dataplane::topics::Bulk>> bulk_;
};

/// A command is large, and this kind needs little of it. So it is written in place, if it need not wait.
template <typename Typed>
inline void Outbox::send(PeerIndex peer, const Typed& frame) {
    dataplane::topics::Mailbox* const mailbox =
        peer != self() && !has_backlog() && returning_.empty() ? shared_state_.mailbox(peer) : nullptr;
    TopicCommand* const command = mailbox != nullptr ? mailbox->commands.try_claim() : nullptr;
    if (command == nullptr) [[unlikely]] {
        return give_frame(peer, frame);
    }
    command->generation = generations_[peer];
    command->set_frame(frame);
    mailbox->commands.publish();
    shared_state_.call_worker(peer, *mailbox);
}

}  // namespace bowline::topics
