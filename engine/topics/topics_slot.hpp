#pragma once

#include <atomic>
#include <memory>

#include "engine/topics/topic_counters.hpp"

namespace bowline::engine {

struct Topics;

/// Where an engine keeps its Topics, which exist from its first publish() or subscribe().
class TopicsSlot {
public:
    TopicsSlot();
    ~TopicsSlot();
    TopicsSlot(const TopicsSlot&) = delete;
    TopicsSlot& operator=(const TopicsSlot&) = delete;

    /// Any thread. nullptr while there are none.
    [[nodiscard]] Topics* get() const { return topics_.load(std::memory_order_acquire); }
    /// The owner, once.
    void fill(std::unique_ptr<Topics> topics);
    /// Any thread; takes no lock.
    [[nodiscard]] TopicCounters counters() const;

private:
    std::atomic<Topics*> topics_{nullptr};
    std::unique_ptr<Topics> owned_;
};

}  // namespace bowline::engine
