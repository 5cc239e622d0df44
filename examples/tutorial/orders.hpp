#pragma once

#include <cstdint>
#include <deque>
#include <iostream>
#include <map>
#include <string>

#include "bowline/bowline.hpp"

struct Orders {
    bowline::Peer exchange;
    std::deque<std::string> waiting = {};
    std::map<std::uint64_t, std::string> accepted = {};  // by message number

    void send() {
        accepted.erase(accepted.begin(), accepted.upper_bound(exchange.status().handled));
        for (; !waiting.empty(); waiting.pop_front()) {
            const bowline::SendResult sent = exchange.send(waiting.front());
            if (sent) {
                accepted[sent.number] = waiting.front();
            } else if (sent.status == bowline::SendStatus::too_large) {
                std::cerr << exchange.explain(sent.status, waiting.front().size()) << '\n';
            } else {
                return;  // try again after the next poll
            }
        }
    }
    bool done() const { return waiting.empty() && accepted.empty(); }

    void on_message(const bowline::Message&) {}
    void on_event(const bowline::Event& event) {
        if (event.restarted()) std::cerr << event.peer.name() << " has restarted\n";
        if (event.kind != bowline::Event::Kind::undelivered) return;
        for (std::uint64_t number = event.last; number >= event.first; --number) {
            if (event.certainty == bowline::Certainty::uncertain) {
                std::cout << accepted.at(number) << '\n';
            } else {
                waiting.push_front(accepted.at(number));
            }
            accepted.erase(number);
        }
    }
};
