#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "bowline/sender.hpp"

namespace bowline::detail {

struct PublisherState;

/// The owner's end of all Senders.
class Senders {
public:
    void add(PeerState& peer, std::shared_ptr<SenderQueue> queue);
    void add(PublisherState& topic, std::shared_ptr<SenderQueue> queue);
    /// The topic's Senders take nothing more. It is closed as soon as their queues are empty.
    void close(PublisherState& topic);
    /// Before a poll: moves queued messages into their peers' streams and their topics.
    void feed();
    /// After a poll: passes on the reports among its items, the watermarks, and whether the peers and the engine take
    /// messages.
    void follow(std::span<const Item> items);
    /// The engine takes nothing more.
    void end();

    /// Whether a message is queued that is not known to lack room.
    [[nodiscard]] bool can_feed() const;
    [[nodiscard]] bool empty() const { return senders_.empty(); }
    [[nodiscard]] bool drained() const;
    /// Whether no message for a topic is queued. Subscribers must not be told where a topic stops before that.
    [[nodiscard]] bool has_fed_topics() const;
    [[nodiscard]] bool send_to(const PeerState& peer) const;
    [[nodiscard]] bool send_to(const PublisherState& topic) const;

private:
    struct OpenSender {
        PeerState* peer;        ///< nullptr for a topic
        PublisherState* topic;  ///< nullptr for a peer
        std::shared_ptr<SenderQueue> queue;
        bool blocked = false;
        std::uint64_t rooms = 0;           ///< see engine::TopicsPoller::rooms(); as of its last try
        std::uint64_t reported = 0;        ///< the last number in its topic that a failed journal has left uncertain
        std::uint64_t reports_passed = 0;  ///< of its topic's Submitter
    };

    void feed_all();
    static void follow_peer(OpenSender& sender, std::span<const Item> items);
    static bool feed_peer(OpenSender& sender);
    static bool feed_topic(OpenSender& sender);
    static void follow_topic(OpenSender& sender, bool is_final);
    void close_if_fed(PublisherState& topic);

    std::vector<OpenSender> senders_;
};

}  // namespace bowline::detail
