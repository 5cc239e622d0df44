#pragma once

#include <chrono>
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

/// The metrics of topics, subscribers, feeds, journals, ingests and tables. Those with the label `topic` are limited.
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
    /// the rest again. So it remembers the names that have gone last, whose counters go on if they return.
    class RunningSum {
    public:
        /// Takes the present counters by name, and returns the sum. One that has fallen has begun anew.
        std::uint64_t update(const std::map<std::string, std::uint64_t>& counters);

    private:
        static constexpr std::size_t kGoneMax = 1024;
        struct Last {
            std::uint64_t value = 0;
            std::uint64_t update = 0;
        };

        std::map<std::string, Last> last_;
        std::uint64_t updates_ = 0;
        std::uint64_t sum_ = 0;
    };

    /// A peer that has lately been a subscriber.
    struct Reader {
        SeriesLimit::Time seen;
        std::vector<std::string> topics;  ///< that it read then, and that are still waiting for it
    };
    static constexpr std::chrono::minutes kReaderKept{20};

    [[nodiscard]] bool is_listed(const std::string& topic) const;
    void update_limits(const TopicsReport& report, SeriesLimit::Time now);
    void add_overall_node(std::vector<prometheus::MetricFamily>& families, const TopicsReport& report,
                          std::uint64_t omitted_series);
    void add_overall_subscribers(std::vector<prometheus::MetricFamily>& families, const TopicsReport& report,
                                 SeriesLimit::Time now);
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
    std::map<std::string, Reader> readers_;
};

}  // namespace bowline::engine
