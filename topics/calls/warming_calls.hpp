#pragma once

#include <cstddef>

#include "topics/poll/manager.hpp"

namespace bowline::topics {

/// Reads what the next message of a topic will need, and changes nothing; see dataplane::touch(). Each call takes one
/// of the node's ingests, feeds or topics, which `turn` chooses. Thread: the application's.
class WarmingCalls {
public:
    explicit WarmingCalls(TopicManager& manager) : manager_(manager) {}

    /// Whether the node publishes a topic that is not an ingest's, or has read one of another node.
    [[nodiscard]] bool uses_topics() const;
    /// Needs an inline worker, and an ingest with a line on the network.
    void touch_ingest(std::size_t turn) const;
    /// Needs an inline worker.
    void touch_topics(std::size_t turn) const;

private:
    void touch_poll() const;
    void touch_feed(const Feed& feed) const;
    void touch_stream(PeerIndex peer) const;

    TopicManager& manager_;
};

}  // namespace bowline::topics
