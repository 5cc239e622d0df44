#include "journal/timeline.hpp"

#include <algorithm>

#include "journal/clock_steps.hpp"
#include "journal/head_file.hpp"
#include "journal/log_view.hpp"

namespace bowline::journal {

Timeline Timeline::of_merged_logs(Disk& disk) {
    const std::optional<ClockReading> now = disk.read_clocks();
    return Timeline(now ? now->wall_ns : UINT64_MAX);
}

Outcome<Timeline> Timeline::of_log(Disk& disk, const std::string& path) {
    const auto head = HeadFile(disk, path).load();
    BOWLINE_TRY(head);
    return of_head(*head, of_merged_logs(disk).now_ns_);
}

Timeline Timeline::of_head(const Head& head, std::uint64_t now_ns) {
    Timeline timeline(now_ns);
    timeline.steps_ = head.clock_steps;
    for (ClockStep& step : timeline.steps_) {
        step.number = std::min(step.number, replaced_from(head, step.segment - 1));
    }
    return timeline;
}

std::uint64_t Timeline::time_of(std::uint64_t number, std::uint64_t timestamp_ns) {
    if (!timestamp_ns_) {
        begin(number, timestamp_ns);
    }
    for (; next_step_ < steps_.size() && steps_[next_step_].number <= number; ++next_step_) {
        cross(steps_[next_step_]);
    }
    advance_to(timestamp_ns);
    return time_ns_;
}

void Timeline::begin(std::uint64_t number, std::uint64_t timestamp_ns) {
    std::erase_if(steps_, [&](const ClockStep& step) { return step.number <= number; });
    timestamp_ns_ = time_ns_ = timestamp_ns;
    if (steps_.empty()) {
        return;
    }
    // If the log began under a wrong clock, its start moves to the corrected time.
    const ClockStep& step = steps_.front();
    const bool is_undone = steps_.size() > 1 && steps_[1].to_ns < step.to_ns;
    const bool was_wrong = step.to_ns > step.from_ns ? !is_undone : timestamp_ns > now_ns_;
    if (was_wrong && step.to_ns <= now_ns_) {
        time_ns_ = step.to_ns - std::min(step.to_ns, distance_ns(step.from_ns, timestamp_ns));
    }
}

// No writer sees a step forward that happens between two processes. Such a step looks like a long pause.
void Timeline::advance_to(std::uint64_t timestamp_ns) {
    const std::uint64_t before_ns = *timestamp_ns_;
    if (timestamp_ns <= before_ns) {
        return;
    }
    timestamp_ns_ = timestamp_ns;
    std::uint64_t time_ns = time_ns_ + (timestamp_ns - before_ns);
    if (timestamp_ns >= time_ns_) {
        time_ns = std::min(time_ns, timestamp_ns);  // the pause is long enough to undo an earlier step back
    }
    if (next_step_ < steps_.size()) {
        const ClockStep& step = steps_[next_step_];
        const std::uint64_t rest_ns = distance_ns(step.from_ns, timestamp_ns);
        if (timestamp_ns > step.to_ns && time_ns_ + rest_ns <= step.to_ns) {
            time_ns = std::min(time_ns, step.to_ns - rest_ns);  // the next step goes back into this pause
        }
    }
    if (before_ns > now_ns_ || !is_in_future(std::min(time_ns, timestamp_ns), now_ns_)) {
        time_ns_ = time_ns;
    }
}

void Timeline::cross(const ClockStep& step) {
    advance_to(step.from_ns);
    if (step.to_ns > time_ns_ && step.to_ns - time_ns_ < distance_ns(step.from_ns, time_ns_) &&
        (step.to_ns < step.from_ns || step.from_ns < time_ns_)) {
        time_ns_ = step.to_ns;  // this step undoes an earlier one, and the difference is a real pause
    }
    timestamp_ns_ = step.to_ns;
}

}  // namespace bowline::journal
