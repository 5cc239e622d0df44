// Bowline itself as a peer program, through its public API, so that one harness times it, the raw device and other
// products. --provider is the device. The client is the node "a" and the server "b".
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "bench/limit/clock.hpp"
#include "bench/peers/options.hpp"
#include "bench/peers/peer.hpp"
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

class Node {
public:
    static constexpr bool kSendsWhileReceiving = true;

    explicit Node(const PeerOptions& options)
        : options_(options),
          is_server_(options.role == PeerOptions::Role::serve),
          name_(is_server_ ? "b" : "a"),
          other_(is_server_ ? "a" : "b") {
        const AnyCpu for_background_threads;
        engine_.emplace(take(Engine::start(config())));
        peer_ = take(engine_->peer(other_));
        if (options.topic) {
            PublishOptions publishing;
            if (holds()) {
                publishing.hold_for = {other_};
            }
            topic_ = take(engine_->publish(name_ + ".bench", publishing));
            take(engine_->subscribe(other_ + ".bench", {.from = From::first}));
        }
        connect();
    }
    ~Node() {
        engine_->stop([](const Message& /*message*/) {}, {});
    }

    bool send(const std::byte* message, std::uint32_t size) {
        const std::span bytes(message, size);
        return (topic_ ? topic_.send(bytes) : peer_.send(bytes)).accepted();
    }
    /// The poll that follows transmits first.
    static void progress() {}

    template <typename OnMessage>
    void receive(OnMessage&& on_message) {
        engine_->poll([&](const Message& message) {
            on_message(message.bytes().data(), static_cast<std::uint32_t>(message.bytes().size()));
        });
    }

    [[nodiscard]] std::string setting() const {
        std::string text = options_.topic ? "one topic each way" : "unicast";
        text += options_.topic && holds() ? " with back-pressure" : "";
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

    Config config() {
        Config config;
        config.name = name_;
        config.device = options_.provider;
        if (options_.provider == "udp") {
            config.address = options_.own_addresses.front();
            config.port = options_.own_port;
            config.peers = {{other_, options_.address + ":" + std::to_string(options_.port)}};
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

    [[nodiscard]] bool is_connected() {
        if (!topic_) {
            return peer_.status().up;
        }
        const engine::TopicsReport topics = engine::admin_of(*engine_).topics();
        const auto is_served = [&](const engine::TopicsReport::Subscriber& subscriber) {
            return subscriber.holds == holds() && (options_.multicast.empty() || subscriber.way == "multicast");
        };
        return std::ranges::any_of(topics.feeds, [](const auto& feed) { return feed.state == "open"; }) &&
               std::ranges::any_of(topics.published,
                                   [&](const auto& own) { return std::ranges::any_of(own.subscribers, is_served); });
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
            engine_->poll([](const Message& /*message*/) {});
        }
    }

    const PeerOptions& options_;
    bool is_server_;
    std::string name_;
    std::string other_;
    std::optional<tools::TemporaryFolder> journal_;  ///< each run begins with an empty journal
    std::optional<Engine> engine_;
    Peer peer_;
    Publisher topic_;  ///< none: unicast
};

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) { return bowline::bench::run_peer<bowline::bench::Node>(argc, argv, "Bowline"); }
