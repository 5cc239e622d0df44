#include "journal/clock_monitor.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "journal/clock_steps.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"

namespace bowline::journal {
namespace {

std::string rough_duration(std::uint64_t ns) {
    const std::uint64_t seconds = (ns + 500'000'000) / 1'000'000'000;
    for (const auto& [unit, name] :
         {std::pair(86'400U, "days"), std::pair(3600U, "hours"), std::pair(60U, "minutes")}) {
        if (seconds >= 2 * unit) {
            return fmt::format("{} {}", (seconds + unit / 2) / unit, name);
        }
    }
    return fmt::format("{} s", seconds);
}

}  // namespace

void ClockMonitor::start(std::uint64_t retain_age_ns, std::optional<std::uint64_t> newest_ns, WarningSink warn) {
    const std::lock_guard guard(mutex_);
    warn_ = std::move(warn);
    retain_age_ns_ = retain_age_ns;
    const std::optional<ClockReading> now = disk_.read_clocks();
    if (!now) {
        return;
    }
    offset_ns_ = static_cast<std::int64_t>(now->wall_ns - now->monotonic_ns);
    if (retain_age_ns == 0 || !newest_ns || now->wall_ns <= *newest_ns + kClockToleranceNs ||
        (*newest_ns == 0 && protocol::mutated("r21_unsynced_no_grace"))) {
        return;
    }
    // A long pause and a clock that is ahead look the same.
    const std::uint64_t grace_ns = std::min(retain_age_ns, kStartGraceNs);
    earlier_.push_back({static_cast<std::int64_t>(*newest_ns - now->monotonic_ns), now->monotonic_ns + grace_ns, true});
    started_ = *now;
    warn_if_all_expire(*newest_ns);
}

void ClockMonitor::on_log_opened(std::uint64_t last_ns) {
    const std::lock_guard guard(mutex_);
    newest_opened_ns_ = std::max(newest_opened_ns_, last_ns <= started_.wall_ns ? last_ns : 0);
}

void ClockMonitor::report_newest(std::uint64_t newest_ns) {
    const std::lock_guard guard(mutex_);
    newest_ns = std::max(newest_ns, newest_opened_ns_);
    if (!earlier_.empty() && earlier_.front().is_from_start && newest_ns <= started_.wall_ns) {
        earlier_.front().offset_ns = static_cast<std::int64_t>(newest_ns - started_.monotonic_ns);
    }
    warn_if_all_expire(newest_ns);
}

void ClockMonitor::warn_if_all_expire(std::uint64_t newest_ns) {
    if (newest_ns != 0 && started_.wall_ns > newest_ns + std::max(retain_age_ns_, kStartGraceNs)) {
        warn_(fmt::format(
            "by the system clock, the journal's newest message is {} old, so journal_retain_age may "
            "delete all stored messages in {}; if the clock is wrong, correct it or stop this process",
            rough_duration(started_.wall_ns - newest_ns), rough_duration(std::min(retain_age_ns_, kStartGraceNs))));
    }
}

ClockMonitor::Status ClockMonitor::check() {
    const std::lock_guard guard(mutex_);
    const std::optional<ClockReading> now = disk_.read_clocks();
    if (!now) {
        return {};
    }
    const auto offset_ns = static_cast<std::int64_t>(now->wall_ns - now->monotonic_ns);
    if (offset_ns_ && std::cmp_greater(std::abs(offset_ns - *offset_ns_), kClockToleranceNs)) {
        on_jump(offset_ns - *offset_ns_, now->monotonic_ns);
    }
    offset_ns_ = offset_ns;
    std::erase_if(earlier_, [&](const EarlierSetting& setting) { return setting.until_ns < now->monotonic_ns; });
    Status status = {.wall_ns = now->wall_ns, .jumped_ns = jumped_ns_, .trusted_ns = now->wall_ns};
    for (const EarlierSetting& setting : earlier_) {
        status.trusted_ns =
            std::min(status.trusted_ns, now->monotonic_ns + static_cast<std::uint64_t>(setting.offset_ns));
    }
    return status;
}

void ClockMonitor::on_jump(std::int64_t jump_ns, std::uint64_t monotonic_ns) {
    constexpr std::size_t kSettingsMax = 64;
    warn_(
        fmt::format("the system clock was set {} by {}, and the journal's timestamps follow it; check the clock if "
                    "this was not a correction",
                    jump_ns > 0 ? "forward" : "back", rough_duration(static_cast<std::uint64_t>(std::abs(jump_ns)))));
    if (jump_ns < 0) {
        has_reported_step_back_ = true;
    } else {
        // After the retention age, every message from before the step is old by either setting.
        EarlierSetting setting = {*offset_ns_, monotonic_ns + retain_age_ns_};
        if (earlier_.size() == kSettingsMax) {
            setting.offset_ns = std::min(setting.offset_ns, earlier_.back().offset_ns);
            earlier_.pop_back();
        }
        earlier_.push_back(setting);
    }
    jumped_ns_ += jump_ns;
}

void ClockMonitor::report_future(const std::string& path, std::uint64_t ahead_ns) {
    const std::lock_guard guard(mutex_);
    if (!std::exchange(has_reported_step_back_, true)) {
        warn_(
            fmt::format("the journal's {} has timestamps that are {} ahead of the system clock; new messages get the "
                        "clock's time, so check that the clock is right now",
                        protocol::printable(path), rough_duration(ahead_ns)));
    }
}

}  // namespace bowline::journal
