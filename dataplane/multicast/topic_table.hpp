#pragma once

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <new>
#include <type_traits>
#include <utility>

#include "dataplane/large_buffer.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::dataplane::multicast {

/// One item per topic. An item takes no memory until it is made, and never moves. Only the constructor allocates.
template <typename Item>
class TopicTable {
public:
    static_assert(std::is_trivially_destructible_v<Item>);
    using TopicId = protocol::topics::TopicId;

    /// Each item is followed by `extra_bytes` for its own use, a multiple of its alignment.
    explicit TopicTable(std::size_t extra_bytes = 0) : stride_(sizeof(Item) + extra_bytes) {}
    [[nodiscard]] bool has_memory() const { return !memory_.bytes().empty(); }
    /// Returns nullptr if the item has not been made, or if `topic` is out of range.
    [[nodiscard]] Item* find(TopicId topic) const {
        return topic < is_made_.size() && is_made_[topic] ? address_of(topic) : nullptr;
    }
    template <typename... Args>
    Item& find_or_make(TopicId topic, Args&&... args) {
        if (is_made_[topic]) {
            return *address_of(topic);
        }
        is_made_[topic] = true;
        end_ = std::max(end_, static_cast<TopicId>(topic + 1));
        return *new (address_of(topic)) Item(std::forward<Args>(args)...);
    }
    /// The extra bytes of a topic's item, which are 0 at first.
    [[nodiscard]] void* extra_of(TopicId topic) const { return address_of(topic) + 1; }
    template <typename Visit>
    void for_each(Visit&& visit) const {
        for (TopicId topic = 0; topic < end_; ++topic) {
            if (is_made_[topic]) {
                visit(*address_of(topic));
            }
        }
    }

private:
    [[nodiscard]] Item* address_of(TopicId topic) const {
        return static_cast<Item*>(static_cast<void*>(memory_.bytes().data() + topic * stride_));
    }

    const std::size_t stride_;
    const LargeBuffer memory_{protocol::topics::kTopicsMax * stride_};
    std::bitset<protocol::topics::kTopicsMax> is_made_;
    TopicId end_ = 0;  ///< one more than the highest topic that has an item
};

}  // namespace bowline::dataplane::multicast
