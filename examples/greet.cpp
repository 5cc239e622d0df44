#include <iostream>

#include "bowline/bowline.hpp"

int main() {
    auto engine = bowline::Engine::start({.name = "a", .device = "host"});  // "host" is shared memory
    auto peer = engine ? engine->peer("b") : engine.error();
    if (!peer) {
        std::cerr << peer.error().message << '\n';
        return 1;
    }
    bool waiting = peer->send("hello").accepted();  // never blocks, even if b has not started yet
    const auto on_reply = [&](const bowline::Message& reply) {
        std::cout << "b replied: " << reply.text() << '\n';
        waiting = false;
    };
    const auto on_event = [&](const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::undelivered) {
            std::cerr << "b has not confirmed the message\n";
            waiting = false;
        }
    };
    while (waiting && engine->wait()) {
        engine->poll(on_reply, on_event);
    }
}
