#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bowline/topic.hpp"

namespace bowline::tools {

/// Knows which positions belong to topics that are *gone*: they have ended, or have had no message since their
/// publisher went down. A position file keeps only the latest of those. Single-threaded.
class GoneTopics {
public:
    static constexpr std::size_t kKept = 8192;

    /// Indices of positions.
    struct Choice {
        std::vector<std::size_t> live;
        std::vector<std::size_t> gone;  ///< the oldest first
        bool has_dropped = false;       ///< one that the last choice had
    };

    void add(const TopicPosition& position);
    void on_started(const std::string& publisher, const std::string& topic);
    /// An empty `topic` stands for all. It takes effect with the next choice.
    void on_gone(const std::string& publisher, const std::string& topic) { news_.emplace(publisher, topic); }
    /// `positions` are all that there are, and cover the events so far.
    [[nodiscard]] Choice choose(const std::vector<TopicPosition>& positions);

private:
    using Name = std::pair<std::string, std::string>;  ///< of the publisher and the topic
    struct Entry {
        std::uint64_t serial = 0;
        std::uint64_t next = 0;
    };

    std::map<Name, Entry> gone_;
    std::set<Name> news_;
    std::uint64_t last_serial_ = 0;
    std::uint64_t dropped_to_ = 0;  ///< a serial
};

}  // namespace bowline::tools
