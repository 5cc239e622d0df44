#include "journal/waiting_logs.hpp"

#include <cstddef>

#include "journal/paths.hpp"

namespace bowline::journal {

std::vector<std::string> WaitingLogs::take_namesakes(std::string_view name) {
    const std::string_view stem = without_id(name);
    std::vector<std::string> names;
    for (auto next = logs_.lower_bound(stem); next != logs_.end() && next->first.starts_with(stem);) {
        if (const auto log = next++; without_id(log->first) == stem) {
            names.push_back(std::move(logs_.extract(log).key()));
        }
    }
    return names;
}

void WaitingLogs::make_all_due() {
    for (auto& [name, until_ns] : logs_) {
        until_ns = 0;
    }
}

std::optional<std::string> WaitingLogs::next_due(std::uint64_t now_ns, const TimeSlice& slice) {
    constexpr std::size_t kBetweenClockReadings = 1024;
    std::size_t seen = 0;
    for (auto next = logs_.upper_bound(last_seen_); next != logs_.end(); ++next) {
        const bool is_due = next->second <= now_ns;
        if (is_due || (++seen % kBetweenClockReadings == 0 && slice.is_over())) {
            last_seen_ = next->first;
            return is_due ? std::optional(last_seen_) : std::nullopt;
        }
    }
    last_seen_.clear();
    return std::nullopt;
}

}  // namespace bowline::journal
