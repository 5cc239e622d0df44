// How a Writer follows a system clock that has been set.
#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "journal/clock_monitor.hpp"
#include "journal/clock_steps.hpp"
#include "journal/fault.hpp"
#include "journal/writer.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {

Outcome<void> Writer::follow_clock_of_queue() {
    const auto batch = std::ranges::find_if(queue_, [](const Queued& queued) { return !queued.records.empty(); });
    if (batch == queue_.end() || distance_ns(batch->time_ns, written_.time_ns) <= kClockToleranceNs) {
        return {};
    }
    return follow_clock(batch->time_ns, folder_.clock().check());
}

Outcome<void> Writer::follow_clock(std::uint64_t time_ns, const ClockMonitor::Status& clock) {
    const std::int64_t jump_ns = clock.jumped_ns - jumped_ns_;
    const auto size_ns = static_cast<std::uint64_t>(std::abs(jump_ns));
    // The caller may have read `time_ns` before the step. Then the step belongs before a later batch.
    const bool is_measured = size_ns > kClockToleranceNs && distance_ns(time_ns, clock.wall_ns) < size_ns / 2;
    const bool is_set_back = is_in_future(written_.time_ns, time_ns);
    if ((!is_measured && !is_set_back) || protocol::mutated("r22_future_time_sticks")) {
        return {};
    }
    if (is_set_back) {
        folder_.clock().report_future(path(), written_.time_ns - time_ns);
    }
    // Readers search a segment by bisection, so the times within one segment must not decrease.
    BOWLINE_TRY(seal(written_.offset));
    add_clock_step(head_, time_ns, is_measured ? jump_ns : 0);
    jumped_ns_ += is_measured ? jump_ns : 0;
    written_.time_ns = synced_.time_ns = time_ns;
    return store_head();
}

}  // namespace bowline::journal
