#pragma once

#include <cstddef>
#include <vector>

#include "protocol/check.hpp"
#include "topics/common/context.hpp"
#include "topics/subscribe/selector.hpp"

namespace bowline::topics {

/// Turns frames of records into items, and keeps the bytes of those that lie in no packet or log.
class Intake {
public:
    Intake(TopicContext& node, Selector& selector) : node_(node), selector_(selector) {}

    /// A `records` or `part` frame, whose bytes last until release(). False if it is malformed.
    bool take(Feed& feed, const Frame& frame);
    /// The record lasts until release().
    const std::byte* keep(Feed::Bytes record);
    void add_conflated(Time now) { needs_release_ = selector_.add_conflated(now) || needs_release_; }
    [[nodiscard]] bool needs_release() const { return needs_release_; }
    /// No item is left.
    void release() {
        if (needs_release_) [[unlikely]] {
            release_rest();
        }
    }
    void check_invariants() const { BOWLINE_CHECK(needs_release_ || assembled_.empty()); }

private:
    void release_rest();

    TopicContext& node_;
    Selector& selector_;
    std::pmr::vector<Feed::Bytes> assembled_{node_.memory};
    bool needs_release_ = false;
};

}  // namespace bowline::topics
