#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/subscribe/feed.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// The subscriptions that leave messages out, and their keys.
class Selections {
public:
    explicit Selections(TopicContext& node) : node_(node) {}

    /// Takes the keys out of `interest`.
    void add(std::uint64_t id, Interest& interest);
    /// Gives the feed its part of the subscription's selection, if that has one.
    void attach(Feed& feed, std::uint64_t subscription);
    /// Takes those parts away again. The feeds of a selection must be removed from all lists before erase().
    void detach(std::uint64_t id);
    void erase(std::uint64_t id);
    [[nodiscard]] bool empty() const { return all_.empty(); }
    /// nullptr unless the subscription selects.
    [[nodiscard]] const Selection* find(std::uint64_t id) const;
    /// Of all subscriptions. Any thread.
    [[nodiscard]] std::size_t key_count() const { return key_count_; }
    /// These two return the keys that have really changed. The subscription has keys.
    KeyList add_keys(std::uint64_t id, std::span<const std::uint64_t> keys);
    KeyList remove_keys(std::uint64_t id, std::span<const std::uint64_t> keys);
    [[nodiscard]] const KeyList& all_keys_of(Selection& selection) const;
    void check_invariants() const;

private:
    [[nodiscard]] std::shared_ptr<std::pmr::vector<std::uint64_t>> make_key_list() const;

    TopicContext& node_;
    std::map<std::uint64_t, Selection> all_;  ///< by subscription
    std::atomic<std::size_t> key_count_{0};
};

}  // namespace bowline::topics
