#include <iostream>

#include "bowline/bowline.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange) {
    const auto report = [](const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::undelivered) std::cerr << "undelivered\n";
    };
    const bowline::SendResult sent = exchange.send("hello");
    while (exchange.status().handled < sent.number && engine.wait()) {
        engine.poll([](const bowline::Message&) {}, report);
    }
}
