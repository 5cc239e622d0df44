#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/poll/frame_router.hpp"
#include "topics/poll/kept_packets.hpp"

namespace bowline::topics {

/// What one refill reads: enough to amortize it, and little enough to stay in the cache.
inline constexpr std::size_t kRefillItems = 256;
/// A peer that asks and takes no answers is not listened to. One that is only slow never has this many waiting.
inline constexpr std::size_t kBacklogMax = 16 * protocol::topics::kTopicsMax;

/// Reads what the workers have received, and what the node has sent to itself, and hands the frames to the router. A
/// frame that needs the figures' lock, or exceeds the poll's budget, waits for a later poll.
class MailboxReader {
public:
    MailboxReader(TopicContext& node, dataplane::topics::SharedState& shared_state, Publishing& publishing,
                  Subscribing& subscribing, FrameRouter& router);

    /// Takes note of the peers for which a worker has rung.
    void answer_bells();
    [[nodiscard]] bool has_callers() const { return !shared_state_.callers.empty(); }
    /// Needs has_callers().
    void read(Time now);
    /// Returns whether it has read a packet. For a poll that reads more than once.
    bool read_again(Time now);
    void skim();
    /// For a node with replicas or submitters, while items wait: reads what replication needs (R52).
    void read_past_items(Time now);
    void read_own(Time now);
    /// See TopicManager::release_peer(), which also waits for the items. It needs the figures' lock.
    bool release_peer(PeerIndex peer);
    /// Whether items may point into packets.
    [[nodiscard]] bool has_borrowed() const { return borrowed_ != nullptr; }
    /// Gives those packets back to the workers.
    void release();

    /// The positions of the first packets in the peer's mailbox and multicast queue that have not been read whole.
    [[nodiscard]] std::uint64_t stream_read(PeerIndex peer) const { return inputs_[peer].read; }
    [[nodiscard]] std::uint64_t multicast_read(PeerIndex peer) const { return inputs_[peer].multicast_read; }
    [[nodiscard]] bool is_up(PeerIndex peer) const { return peer == node_.self() || inputs_[peer].is_up; }
    /// Frames. Any thread.
    [[nodiscard]] std::uint64_t malformed() const { return malformed_; }
    void check_invariants() const;

private:
    enum class Outcome : std::uint8_t {
        taken,
        malformed,
        deferred,  ///< to a later poll
        blocked,   ///< until the application has read its items
    };
    struct PeerInput {
        dataplane::topics::Mailbox* mailbox = nullptr;
        const Source* source = nullptr;
        PeerInput* next_borrowed = nullptr;
        KeptPackets* kept = nullptr;       ///< its unread packets come before `read`
        std::uint64_t read = 0;            ///< a position in its mailbox's ring
        std::uint64_t skimmed = 0;         ///< another, before which progress has been taken
        std::uint64_t searched = 0;        ///< another, before which no frame is of replication
        std::uint64_t multicast_read = 0;  ///< a position in its multicast queue
        std::uint64_t incarnation = 0;
        std::uint32_t read_bytes = 0;  ///< of the packet at `read`, if a poll has stopped inside it
        std::uint32_t state = 0;       ///< the word of the mailbox's state that the node follows
        std::uint32_t generation = 0;  ///< likewise
        PeerIndex peer = 0;
        bool is_up = false;
        bool has_short_cuts = false;  ///< see WorkerConfig
        bool is_borrowed = false;
        bool is_lent = false;     ///< items may point into its mailbox
        bool replicates = false;  ///< it has sent a frame of replication
        bool needs_care = true;   ///< there may be more to do for it than to read its stream
    };

    /// For frames from peers. Most polls do not need it.
    [[nodiscard]] WorkBudget& budget() {
        if (!std::exchange(has_budget_, true)) {
            budget_.refill(now_);
        }
        return budget_;
    }
    void borrow(PeerInput& input) {
        input.is_lent = true;
        list_for_release(input);
    }
    void list_for_release(PeerInput& input) {
        if (!input.is_borrowed) {
            input.is_borrowed = true;
            input.next_borrowed = std::exchange(borrowed_, &input);
        }
    }
    void skim_mailbox(PeerIndex peer);
    void read_backlogs();
    bool read_mailbox(PeerInput& input, std::size_t packets);
    bool read_lone_frame(const PeerInput& input, std::span<const std::byte> frames);
    /// The sum of the positions of all peers that are borrowed.
    [[nodiscard]] std::uint64_t sum_of_borrowed() const;
    bool route_frames(PeerInput& input, std::span<const std::byte> frames);
    bool read_multicast(PeerIndex peer, std::size_t packets, std::uint64_t stream_read, std::uint64_t& end);
    /// Returns false if a frame has to wait for a later poll. If the stream `has_ended`, an offer that would have
    /// to is dropped, unless it is needed to report the end of its topic.
    bool read_kept(PeerInput& input, std::size_t packets, bool has_ended = false);
    void release_kept(PeerInput& input);
    void follow_state(Time now, PeerIndex peer, dataplane::topics::Mailbox::State state);
    Outcome dispatch(PeerInput& input, const Frame& frame);
    /// Nothing if the frame has to wait for a later poll. Otherwise whether it was well-formed.
    std::optional<bool> try_dispatch_other(PeerInput& input, const Frame& frame);

    // In mailbox_reader_ahead.cpp.
    void read_ahead();
    /// Returns whether anything is left.
    bool read_ahead(PeerInput& input);
    bool may_follow(PeerInput& input, dataplane::topics::Mailbox::State state);
    /// `frames`: the rest of the packet at `input.read`.
    Outcome take_ahead(PeerInput& input, std::span<const std::byte> frames);
    [[nodiscard]] bool may_overtake(const PeerInput& input, const Frame& frame) const;
    /// Whether all that has come from the peer before its next packet has been read, and there is room for events.
    [[nodiscard]] bool is_in_turn(const PeerInput& input) const;
    [[nodiscard]] bool has_room_for_events() const;
    KeptPackets& kept_of(PeerInput& input);
    /// Gives the packets before `input.read` back to the worker.
    void release_ahead(PeerInput& input);
    static void search_for_replication(PeerInput& input);

    PeerInput* borrowed_ = nullptr;  ///< a list of those into whose rings items point
    Time now_;                       ///< of the last read()
    bool has_budget_ = false;        ///< it has been refilled for that
    TopicContext& node_;
    dataplane::topics::SharedState& shared_state_;
    Publishing& publishing_;
    Subscribing& subscribing_;
    FrameRouter& router_;
    std::vector<PeerInput> inputs_;
    std::pmr::map<PeerIndex, KeptPackets> kept_{node_.memory};
    std::size_t kept_bytes_ = 0;      ///< of all
    std::size_t items_of_ended_ = 0;  ///< made by may_follow(), and still waiting
    Time read_past_at_;               ///< by read_past_items()
    Time refilled_at_;                ///< by read_backlogs()
    bool has_left_packets_ = false;   ///< at that time
    std::atomic<std::uint64_t> malformed_{0};
    WorkBudget budget_;
    WorkBudget own_budget_;  ///< for frames from the node itself
};

/// While the node keeps up, a caller's only news is one packet. The first caller with more ends this loop.
inline void MailboxReader::read(Time now) {
    now_ = now;
    has_budget_ = false;
    do {
        PeerInput& input = inputs_[shared_state_.callers.front()->peer];
        const dataplane::topics::Mailbox* const mailbox = input.mailbox;
        if (input.needs_care || node_.outbox.has_backlog() || !mailbox->has_state(input.state) ||
            mailbox->published() != input.read + 1) [[unlikely]] {
            return read_backlogs();
        }
        const dataplane::topics::Mailbox::Received packet = mailbox->received(input.read);
        if (packet.generation != input.generation) [[unlikely]] {
            return read_backlogs();
        }
        const bool is_lone = read_lone_frame(input, packet.frames);
        if (!is_lone && !route_frames(input, packet.frames)) {
            return read_backlogs();
        }
        ++input.read;
        borrow(input);
        if (!is_lone && input.needs_care) [[unlikely]] {
            return read_backlogs();
        }
        shared_state_.callers.pop();
    } while (!shared_state_.callers.empty() && node_.items.size() < kRefillItems);
}

/// The shortcut for route_frames(), if the packet has only the next message of a feed. Otherwise it does nothing, and
/// returns false.
inline bool MailboxReader::read_lone_frame(const PeerInput& input, std::span<const std::byte> frames) {
    const std::optional<Frame> frame = protocol::topics::take_frame(frames);
    if (!frame || frame->kind != FrameKind::records || !input.has_short_cuts ||
        (!frames.empty() && !protocol::mutated("short_frame_drops_rest"))) {
        return false;
    }
    Feed* const feed = input.source->feed_of(frame->topic);
    if (feed == nullptr || feed->state() != Feed::State::open || feed->log.is_shared() ||
        !feed->expects(RecordsFrame::decode(*frame).number) ||
        !protocol::topics::is_one_record(frame->bytes, feed->is_replicated) ||
        node_.items.size() == node_.items.capacity()) [[unlikely]] {
        return false;
    }
    feed->add_run(frame->bytes.data(), {frame->bytes.size(), 1}, node_.items);
    return true;
}

}  // namespace bowline::topics
