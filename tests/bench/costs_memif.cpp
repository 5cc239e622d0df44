// One end of a conversation over memif, for costs_test.py to count. Usage: costs-memif FOLDER CASE...
// FOLDER has a.key, b.key and all.keys, and a link `bowline` to the command.
// Each case has up to three counts: CASE as in packet_path.hpp, CASE/poll for the whole poll, and CASE/empty.
// An ingest also has CASE/burst, for each datagram of a poll that finds a whole burst.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <rte_ethdev.h>
#include <unistd.h>

#include "tests/bench/cost_case.hpp"
#include "tests/bench/echo_process.hpp"
#include "tests/bench/mold_feeds.hpp"
#include "tests/bench/packet_path.hpp"
#include "tests/bench/rounds.hpp"

namespace bowline::tests {
namespace {

using Bytes = std::span<const std::byte>;

constexpr std::size_t kTrips = 32;
constexpr std::uint64_t kRoundTripNs = 2000;
constexpr std::uint64_t kKey = 2;
constexpr std::size_t kBurst = 32;

/// What the other end does before it polls.
enum Task : std::uint8_t { only_poll, ask, send_other_feeds, send_burst };

Config shared_config(const Case& wanted, const std::string& device, bool is_asker) {
    Config config = config_of_end(device, is_asker);
    wanted.configure(config);
    config.memory_mb = 256;  // the first engine of a process decides this for all
    config.vlan = wanted.has("vlan") ? 7 : 0;
    config.multicast = wanted.has("multicast") ? "239.9.0.0/24" : "";
    if (wanted.has("checksums") || (wanted.has("share") && is_asker)) {
        config.integrity = Config::Integrity::always;
    }
    if (wanted.has("ipv6")) {
        config.address = is_asker ? "fd00::2/64" : "fd00::1/64";
        config.peers[0].address = is_asker ? "fd00::1" : "fd00::2";
    }
    if (wanted.has("sealed")) {
        config.key = wanted.path("../" + config.name + ".key");
        config.public_keys_file = wanted.path("../all.keys");
    }
    return config;
}

/// The roles are fixed, because the driver has other code for a client.
std::string server_at(const std::string& path) { return "memif:" + path + ",role=server"; }

Config counted_config(const Case& wanted) {
    Config config = shared_config(wanted, server_at(wanted.path("link")), false);
    if (wanted.has("bond")) {
        config.device = "bond:" + config.device + "+" + server_at(wanted.path("backup"));
    } else if (wanted.has("share")) {
        config.device = "host:" + wanted.path("group");
    }
    config.host = wanted.has("group") ? wanted.path("group") : "";
    config.journal = wanted.has("journal") ? wanted.path("journal") : "";
    config.mode = wanted.has("dedicated") ? Config::Mode::dedicated : Config::Mode::inline_;
    config.arrival_times = wanted.has("times") ? Config::ArrivalTimes::on : Config::ArrivalTimes::off;
    config.on_undelivered = wanted.has("hold") ? Config::OnUndelivered::hold : Config::OnUndelivered::proceed;
    for (std::size_t feed = 0; wanted.has("ingest") && feed <= wanted.number("feeds"); ++feed) {
        config.ingests.push_back({.topic = "b." + std::to_string(feed),
                                  .format = "moldudp64",
                                  .lines = {MoldFeeds::line_of(feed)},
                                  .history_bytes = 1U << 20U});
    }
    return config;
}

/// The other end, outside callgrind. It reports how many messages it has had, and how many topics have started.
int be_asker(const Case& wanted, const std::string& link) {
    Engine engine = take(Engine::start(shared_config(wanted, "memif:" + wanted.path(link) + ",role=client", true)));
    Peer peer = take(engine.peer("a"));
    Publisher topic = wanted.has("topic") ? take(engine.publish("b.questions")) : Publisher();
    if (topic || wanted.has("live")) {
        take(engine.subscribe("a.>"));
    }
    MoldFeeds feeds;
    const std::vector<std::byte> message = make_message();
    const auto send = [&] {
        if (topic) {
            return (wanted.has("keys") ? topic.send_keyed(kKey, message) : topic.send(message)).accepted();
        }
        return wanted.has("ingest") ? feeds.send(0) : peer.send(message).accepted();
    };
    std::size_t had = 0;
    EchoProcess::obey([&](std::uint64_t task) {
        require(task != ask || send(), "cannot ask");
        for (std::size_t feed = 1; task == send_other_feeds && feed <= wanted.number("feeds"); ++feed) {
            require(feeds.send(feed), "cannot send a datagram");
        }
        for (std::size_t i = 0; task == send_burst && i < kBurst; ++i) {
            require(feeds.send(0), "cannot send a burst");
        }
        engine.poll([&](const Message& /*message*/) { ++had; },
                    [&](const Event& event) { had += event.kind == Event::Kind::topic_started ? 1 : 0; });
        return had;
    });
    _exit(1);
}

/// Keeps a dedicated worker from spinning.
std::uint16_t nap_if_empty(std::uint16_t /*port*/, std::uint16_t /*queue*/, rte_mbuf** /*packets*/, std::uint16_t count,
                           std::uint16_t /*most*/, void* /*context*/) {
    if (count == 0) {
        usleep(500);
    }
    return count;
}

class Answerer {
public:
    Answerer(const std::string& program, const Case& wanted)
        : case_(wanted),
          engine_(take(Engine::start(counted_config(wanted)))),
          peer_(take(engine_.peer("b"))),
          asker_({program, "--ask", wanted.name(), wanted.path(""), "link"}) {
        if (case_.has("share")) {
            third_.emplace(std::vector<std::string>{case_.path("../bowline"), "share", "--device",
                                                    server_at(case_.path("link")), "--host", case_.path("group"),
                                                    "--hugepages", "off", "--sleep-after", "100us"});
        } else {
            on_rx_ = rte_eth_add_rx_callback(0, 0, is_in_step_ ? on_received : nap_if_empty, nullptr);
            on_tx_ = rte_eth_add_tx_callback(0, 0, on_transmit<true>, nullptr);
            require(on_rx_ != nullptr && on_tx_ != nullptr, "cannot add DPDK's callbacks");
        }
        await("the peer", 500'000, [this] { return poll_both(), peer_.status().up; });
        if (case_.has("bond")) {  // only now, so that the first member is the active one
            third_.emplace(std::vector<std::string>{program, "--ask", case_.name(), case_.path(""), "backup"});
            await("the backup link", 0, [this] {
                rte_eth_link link{};
                return poll_both(), rte_eth_link_get_nowait(1, &link) == 0 && link.link_status != 0;
            });
            usleep(200'000);  // the bond looks at its links by the machine's clock
        }
        open_topics();
        if (case_.has("waited")) {
            engine_.wait_for(std::chrono::milliseconds(1));
        }
        if (case_.has("descriptor")) {
            take(engine_.descriptor());
        }
        if (case_.has("idle-sender") || case_.has("sender")) {
            sender_ = take(engine_.open_sender(peer_));
        }
    }
    Answerer(const Answerer&) = delete;
    Answerer& operator=(const Answerer&) = delete;
    ~Answerer() {
        if (on_rx_ != nullptr) {
            rte_eth_remove_rx_callback(0, 0, on_rx_);
            rte_eth_remove_tx_callback(0, 0, on_tx_);
        }
        const std::jthread clock([](const std::stop_token& end) {
            for (; !end.stop_requested(); usleep(1000)) {
                now_ns += 50'000'000;
            }
        });
        engine_.stop(kIgnore, {});
    }

    void count() {
        if (!replies_) {
            count([](Bytes /*datagram*/) {
                if (stage == Stage::replying) {
                    CALLGRIND_TOGGLE_COLLECT;
                    stage = Stage::uncounted;
                }
            });
        } else if (case_.has("unicast") && case_.has("sender")) {
            count([this](Bytes bytes) { sender_->send(bytes); });
        } else if (case_.has("unicast") || case_.has("trade")) {
            count([this](Bytes bytes) { peer_.send(bytes); });
        } else if (case_.has("keys")) {
            count([this](Bytes bytes) { topic_.send_keyed(kKey, bytes); });
        } else {
            count([this](Bytes bytes) { topic_.send(bytes); });
        }
    }

private:
    enum class Part : std::uint8_t { nothing, path, poll };

    void open_topics() {
        if (case_.has("topic") && case_.has("spread")) {
            answers_ = publish_many(engine_, "a.answers.", case_.number("spread"));
        } else if (case_.has("topic")) {
            answers_ = {take(engine_.publish("a.answers"))};
        }
        others_ = publish_many(engine_, "a.", case_.number("live"));
        const std::size_t starts = case_.has("unicast") ? 0 : 1 + case_.number("feeds");
        if (starts != 0) {
            SubscribeOptions options;
            if (case_.has("keys")) {
                options.keys = {{kKey - 1, kKey, kKey + 1}};
            }
            take(engine_.subscribe("b.*", options));
        }
        due_ = answers_.size() + others_.size();
        await("the topics", 100'000, [&] { return poll_both() == due_ && had_ == starts; });
    }

    std::size_t poll_both(Task task = only_poll) {
        engine_.poll([this](const Message& /*message*/) { ++had_; },
                     [this](const Event& event) { had_ += event.kind == Event::Kind::topic_started ? 1 : 0; });
        return asker_.order(task);
    }

    /// Gives each other topic and feed a message.
    void stir() {
        for (Publisher topic : others_) {
            topic.send(make_message());
        }
        due_ += others_.size();
        const std::size_t goal = had_ + case_.number("feeds");
        poll_both(send_other_feeds);
        await("the other messages", kRoundTripNs, [&] { return poll_both() == due_ && had_ == goal; });
    }

    [[nodiscard]] std::uint64_t counter(std::string_view name) const {
        const std::vector<Counter> counters = engine_.counters();
        const auto found = std::ranges::find(counters, name, &Counter::name);
        return found != counters.end() ? found->value : 0;
    }
    [[nodiscard]] std::uint64_t multicast_trips() const {
        return std::min(counter("multicast_tx_packets"), counter("multicast_a_packets"));
    }

    template <typename Handler>
    [[gnu::noinline]] std::size_t counted_poll(const Handler& handler) {
        const Counted counted;
        return engine_.poll(handler);
    }

    /// A question and its answer, with an empty poll after them, as in a program that busy-polls.
    template <typename Handler>
    [[gnu::noinline]] void trip(Part part, const Handler& handler) {
        topic_ = answers_.empty() ? topic_ : answers_[due_ % answers_.size()];
        due_ += replies_ ? 1U : 0U;
        static_cast<void>(asker_.order(ask));
        if (part == Part::path) {
            stage = Stage::awaiting;
            for (int polls = 0; stage != Stage::uncounted && polls < 64; ++polls) {
                engine_.poll(handler);
            }
            require(stage == Stage::uncounted, case_.name() + ": there was no reply");
        } else if (part == Part::poll) {
            await("a question", 0, [&] {
                CALLGRIND_ZERO_STATS;  // drops the polls that came too early
                return counted_poll(handler) != 0;
            });
        } else {
            await("a question", step_ns_, [&] {
                static_cast<void>(asker_.order(only_poll));
                return engine_.poll(handler) != 0;
            });
        }
        await("an answer", step_ns_, [&] { return engine_.poll(handler), asker_.order(only_poll) == due_; });
        now_ns += kRoundTripNs;
    }

    template <typename Reply>
    void count(const Reply& reply) {
        const auto handler = [reply](const Message& question) { reply(question.bytes()); };
        const auto trips = [&](Part part, std::size_t count) {
            for (std::size_t i = 0; i < count; ++i) {
                trip(part, handler);
            }
            return true;
        };
        const bool is_multicast = case_.has("multicast");
        await("the first answers", 1'000'000,
              [&] { return trips(Part::nothing, 1) && (!is_multicast || multicast_trips() > kTrips); });
        settle([this] { poll_both(); });
        stir();
        step_ns_ = 0;
        // For more than a millisecond. Also, the first 16 messages of each topic cost more.
        trips(Part::nothing, is_in_step_ ? std::max<std::size_t>(640, 20 * answers_.size()) : 2 * kTrips);
        const std::uint64_t before = multicast_trips();
        const Instrumented instrumented;
        if (is_in_step_) {
            dump_rounds(case_.name(), kTrips, [&] { return trips(Part::path, kTrips); });
        }
        dump_rounds(case_.name() + "/poll", 1, [&] { return trips(Part::poll, 1); });
        const auto burst = [&] { return static_cast<void>(asker_.order(send_burst)), counted_poll(handler) == kBurst; };
        require(replies_ || dump_rounds(case_.name() + "/burst", kBurst, burst), "a poll has not had the whole burst");
        const bool were_empty = dump_rounds(case_.name() + "/empty", kTrips, [&] {
            std::size_t items = 0;
            for (std::size_t i = 0; i < kTrips; ++i) {
                items += counted_poll(handler);
            }
            return items == 0;
        });
        require(were_empty, case_.name() + ": a poll was not empty");
        require(!is_multicast || multicast_trips() >= before + kRounds * kTrips, "the topics have left multicast");
    }

    const Case& case_;
    /// Whether a packet is there as soon as the other end has sent it, and no other thread takes it.
    const bool is_in_step_ = !case_.has("share") && !case_.has("dedicated");
    const bool replies_ = !case_.has("ingest") || case_.has("trade");
    Engine engine_;
    Peer peer_;
    EchoProcess asker_;
    std::optional<EchoProcess> third_;  ///< `bowline share`, or the far end of a bond's backup link
    const rte_eth_rxtx_callback* on_rx_ = nullptr;
    const rte_eth_rxtx_callback* on_tx_ = nullptr;
    std::optional<Sender> sender_;
    std::vector<Publisher> answers_;
    std::vector<Publisher> others_;
    Publisher topic_;                  ///< of the next answer
    std::size_t due_ = 0;              ///< what the other end reports once it has everything
    std::size_t had_ = 0;              ///< this end's started topics, and messages other than questions
    std::uint64_t step_ns_ = 100'000;  ///< how far the clock moves while a trip waits
};

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    if (argc == 5 && std::string_view(argv[1]) == "--ask") {
        return tests::be_asker(tests::Case(argv[2], argv[3]), argv[4]);
    }
    for (int i = 2; i < argc; ++i) {  // in one process, because Valgrind takes seconds to load DPDK's drivers
        const tests::Case wanted(argv[i], argv[1] + ("/" + std::to_string(i)));
        tests::now_ns = 0;  // no engine is running
        tests::Answerer(argv[0], wanted).count();
        wanted.require_all_known();
    }
    return argc > 2 ? 0 : 2;
}
