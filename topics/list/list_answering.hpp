#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory_resource>
#include <optional>
#include <string>
#include <utility>

#include "protocol/time.hpp"
#include "protocol/topics/frames.hpp"
#include "protocol/topics/list_frames.hpp"
#include "topics/publish/offers.hpp"

namespace bowline::topics {

/// Answers the peers that ask for a list of this node's topics (PROTOCOL.md §12.8).
///
/// An answer is a position in the list of topics, and each poll moves one answer on by a few steps. A peer has at most
/// one answer in progress, which pauses while the peer takes no frames. It runs as Task::lists, so
/// a poll does nothing for it unless somebody has asked. Thread: the application's. Pure.
class ListAnswering {
public:
    /// A step looks at one topic or one subscriber, and sends at most two frames.
    static constexpr std::size_t kStepsPerPoll = 16;

    ListAnswering(TopicContext& node, const TopicTable& table, const Offers& offers)
        : node_(node), table_(table), offers_(offers) {}

    /// Takes a `list` frame, which replaces the peer's earlier request. False if it is malformed.
    bool on_request(protocol::Time now, PeerIndex peer, const protocol::topics::ListFrame& frame);
    void on_new_stream(PeerIndex peer) { drop(peer); }
    /// Answers nobody any more, so that no peer can delay the stop by asking.
    void begin_stop();
    void serve(protocol::Time now);
    void check_invariants() const;

private:
    using Queue = std::pmr::multimap<protocol::Time, PeerIndex>;

    struct Answer {
        std::uint64_t serial = 0;
        std::pmr::string pattern;
        bool wants_missed = false;
        std::size_t topic = 0;
        Label label = 0;                           ///< of that topic, once its first frames have been sent
        std::optional<PeerIndex> next_subscriber;  ///< nothing until the topic's figures have been sent
        protocol::Time moved_at;
        Queue::iterator place;
    };

    [[nodiscard]] bool is_shown(PeerIndex peer, const Answer& answer, const Topic& topic) const;
    void drop(PeerIndex peer);
    void continue_answer(protocol::Time now, PeerIndex peer);
    void step(protocol::Time now, PeerIndex peer, Answer& answer);
    void send_topic(protocol::Time now, PeerIndex peer, const Answer& answer, const Topic& topic);
    void send_subscriber(PeerIndex peer, const Answer& answer, const Topic& topic, PeerIndex reader);

    TopicContext& node_;
    const TopicTable& table_;
    const Offers& offers_;
    std::pmr::map<PeerIndex, Answer> answers_{node_.memory};
    Queue queue_{node_.memory};  ///< when each of them is due
    bool is_stopping_ = false;
};

}  // namespace bowline::topics
