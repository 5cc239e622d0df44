// Books orders exactly once, whichever side crashes. Run `order_gateway exchange BOOK` in one terminal and
// `order_gateway gateway 1000000` in another; kill either (kill -9) and restart it as often as you like.
//
// The gateway publishes its orders on a topic that delivers only what its journal has synced, so no crash takes back an
// order that the exchange has seen. The exchange writes each order and its place in the topic as one line, and after a
// restart subscribes behind its last line. Nothing is ever in doubt, and nothing is sent or checked twice.
//
// If the gateway's journal is damaged, deleted or restored from a backup, it may no longer agree with the book. The
// exchange then stops before it books anything, because a person has to decide which orders count.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <random>
#include <sstream>
#include <string>

#include <unistd.h>

#include "bowline/bowline.hpp"

namespace {

volatile std::sig_atomic_t interrupted = 0;

// To die is safe at any moment.
[[noreturn]] void die(const std::string& why) {
    std::fprintf(stderr, "order_gateway: %s\n", why.c_str());
    std::_Exit(1);
}

// A line of the book is `ID QUANTITY EPOCH NUMBER`. One that a crash has left unfinished is cut off, and comes again.
bowline::SubscribeOptions recover(const char* path) {
    std::ifstream book(path);
    std::string last;
    off_t whole = 0;
    for (std::string line; std::getline(book, line) && !book.eof(); last.swap(line)) {
        whole += static_cast<off_t>(line.size()) + 1;
    }
    if (book.eof() && ::truncate(path, whole) != 0) {
        die(std::string("cannot mend ") + path);
    }
    bowline::TopicPosition position{.publisher = "gateway", .topic = "orders"};
    if (std::uint64_t id = 0, quantity = 0, number = 0;
        std::istringstream(last) >> id >> quantity >> position.epoch >> number) {
        position.next = number + 1;
    }
    return {.positions = {position}};
}

int run_exchange(bowline::Engine& engine, const char* path) {
    const bowline::SubscribeOptions resume = recover(path);
    std::uint64_t next = resume.positions.front().next;
    if (const auto orders = engine.subscribe("orders", resume); !orders) {
        die(orders.error().message);
    }
    std::ofstream book(path, std::ios::app);
    const auto on_order = [&](const bowline::Message& order) {
        if (order.topic() != "orders" || order.peer().name() != "gateway") {
            return;  // any node can send to this one
        }
        if (!(book << order.text() << ' ' << order.epoch() << ' ' << order.number() << '\n' << std::flush)) {
            die(std::string("cannot write ") + path);
        }
        next = order.number() + 1;
    };
    const auto on_event = [&](const bowline::Event& event) {
        using Kind = bowline::Event::Kind;
        if (event.peer.name() != "gateway") {
            return;
        }
        if (event.kind == Kind::topic_gap) {
            die("the gateway's journal has been harmed at order " + std::to_string(event.first));
        }
        if (event.kind == Kind::topic_incomplete) {
            die("the gateway's journal was restored or replaced: it lacks any orders from " +
                std::to_string(event.first) + " on");
        }
        // A gateway that runs without a journal announces only that it starts again at order 1.
        if (event.kind == Kind::topic_rewound || (event.kind == Kind::topic_started && event.first != next)) {
            die("the gateway's journal was restored or replaced: compare it with the book from order " +
                std::to_string(event.first));
        }
    };
    while (interrupted == 0 && !engine.stop_requested() && engine.wait()) {
        engine.poll(on_order, on_event);
    }
    return 0;
}

int run_gateway(bowline::Engine& engine, std::uint64_t orders) {
    auto topic = engine.publish("orders", {.deliver = bowline::Deliver::synced});
    if (!topic) {
        die(topic.error().message);
    }
    std::minstd_rand clients(std::random_device{}());
    std::uint64_t booked = 0;
    while (booked < orders && interrupted == 0 && !engine.stop_requested()) {
        // The numbers go on where the journal ends, so they serve as the orders' ids.
        const std::uint64_t id = topic->status().sent + 1;
        if (id > orders || !topic->send(std::to_string(id) + ' ' + std::to_string(clients() % 100 + 1))) {
            engine.wait_for(std::chrono::milliseconds(100));
        }
        engine.poll([](const bowline::Message&) {});
        if (topic->status().has_journal_failed) {
            die(topic->journal_error());
        }
        for (const bowline::SubscriberStatus& subscriber : topic->subscribers()) {
            booked = subscriber.peer.name() == "exchange" ? subscriber.handled : booked;
        }
    }
    std::printf("%s orders confirmed\n", std::to_string(booked).c_str());
    return booked >= orders ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string role = argc > 2 ? argv[1] : "";
    const bool is_exchange = role == "exchange";
    if (!is_exchange && role != "gateway") {
        std::fprintf(stderr,
                     "usage: order_gateway exchange BOOK [host:GROUP]\n"
                     "       order_gateway gateway ORDERS [host:GROUP [JOURNAL]]\n"
                     "JOURNAL is a folder, by default ./orders.journal\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    const char* const journal = argc > 4 ? argv[4] : "orders.journal";
    auto engine = bowline::Engine::start(
        {.name = role, .device = argc > 3 ? argv[3] : "host", .journal = is_exchange ? "" : journal});
    if (!engine) {
        die(engine.error().message);
    }
    return is_exchange ? run_exchange(*engine, argv[2]) : run_gateway(*engine, std::strtoull(argv[2], nullptr, 10));
}
