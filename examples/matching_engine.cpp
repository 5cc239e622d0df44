// A matching engine with a hot standby. In three terminals:
//
//     matching_engine primary
//     matching_engine standby
//     matching_engine trader
//
// Traders submit to the replicated topic `orders`. Both engines are replicas of it, and match its committed orders in
// the same order, so they print the same numbered trades. Kill either one: the other goes on, and no order is lost or
// matched twice. An engine that is started again rebuilds its book from the first order.
#include <algorithm>
#include <chrono>
#include <cinttypes>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "bowline/bowline.hpp"

namespace {

struct Order {
    std::uint32_t is_buy;
    std::uint32_t price;
    std::uint32_t quantity;
};

volatile std::sig_atomic_t interrupted = 0;

/// Matches by price, and then by time. It reads no clock, so its state depends only on the orders.
class MatchingEngine {
public:
    void on_message(const bowline::Message& message) {
        if (Order order{}; message.bytes().size() == sizeof order) {
            std::memcpy(&order, message.bytes().data(), sizeof order);  // it may be unaligned, so no cast
            match(order, message.submitter());
        }
        last_order_ = message.number();
    }
    // A real engine would open and close its sessions to the outside here. The old leader may not know yet that it has
    // been replaced, so whoever gets trades from both drops repeats by the trade's number.
    void on_event(const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::leadership_gained) {
            std::fprintf(stderr, "leading from order %" PRIu64 " on\n", event.first);
        } else if (event.kind == bowline::Event::Kind::leadership_lost) {
            std::fprintf(stderr, "standing by\n");
        } else if (event.kind == bowline::Event::Kind::topic_gap || event.kind == bowline::Event::Kind::topic_rewound) {
            is_book_wrong_ = true;  // after retention, or after an operator has forced a leader
        }
    }
    [[nodiscard]] bool is_book_wrong() const { return is_book_wrong_; }
    [[nodiscard]] std::uint64_t last_order() const { return last_order_; }

private:
    struct Resting {
        std::string trader;
        std::uint32_t quantity;
    };
    /// The key is the price of an ask, or the negative price of a bid. So the best level comes first.
    using Side = std::map<std::int64_t, std::deque<Resting>>;

    void match(Order order, std::string_view trader) {
        const std::int64_t limit = order.is_buy != 0 ? order.price : -std::int64_t{order.price};
        Side& other = order.is_buy != 0 ? asks_ : bids_;
        while (order.quantity != 0 && !other.empty() && other.begin()->first <= limit) {
            auto& [key, level] = *other.begin();
            const std::uint32_t quantity = std::min(order.quantity, level.front().quantity);
            std::printf("trade %" PRIu64 ": %" PRIu32 " at %" PRId64 ", %s and %s\n", ++trades_, quantity,
                        std::abs(key), level.front().trader.c_str(), std::string(trader).c_str());
            order.quantity -= quantity;
            level.front().quantity -= quantity;
            if (level.front().quantity == 0) {
                level.pop_front();
            }
            if (level.empty()) {
                other.erase(other.begin());
            }
        }
        if (order.quantity != 0) {
            (order.is_buy != 0 ? bids_ : asks_)[-limit].push_back({std::string(trader), order.quantity});
        }
    }

    Side bids_;
    Side asks_;
    std::uint64_t trades_ = 0;
    std::uint64_t last_order_ = 0;
    bool is_book_wrong_ = false;
};

int fail(const std::string& why) {
    std::fprintf(stderr, "matching_engine: %s\n", why.c_str());
    return 1;
}

int run_engine(bowline::Engine& engine) {
    if (const auto subscribed = engine.subscribe("orders", {.from = bowline::From::first}); !subscribed) {
        return fail(subscribed.error().message);
    }
    MatchingEngine matching;
    while (interrupted == 0 && !matching.is_book_wrong() && engine.wait()) {
        engine.poll(matching);
        std::fflush(stdout);
    }
    engine.stop(matching, std::chrono::seconds(20));  // a leader hands over, and the last replica waits for subscribers
    std::fprintf(stderr, "matched up to order %" PRIu64 "\n", matching.last_order());
    return matching.is_book_wrong() ? fail("some orders are gone, so the book cannot be rebuilt") : 0;
}

/// Order N is the same in every run. So a trader that was killed goes on with the first one that is not in the topic.
int run_trader(bowline::Engine& engine) {
    constexpr std::uint64_t kOrders = 20'000;
    constexpr std::uint64_t kOpenMax = 16;
    auto orders = engine.publish("orders", {.submit = true});
    if (!orders) {
        return fail(orders.error().message);
    }
    const auto ignore = [](const bowline::Message& /*message*/) {};
    std::uint64_t uncertain = 0;
    const auto on_event = [&](const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::submissions_uncertain) {
            std::fprintf(stderr, "orders %" PRIu64 " to %" PRIu64 " may be missing\n", event.first, event.last);
            uncertain += event.last - event.first + 1;
        }
    };
    while (interrupted == 0 && orders->submitter_status().committed < kOrders && engine.wait()) {
        engine.poll(ignore, on_event);
        const std::uint64_t last = std::min(orders->submitter_status().committed + kOpenMax, kOrders);
        for (std::uint64_t number = orders->status().sent + 1; number <= last; ++number) {
            const auto mix = static_cast<std::uint32_t>(number * 0x9E37'79B9'7F4A'7C15U >> 32U);
            const Order order{.is_buy = mix % 2, .price = 95 + mix / 2 % 11, .quantity = 1 + mix / 32 % 100};
            if (!orders->send(std::as_bytes(std::span(&order, 1))).accepted()) {
                break;  // no leader has been found yet
            }
        }
    }
    engine.stop(ignore, on_event);
    const std::uint64_t passed = orders->submitter_status().committed;  // which includes the uncertain orders
    const std::uint64_t committed = passed - std::min(passed, uncertain);
    std::printf("%" PRIu64 " orders committed\n", committed);
    return committed >= kOrders ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string name = argc > 1 ? argv[1] : "";
    const bool is_engine = name == "primary" || name == "standby";
    if (!is_engine && !name.starts_with("trader")) {
        std::fprintf(stderr, "usage: matching_engine primary|standby|trader[N] [host:GROUP]\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    auto engine = bowline::Engine::start({.name = name,
                                          .device = argc > 2 ? argv[2] : "host",
                                          .journal = is_engine ? name + ".journal" : "",
                                          .replicas = {"orders=primary,standby"}});
    if (!engine) {
        return fail(engine.error().message);
    }
    return is_engine ? run_engine(*engine) : run_trader(*engine);
}
