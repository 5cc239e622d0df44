// Requests and replies: run `request_reply server` in one terminal and `request_reply client` in another.
//
// The server runs a pre-trade limit check; the client submits 10,000 orders, up to 32 at a time. Bowline has no notion
// of requests, so each reply echoes its request's number.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>

#include "bowline/bowline.hpp"

namespace {

using Clock = std::chrono::steady_clock;

struct Request {
    std::uint64_t id;
    std::uint64_t quantity;
    std::uint64_t price;
};
struct Reply {
    std::uint64_t id;
    std::uint64_t allowed;  // 1: yes
};

template <typename T>
std::span<const std::byte> bytes_of(const T& value) {
    return std::as_bytes(std::span(&value, 1));
}

// A message may be unaligned in its packet, so copy it out instead of casting. Rejects any other size.
template <typename T>
std::optional<T> read(const bowline::Message& message) {
    T value;
    if (message.bytes().size() != sizeof value) {
        return std::nullopt;
    }
    std::memcpy(&value, message.bytes().data(), sizeof value);
    return value;
}

volatile std::sig_atomic_t interrupted = 0;

class Server {
public:
    void on_message(const bowline::Message& message) {
        if (const auto request = read<Request>(message)) {
            const bool allowed = request->quantity * request->price <= 1'000'000;
            replies_.push_back({request->id, allowed ? 1U : 0U});
        }
    }
    void on_event(const bowline::Event& event) { std::printf("client: %s\n", event.name()); }

    // Back-pressured replies are retried after the next turn.
    void answer(bowline::Peer client) {
        while (!replies_.empty() && client.send(bytes_of(replies_.front()))) {
            replies_.pop_front();
        }
    }

private:
    std::deque<Reply> replies_;
};

class Client {
public:
    static constexpr std::uint64_t kRequests = 10'000;
    static constexpr std::size_t kOpenMax = 32;

    void ask(bowline::Peer server) {
        while (sent_ < kRequests && open_.size() < kOpenMax) {
            const Request request{.id = sent_ + 1, .quantity = 100 * (sent_ % 20), .price = 1000};
            if (!server.send(bytes_of(request))) {
                return;
            }
            open_[request.id] = Clock::now();
            ++sent_;
        }
    }
    void on_message(const bowline::Message& message) {
        const auto reply = read<Reply>(message);
        const auto asked = reply ? open_.find(reply->id) : open_.end();
        if (asked != open_.end()) {
            time_ += Clock::now() - asked->second;
            allowed_ += reply->allowed;
            ++answered_;
            open_.erase(asked);
        }
    }
    // No timeout is needed: an event reports that the server process is gone and will never reply.
    void on_event(const bowline::Event& event) {
        std::printf("server: %s\n", event.name());
        lost_ = lost_ || event.kind == bowline::Event::Kind::peer_down;
    }

    [[nodiscard]] bool done() const { return answered_ == kRequests; }
    [[nodiscard]] bool lost() const { return lost_; }
    void print() const {
        std::printf("%llu requests answered, %llu allowed, %.1f us each with %zu open\n",
                    static_cast<unsigned long long>(answered_), static_cast<unsigned long long>(allowed_),
                    std::chrono::duration<double, std::micro>(time_).count() / static_cast<double>(answered_),
                    kOpenMax);
    }

private:
    std::unordered_map<std::uint64_t, Clock::time_point> open_;
    std::uint64_t sent_ = 0;
    std::uint64_t answered_ = 0;
    std::uint64_t allowed_ = 0;
    Clock::duration time_{};
    bool lost_ = false;
};

int serve(bowline::Engine& engine, bowline::Peer client) {
    Server server;
    while (interrupted == 0) {
        engine.poll(server);
        server.answer(client);
    }
    engine.stop(server);
    return 0;
}

int ask(bowline::Engine& engine, bowline::Peer server) {
    Client client;
    while (interrupted == 0 && !client.done() && !client.lost()) {
        client.ask(server);
        engine.poll(client);
    }
    const bool done = client.done();
    if (done) {
        client.print();
    }
    engine.stop(client);
    return done ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string role = argc > 1 ? argv[1] : "";
    if (role != "server" && role != "client") {
        std::fprintf(stderr, "usage: request_reply server|client [DEVICE]\n");
        return 2;
    }
    std::signal(SIGINT, [](int) { interrupted = 1; });
    std::signal(SIGTERM, [](int) { interrupted = 1; });

    const bool is_server = role == "server";
    bowline::Config config;
    config.name = role;
    config.address = is_server ? "10.0.0.1/24" : "10.0.0.2/24";
    config.peers = {is_server ? bowline::PeerConfig{"client", "10.0.0.2", ""}
                              : bowline::PeerConfig{"server", "10.0.0.1", ""}};
    config.device = argc > 2 ? argv[2] : "host:request";
    auto engine = bowline::Engine::start(config);
    if (!engine) {
        std::fprintf(stderr, "request_reply: %s\n", engine.error().message.c_str());
        return 1;
    }
    const bowline::Peer peer = engine->peers().front();
    return is_server ? serve(*engine, peer) : ask(*engine, peer);
}
