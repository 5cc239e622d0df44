#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::topics {

/// Tells readers which of a node's topics to look at, so that idle ones cost them nothing. A topic is *active* from a
/// message until it has been quiet for a while. Readers poll the active ones, and hear here when another becomes so.
/// All zeros to begin with. The publishing thread writes; any thread or process reads.
struct Board {
    static constexpr std::size_t kPlaces = protocol::topics::kTopicsMax;

    void announce(protocol::topics::TopicId topic) {
        const std::uint64_t place = count.load(std::memory_order_relaxed);
        topics[place % kPlaces].store(topic, std::memory_order_release);
        count.store(place + 1, std::memory_order_release);
    }

    std::atomic<std::uint64_t> count;
    std::array<std::atomic<protocol::topics::TopicId>, kPlaces> topics;
};

/// One reader's place on a Board.
class BoardWatch {
public:
    BoardWatch() = default;
    explicit BoardWatch(const Board& board) : board_(&board), seen_(board.count.load(std::memory_order_acquire)) {}

    [[nodiscard]] bool has_news() const { return board_->count.load(std::memory_order_acquire) != seen_; }
    /// Calls `look(topic)` for each that has become active, or for all if there were too many.
    template <typename Look>
    void take_news(Look&& look) {
        const std::uint64_t count = board_->count.load(std::memory_order_acquire);
        if (count == seen_) [[likely]] {
            return;
        }
        for (std::uint64_t place = seen_; place != count && count - seen_ < Board::kPlaces; ++place) {
            const std::size_t topic = board_->topics[place % Board::kPlaces].load(std::memory_order_acquire);
            look(static_cast<protocol::topics::TopicId>(topic % Board::kPlaces));
        }
        if (board_->count.load(std::memory_order_acquire) - seen_ >= Board::kPlaces) {
            for (protocol::topics::TopicId topic = 0; topic < Board::kPlaces; ++topic) {
                look(topic);
            }
        }
        seen_ = count;
    }

private:
    const Board* board_ = nullptr;
    std::uint64_t seen_ = 0;
};

}  // namespace bowline::dataplane::topics
