#include "engine/topics/page_thread.hpp"

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <utility>

#include "os/memory_limit.hpp"
#include "os/prefault.hpp"

namespace bowline::engine {

using protocol::Duration;

namespace {

constexpr Duration kFirstCallPause = Duration::us(50);
/// While a log grows. Each wake-up takes CPU time that a polling thread may have wanted, so this is no shorter.
constexpr Duration kBusyPause = Duration::ms(10);
constexpr Duration kQuietPause = Duration::ms(100);
constexpr Duration kIdlePause = Duration::s(10);
constexpr unsigned kQuietAfterSteps = 20;

/// The least that is touched ahead of a writer. A few logs can take 10 MB/s after a quiet pause, and a thousand idle
/// ones stay small.
std::size_t lead_bytes_for(std::size_t logs) {
    return std::clamp<std::size_t>((std::size_t{4} << 20U) / (logs + 1), 8U << 10U, 1U << 20U);
}

}  // namespace

bool PageThread::start() try {
    if (!task_.is_running()) {
        task_.start([this] {
            task_.alarm().arm();
            return Task::Pause{step()};
        });
    }
    return true;
} catch (const std::runtime_error&) {
    return false;
}

void PageThread::end() {
    task_.end();
    borrowed_.end();
    logs_.clear();
}

void PageThread::follow(const dataplane::topics::LogView& log, std::shared_ptr<const void> memory) {
    if (prefaults_ || task_.is_simulated() || !start()) {  // a page fault takes no simulated time
        return;
    }
    LogPages pages(log, os::PageAccess::write);
    pages.keep_ahead(lead_bytes_for(log_count_++));
    os::try_allocating([&] {
        const std::lock_guard lock(mutex_);
        added_.push_back({pages, std::move(memory), true});
    });
    task_.alarm().ring();
}

void PageThread::on_mapped(const topics::SharedLog& shared) {
    LogPages pages(shared.log, os::PageAccess::read);
    // The pages that the publisher has not used yet count against this process's limit.
    os::PrefaultScope scope(prefaults_);
    const bool touches_all = prefaults_ && scope.has_room_for(shared.log.shape().bytes());
    if (touches_all) {
        const auto* const start = static_cast<const std::byte*>(static_cast<const void*>(&shared.log.header()));
        os::PrefaultScope::touch({start, shared.log.shape().bytes()}, os::PageAccess::read);
    }
    pages.keep_ahead(touches_all ? shared.log.shape().history_bytes : lead_bytes_for(log_count_));
    logs_.push_back({pages, shared.keep, false});
    ++log_count_;
}

Duration PageThread::step() {
    {
        const std::lock_guard lock(mutex_);
        quiet_steps_ = added_.empty() ? quiet_steps_ : 0;
        std::ranges::move(added_, std::back_inserter(logs_));
        added_.clear();
    }
    const BorrowedLogs::Progress calls = borrowed_.serve([this](const auto& shared) { on_mapped(shared); });
    const std::size_t lead_bytes = lead_bytes_for(log_count_);
    bool has_grown = calls.has_worked;
    log_count_ -= std::erase_if(logs_, [&](Followed& log) {
        has_grown = log.pages.keep_ahead(lead_bytes) || has_grown;
        // The last reference is dropped here, because unmapping takes long.
        return log.mapping.use_count() == 1 || (log.is_own && log.pages.is_complete());
    });
    quiet_steps_ = has_grown ? 0 : quiet_steps_ + 1;
    call_pause_ = calls.has_worked ? kFirstCallPause : std::clamp(call_pause_ * 2, kFirstCallPause, kBusyPause);
    // Without wake-ups, the owner's next request usually follows an answer closely.
    if (calls.is_waiting || prefaults_) {
        return call_pause_;
    }
    return logs_.empty() ? kIdlePause : quiet_steps_ < kQuietAfterSteps ? kBusyPause : kQuietPause;
}

}  // namespace bowline::engine
