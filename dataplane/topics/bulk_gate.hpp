#pragma once

#include <cstdint>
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
    /// Decides anew whether the reader `is_catching_up`.
    static void follow_lag(PeerReader& reader);
    /// For a reader that is catching up: whether it is no further behind than it has been. Otherwise it only keeps pace
    /// with its topic, which is no bulk.
    [[nodiscard]] static bool is_gaining(const PeerReader& reader);

    /// Whether a reader that has been taken from the queue may pack bulk now. If not, it waits until release().
    [[nodiscard]] bool admit(TopicStream& stream, PeerReader& reader);
    /// A reader has had its turn in the open packet. Needed while the stream `has_bulk`.
    void on_packed(const TopicStream& stream, bool is_bulk, bool has_live_backlog);
    /// At the end of each turn while the stream `has_bulk`: queues the readers again if there is room.
    void release(TopicStream& stream);
    /// The stream begins anew.
    void reset(TopicStream& stream);
    [[nodiscard]] bool has_waiting() const { return first_ != nullptr; }

private:
    [[nodiscard]] bool has_room(const TopicStream& stream, const PeerReader& reader);
    void queue_waiting(TopicStream& stream);

    std::optional<protocol::BulkWindow> window_;
    std::uint64_t live_backlog_in_ = 0;  ///< the last packet after which a live reader had more
    PeerReader* first_ = nullptr;
    PeerReader* last_ = nullptr;
};

}  // namespace bowline::dataplane::topics
