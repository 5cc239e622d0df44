#include <cstdlib>
#include <iostream>
#include <string>

#include "bowline/bowline.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange);

static void book(const bowline::Message& order) {
    if (order.text() == "CRASH") std::_Exit(0);  // for step 3
    std::cout << order.text() << '\n' << std::flush;
}

static int fail(const bowline::Error& error) {
    std::cerr << error.message << '\n';
    return 1;
}

int main(int argc, char** argv) {
    const std::string role = argc > 1 ? argv[1] : "desk";
    const auto config = bowline::Config::load(role + ".toml");
    if (!config) return fail(config.error());
    auto engine = bowline::Engine::start(*config);
    if (!engine) return fail(engine.error());

    if (role == "desk") {
        const auto exchange = engine->peer("exchange");
        if (!exchange) return fail(exchange.error());
        desk(*engine, *exchange);
    } else {
        while (!engine->stop_requested() && engine->wait()) engine->poll(book);
        engine->stop(book);
    }
}
