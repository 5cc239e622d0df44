#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/time.hpp"
#include "topics/replicas/submit/terms.hpp"

namespace bowline::topics::replicas {

/// The latest ranges of messages that a submitter has reported, and does not send again.
class Reports {
public:
    struct Report {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
        bool is_dropped = false;  ///< they are certain not to be in the topic
    };
    /// More than one poll adds.
    static constexpr std::size_t kKept = 2 * kSkippedRangesMax;

    /// How many there have ever been.
    [[nodiscard]] std::uint64_t count() const { return count_; }
    /// How many messages have ever been dropped. Any thread.
    [[nodiscard]] std::uint64_t dropped() const { return dropped_; }
    /// Also true for every number up to the end of a report that is no longer kept.
    [[nodiscard]] bool may_include(std::uint64_t number) const {
        const auto later = covered_.upper_bound(number);
        return number <= forgotten_ || (later != covered_.begin() && number <= std::prev(later)->second);
    }
    /// Visits those that `seen` has not counted yet, oldest first, and counts them.
    template <typename Visit>
    void visit_new(std::uint64_t& seen, const Visit& visit) const {
        for (seen = std::max<std::uint64_t>(seen, count_ - kept_.size()); seen != count_; ++seen) {
            visit(kept_[seen % kKept]);
        }
    }

    void add(Report report) {
        if (kept_.size() == kKept) {
            forgotten_ = std::max(forgotten_, kept_[count_ % kKept].last);
            kept_[count_ % kKept] = report;
        } else {
            kept_.push_back(report);
        }
        cover(report.first, report.last);
        ++count_;
        dropped_ += report.is_dropped ? report.last - report.first + 1 : 0;
    }
    /// True at most once a second. With a wrong clock, every message would otherwise cause a line in the log.
    [[nodiscard]] bool may_warn(protocol::Time now) {
        const bool may = next_warning_ <= now;
        next_warning_ = may ? now + protocol::Duration::ms(1000) : next_warning_;
        return may;
    }
    void check_invariants() const {
        BOWLINE_CHECK(kept_.size() == std::min<std::uint64_t>(count_, kKept) && covered_.size() <= kept_.size());
    }

private:
    void cover(std::uint64_t first, std::uint64_t last) {
        for (auto later = covered_.upper_bound(last); later != covered_.begin() && std::prev(later)->second >= first;
             covered_.erase(std::prev(later))) {
            first = std::min(first, std::prev(later)->first);
            last = std::max(last, std::prev(later)->second);
        }
        covered_.emplace(first, last);
        while (!covered_.empty() && covered_.begin()->second <= forgotten_) {
            covered_.erase(covered_.begin());
        }
    }

    std::vector<Report> kept_;
    std::uint64_t count_ = 0;
    std::uint64_t forgotten_ = 0;
    std::map<std::uint64_t, std::uint64_t> covered_;  ///< the first and last numbers of the kept ones, without overlaps
    std::atomic<std::uint64_t> dropped_{0};
    protocol::Time next_warning_;
};

}  // namespace bowline::topics::replicas
