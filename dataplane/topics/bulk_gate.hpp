#pragma once

#include <optional>

#include "protocol/congestion/bulk_window.hpp"

namespace bowline::dataplane::topics {

struct PeerReader;
struct TopicStream;

/// Makes the bulk of a TopicStream yield: its replays, catch-ups and Bulk frames. While the BulkWindow is full, their
/// readers wait here instead of in the stream's queue, so live messages and commands pass them.
///
/// Owner: the worker.
class BulkGate {
public:
    /// Whether a reader that has been taken from the queue may pack bulk now. If not, it waits until release().
    [[nodiscard]] bool admit(TopicStream& stream, PeerReader& reader);
    /// An admitted reader has packed something.
    void on_packed(const TopicStream& stream);
    /// At the end of each turn while the stream `has_bulk`: queues the readers again if there is room.
    void release(TopicStream& stream);
    /// The stream begins anew.
    void reset(TopicStream& stream);
    [[nodiscard]] bool has_waiting() const { return first_ != nullptr; }

private:
    [[nodiscard]] bool has_room(const TopicStream& stream);
    void queue_waiting(TopicStream& stream);

    std::optional<protocol::BulkWindow> window_;
    PeerReader* first_ = nullptr;
    PeerReader* last_ = nullptr;
};

}  // namespace bowline::dataplane::topics
