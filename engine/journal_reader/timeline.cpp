// JournalTimeline: journal::Timeline on real files.
#include "journal/timeline.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <new>
#include <utility>

#include "bowline/journal.hpp"
#include "engine/errors.hpp"
#include "engine/journal_reader/logs.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "journal/posix_disk.hpp"
#include "os/memory_limit.hpp"

namespace bowline {

struct detail::TimelineState : journal::Timeline {
    explicit TimelineState(Timeline timeline) : Timeline(std::move(timeline)) {}
};

JournalTimeline::JournalTimeline(std::unique_ptr<detail::TimelineState> state) : state_(std::move(state)) {}
JournalTimeline::JournalTimeline(JournalTimeline&& other) noexcept = default;
JournalTimeline& JournalTimeline::operator=(JournalTimeline&& other) noexcept = default;
JournalTimeline::~JournalTimeline() = default;

Result<JournalTimeline> JournalTimeline::open(const JournalLog& log) try {
    BOWLINE_TRY(engine::journal_reader::check_path(log.path));
    journal::PosixDisk real_disk;
    journal::Disk& disk = engine::callers_disk(real_disk);
    journal::Outcome<journal::Timeline> timeline = journal::Timeline::of_log(disk, log.path);
    if (!timeline) {
        return engine::system_error(timeline.fault().message);
    }
    return JournalTimeline(std::make_unique<detail::TimelineState>(*std::move(timeline)));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

Result<JournalTimeline> JournalTimeline::for_merged_logs() try {
    journal::PosixDisk real_disk;
    journal::Disk& disk = engine::callers_disk(real_disk);
    return JournalTimeline(std::make_unique<detail::TimelineState>(journal::Timeline::of_merged_logs(disk)));
} catch (const std::bad_alloc&) {
    return os::no_memory();
}

std::chrono::system_clock::time_point JournalTimeline::time_of(const JournalEntry& message) {
    const auto ns = static_cast<std::uint64_t>(std::max<std::int64_t>(message.time.time_since_epoch().count(), 0));
    return state_ != nullptr ? engine::journal_reader::time_of(state_->time_of(message.number, ns)) : message.time;
}

}  // namespace bowline
