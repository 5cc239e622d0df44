#pragma once

#include <cstdint>

#include "topics/subscribe/feed/part.hpp"

namespace bowline::topics {

/// A feed's multicast channel.
class FeedChannel : FeedPart {
public:
    enum class State : std::uint8_t {
        none,
        joined,  ///< its groups have been joined
        cast,    ///< the channel also serves it
    };

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool has_joined() const { return state_ != State::none; }
    /// The size of the history in the publisher's log.
    [[nodiscard]] std::uint64_t history_bytes() const { return history_bytes_; }

    void on_joined(std::uint64_t history_bytes) {
        state_ = State::joined;
        history_bytes_ = history_bytes;
    }
    /// With these two the publisher says whether the channel serves the feed.
    void on_cast() { state_ = has_joined() ? State::cast : State::none; }
    void on_uncast() { state_ = has_joined() ? State::joined : State::none; }
    void on_left() { state_ = State::none; }

private:
    State state_ = State::none;
    std::uint64_t history_bytes_ = 0;
};

}  // namespace bowline::topics
