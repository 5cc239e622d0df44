// The roles `call`, `serve` and `send_and_stop` of ../behaviours.txt.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "bowline/bowline.hpp"
#include "bowline/request.hpp"

namespace {

using Kind = bowline::Event::Kind;

void call(bowline::Engine& engine) {
    bowline::Requests requests;
    std::ifstream questions("questions");
    for (std::string line; std::getline(questions, line); std::puts("")) {
        requests.send(*engine.peer("b"), line, std::chrono::seconds(-1), [](const bowline::Reply& reply) {
            for (const std::byte byte : reply.bytes) {
                std::printf("%02x", static_cast<unsigned>(byte));
            }
        });
        while (requests.open() != 0 && engine.wait()) {
            engine.poll(requests);
        }
    }
}

void serve(bowline::Engine& engine) {
    const auto answer = [](const bowline::Message& message) {
        const bowline::Request request = *bowline::Request::from(message);
        request.answer(std::vector(request.bytes.rbegin(), request.bytes.rend()));
    };
    for (bool is_down = false; !is_down && engine.wait();) {
        engine.poll(answer, [&](const bowline::Event& event) { is_down = is_down || event.kind == Kind::peer_down; });
    }
}

void send_and_stop(bowline::Engine& engine, const std::string& way, std::chrono::milliseconds linger) {
    const auto order = bowline::Piece("cancel all").bytes;
    std::optional<bowline::Sender> sender;
    if (way == "claim") {
        bowline::Claim claim = *engine.peer("b")->try_claim(order.size());
        std::ranges::copy(order, claim.bytes().begin());
        claim.commit();
    } else if (way == "sender") {
        sender.emplace(*engine.open_sender(*engine.peer("b"))).send(order);
    } else if (way == "publish") {
        engine.publish("orders", {.hold_for = {"b"}})->send(order);
    } else {
        engine.peer("b")->send(order);
    }
    std::puts("sent");
    std::fflush(stdout);
    int reports = 0;
    if (way != "close") {
        engine.stop([](const bowline::Message& /*message*/) {},
                    [&](const bowline::Event& event) { reports += !sender && event.kind == Kind::undelivered ? 1 : 0; },
                    linger);
    }
    while (sender && sender->take_report()) {
        ++reports;
    }
    std::printf("reports %d\n", reports);
}

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    const auto config = bowline::Config::load(words.at(0) == "serve" ? "b.toml" : "a.toml");
    auto engine = config ? bowline::Engine::start(*config) : config.error();
    if (!engine) {
        std::fprintf(stderr, "%s\n", engine.error().message.c_str());
        return 1;
    }
    if (words[0] == "call") {
        call(*engine);
    } else if (words[0] == "serve") {
        serve(*engine);
    } else {
        send_and_stop(*engine, words.at(1), std::chrono::milliseconds(std::stoi(words.at(2))));
    }
}
