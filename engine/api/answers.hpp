#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <span>
#include <vector>

#include "bowline/engine.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {
class Poller;
}

namespace bowline::detail {

/// The replies that Request::answer() has kept because their peers had no room.
///
/// Thread: any that polls, each for its own peers. One table serves them all, so answers follow their peer into a peer
/// group and back. Its lock is taken only while answers are kept.
class Answers {
public:
    static constexpr std::size_t kBytesMost = std::size_t{64} << 20U;  ///< for each peer

    /// Sends the pieces as one message, or keeps them.
    SendResult send(PeerState& peer, std::span<const Piece> pieces);
    /// Before a poll: sends what has room. Returns whether any answer is left for that poller.
    bool feed(const engine::Poller& poller) { return are_kept() && feed_queues(poller); }
    /// Whether a stop has none to wait for.
    [[nodiscard]] bool drained();
    /// The engine sends nothing more.
    void end();

    [[nodiscard]] bool are_kept_for(PeerState& peer) { return are_kept() && has_queue(peer); }
    [[nodiscard]] bool are_kept() const { return are_kept_.load(std::memory_order_relaxed); }

private:
    struct Answer {
        /// What it counts against kBytesMost.
        [[nodiscard]] std::size_t cost() const { return sizeof(Answer) + bytes.size(); }

        std::vector<std::byte> bytes;
        protocol::Time made;
    };
    /// The answers for one peer; never empty.
    struct AnswerQueue {
        std::uint64_t incarnation = 0;  ///< of the process that has asked
        protocol::Time down_since = protocol::Time::never();
        std::size_t bytes = 0;
        std::deque<Answer> answers;
    };

    bool has_queue(PeerState& peer);
    SendStatus keep(PeerState& peer, std::span<const Piece> pieces);
    bool feed_queues(const engine::Poller& poller);
    /// Returns whether answers remain in the queue.
    static bool feed_queue(PeerState& peer, AnswerQueue& queue);

    std::atomic<bool> are_kept_{false};
    std::mutex mutex_;
    std::map<PeerState*, AnswerQueue> queues_;
};

}  // namespace bowline::detail
