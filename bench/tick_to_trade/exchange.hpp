#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <span>
#include <vector>

#include "bench/tick_to_trade/feed.hpp"
#include "bench/tick_to_trade/plan.hpp"
#include "dataplane/histogram.hpp"
#include "os/cycle_clock.hpp"

namespace bowline::bench {

/// Sends one tick at a time, and times its order. This one loop measures both the raw device and Bowline.
///
/// `Sender` is like FeedSender. `poll(on_order)` passes on the bytes of each order that has come, and returns false to
/// interrupt the run.
template <typename Sender, typename Poll>
class Exchange {
public:
    Exchange(const TradingPlan& plan, Sender& sender, Poll poll) : plan_(plan), sender_(sender), poll_(poll) {}

    /// The whole plan.
    ExchangeReport run() {
        warm_up();
        run({.time_ns = std::max<std::int64_t>(plan_.time_ns, 1)});
        return take_report();
    }

    /// Goes twice round the device's rings, since the first use of each buffer is a page fault, and starts all feeds.
    void warm_up() {
        trade();  // may have to wait for a switch to learn the group
        const std::uint64_t latest = after(std::min(plan_.time_ns, kWarmUpNsMax / 10) * 10);
        while (is_running() && report_.orders < kWarmUpOrders && clock_.ticks() < latest) {
            trade();
        }
        while (is_running() && is_desk() && other_ticks_ < kOtherFeeds) {
            trade();
        }
    }

    void run(const TradingTurn& turn) {
        trade_for(turn.lead_ns);
        is_timed_ = true;
        trade_for(turn.time_ns);
        is_timed_ = false;
    }

    /// Without times.
    [[nodiscard]] const ExchangeReport& counts() const { return report_; }

    /// The counts since the start, and the times since the last call.
    ExchangeReport take_report() {
        ExchangeReport report = report_;
        report.timed = times_.count();
        report.p50_ns = times_.percentile(50);
        report.p90_ns = times_.percentile(90);
        report.p99_ns = times_.percentile(99);
        report.p999_ns = times_.percentile(99.9);
        report.max_ns = times_.max();
        times_ = {};
        return report;
    }

private:
    using End = ExchangeReport::End;

    static constexpr std::uint64_t kOtherFeeds = kDeskFeeds - 1;
    static constexpr std::uint64_t kWarmUpOrders = 4096;
    static constexpr std::int64_t kWarmUpNsMax = 1'000'000'000;
    static constexpr std::int64_t kLostAfterNs = 50'000'000;
    static constexpr std::int64_t kOtherTickEveryNs = 100'000;
    static constexpr int kTicksPerRareOrder = 1000;
    // The mean lengths of pauses.
    static constexpr std::int64_t kAfterOrderNs = 10'000;
    static constexpr std::int64_t kBetweenTicksNs = 3'000;
    static constexpr std::int64_t kSilenceNs = 1'000'000;

    [[nodiscard]] bool is_running() const { return report_.end == End::finished; }
    [[nodiscard]] bool is_desk() const { return plan_.setup == TradingSetup::desk; }
    [[nodiscard]] std::uint64_t after(std::int64_t ns) const {
        return clock_.ticks() + clock_.to_ticks(static_cast<double>(std::max<std::int64_t>(ns, 0)));
    }

    /// At least one tick, unless `ns` is 0.
    void trade_for(std::int64_t ns) {
        const std::uint64_t end = after(ns);
        for (bool goes_on = ns > 0; goes_on && is_running(); goes_on = clock_.ticks() < end) {
            trade();
        }
    }

    /// Returns when the latest tick has its order. Like a real exchange, it follows a lost tick with the next one.
    void trade() {
        give_up_at_ = after(report_.orders == 0 ? plan_.first_wait_ns : plan_.wait_ns);
        if (is_timed_) {
            delay_order();
        }
        sent_at_.clear();
        do {
            const Tick tick{kTradedFeed, latest_ + 1};
            sent_at_.push_back(send(tick, FeedLine::a));
            latest_ = tick.number;
            ++report_.ticks;
            // Ever longer, so that the orders of a very slow trader catch up.
            const std::uint64_t lost_at = after(kLostAfterNs * std::ssize(sent_at_));
            while (is_running() && answered_ != tick.number && poll_once() < lost_at) {
            }
            if (is_desk()) {
                send(tick, FeedLine::b);
            }
        } while (is_running() && answered_ != latest_);
        pause(kAfterOrderNs);
    }

    /// What comes before a tick that wants an order. The warm-up and the lead of a turn do without, to be short.
    void delay_order() {
        if (plan_.setup == TradingSetup::after_silence) {
            pause(kSilenceNs);
        }
        for (int i = 1; plan_.setup == TradingSetup::rare_orders && i < kTicksPerRareOrder && is_running(); ++i) {
            send({.number = latest_ + 1, .wants_order = false}, FeedLine::a);
            answered_ = ++latest_;
            pause(kBetweenTicksNs);
        }
    }

    /// Its length is uneven, so that a tick meets the trader at any point of a poll.
    void pause(std::int64_t mean_ns) {
        const std::uint64_t end = after(std::uniform_int_distribution(mean_ns / 2, mean_ns * 3 / 2)(random_));
        do {
            if (is_desk() && clock_.ticks() >= other_tick_at_) {
                send_other_tick();
            }
        } while (is_running() && poll_once() < end);
    }

    void send_other_tick() {
        const Tick tick{static_cast<std::uint8_t>(1 + other_ticks_ % kOtherFeeds), 1 + other_ticks_ / kOtherFeeds};
        other_tick_at_ = after(kOtherTickEveryNs);
        ++other_ticks_;
        send(tick, FeedLine::a);
        send(tick, FeedLine::b);
    }

    std::uint64_t send(Tick tick, FeedLine line) {
        for (; is_running(); poll_once()) {
            if (const std::uint64_t sent_at = sender_.try_send(tick, line, clock_); sent_at != 0) {
                ++report_.datagrams;
                return sent_at;
            }
        }
        return 0;
    }

    /// Returns the time. Out of line, so that a pause keeps warm the code that waits for an order.
    [[gnu::noinline]] std::uint64_t poll_once() {
        const bool goes_on = poll_([this](std::span<const std::byte> order) { this->on_order(read_order(order)); });
        const std::uint64_t now = clock_.ticks();
        if (!goes_on) {
            report_.end = End::interrupted;
        } else if (now > give_up_at_ && is_running()) {
            report_.end = report_.orders == 0 ? End::no_first_order : End::orders_ceased;
        }
        return now;
    }

    void on_order(std::uint64_t number) {
        const std::uint64_t now = clock_.ticks_after_reading();
        if (number <= answered_ || number > latest_) {
            report_.end = End::wrong_order;
            return;
        }
        if (is_timed_) {
            const std::uint64_t sent_at = sent_at_[sent_at_.size() - 1 - (latest_ - number)];
            times_.record(clock_.to_ns(os::CycleClock::elapsed(sent_at, now)));
        }
        answered_ = number;
        ++report_.orders;
    }

    TradingPlan plan_;
    Sender& sender_;
    Poll poll_;
    os::CycleClock clock_ = os::CycleClock::calibrate();
    ExchangeReport report_;
    dataplane::Histogram<10> times_;
    std::vector<std::uint64_t> sent_at_;  ///< of the ticks of this trade()
    std::uint64_t latest_ = 0;            ///< the number of the traded feed's latest tick
    std::uint64_t answered_ = 0;          ///< and of the latest that has its order, or wants none
    std::uint64_t give_up_at_ = 0;
    std::uint64_t other_ticks_ = 0;
    std::uint64_t other_tick_at_ = 0;
    std::minstd_rand random_;  ///< with its default seed, so that all contestants get the same pauses
    bool is_timed_ = false;
};

}  // namespace bowline::bench
