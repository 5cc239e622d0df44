#include "engine/journal/disk_schedule.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "os/wall_clock.hpp"

namespace bowline::engine {

std::uint64_t journal_time_ns() { return static_cast<std::uint64_t>(std::max<std::int64_t>(os::unix_time_ns(), 0)); }

/// The logs that are not urgent are all written before any is synced, so that the disk works on them together.
DiskSchedule::Pass DiskSchedule::run() {
    if (runner_ == nullptr) {
        runner_ = journal_.disk().make_task_runner();
    }
    has_written_ = false;
    tend();
    write_and_sync_urgent();
    const protocol::Time now = clock_.now();
    Pass pass{.deadline = tend_at_};
    journal_.for_each_busy_appender([&](Appender& appender, topics::JournalLink& link) {
        const bool writes = !appender.is_urgent() && has_work(appender, link, now);
        if (writes) {
            appender.write(now, journal_time_ns());
            note_written(appender);
        }
        pass.awaits_round = pass.awaits_round || appender.awaits_round();
        pass.deadline = earlier(pass.deadline, appender.deadline());
        if (writes) {
            serve_urgent();
        }
    });
    if (has_written_) {
        on_news_();
        sync_others();
    }
    journal_.close_ended(journal_time_ns(), [this] {
        on_news_();
        serve_urgent();
    });
    if (journal_.run_jobs(*runner_)) {
        on_news_();
    }
    pass.has_written = has_written_;
    const bool has_more_to_roll = !has_written_ && !journal_.has_jobs() && roll_early();
    pass.has_more = has_more_to_roll || has_more_to_tend_ || journal_.retention().has_more();
    return pass;
}

bool DiskSchedule::has_work(const Appender& appender, topics::JournalLink& link, protocol::Time now) {
    auto& since_ns = link.write_figures.unsynced_since_ns;
    if (since_ns == 0 || (link.state == topics::JournalLink::State::writing && link.written == link.synced)) {
        since_ns.store(os::steady_time_ns(), std::memory_order_relaxed);
    }
    return appender.has_work(now);
}

void DiskSchedule::note_written(const Appender& appender) {
    has_more_to_tend_ = has_more_to_tend_ || appender.has_more_to_tend();
    may_roll_early_ = may_roll_early_ || appender.should_roll_early(false);
    has_written_ = true;
}

bool DiskSchedule::sync(Appender& appender, topics::JournalLink& link) {
    const protocol::Time before = clock_.now();
    if (!appender.sync_if_due()) {
        return false;
    }
    on_news_();
    link.write_figures.last_sync_ns = (clock_.now() - before).ns();
    link.write_figures.sync_ns += link.write_figures.last_sync_ns;
    return true;
}

/// The write is a part of the task, because one that begins a segment syncs four times.
void DiskSchedule::write_and_sync_urgent() {
    const protocol::Time now = clock_.now();
    urgent_.clear();
    journal_.for_each_busy_appender([&](Appender& appender, topics::JournalLink& link) {
        if (appender.is_urgent() && has_work(appender, link, now)) {
            urgent_.emplace_back(&appender, &link);
        }
    });
    runner_->run(urgent_.size(), [this, now](std::size_t index) {
        const auto [appender, link] = urgent_[index];
        appender->write(now, journal_time_ns());
        on_news_();
        sync(*appender, *link);
    });
    for (const auto& [appender, link] : urgent_) {
        note_written(*appender);
    }
}

void DiskSchedule::sync_others() {
    for (const bool is_for_awaited : {true, false}) {
        journal_.for_each_busy_appender([&](Appender& appender, topics::JournalLink& link) {
            if ((!is_for_awaited || appender.is_awaited()) && sync(appender, link)) {
                serve_urgent();
            }
        });
    }
}

void DiskSchedule::serve_urgent() {
    constexpr protocol::Duration kLookEvery = protocol::Duration::us(200);
    const protocol::Time began = clock_.now();
    if (began < urgent_at_) {
        return;
    }
    write_and_sync_urgent();
    if (const bool has_closed = journal_.close_ended_replicas(); journal_.run_jobs(*runner_) || has_closed) {
        on_news_();
    }
    // The other work keeps a third of the time, however many topics are urgent.
    const protocol::Time now = clock_.now();
    urgent_at_ = now + std::max(kLookEvery, (now - began) / 2);
}

void DiskSchedule::tend() {
    constexpr protocol::Duration kTendEvery = protocol::Duration::s(1);
    const protocol::Time now = clock_.now();
    const bool is_due = tend_at_ <= now;
    tend_at_ = is_due ? now + kTendEvery : tend_at_;
    if (is_due || journal_.retention().has_more()) {
        // It keeps up with the topics that end, however long the passes are.
        const protocol::Time until = now + (journal_.retention().has_more() ? now - tended_at_ : protocol::Duration());
        do {
            journal_.retention().apply();
            serve_urgent();
        } while (journal_.retention().has_more() && clock_.now() < earlier(until, now + kTendEvery / 10));
    }
    if (std::exchange(has_more_to_tend_, false) || is_due) {
        journal_.for_each_appender([&](Appender& appender, topics::JournalLink& /*link*/) {
            if (is_due || appender.has_more_to_tend()) {
                appender.tend(journal_time_ns());
                has_more_to_tend_ = has_more_to_tend_ || appender.has_more_to_tend();
                serve_urgent();
            }
        });
        may_roll_early_ = true;  // retention may have sealed a segment
        on_news_();
    }
    tended_at_ = clock_.now();
}

bool DiskSchedule::roll_early() {
    // So many tasks run at once. A node with more logs may have many idle ones, which should cost it nothing.
    constexpr std::size_t kLogsMax = 16;
    const std::size_t published = journal_.published();
    const bool has_new_log = std::exchange(published_, published) != published;
    if ((!std::exchange(may_roll_early_, false) && !has_new_log) || !journal_.has_awaited_logs()) {
        return false;
    }
    const bool also_if_sealed = journal_.awaited_logs() <= kLogsMax;
    urgent_.clear();
    journal_.for_each_appender([&](Appender& appender, topics::JournalLink& link) {
        if (!appender.should_roll_early(also_if_sealed)) {
            return;
        }
        if (urgent_.size() < kLogsMax) {
            urgent_.emplace_back(&appender, &link);
        } else {
            may_roll_early_ = true;
        }
    });
    runner_->run(urgent_.size(), [this](std::size_t index) { urgent_[index].first->roll_early(journal_time_ns()); });
    for (const auto& [appender, link] : urgent_) {
        has_more_to_tend_ = has_more_to_tend_ || appender->has_more_to_tend();
    }
    if (!urgent_.empty()) {
        on_news_();
    }
    return may_roll_early_;
}

}  // namespace bowline::engine
