#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bowline/topic_list.hpp"

namespace bowline::tools {

/// What `bowline topics` prints for one list of topics. Pure; any thread.
class TopicListReport {
public:
    /// Rates are measured since `earlier`. `nodes` must outlive this.
    TopicListReport(const std::vector<ListedNode>& earlier, const std::vector<ListedNode>& nodes);

    /// A table of the topics, and optionally one of their subscribers. Empty without topics.
    [[nodiscard]] std::string text(bool with_subscribers) const;
    /// One line, without the newline.
    [[nodiscard]] std::string json() const;
    /// A sentence for each reason why topics may be missing, with the names of the nodes. Empty if none can be.
    [[nodiscard]] std::vector<std::string> problems() const;

private:
    struct Row {
        const ListedNode* node;
        const ListedTopic* topic;
        std::optional<double> rate;  ///< messages per second
    };

    /// A line of the table of topics. It stands for one row, or for those of all replicas of a topic.
    struct Line {
        const Row* shown;  ///< the leader's, or else that of the replica that is furthest
        std::vector<const Row*> rows;
    };

    [[nodiscard]] std::vector<Line> lines() const;
    [[nodiscard]] std::string subscribers_table() const;

    const std::vector<ListedNode>& nodes_;
    std::vector<Row> rows_;  ///< by topic, then by publisher
};

}  // namespace bowline::tools
