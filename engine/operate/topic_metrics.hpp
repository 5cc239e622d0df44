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
    /// The sum of a counter of each topic. It never falls, because Prometheus would take that for a restart, and count
    /// the rest again. So it remembers every name whose counter has been above 0, as the topic manager does.
    class RunningSum {
    public:
        /// Takes the present counters by name, and returns the sum. One that has fallen has begun anew.
        std::uint64_t update(const std::map<std::string, std::uint64_t>& counters);

    private:
        std::map<std::string, std::uint64_t> last_;
        std::uint64_t sum_ = 0;
    };

    [[nodiscard]] bool is_listed(const std::string& topic) const;
    void update_limits(const TopicsReport& report, SeriesLimit::Time now);
    void add_overall_node(std::vector<prometheus::MetricFamily>& families, const TopicsReport& report,
                          std::uint64_t omitted_series);
    void add_overall_subscribers(std::vector<prometheus::MetricFamily>& families, const TopicsReport& report);
    void add_overall_journal(std::vector<prometheus::MetricFamily>& families, const TopicsReport& report);

    std::vector<std::string> patterns_;
    SeriesLimit published_{kPublishedMax};
    SeriesLimit subscribers_{kSubscribersMax};
    SeriesLimit feeds_{kFeedsMax};
    RunningSum sent_;
    RunningSum back_pressured_;
    RunningSum missed_;
    RunningSum written_bytes_;
    RunningSum skipped_;
    RunningSum read_errors_;
    bool has_had_journal_ = false;
    /// For every peer that has been a subscriber: the topics that it read when it was last seen, and that are still
    /// waiting for it.
    std::map<std::string, std::vector<std::string>> topics_read_;
};

}  // namespace bowline::engine
