#pragma once

#include <cstdint>
#include <utility>

#include "topics/subscribe/feed/part.hpp"

namespace bowline::topics {

/// Which end filters a feed by its subscription's key set, and whether that set's initial values are owed (R30).
class FeedFilter : FeedPart {
public:
    enum class State : std::uint8_t {
        local,      ///< only this node filters
        uploading,  ///< the feed's open waits until the publisher has the key set
        remote,     ///< its last open has named that set
        updating,   ///< the same, and its next open waits for an upload
    };

    explicit FeedFilter(bool wants_all_values) : wants_all_values_(wants_all_values) {}

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool is_remote() const { return state_ == State::remote || state_ == State::updating; }
    [[nodiscard]] bool awaits_upload() const { return state_ == State::uploading || state_ == State::updating; }
    /// Whether its next start asks for the initial values of the whole set.
    [[nodiscard]] bool wants_all_values() const { return wants_all_values_; }

    void on_upload_pending() { state_ = is_remote() ? State::updating : State::uploading; }
    void on_uploaded() { state_ = is_remote() ? State::remote : State::local; }
    /// An open names the key set.
    void on_named() { state_ = awaits_upload() ? State::updating : State::remote; }
    /// The open is over, or the next one does not name the key set.
    void on_open_void() { state_ = State::local; }
    /// Returns whether to ask for the initial values of the whole set.
    [[nodiscard]] bool on_started() { return std::exchange(wants_all_values_, false); }
    /// The application has had those values from a feed that was freed.
    void on_resumed() { wants_all_values_ = false; }
    /// The topic has ended before some keys got their values.
    void on_values_missed() { wants_all_values_ = true; }

private:
    State state_ = State::local;
    bool wants_all_values_;
};

}  // namespace bowline::topics
