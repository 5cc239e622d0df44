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
// An engine takes no orders while `reports` has no room. A timer ends the orders that are valid for a limited time.
//
// A second argument names another host group, or a configuration file that replaces config_of(). A node
// with a journal is an engine, and any other is a gateway.
#include "matching_engine.hpp"

#include <chrono>
#include <csignal>
#include <exception>
#include <iostream>
#include <random>
#include <string>

#include "bowline/bowline.hpp"

namespace {

bowline::Waker waker;

int fail(const std::string& why) {
    std::cerr << "matching_engine: " << why << '\n';
    return 1;
}

int run_engine(bowline::Engine& engine) {
    matching::MatchingEngine matcher(engine, std::cerr);
    while (matcher.step()) {
    }
    return matcher.failure().empty() ? 0 : fail(matcher.failure());
}

/// Trades until it is interrupted, and then waits for the outcome of the open orders.
int run_gateway(bowline::Engine& engine) {
    matching::Gateway gateway(engine, std::cout, std::random_device{}());
    while (!engine.stop_requested()) {
        gateway.step();
    }
    gateway.stop_trading();
    const auto deadline = bowline::steady_now() + std::chrono::minutes(1);
    while (gateway.has_open_orders() && bowline::steady_now() < deadline) {
        gateway.step();
    }
    engine.stop(gateway);
    return gateway.has_open_orders() ? fail("some orders have had no report") : 0;
}

}  // namespace

int main(int argc, char** argv) try {
    if (argc < 2 || argv[1][0] == '-') {
        std::cerr << "usage: matching_engine primary|standby|GATEWAY [host:GROUP|FILE.toml]\n";
        return 2;
    }
    // A signal waits until there is an engine to stop.
    sigset_t signals;
    sigemptyset(&signals);
    for (const int signal : {SIGINT, SIGTERM}) {
        sigaddset(&signals, signal);
        pthread_sigmask(SIG_BLOCK, &signals, nullptr);
        std::signal(signal, [](int) { waker.request_stop(); });
    }
    const std::string where = argc > 2 ? argv[2] : "host";
    bowline::Config config = where.ends_with(".toml") ? matching::or_throw(bowline::Config::load(where))
                                                      : matching::config_of(argv[1], where);
    config.name = argv[1];
    bowline::Engine engine = matching::or_throw(bowline::Engine::start(config));
    waker = matching::or_throw(engine.open_waker());
    pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
    return config.journal.empty() ? run_gateway(engine) : run_engine(engine);
} catch (const std::exception& error) {
    return fail(error.what());
}
