// Bowline itself as a peer program, through its public API, so that one harness times it, the raw device and other
// products. --provider is the device. The client is the node "a" and the server "b". Each further subscriber is a
// node of its own on the server's thread.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "bench/limit/clock.hpp"
#include "bench/peers/options.hpp"
#include "bench/peers/peer.hpp"
#include "bench/peers/shared_core.hpp"
#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "engine/observe/admin.hpp"
#include "tools/process/temporary_folder.hpp"

namespace bowline::bench {
namespace {

template <typename Value>
Value take(Result<Value> result) {
    if (!result) {
        throw PeerError(result.error().message);
    }
    return *std::move(result);
}

std::string subscriber_name(std::uint32_t subscriber) {
    return subscriber == 0 ? "b" : "b" + std::to_string(subscriber);
}

template <typename OnMessage>
std::size_t poll_bytes(Engine& engine, OnMessage& on_message) {
    return engine.poll([&](const Message& message) {
        on_message(message.bytes().data(), static_cast<std::uint32_t>(message.bytes().size()));
    });
}

bool has_open_feed(Engine& engine) {
    return std::ranges::any_of(engine::admin_of(engine).topics().feeds,
                               [](const auto& feed) { return feed.state == "open"; });
}

class Node {
public:
    static constexpr bool kSendsWhileReceiving = true;

    explicit Node(const PeerOptions& options)
        : options_(options),
          is_server_(options.role == PeerOptions::Role::serve),
          name_(is_server_ ? "b" : "a"),
          other_(is_server_ ? "a" : "b") {
        if (options.subscribers > 1 && !options.topic) {
            throw PeerError("--subscribers needs --topic");
        }
        const AnyCpu for_background_threads;
        const Config own = config();
        engine_.emplace(take(Engine::start(own)));
        peer_ = take(engine_->peer(other_));
        if (options.topic) {
            PublishOptions publishing;
            for (std::uint32_t i = 0; holds() && i < readers(); ++i) {
                publishing.hold_for.push_back(is_server_ ? other_ : subscriber_name(i));
            }
            topic_ = take(engine_->publish(name_ + ".bench", publishing));
            take(engine_->subscribe(other_ + ".bench", {.from = From::first}));
        }
        for (std::uint32_t i = 1; is_server_ && i < options.subscribers; ++i) {
            start_subscriber(own, i);
        }
        connect();
        if (options.shares_core) {
            core_.emplace(options);
        }
    }
    ~Node() {
        core_.reset();
        engine_->stop([](const Message& /*message*/) {}, {});
        for (Engine& subscriber : subscribers_) {
            subscriber.stop([](const Message& /*message*/) {}, {});
        }
    }

    bool send(const std::byte* message, std::uint32_t size) {
        const std::span bytes(message, size);
        const bool is_accepted = (topic_ ? topic_.send(bytes) : peer_.send(bytes)).accepted();
        accepted_ += is_accepted ? 1U : 0U;
        return is_accepted;
    }
    /// The poll that follows transmits first.
    static void progress() {}

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        const std::size_t received = poll_bytes(*engine_, on_message);
        if (core_) [[unlikely]] {
            core_->after_poll(received + std::exchange(accepted_, 0));
        }
    }
    template <typename OnMessage>
    void receive_as(std::uint32_t subscriber, OnMessage&& on_message) {
        poll_bytes(subscribers_[subscriber - 1], on_message);
    }

    [[nodiscard]] std::string setting() const {
        std::string text = options_.topic ? "one topic each way" : "unicast";
        text += options_.topic && holds() ? " with back-pressure" : "";
        text += readers() > 1 ? ", to " + std::to_string(readers()) + " nodes" : "";
        text += core_ ? ", both ends on one core" : "";
        text += options_.journal.empty() ? "" : ", journaled at both ends";
        text += options_.multicast.empty() ? "" : ", by multicast";
        for (const std::string& setting : options_.settings) {
            text += ", " + setting;
        }
        return text + (options_.prefault ? ", prefault on" : options_.settings.empty() ? ", default settings" : "");
    }

private:
    /// Without back-pressure, a flood would outrun its reader.
    [[nodiscard]] bool holds() const { return options_.cold_start.empty(); }
    /// The subscribers of this end's topic.
    [[nodiscard]] std::uint32_t readers() const { return is_server_ ? 1 : options_.subscribers; }

    Config config() {
        Config config;
        config.name = name_;
        config.device = options_.provider;
        if (options_.provider == "udp") {
            config.address = options_.own_addresses.front();
            config.port = options_.own_port;
            for (std::uint32_t i = 0; i < readers(); ++i) {
                config.peers.push_back({is_server_ ? other_ : subscriber_name(i),
                                        subscriber_address(options_.address, i) + ":" + std::to_string(options_.port)});
            }
        } else if (!options_.provider.starts_with("host")) {
            config.address = is_server_ ? "10.77.0.2/16" : "10.77.0.1/16";
            config.peers = {{other_, is_server_ ? "10.77.0.1" : "10.77.0.2"}};
        }
        if (!options_.journal.empty()) {
            config.journal = journal_.emplace("bowline-bench", options_.journal).path();
            if (config.journal.empty()) {
                throw PeerError("--journal: must be a directory that this user may write to");
            }
        }
        config.multicast = options_.multicast;
        if (options_.prefault) {  // the recipe of docs/operate/TUNING.md
            config.prefault = Config::Prefault::on;
            config.message_max = 1U << 20U;
            config.peers_max = 16;
            config.packet_pool = 8192;
        }
        for (const std::string& setting : options_.settings) {
            const std::size_t equals = std::min(setting.find('='), setting.size());
            if (const Result<void> done =
                    config.set(setting.substr(0, equals), setting.substr(std::min(equals + 1, setting.size())));
                !done) {
                throw PeerError(done.error().message);
            }
        }
        return config;
    }

    /// `config` is the server's.
    void start_subscriber(Config config, std::uint32_t subscriber) {
        config.name = subscriber_name(subscriber);
        config.journal.clear();
        if (options_.provider == "udp") {
            config.address = subscriber_address(config.address, subscriber);
        }
        subscribers_.push_back(take(Engine::start(config)));
        take(subscribers_.back().subscribe(other_ + ".bench", {.from = From::first}));
    }

    [[nodiscard]] bool is_connected() {
        if (!topic_) {
            return peer_.status().up;
        }
        const engine::TopicsReport topics = engine::admin_of(*engine_).topics();
        const auto is_served = [&](const engine::TopicsReport::Subscriber& subscriber) {
            return subscriber.holds == holds() && (options_.multicast.empty() || subscriber.way == "multicast");
        };
        return has_open_feed(*engine_) && std::ranges::all_of(subscribers_, has_open_feed) &&
               std::ranges::any_of(topics.published, [&](const auto& own) {
                   return std::ranges::count_if(own.subscribers, is_served) == readers();
               });
    }

    /// Sends no message. One that arrives meanwhile is a greeting, which the client repeats.
    void connect() {
        const Clock clock;
        const std::uint64_t latest = Clock::now() + clock.ticks(options_.wait_seconds);
        while (!is_connected()) {
            if (peer_stopped != 0 || Clock::now() > latest) {
                throw PeerError(options_.multicast.empty() || !peer_.status().up
                                    ? "the other end does not answer: does it run, with the same options?"
                                    : "multicast does not reach the other end");
            }
            const auto ignore = [](const Message& /*message*/) {};
            engine_->poll(ignore);
            for (Engine& subscriber : subscribers_) {
                subscriber.poll(ignore);
            }
        }
    }

    const PeerOptions& options_;
    bool is_server_;
    std::string name_;
    std::string other_;
    std::optional<tools::TemporaryFolder> journal_;  ///< each run begins with an empty journal
    std::optional<Engine> engine_;
    Peer peer_;
    Publisher topic_;             ///< none: unicast
    std::uint64_t accepted_ = 0;  ///< messages since `core_` was last told
    std::optional<SharedCore> core_;
    std::vector<Engine> subscribers_;  ///< the server's further ones
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) { return bowline::bench::run_peer<bowline::bench::Node>(argc, argv, "Bowline"); }
