#include "bench/tick_to_trade/trader.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "bench/tick_to_trade/feed.hpp"
#include "bench/tick_to_trade/order_book.hpp"
#include "bench/tick_to_trade/trader_config.hpp"
#include "bowline/journal.hpp"
#include "bowline/topic.hpp"

namespace bowline::bench {

namespace {

class Trader {
public:
    Trader(Engine& engine, const TradingPlan& plan, bool (*is_stopped)())
        : engine_(engine), exchange_(engine.peers().at(0)), plan_(plan), is_stopped_(is_stopped), book_(plan.setup) {}

    Result<TraderReport> run(const std::function<void(const TradeTurn&)>& more) {
        if (const Result<Subscription> feeds = engine_.subscribe(kFeedTopics, {.from = From::first}); !feeds) {
            return feeds.error();
        }
        if (ask(plan_) && report_.exchange.failure().empty() && more) {
            more([this](const TradingTurn& turn) { return this->ask(turn); });
        }
        if (fault_ != nullptr) {
            return Error{Error::Kind::system, fault_};
        }
        if (skipped_ > in_gaps_) {
            return Error{Error::Kind::system, "ticks were missing, and no gap was reported for them"};
        }
        report_.feeds = latest_.size() - static_cast<std::size_t>(std::ranges::count(latest_, 0U));
        return report_;
    }

    void on_message(const Message& message) {
        const std::optional<Tick> tick = read_tick(message.bytes());
        if (!tick) [[unlikely]] {
            return on_other(message);
        }
        if (!tick->wants_order) {
            book_.update();
        } else if (tick->feed == kTradedFeed) {
            write_order(order_.data(), *tick);
            if (!exchange_.send(order_)) {
                fault_ = "the engine has refused an order: check the link";
            }
            ++report_.orders;
        }
        const std::uint64_t before = std::exchange(latest_[tick->feed], tick->number);
        if (tick->number <= before) {
            fault_ = "a tick was delivered twice, or out of order";
        }
        skipped_ += before == 0 ? 0 : tick->number - before - 1;
        report_.timestamps += plan_.setup == TradingSetup::desk && message.arrival_time() ? 1U : 0U;
        ++report_.delivered;
    }

    void on_event(const Event& event) {
        if (event.kind == Event::Kind::ingest_gap) {
            in_gaps_ += event.last - event.first + 1;
        }
    }

private:
    template <typename Record>
    Result<ExchangeReport> ask(const Record& record) {
        has_report_ = false;
        poll_until([&] { return exchange_.status().up && exchange_.send(std::as_bytes(std::span(&record, 1))); });
        poll_until([this] { return has_report_; });
        while (fault_ == nullptr && engine_.poll(*this) != 0) {  // the report may have overtaken other feeds
        }
        return fault_ == nullptr ? Result<ExchangeReport>(report_.exchange) : Error{Error::Kind::system, fault_};
    }

    void on_other(const Message& message) {
        if (const auto report = read_tagged<ExchangeReport>(message.bytes())) {
            report_.exchange = *report;
            has_report_ = true;
        } else if (!message.topic().empty()) {
            fault_ = "a tick was delivered with other bytes than were sent";
        }
    }

    /// Looks at the clock only rarely, so that the loop is as tight as a user's.
    template <typename IsDone>
    void poll_until(const IsDone& is_done) {
        constexpr int kPolls = 1024;
        // Longer than the exchange waits, whose report says more.
        const std::chrono::nanoseconds patience(plan_.first_wait_ns + plan_.wait_ns);
        for (auto heard_at = std::chrono::steady_clock::now(); fault_ == nullptr && !is_done();) {
            const std::uint64_t before = report_.delivered;
            for (int i = 0; i < kPolls; ++i) {
                engine_.poll(*this);
            }
            const auto now = std::chrono::steady_clock::now();
            heard_at = report_.delivered != before ? now : heard_at;
            if (is_stopped_()) {
                fault_ = "interrupted before the end of the measurement";
            } else if (now - heard_at > patience) {
                fault_ = "the other end does not answer: check that it runs, and the link";
            }
        }
    }

    Engine& engine_;
    Peer exchange_;
    TradingPlan plan_;
    bool (*is_stopped_)();
    OrderBook book_;
    std::array<std::byte, kOrderBytes> order_{};
    std::array<std::uint64_t, kDeskFeeds> latest_{};  // each feed's number; 0: none yet
    std::uint64_t skipped_ = 0;
    std::uint64_t in_gaps_ = 0;
    TraderReport report_;
    bool has_report_ = false;
    const char* fault_ = nullptr;
};

std::uint64_t datagrams_received(const Engine& engine) {
    const std::vector<Counter> counters = engine.counters();
    const auto found = std::ranges::find(counters, "ingest_packets", &Counter::name);
    return found != counters.end() ? found->value : 0;
}

std::uint64_t messages_stored(const std::string& journal) {
    const Result<std::vector<JournalLog>> logs = list_journal(journal);
    return logs && !logs->empty() ? logs->front().newest : 0;
}

}  // namespace

Result<TraderReport> run_trader(Engine& engine, const Config& config, const TradingPlan& plan, bool (*is_stopped)(),
                                const std::function<void(const TradeTurn&)>& more) {
    Result<TraderReport> report = Trader(engine, plan, is_stopped).run(more);
    if (!report) {
        return report;
    }
    report->received = datagrams_received(engine);
    report->vlan = config.vlan;
    report->has_permissions = !engine.publish(kForbiddenTopic);
    engine.stop([](const Message& /*message*/) {}, std::chrono::nanoseconds(plan.wait_ns));
    report->journaled = config.journal.empty() ? 0 : messages_stored(config.journal);
    return report;
}

}  // namespace bowline::bench
