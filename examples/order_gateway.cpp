// Books orders exactly once, even if the exchange crashes. Run `order_gateway exchange JOURNAL` in one terminal and
// `order_gateway gateway 1000000` in another; kill the exchange (kill -9) and restart it as often as you like.
//
// While both processes are alive, Bowline delivers every message exactly once. Each order is a request, so when the
// exchange dies, the gateway learns which orders were open. It flags those as possible resends, and the exchange checks
// only them against its journal.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <unordered_set>

#include "bowline/bowline.hpp"
#include "bowline/request.hpp"

namespace {

struct Order {
    std::uint64_t id;
    std::uint64_t quantity;
    std::uint64_t possible_resend;  // 1: the exchange may already have it
};

volatile std::sig_atomic_t interrupted = 0;

// Journals each order as one line before confirming it.
int run_exchange(bowline::Engine& engine, const char* path) {
    std::unordered_set<std::uint64_t> booked;
    std::ifstream old(path);
    for (std::uint64_t id = 0, quantity = 0; old >> id >> quantity;) {
        booked.insert(id);
    }
    std::ofstream journal(path, std::ios::app);
    const auto book = [&](const bowline::Message& message) {
        const std::optional<bowline::Request> request = bowline::Request::from(message);
        if (Order order{}; request && request->bytes.size() == sizeof order) {
            std::memcpy(&order, request->bytes.data(), sizeof order);
            if (order.possible_resend == 0 || !booked.contains(order.id)) {
                journal << order.id << ' ' << order.quantity << '\n' << std::flush;
                booked.insert(order.id);
            }
            if (journal) {
                request->answer("booked");
            } else {
                engine.break_poll();  // the gateway is told that the orders behind this one were not delivered
            }
        }
    };
    while (journal && interrupted == 0 && !engine.stop_requested() && engine.wait()) {
        engine.poll(book);
    }
    if (!journal) {
        std::fprintf(stderr, "order_gateway: cannot write %s\n", path);
    }
    return journal ? 0 : 1;
}

int run_gateway(bowline::Engine& engine, bowline::Peer exchange, std::uint64_t orders) {
    std::map<std::uint64_t, Order> waiting;  // by id, so that resends go first and in order
    for (std::uint64_t id = 1; id <= orders; ++id) {
        waiting[id] = {.id = id, .quantity = id % 100 + 1, .possible_resend = 0};
    }
    bowline::Requests requests(64);  // limits how many orders are in doubt if the exchange dies
    unsigned long long confirmed = 0;
    unsigned long long resent = 0;
    const auto submit = [&](Order order) {
        const auto on_reply = [&, order](const bowline::Reply& reply) mutable {
            ++(reply ? confirmed : resent);
            if (!reply) {
                order.possible_resend |= reply.certainty == bowline::Certainty::uncertain ? 1U : 0U;
                waiting[order.id] = order;
            }
        };
        return requests.send(exchange, {&order, sizeof order}, std::chrono::seconds(10), on_reply);
    };
    while (confirmed < orders && interrupted == 0 && !engine.stop_requested()) {
        while (!waiting.empty() && submit(waiting.begin()->second)) {
            waiting.erase(waiting.begin());
        }
        if (engine.wait_for(requests.time_left())) {
            engine.poll(requests);
        }
        requests.expire();
    }
    std::printf("%llu orders confirmed, %llu sent again\n", confirmed, resent);
    return confirmed == orders ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string role = argc > 2 ? argv[1] : "";
    const bool is_exchange = role == "exchange";
    if (!is_exchange && role != "gateway") {
        std::fprintf(stderr,
                     "usage: order_gateway exchange JOURNAL [host:GROUP]\n"
                     "       order_gateway gateway ORDERS [host:GROUP]\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    auto engine = bowline::Engine::start({.name = role, .device = argc > 3 ? argv[3] : "host"});
    const auto exchange = engine ? engine->peer("exchange") : engine.error();
    if (!exchange) {
        std::fprintf(stderr, "order_gateway: %s\n", exchange.error().message.c_str());
        return 1;
    }
    return is_exchange ? run_exchange(*engine, argv[2])
                       : run_gateway(*engine, *exchange, std::strtoull(argv[2], nullptr, 10));
}
