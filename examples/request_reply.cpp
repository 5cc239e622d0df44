// Requests and replies: run `request_reply server` in one terminal and `request_reply client` in another.
//
// The server runs a pre-trade limit check for any client; the client submits 10,000 orders, up to 32 at a time.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>

#include "bowline/bowline.hpp"
#include "bowline/request.hpp"

namespace {

struct Order {
    std::uint64_t quantity;
    std::uint64_t price;
};

volatile std::sig_atomic_t interrupted = 0;

void check_limit(const bowline::Message& message) {
    const std::optional<bowline::Request> request = bowline::Request::from(message);
    if (Order order{}; request && request->bytes.size() == sizeof order) {
        std::memcpy(&order, request->bytes.data(), sizeof order);  // it may be unaligned, so no cast
        request->answer(order.quantity * order.price <= 1'000'000 ? "y" : "n");
    }
}

void report_loss(const bowline::Event& event) {
    if (event.kind == bowline::Event::Kind::undelivered) {
        std::fprintf(stderr, "a client may lack %s replies\n", std::to_string(event.last - event.first + 1).c_str());
    }
}

int serve(bowline::Engine& engine) {
    while (interrupted == 0 && !engine.stop_requested() && engine.wait()) {
        engine.poll(check_limit, report_loss);
    }
    engine.stop(check_limit, report_loss);
    return 0;
}

int ask(bowline::Engine& engine, bowline::Peer server) {
    constexpr unsigned kOrders = 10'000;
    unsigned sent = 0;
    unsigned answered = 0;
    unsigned allowed = 0;
    bool has_failed = false;
    // Each request ends in exactly one call: with its reply, at its deadline, or when the server goes away.
    const auto on_reply = [&](const bowline::Reply& reply) {
        has_failed = has_failed || !reply;
        answered += reply ? 1U : 0U;
        allowed += !reply.bytes.empty() && static_cast<char>(reply.bytes.front()) == 'y' ? 1U : 0U;
    };
    bowline::Requests requests(32);
    while (answered < kOrders && !has_failed && interrupted == 0) {
        for (; sent < kOrders; ++sent) {
            const Order order{.quantity = 100 * (sent % 20), .price = 1000};
            if (!requests.send(server, {&order, sizeof order}, std::chrono::seconds(30), on_reply)) {
                break;  // 32 are open, or the server is down
            }
        }
        if (engine.wait_for(requests.time_left())) {
            engine.poll(requests);
        }
        requests.expire();
    }
    std::printf("%u requests answered, %u allowed%s\n", answered, allowed, has_failed ? "; the server is gone" : "");
    engine.stop(requests);
    return answered == kOrders ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string name = argc > 1 ? argv[1] : "";
    if (name != "server" && !name.starts_with("client")) {
        std::fprintf(stderr, "usage: request_reply server|client[N] [host:GROUP]\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    auto engine = bowline::Engine::start({.name = name, .device = argc > 2 ? argv[2] : "host"});
    const auto server = engine ? engine->peer("server") : engine.error();
    if (!server) {
        std::fprintf(stderr, "request_reply: %s\n", server.error().message.c_str());
        return 1;
    }
    return name == "server" ? serve(*engine) : ask(*engine, *server);
}
