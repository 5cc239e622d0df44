// Round trips between engines on `host` in one thread, for costs_test.py to count. Usage: costs-host FOLDER CASE...
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "bowline/engine.hpp"
#include "bowline/sender.hpp"
#include "bowline/topic.hpp"
#include "tests/bench/cost_case.hpp"
#include "tests/bench/rounds.hpp"

namespace bowline::tests {
namespace {

constexpr std::size_t kTrips = 256;
constexpr std::uint64_t kRoundTripNs = 200;

/// "a" asks and "b" answers. The bystanders are further subscribers or publishers of "a", and do not count.
class Conversation {
public:
    explicit Conversation(const Case& wanted)
        : case_(wanted), a_(start("a", peers_of_a())), b_(start("b", {{"a"}})), to_b_(take(a_.peer("b"))) {
        for (const PeerConfig& peer : peers_of_a()) {
            if (peer.name != "b") {
                bystanders_.push_back(start(peer.name, {{"a"}}));
            }
        }
        if (case_.has("host-topic")) {
            open_topics();
        } else if (case_.has("host-unicast")) {
            to_b_.send(message_);
            await("the peer", 100'000, [this] { return poll_all(), to_b_.status().handled != 0; });
        }
        if (case_.has("waited")) {
            a_.wait_for(std::chrono::milliseconds(1));
            b_.wait_for(std::chrono::milliseconds(1));
        }
        if (case_.has("idle-sender")) {
            senders_.push_back(take(questions_ ? questions_.open_sender() : a_.open_sender(to_b_)));
            senders_.push_back(take(answers_ ? answers_.open_sender() : b_.open_sender(take(b_.peer("a")))));
        }
        settle([this] { poll_all(); });
    }

    bool count() {
        const std::size_t goal = received_ + others_.size();
        for (Publisher topic : others_) {
            topic.send(message_);
        }
        await("the other topics' messages", 10'000, [&] { return poll_all(), received_ == goal; });
        for (const std::uint64_t end = now_ns + 1'000'000; now_ns < end;) {
            round();
        }
        return count_rounds(case_.name(), kTrips, [this] { return round(); });
    }

private:
    [[nodiscard]] std::vector<PeerConfig> peers_of_a() const {
        std::vector<PeerConfig> peers = {{"b"}};
        while (peers.size() < case_.number("subscribers", case_.number("publishers"))) {
            peers.push_back({"c" + std::to_string(peers.size())});
        }
        return peers;
    }

    [[nodiscard]] Engine start(const std::string& name, const std::vector<PeerConfig>& peers) const {
        Config config;
        config.name = name;
        config.device = "host:" + case_.path("group");
        config.views = Config::Views::static_;
        config.peers = peers;
        case_.configure(config);
        return take(Engine::start(config));
    }

    void open_topics() {
        questions_ = take(a_.publish("a.questions"));
        answers_ = take(b_.publish("b.answers"));
        others_ = publish_many(a_, "a.", case_.number("live"));
        const std::size_t starts = 2 + others_.size() + bystanders_.size();
        take(a_.subscribe("b.*"));
        take(b_.subscribe("a.*"));
        for (Engine& engine : bystanders_) {
            if (case_.has("publishers")) {
                others_.push_back(publish_many(engine, "b." + std::to_string(others_.size()), 1).front());
            } else {
                take(engine.subscribe("a.questions"));
            }
        }
        await("the topics", 100'000, [&] { return poll_all(), started_ == starts; });
    }

    void poll(Engine& engine) {
        engine.poll([this](const Message& /*message*/) { ++received_; },
                    [this](const Event& event) { started_ += event.kind == Event::Kind::topic_started ? 1 : 0; });
    }
    void poll_bystanders() {
        for (Engine& engine : bystanders_) {
            poll(engine);
        }
    }
    void poll_all() {
        poll(a_);
        poll(b_);
        poll_bystanders();
    }

    bool round() {
        poll_bystanders();
        return questions_ ? round_trips(questions_, answers_) : round_trips(to_b_, take(b_.peer("a")));
    }

    /// The same polls as in instructions_host.cpp, and more only if the answer needs them.
    template <typename Handle>
    [[gnu::noinline]] bool round_trips(Handle questions, Handle answers) {
        std::size_t answered = 0;
        const auto on_answer = [&](const Message& /*answer*/) { ++answered; };
        const Counted counted;
        for (std::size_t i = 0; i < kTrips; ++i, now_ns += kRoundTripNs) {
            questions.send(message_);
            a_.poll(on_answer);
            for (int polls = 0; answered <= i && polls < 64; ++polls) {
                b_.poll([&](const Message& question) { answers.send(question.bytes()); });
                a_.poll(on_answer);
            }
        }
        return answered == kTrips;
    }

    const Case& case_;
    Engine a_;
    Engine b_;
    Peer to_b_;
    std::vector<Engine> bystanders_;
    Publisher questions_;
    Publisher answers_;
    std::vector<Publisher> others_;
    std::vector<Sender> senders_;
    const std::vector<std::byte> message_ = make_message();
    std::size_t started_ = 0;
    std::size_t received_ = 0;
};

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    namespace tests = bowline::tests;
    if (argc < 3) {
        return 2;
    }
    return tests::fork_cases(argv[1], {argv + 2, argv + argc}, [](const tests::Case& wanted) {
        tests::Conversation conversation(wanted);
        tests::finish(wanted, conversation.count());
    });
}
