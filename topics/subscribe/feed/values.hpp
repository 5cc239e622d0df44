#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <span>
#include <vector>

#include "protocol/check.hpp"
#include "topics/subscribe/feed/part.hpp"
#include "topics/subscribe/selection.hpp"

namespace bowline::topics {

/// The initial values of a feed whose end the application has yet to be told (R30).
class FeedValues : FeedPart {
public:
    /// A feed that wants the latest of all keys has to ask the publisher where those end.
    enum class State : std::uint8_t {
        settled,  ///< it has the answer, or needs none
        unasked,
        asked,
    };

    explicit FeedValues(std::pmr::memory_resource* memory) : due_(memory) {}

    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool lacks_end() const { return state_ != State::settled; }
    [[nodiscard]] bool has_asked_with(std::uint64_t token) const { return state_ == State::asked && token == token_; }
    /// The requests that the publisher has answered, oldest first.
    [[nodiscard]] std::span<const ValuesDue> due() const { return due_; }
    [[nodiscard]] bool is_complete() const { return !lacks_end() && due_.empty(); }
    /// The end of the snapshot with which it last started; 0: none.
    [[nodiscard]] std::uint64_t snapshot_end() const { return snapshot_end_; }

    /// Forgets what was owed to an earlier subscription.
    void begin(bool wants_end) {
        due_.clear();
        state_ = wants_end ? State::unasked : State::settled;
    }
    /// No subscription wants the events any more.
    void on_unwanted() { begin(false); }
    void on_started(std::uint64_t snapshot_end) {
        snapshot_end_ = snapshot_end;
        on_request_void();
        for (ValuesDue& due : due_) {  // their numbers are of the log before this one
            due = {.version = due.version, .is_uncertain = true};
        }
    }
    void on_asked(std::uint64_t token) {
        BOWLINE_CHECK(state_ == State::unasked);
        state_ = State::asked;
        token_ = token;
    }
    /// The open that the request belongs to is over.
    void on_request_void() { state_ = lacks_end() ? State::unasked : State::settled; }
    /// The answer has come, or the application does not want it.
    void on_settled() { state_ = State::settled; }
    /// No answer can come, so the application will be told that values may be missing.
    void give_up() {
        if (lacks_end()) {
            state_ = State::settled;
            due_.push_back({.is_uncertain = true});
        }
    }
    /// Messages from that number on have been left out, and may have been initial values.
    void on_skipped(std::uint64_t first) {
        for (ValuesDue& due : due_) {
            due.is_uncertain = due.is_uncertain || first < due.end;
        }
        if (state_ == State::asked) {
            give_up();
        }
    }
    void add_due(const ValuesDue& due) { due_.push_back(due); }
    /// The application gets the events for the first `count` of due().
    void on_told(std::ptrdiff_t count) { due_.erase(due_.begin(), due_.begin() + count); }

private:
    std::pmr::vector<ValuesDue> due_;
    State state_ = State::settled;
    std::uint64_t token_ = 0;  ///< of the request, while it is `asked`
    std::uint64_t snapshot_end_ = 0;
};

}  // namespace bowline::topics
