// The classes of matching_engine.cpp. Its main() calls their step() in a loop, and matching_engine_test.cpp lets a
// simulated world call it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "bowline/bowline.hpp"

namespace matching {

using namespace std::chrono_literals;
using Kind = bowline::Event::Kind;

/// The two engines are called `primary` and `standby`. Any other node is a gateway.
inline bowline::Config config_of(const std::string& name, const std::string& device) {
    return {.name = name,
            .device = device,
            .journal = name == "primary" || name == "standby" ? name + ".journal" : "",
            .journal_retain_bytes = std::int64_t{256} << 20U,
            .replicas = {"orders=primary,standby", "reports=primary,standby"},
            .replica_groups = {"exchange=orders,reports"},
            .journal_retain_since_snapshot = {"orders"}};
}

template <typename T>
T or_throw(bowline::Result<T> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    return *std::move(result);
}

/// Milliseconds since 1970.
using Time = std::uint64_t;

inline Time time_of(std::chrono::system_clock::time_point point) {
    return static_cast<Time>(point.time_since_epoch() / 1ms);
}

/// A gateway submits the first three fields as text, such as `buy 30 99`. With `buy 30 99 for 500`, the order is valid
/// for 500 ms from when the leader put it in order.
struct Order {
    std::string side;
    std::int64_t quantity = 0;
    std::int64_t price = 0;
    std::string gateway;
    std::uint64_t number = 0;  ///< the gateway's own
    Time end = 0;              ///< of its validity; 0: none
};

/// Matches by price, and then by time. It reads no clock, so its state and its reports depend only on the orders.
class Book {
public:
    explicit Book(const std::string& saved) {
        std::istringstream lines(saved);
        for (std::string line; std::getline(lines, line);) {
            std::istringstream in(line);
            if (Order it; in >> it.side >> it.quantity >> it.price >> it.gateway >> it.number) {
                in >> it.end;
                rest(it);
            } else {
                std::istringstream(line) >> time_;
            }
        }
    }

    [[nodiscard]] std::string save() const {
        std::ostringstream out;
        for (const Side* const side : {&bids_, &asks_}) {
            for (const auto& [key, level] : *side) {
                for (const Order& it : level) {
                    out << it.side << ' ' << it.quantity << ' ' << it.price << ' ' << it.gateway << ' ' << it.number
                        << (it.end != 0 ? ' ' + std::to_string(it.end) : "") << '\n';
                }
            }
        }
        out << time_ << '\n';
        return out.str();
    }

    /// Calls `report(order, text)` for both orders of each trade, and last for the new order.
    template <typename Report>
    void match(Order order, const Report& report) {
        Side& other = order.side == "buy" ? asks_ : bids_;
        while (order.quantity != 0 && !other.empty() && other.begin()->first <= -key_of(order)) {
            std::deque<Order>& level = other.begin()->second;
            const std::int64_t quantity = std::min(order.quantity, level.front().quantity);
            const std::string fill =
                "filled " + std::to_string(quantity) + " at " + std::to_string(level.front().price);
            report(level.front(), fill);
            report(order, fill);
            order.quantity -= quantity;
            level.front().quantity -= quantity;
            if (level.front().quantity == 0) {
                remove(level.begin());
            }
        }
        report(order, "accepted, " + std::to_string(order.quantity) + " left");
        if (order.quantity != 0) {
            // The timer never fires again for a time that has passed, even if the leader's clock is behind.
            order.end = order.end != 0 ? std::max(order.end, time_ + 1) : 0;
            rest(order);
        }
    }

    /// Removes and reports the orders whose validity has ended by `time`.
    template <typename Report>
    void advance(Time time, const Report& report) {
        time_ = std::max(time_, time);
        while (!ends_.empty() && next_end() <= time_) {
            const auto [end, key] = *ends_.begin();
            const auto order = std::ranges::find(side_of(key).at(key), end, &Order::end);
            report(*order, "ended, " + std::to_string(order->quantity) + " left");
            remove(order);
        }
    }
    /// 0 if no order has an end.
    [[nodiscard]] Time next_end() const { return ends_.empty() ? 0 : ends_.begin()->first; }

private:
    /// The key is the price of an ask, or the negative price of a bid. So the best level comes first.
    using Side = std::map<std::int64_t, std::deque<Order>>;

    static std::int64_t key_of(const Order& order) { return order.side == "buy" ? -order.price : order.price; }
    Side& side_of(std::int64_t key) { return key < 0 ? bids_ : asks_; }
    void rest(const Order& order) {
        const std::int64_t key = key_of(order);
        side_of(key)[key].push_back(order);
        if (order.end != 0) {
            ends_.emplace(order.end, key);
        }
    }
    void remove(const std::deque<Order>::iterator& order) {
        const std::int64_t key = key_of(*order);
        if (order->end != 0) {
            ends_.erase(ends_.find({order->end, key}));
        }
        std::deque<Order>& level = side_of(key).at(key);
        level.erase(order);
        if (level.empty()) {
            side_of(key).erase(key);
        }
    }

    Side bids_;
    Side asks_;
    std::multiset<std::pair<Time, std::int64_t>> ends_;  ///< each with the key of its order's level
    Time time_ = 0;                                      ///< of the timer's last message
};

/// Submits a time to `orders` when it has come, so that all engines read it at the same place among the orders.
///
/// The time is both the cause and the text. So the topic takes it once, from whichever engine is first, and takes no
/// earlier time afterwards. None is needed, because a time also stands for all earlier ones.
class Timer {
public:
    explicit Timer(bowline::Publisher orders) : orders_(orders) {}

    /// Returns how long the caller may sleep.
    std::chrono::milliseconds fire_at(Time time) {
        constexpr Time kLongestSleep = 1000;  // the clock may be set meanwhile
        Time sleep = kLongestSleep;
        if (time > covered_) {
            time = std::max(time, unused_);
            if (const Time now = time_of(bowline::system_now()); now < time) {
                sleep = std::min(sleep, time - now);
            } else if (orders_.set_cause(time)) {
                unused_ = time + 1;
                covered_ = orders_.send(std::to_string(time)).accepted() ? time : covered_;
            }
        }
        return std::chrono::milliseconds(sleep);
    }
    /// A forced leader may lack what was sent. Causes never decrease, so a later time then takes its place.
    void on_loss() { covered_ = 0; }

private:
    bowline::Publisher orders_;
    Time covered_ = 0;  ///< the latest time that is in the topic, or on its way there
    Time unused_ = 0;   ///< the lowest cause that it can still use
};

class MatchingEngine {
public:
    MatchingEngine(bowline::Engine& engine, std::ostream& log) : engine_(engine), log_(log) {
        constexpr std::size_t kUncommittedBytes = std::size_t{256} << 10U;
        reports_ = or_throw(
            engine.publish("reports", {.history_bytes = kUncommittedBytes, .submit = true, .service = "matcher"}));
        if (const auto times = engine.publish("orders", {.submit = true, .service = "timer"})) {
            timer_ = Timer(*times);
        } else {
            log_ << "this engine has no timer: " << times.error().message << '\n';
        }
    }

    /// Returns false once it has stopped the engine, on request or after a failure.
    bool step() {
        if (!orders_ && load_book() && finish_order()) {
            orders_ = or_throw(engine_.subscribe("orders", {.positions = {position_}}));
        }
        if (engine_.stop_requested() || !failure_.empty() || !engine_.wait(timer_.fire_at(book_.next_end()))) {
            // A leader hands over, and the last replica waits for subscribers.
            engine_.stop(*this, has_book_ ? 20s : 1s);
            return false;
        }
        engine_.poll(*this);
        return true;
    }
    /// Why it cannot go on, or an empty string.
    [[nodiscard]] const std::string& failure() const { return failure_; }

    void on_message(const bowline::Message& message) {
        constexpr std::uint64_t kSnapshotEvery = 500;
        if (!failure_.empty() || message.topic() != "orders") {
            return;
        }
        if (const auto caused = reports_.set_cause(message.number()); !caused) {
            failure_ = caused.error().message;
            return;
        }
        apply(message);
        position_.epoch = message.epoch();
        position_.next = message.number() + 1;
        is_snapshot_due_ = message.number() % kSnapshotEvery == 0;
        if (!finish_order()) {
            // Unread orders would hold up the commits that make room. So they stay in the topic until step() subscribes
            // again.
            static_cast<void>(std::exchange(orders_, {}).cancel());
            engine_.break_poll();
        }
    }
    void on_event(const bowline::Event& event) {
        if (event.kind == Kind::results_missing) {
            log_ << "causes " << event.first << " to " << event.last << " may lack results in " << event.topic()
                 << '\n';
        } else if (event.kind == Kind::results_differ) {
            log_ << "the engines have different results for cause " << event.first << " in " << event.topic() << '\n';
        } else if (event.kind == Kind::topic_gap) {
            failure_ = "this engine has missed orders; start it again";
        } else if (event.kind == Kind::topic_rewound) {
            failure_ = "a forced leader lacks orders that this engine has matched; start it again";
        } else if (event.kind == Kind::submissions_uncertain && event.topic() == "orders") {
            timer_.on_loss();
        }
    }

private:
    /// Returns false while the newest snapshot has not arrived.
    bool load_book() {
        if (const auto snapshot = has_book_ ? std::nullopt : or_throw(engine_.load_snapshot("orders"))) {
            log_ << "matching from order " << snapshot->position.next << " on\n";
            std::string saved(snapshot->state.size(), ' ');
            std::ranges::copy(snapshot->state, std::as_writable_bytes(std::span(saved)).begin());
            book_ = Book(saved);
            position_ = snapshot->position;
            has_book_ = true;
        }
        return has_book_;
    }

    void apply(const bowline::Message& message) {
        const auto report = [this](const Order& it, const std::string& text) {
            unsent_.emplace_back(bowline::symbol_key(it.gateway), std::to_string(it.number) + ' ' + text);
        };
        Order order{.side = {}, .gateway = std::string(message.submitter()), .number = message.submission_number()};
        std::istringstream in{std::string(message.text())};
        if (Time time = 0; message.submitter() == "service timer" && in >> time) {
            book_.advance(time, report);
        } else if (in >> order.side >> order.quantity >> order.price && order.quantity > 0 && order.price > 0) {
            std::string word;
            if (std::uint32_t validity = 0; in >> word >> validity && word == "for") {
                order.end = time_of(*message.send_time()) + validity;
            }
            book_.match(order, report);
        } else {
            report(order, "refused");
        }
    }

    /// Sends the reports of the last order, and only then saves its snapshot. Returns false if some have to wait.
    bool finish_order() {
        for (; !unsent_.empty(); unsent_.pop_front()) {
            const bowline::SendResult sent = reports_.send_keyed(unsent_.front().first, unsent_.front().second);
            if (!sent.accepted()) {
                if (sent.status != bowline::SendStatus::back_pressured) {
                    failure_ = "cannot send a report: " + reports_.explain(sent.status, unsent_.front().second.size());
                }
                return false;
            }
        }
        if (std::exchange(is_snapshot_due_, false)) {
            const std::string state = book_.save();
            if (const auto saved = engine_.save_snapshot(position_, std::as_bytes(std::span(state))); !saved) {
                log_ << saved.error().message << '\n';
            }
        }
        return true;
    }

    bowline::Engine& engine_;
    std::ostream& log_;
    bowline::Publisher reports_;
    Timer timer_{bowline::Publisher()};
    Book book_{""};
    bool has_book_ = false;
    bowline::TopicPosition position_;                           ///< after the last order in the book
    bowline::Subscription orders_;                              ///< none while reports wait for room
    std::deque<std::pair<std::uint64_t, std::string>> unsent_;  ///< the message key and text of one order's reports
    bool is_snapshot_due_ = false;
    std::string failure_;
};

/// Sends a random order every millisecond, and prints what becomes of each.
class Gateway {
public:
    Gateway(bowline::Engine& engine, std::ostream& out, std::uint64_t seed)
        : engine_(engine),
          out_(out),
          orders_(or_throw(engine.publish("orders", {.submit = true, .expire_after = 50ms}))),
          random_(seed) {
        or_throw(engine.subscribe("reports", {.keys = {{bowline::symbol_key(engine.view().self)}}}));
    }

    void step() {
        constexpr std::size_t kOpenMax = 100'000;  // it then waits for the engines
        static_cast<void>(engine_.wait_for(1ms));
        engine_.poll(*this);
        if (const auto now = bowline::steady_now();
            is_trading_ && reads_reports_ && now >= due_ && open_.size() < kOpenMax) {
            due_ = now + 1ms;
            send_order();
        }
        out_.flush();
    }
    void stop_trading() { is_trading_ = false; }
    [[nodiscard]] bool has_open_orders() const { return !open_.empty(); }

    void on_message(const bowline::Message& report) {
        if (report.topic() != "reports") {
            return;  // any node can send to this one
        }
        out_ << "report " << report.text() << '\n';
        if (report.text().find("filled") == std::string::npos) {
            open_.erase(std::stoull(std::string(report.text())));
        }
    }
    void on_event(const bowline::Event& event) {
        reads_reports_ = reads_reports_ || event.kind == Kind::topic_started;
        if (event.kind == Kind::submissions_dropped || event.kind == Kind::submissions_uncertain) {
            out_ << (event.kind == Kind::submissions_dropped ? "expired " : "uncertain ") << event.first << ' '
                 << event.last << '\n';
            open_.erase(open_.lower_bound(event.first), open_.upper_bound(event.last));
        } else if (event.kind == Kind::topic_gap) {
            out_ << "missed reports\n";
        } else if (event.kind == Kind::topic_rewound) {
            out_ << "rewound " << event.first << ' ' << event.last << '\n';
        }
    }

private:
    void send_order() {
        std::string order = random_() % 2 == 0 ? "buy " : "sell ";
        order += std::to_string(1 + random_() % 100);
        order += ' ' + std::to_string(95 + random_() % 11);
        order += random_() % 10 == 0 ? " for " + std::to_string(random_() % 2000) : "";
        if (const bowline::SendResult sent = orders_.send(order); sent.accepted()) {
            open_.insert(sent.number);
            out_ << "sent " << sent.number << ' ' << order << " at " << bowline::system_now().time_since_epoch().count()
                 << '\n';
        }
    }

    bowline::Engine& engine_;
    std::ostream& out_;
    bowline::Publisher orders_;
    std::mt19937_64 random_;
    std::set<std::uint64_t> open_;
    std::chrono::steady_clock::time_point due_;
    bool reads_reports_ = false;
    bool is_trading_ = true;
};

}  // namespace matching
