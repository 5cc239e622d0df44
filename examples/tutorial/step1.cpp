#include "bowline/bowline.hpp"

void desk(bowline::Engine& engine, bowline::Peer exchange) {
    const bowline::SendResult sent = exchange.send("hello");
    while (exchange.status().handled < sent.number && engine.wait()) {
        engine.poll([](const bowline::Message&) {});
    }
}
