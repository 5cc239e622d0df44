#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/common/work_budget.hpp"
#include "topics/poll/frame_router.hpp"

namespace bowline::topics {

/// What one refill reads: enough to amortize it, and little enough to stay in the cache.
inline constexpr std::size_t kRefillItems = 256;

/// Reads what the workers have received, and what the node has sent to itself, and hands the frames to the router. A
/// frame that needs the figures' lock, or exceeds the poll's budget, waits for a later poll.
class MailboxReader {
public:
    MailboxReader(TopicContext& node, dataplane::topics::SharedState& shared_state, Publishing& publishing,
                  Subscribing& subscribing, FrameRouter& router);

    /// Takes note of the peers for which a worker has rung.
    void answer_bells();
    /// The same, but reads a lone frame of records at once.
    void read_or_list_callers();
    [[nodiscard]] bool has_callers() const { return !ready_peers_.empty(); }
    void read(Time now);
    /// Returns whether it has read a packet. For a poll that reads more than once.
    bool read_again(Time now);
    void skim();
    void read_own(Time now);
    /// Whether items may point into packets.
    [[nodiscard]] bool has_borrowed() const { return !borrowed_.empty(); }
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
    struct PeerInput {
        /// `generation`: the one that the node follows.
        [[nodiscard]] bool differs_from(dataplane::topics::Mailbox::State state, std::uint32_t generation) const {
            return state.generation != generation || state.is_up != is_up || state.has_stopped != has_stopped;
        }

        std::uint64_t read = 0;            ///< a position in its mailbox's ring
        std::uint64_t skimmed = 0;         ///< another, before which progress has been taken
        std::uint64_t multicast_read = 0;  ///< a position in its multicast queue
        std::uint64_t incarnation = 0;
        std::uint32_t read_bytes = 0;  ///< of the packet at `read`, if a poll has stopped inside it
        bool is_up = false;
        bool has_stopped = false;
        bool is_listed = false;
    };

    void list(PeerIndex peer);
    bool read_lone_frame(PeerIndex peer);
    void skim_mailbox(PeerIndex peer);
    bool read_mailbox(Time now, PeerIndex peer, std::size_t packets);
    bool read_packet(Time now, PeerIndex peer, std::span<const std::byte> content);
    bool read_multicast(PeerIndex peer, std::size_t packets, std::uint64_t& end);
    void follow_state(Time now, PeerIndex peer, dataplane::topics::Mailbox::State state);
    /// Nothing if the frame has to wait for a later poll. Otherwise whether it was well-formed.
    std::optional<bool> try_dispatch(Time now, PeerIndex peer, Frame frame);

    std::pmr::vector<PeerIndex> ready_peers_;  ///< their mailboxes may have news
    std::pmr::vector<PeerIndex> borrowed_;     ///< items point into their rings
    TopicContext& node_;
    dataplane::topics::SharedState& shared_state_;
    Publishing& publishing_;
    Subscribing& subscribing_;
    FrameRouter& router_;
    std::vector<PeerInput> inputs_;
    std::atomic<std::uint64_t> malformed_{0};
    WorkBudget budget_;      ///< for frames from peers
    WorkBudget own_budget_;  ///< for frames from the node itself
};

}  // namespace bowline::topics
