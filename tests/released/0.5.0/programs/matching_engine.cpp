// A matching engine with a hot standby. In three terminals:
//
//     matching_engine primary
//     matching_engine standby
//     matching_engine trader
//
// Gateways submit to the replicated topic `orders`, and read their execution reports from `reports`. Both engines are
// replicas of the two topics. Both match every order and send every report, and the topic takes each report once. Kill
// either engine: the other goes on, and one that is started again continues from the newest snapshot.
//
// A second argument names another host group, or a configuration file that replaces the settings in main(). A node
// with a journal is an engine, and any other is a gateway.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <deque>
#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <utility>

#include "bowline/bowline.hpp"

namespace {

using namespace std::chrono_literals;
using Kind = bowline::Event::Kind;

constexpr const char* kService = "matcher";

volatile std::sig_atomic_t interrupted = 0;

/// A gateway submits the first three fields as text, such as `buy 30 99`.
struct Order {
    std::string side;
    std::int64_t quantity = 0;
    std::int64_t price = 0;
    std::string gateway;
    std::uint64_t number = 0;  ///< the gateway's own
};

/// Matches by price, and then by time. It reads no clock, so its state and its reports depend only on the orders.
class Book {
public:
    explicit Book(const std::string& saved) {
        std::istringstream in(saved);
        for (Order it; in >> it.side >> it.quantity >> it.price >> it.gateway >> it.number;) {
            rest(it);
        }
    }

    [[nodiscard]] std::string save() const {
        std::ostringstream out;
        for (const Side* const side : {&bids_, &asks_}) {
            for (const auto& [key, level] : *side) {
                for (const Order& it : level) {
                    out << it.side << ' ' << it.quantity << ' ' << it.price << ' ' << it.gateway << ' ' << it.number
                        << '\n';
                }
            }
        }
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
                level.pop_front();
            }
            if (level.empty()) {
                other.erase(other.begin());
            }
        }
        report(order, "accepted, " + std::to_string(order.quantity) + " left");
        if (order.quantity != 0) {
            rest(order);
        }
    }

private:
    /// The key is the price of an ask, or the negative price of a bid. So the best level comes first.
    using Side = std::map<std::int64_t, std::deque<Order>>;

    static std::int64_t key_of(const Order& order) { return order.side == "buy" ? -order.price : order.price; }
    void rest(const Order& order) { (order.side == "buy" ? bids_ : asks_)[key_of(order)].push_back(order); }

    Side bids_;
    Side asks_;
};

class MatchingEngine {
public:
    MatchingEngine(bowline::Engine& engine, bowline::Publisher reports, const std::string& saved)
        : engine_(engine), reports_(reports), book_(saved) {}

    void on_message(const bowline::Message& message) {
        constexpr std::uint64_t kSnapshotEvery = 500;
        if (!failure_.empty() || !reports_.set_cause(message.number())) {
            return;
        }
        Order order{.side = {}, .gateway = std::string(message.submitter()), .number = message.submission_number()};
        std::istringstream in{std::string(message.text())};
        if (in >> order.side >> order.quantity >> order.price && order.quantity > 0 && order.price > 0) {
            book_.match(order, [this](const Order& it, const std::string& text) { report(it, text); });
        } else {
            report(order, "refused");
        }
        if (message.number() % kSnapshotEvery == 0 && failure_.empty()) {
            const std::string state = book_.save();
            const bowline::TopicPosition position{
                .topic = "orders", .epoch = message.epoch(), .next = message.number() + 1};
            if (const auto saved = engine_.save_snapshot(position, std::as_bytes(std::span(state))); !saved) {
                std::cerr << saved.error().message << '\n';
            }
        }
    }
    void on_event(const bowline::Event& event) {
        if (event.kind == Kind::topic_gap) {
            failure_ = "this engine has missed orders; start it again";
        } else if (event.kind == Kind::topic_rewound) {
            failure_ = "a forced leader uses the numbers of orders again; give all engines another kService";
        }
    }
    [[nodiscard]] const std::string& failure() const { return failure_; }

private:
    /// After a refusal it must send no later report, or the topic would never take this one.
    void report(const Order& order, const std::string& text) {
        const std::string line = std::to_string(order.number) + ' ' + text;
        if (failure_.empty() && !reports_.send_keyed(bowline::symbol_key(order.gateway), line).accepted()) {
            failure_ = "too many reports are not committed; start this engine again";
        }
    }

    bowline::Engine& engine_;
    bowline::Publisher reports_;
    Book book_;
    std::string failure_;
};

int fail(const std::string& why) {
    std::cerr << "matching_engine: " << why << '\n';
    return 1;
}

int run_engine(bowline::Engine& engine) {
    const auto reports = engine.publish("reports", {.submit = true, .service = kService});
    if (!reports) {
        return fail(reports.error().message);
    }
    std::optional<bowline::Snapshot> snapshot;
    while (!snapshot) {
        if (interrupted != 0 || !engine.wait()) {
            return 0;
        }
        engine.poll([](const bowline::Message& /*message*/) {});
        auto loaded = engine.load_snapshot("orders");
        if (!loaded) {
            return fail(loaded.error().message);
        }
        snapshot = *std::move(loaded);
    }
    if (const auto subscribed = engine.subscribe("orders", {.positions = {snapshot->position}}); !subscribed) {
        return fail(subscribed.error().message);
    }
    std::cerr << "matching from order " << snapshot->position.next << " on\n";
    std::string saved(snapshot->state.size(), ' ');
    std::ranges::copy(snapshot->state, std::as_writable_bytes(std::span(saved)).begin());
    MatchingEngine matching(engine, *reports, saved);
    while (interrupted == 0 && matching.failure().empty() && engine.wait()) {
        engine.poll(matching);
    }
    engine.stop(matching, 20s);  // a leader hands over, and the last replica waits for subscribers
    return matching.failure().empty() ? 0 : fail(matching.failure());
}

/// Sends an order every millisecond until it is interrupted, and then waits for the outcome of the open ones.
int run_gateway(bowline::Engine& engine, const std::string& name) {
    auto orders = engine.publish("orders", {.submit = true, .expire_after = 50ms});
    const auto reports = engine.subscribe("reports", {.keys = {{bowline::symbol_key(name)}}});
    if (!orders || !reports) {
        return fail(orders ? reports.error().message : orders.error().message);
    }
    std::set<std::uint64_t> open;
    bool reads_reports = false;
    const auto on_report = [&](const bowline::Message& report) {
        std::cout << "report " << report.text() << '\n';
        if (report.text().find("filled") == std::string::npos) {
            open.erase(std::stoull(std::string(report.text())));
        }
    };
    const auto on_event = [&](const bowline::Event& event) {
        reads_reports = reads_reports || event.kind == Kind::topic_started;
        if (event.kind == Kind::submissions_dropped || event.kind == Kind::submissions_uncertain) {
            std::cout << (event.kind == Kind::submissions_dropped ? "expired " : "uncertain ") << event.first << ' '
                      << event.last << '\n';
            open.erase(open.lower_bound(event.first), open.upper_bound(event.last));
        } else if (event.kind == Kind::topic_gap) {
            std::cout << "missed reports\n";
        }
    };
    std::mt19937 random(std::random_device{}());
    auto due = std::chrono::steady_clock::now();
    while (interrupted == 0 || (!open.empty() && std::chrono::steady_clock::now() < due + 60s)) {
        static_cast<void>(engine.wait_for(1ms));
        engine.poll(on_report, on_event);
        if (const auto now = std::chrono::steady_clock::now(); interrupted == 0 && reads_reports && now >= due) {
            due = now + 1ms;
            const std::string order = (random() % 2 == 0 ? "buy " : "sell ") + std::to_string(1 + random() % 100) +
                                      ' ' + std::to_string(95 + random() % 11);
            if (const bowline::SendResult sent = orders->send(order); sent.accepted()) {
                open.insert(sent.number);
                std::cout << "sent " << sent.number << ' ' << order << " at "
                          << std::chrono::system_clock::now().time_since_epoch().count() << '\n';
            }
        }
        std::cout.flush();
    }
    engine.stop(on_report, on_event);
    return open.empty() ? 0 : fail("some orders have had no report");
}

}  // namespace

int main(int argc, char** argv) {
    if (argc < 2 || argv[1][0] == '-') {
        std::cerr << "usage: matching_engine primary|standby|GATEWAY [host:GROUP|FILE.toml]\n";
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });
    const std::string name = argv[1];
    const std::string where = argc > 2 ? argv[2] : "host";
    auto config = where.ends_with(".toml")
                      ? bowline::Config::load(where)
                      : bowline::Config{.device = where,
                                        .journal = name == "primary" || name == "standby" ? name + ".journal" : "",
                                        .journal_retain_bytes = std::int64_t{256} << 20U,
                                        .replicas = {"orders=primary,standby", "reports=primary,standby"},
                                        .replica_groups = {"exchange=orders,reports"},
                                        .journal_retain_since_snapshot = {"orders"}};
    if (!config) {
        return fail(config.error().message);
    }
    config->name = name;
    auto engine = bowline::Engine::start(*config);
    if (!engine) {
        return fail(engine.error().message);
    }
    return config->journal.empty() ? run_gateway(*engine, name) : run_engine(*engine);
}
