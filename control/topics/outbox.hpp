#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory_resource>
#include <string_view>
#include <vector>

#include "control/topics/item.hpp"
#include "dataplane/topics/shared_state.hpp"

namespace bowline::control::topics {

/// Takes commands to the workers, and keeps those for which a peer's mailbox has no room yet. The node itself is the
/// peer after the last: its frames come straight back. Thread: the application's.
class Outbox {
public:
    using TopicCommand = dataplane::topics::TopicCommand;

    Outbox(dataplane::topics::SharedState& shared_state, std::pmr::memory_resource* memory)
        : shared_state_(shared_state), generations_(self() + 1U), waiting_(memory) {}

    [[nodiscard]] PeerIndex self() const { return shared_state_.spread.peers(); }
    [[nodiscard]] std::uint32_t generation(PeerIndex peer) const { return generations_[peer]; }
    /// What has not left is void.
    void begin_generation(PeerIndex peer, std::uint32_t generation);

    void send(PeerIndex peer, const protocol::topics::Frame& frame, std::string_view name = {});
    void run(PeerIndex peer, protocol::topics::TopicId topic, const dataplane::topics::LogView& log,
             const dataplane::topics::Reading& reading);
    void halt(PeerIndex peer, protocol::topics::TopicId topic);
    /// See Mailbox::set_barred().
    void set_barred(PeerIndex peer, protocol::topics::TopicId topic, bool is_barred);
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
    [[nodiscard]] std::size_t backlog(PeerIndex peer) const;
    [[nodiscard]] bool has_backlog() const { return !waiting_.empty(); }
    [[nodiscard]] bool has_own() const { return has_backlog() && backlog(self()) != 0; }
    /// The next frame that the node has sent to itself. Needs has_own().
    [[nodiscard]] TopicCommand take_own();

private:
    void give(PeerIndex peer, TopicCommand command);

    dataplane::topics::SharedState& shared_state_;
    std::vector<std::uint32_t> generations_;
    std::pmr::map<PeerIndex, std::pmr::deque<TopicCommand>> waiting_;  ///< none is empty
};

}  // namespace bowline::control::topics
