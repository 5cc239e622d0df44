#include <iostream>
#include <string>

#include "orders.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange) {
    Orders orders{exchange};
    bool is_open = engine.subscribe("prices.*", {.from = bowline::From::first}).has_value();
    const auto on_price = [&](const bowline::Message& price) {
        if (price.topic().empty()) return;  // any node can send to this one
        is_open = price.text() != "CLOSE";
        if (!price.text().ends_with("cheap")) return;
        if (orders.waiting.size() < 1000) {
            orders.waiting.push_back("BUY " + std::string(price.topic()));
        } else {
            std::cerr << "no order: the exchange is behind\n";
        }
    };
    const auto on_event = [&](const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::topic_gap) {
            std::cerr << "missed prices " << event.first << " to " << event.last << '\n';
        } else if (event.kind == bowline::Event::Kind::topic_incomplete) {
            std::cerr << "missed any prices from " << event.first << " on\n";
        }
        orders.on_event(event);
    };
    for (; (is_open || !orders.done()) && engine.wait(); orders.send()) engine.poll(on_price, on_event);
}
