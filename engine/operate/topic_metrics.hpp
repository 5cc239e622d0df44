#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>

#include "engine/observe/topics_report.hpp"
#include "engine/operate/series_limit.hpp"

namespace bowline::engine {

/// The metrics of topics, subscribers, feeds and journals. The series with the label `topic` are limited in number.
/// The series `bowline_overall_…` are sums and maxima over all topics, including those beyond the limits.
///
/// Thread: one at a time.
class TopicMetrics {
public:
    static constexpr std::size_t kPublishedMax = 100;    ///< topics, with their journals
    static constexpr std::size_t kSubscribersMax = 500;  ///< pairs of one of those topics and a subscriber
    static constexpr std::size_t kFeedsMax = 200;        ///< pairs of a received topic and its publisher

    /// Topics that match one of the valid `patterns` always have their series, and do not count towards the limits.
    explicit TopicMetrics(std::vector<std::string> patterns) : patterns_(std::move(patterns)) {}

    /// Appends the families of one scrape.
    void add_to(std::vector<prometheus::MetricFamily>& families, const TopicsReport& report, SeriesLimit::Time now);

private:
    [[nodiscard]] bool is_listed(const std::string& topic) const;
    void update_limits(const TopicsReport& report, SeriesLimit::Time now);
    std::uint64_t count_missed(const TopicsReport& report);

    std::vector<std::string> patterns_;
    SeriesLimit published_{kPublishedMax};
    SeriesLimit subscribers_{kSubscribersMax};
    SeriesLimit feeds_{kFeedsMax};
    /// For each feed that has had a gap. A cancelled feed stays, because Prometheus would take a smaller sum for a
    /// restart, and count the rest again. The topic manager limits the number of feeds over the engine's life.
    std::map<std::string, std::uint64_t> missed_;
};

}  // namespace bowline::engine
