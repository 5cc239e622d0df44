#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "topics/common/context.hpp"
#include "topics/publish/key_sets.hpp"
#include "topics/publish/topic_table.hpp"

namespace bowline::topics {

/// Gives topics that are in use the newest earlier message of each key (R31, R48). It reads a topic's journal a little
/// in each poll, as a subscriber's replay would, into a private table of keys. At the end, it copies the keys that are
/// left. So a key that the journal retires later never takes the slot of a live one.
class Restorations {
public:
    Restorations(TopicContext& node, TopicTable& table, KeySets& key_sets);
    ~Restorations();
    Restorations(const Restorations&) = delete;
    Restorations& operator=(const Restorations&) = delete;

    /// Reads from `oldest` up to the topic's first number. The messages before that count as missing.
    void begin(Topic& topic, std::uint64_t oldest);
    /// The key has had a newer message, although it has no slot. `topic` may be a stage.
    void leave_out(const Topic& topic, std::uint64_t key);
    /// Call after the Closer.
    void serve();

private:
    class Job;

    void finish(Topic& topic, const Job& job);

    TopicContext& node_;
    TopicTable& table_;
    KeySets& key_sets_;
    std::map<TopicId, std::unique_ptr<Job>> jobs_;
    TopicId turn_ = 0;  ///< the next poll begins with this job or a later one
};

}  // namespace bowline::topics
