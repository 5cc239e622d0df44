#include <iostream>
#include <string>

#include "bowline/bowline.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange) {
    const auto ignore = [](const bowline::Message&) {};
    const auto report = [](const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::undelivered) std::cerr << "undelivered\n";
    };
    for (std::string order; std::getline(std::cin, order);) {
        for (auto sent = exchange.send(order); !sent; sent = exchange.send(order)) {
            std::cout << to_string(sent.status) << '\n';
            if (sent.status == bowline::SendStatus::too_large || !engine.wait()) return;
            engine.poll(ignore, report);
        }
    }
    while (exchange.status().handled < exchange.status().sent && engine.wait()) engine.poll(ignore, report);
}
