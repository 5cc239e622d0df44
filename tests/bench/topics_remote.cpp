// Topics between two workers without a device, on a clock of their own, for topic_instructions_test.py to count.
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bench/micro/worker_pair.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "tests/bench/rounds.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::tests {
namespace {

using protocol::Duration;

constexpr std::size_t kTrips = 512;
constexpr std::size_t kPerTurn = 256;
constexpr std::size_t kFlood = 16 * kPerTurn;
constexpr auto kIgnore = [](std::span<const std::byte> /*message*/) {};

constexpr std::uint64_t kSourceOfA = 1;

/// Shows what comes to a group to `on_group` instead of the worker, if that is set.
struct GroupPort : bench::BenchPort {
    using BenchPort::BenchPort;

    std::uint16_t rx_burst(dataplane::Packet** packets, std::uint16_t count) {
        const std::uint16_t received = BenchPort::rx_burst(packets, count);
        return on_group ? take_groups(packets, received) : received;
    }
    [[gnu::noinline]] std::uint16_t take_groups(dataplane::Packet** packets, std::uint16_t count) {
        std::uint16_t kept = 0;
        for (dataplane::Packet* const packet : std::span(packets, count)) {
            const dataplane::RxFrame frame = rx_frame(packet);
            const auto parsed = protocol::wire::parse_frame({frame.data, frame.length}, {});
            if (parsed.dst_ip.is_multicast()) {
                on_group(parsed.payload);
                free(packet);
            } else {
                packets[kept++] = packet;
            }
        }
        return kept;
    }

    std::function<void(std::span<const std::byte>)> on_group;
};
using Pair = bench::WorkerPairOn<GroupPort>;

dataplane::multicast::Setup multicast_of(std::size_t node) {
    const auto nothing = [](const protocol::wire::Group& /*group*/) {};
    return {.lines = {{*protocol::multicast::Prefix::parse("239.9.0.0/24"), {}}},
            .cluster = {},
            .source = kSourceOfA + node,
            .port = protocol::wire::kGroupPort,
            .rate = 1'000'000'000'000,
            .packet_bytes = 1452,
            .join = nothing,
            .leave = nothing};
}

struct NoNeighbours final : topics::Neighbours {
    Answer share(dataplane::PeerIndex /*peer*/, protocol::topics::TopicId /*topic*/, std::uint64_t /*epoch*/) override {
        return {};
    }
};

/// One worker of the pair, with what an engine adds for topics.
class Node {
public:
    Node(Pair& pair, std::size_t index, std::uint16_t peers, bool casts)
        : pair_(pair),
          index_(index),
          shared_state_(dataplane::Spread(1, peers), 1472, *activity_ring_,
                        casts ? std::optional(multicast_of(index)) : std::nullopt),
          scheduler_(shared_state_, 0, protocol::Settings()),
          manager_(shared_state_, neighbours_, [](dataplane::PeerIndex /*peer*/) { return std::string_view("peer"); }) {
        pair.worker(index).attach_topics(scheduler_);
    }

    topics::Topic& publish(const std::string& name, std::uint32_t history_bytes = 16U << 20U) {
        topics::TopicSettings settings;
        settings.shape = {.history_bytes = history_bytes};
        logs_.push_back(std::make_unique<dataplane::LargeBuffer>(settings.shape.bytes()));
        return manager_.publish(pair_.tick(), name, settings, logs_.back()->bytes(), 1);
    }
    void subscribe(const std::string& pattern) {
        manager_.subscribe(pair_.tick(), {.pattern = pattern, .from_first = true, .positions = {}});
    }
    void send(topics::Topic& topic, std::span<const std::byte> bytes) {
        if (manager_.publishing().writer.make_room(topic, bytes.size(), std::nullopt) == topics::Refusal::none) {
            std::memcpy(topic.writer.message_of(protocol::topics::RecordWord::of(bytes.size(), false)), bytes.data(),
                        bytes.size());
            manager_.publishing().writer.commit(topic, bytes.size(), std::nullopt);
        }
    }

    /// From here on, what that peer sends is dropped, as if this end's process had been stopped.
    void stop_hearing(dataplane::PeerIndex peer) {
        pair_.worker(index_).peer(peer).takes_topics = false;
        scheduler_.note_change(peer);
    }

    /// All peers of this end are one publisher, so each has to be given what that has sent to a group.
    void hear_for_each_peer() {
        pair_.port(index_).on_group = [this](std::span<const std::byte> payload) {
            for (dataplane::PeerIndex peer = 0; peer < shared_state_.spread.peers(); ++peer) {
                for (dataplane::PeerIndex each = 0; each < shared_state_.spread.peers(); ++each) {
                    shared_state_.multicast_context->sources.set(each, each == peer ? kSourceOfA : 0);
                }
                scheduler_.receive_from_group(pair_.now(), payload);
            }
        };
    }
    [[nodiscard]] std::uint64_t streamed_bytes() const { return scheduler_.counters().tx_bytes; }

    /// Returns the number of messages.
    template <typename OnMessage>
    std::size_t turn(OnMessage&& on_message) {
        auto& worker = pair_.worker(index_);
        const protocol::Time now = pair_.tick();
        if (worker.fetch()) {
            worker.receive(now);
            worker.send(now);
        }
        std::size_t messages = 0;
        const std::size_t count = manager_.collect(now, 1024, [&](const topics::Item& item, std::size_t /*index*/) {
            if (item.is_message()) {
                on_message(std::span(item.bytes, item.size));
                ++messages;
            }
        });
        manager_.confirm(now, count);
        if (worker.has_topic_work(now)) {
            worker.send_topics(now);
        }
        return messages;
    }

private:
    Pair& pair_;
    std::size_t index_;
    std::unique_ptr<dataplane::topics::ActivityRing> activity_ring_ =
        std::make_unique<dataplane::topics::ActivityRing>();
    std::vector<std::unique_ptr<dataplane::LargeBuffer>> logs_;
    dataplane::topics::SharedState shared_state_;
    dataplane::topics::TopicScheduler scheduler_;
    NoNeighbours neighbours_;
    topics::TopicManager manager_;
};

/// With several peers, `b` stands for as many subscribers, each with a stream of its own.
class Ends {
public:
    explicit Ends(std::uint16_t peers, bool casts = false)
        : pair_(std::make_unique<Pair>(peers)),
          a_(std::make_unique<Node>(*pair_, 0, peers, casts)),
          b_(std::make_unique<Node>(*pair_, 1, peers, casts)),
          questions_(a_->publish("a.questions")),
          answers_(b_->publish("b.answers")),
          readers_(peers) {
        casts&& peers > 1 ? b_->hear_for_each_peer() : a_->subscribe("b.*");
        b_->subscribe("a.*");
        settle();
    }

    ~Ends() { pair_.reset(); }  // a scheduler outlives its worker
    Ends(const Ends&) = delete;
    Ends& operator=(const Ends&) = delete;

    bool round_trips() {
        std::size_t answers = 0;
        const Counted counted;
        for (std::size_t i = 0; i < kTrips; ++i) {
            a_->send(questions_, message_);
            a_->turn(kIgnore);
            b_->turn([this](std::span<const std::byte> question) { b_->send(answers_, question); });
            answers += a_->turn(kIgnore);
        }
        return answers == kTrips;
    }

    bool flood(bool subscribers_count) {
        constexpr std::size_t kTurnsMax = 64;
        std::size_t received = 0;
        const auto on_message = [](std::span<const std::byte> message) { asm volatile("" : : "r"(message.front())); };
        for (std::size_t sent = kPerTurn; sent <= kFlood; sent += kPerTurn) {
            std::optional<Counted> counted(std::in_place);
            for (std::size_t i = 0; i < kPerTurn; ++i) {
                a_->send(questions_, message_);
            }
            for (std::size_t turn = 0; received != sent * readers_ && turn < kTurnsMax; ++turn) {
                counted.emplace();
                a_->turn(kIgnore);
                if (!subscribers_count) {
                    counted.reset();
                }
                for (std::size_t more = 1; more != 0; received += more) {
                    more = b_->turn(on_message);
                }
            }
        }
        return received == kFlood * readers_;
    }

    /// Each has had a message, which its subscriber has read.
    bool add_idle_topics(std::size_t count) {
        for (std::size_t i = 0; i < count; ++i) {
            a_->send(a_->publish("a." + std::to_string(i), 64U << 10U), message_);
        }
        return settle() == count;
    }
    /// Whether the streams have carried less than one flood.
    [[nodiscard]] bool has_cast() const { return a_->streamed_bytes() < kFlood * message_.size(); }
    void stop_one() { b_->stop_hearing(static_cast<dataplane::PeerIndex>(--readers_)); }

private:
    /// Lets a second pass, and returns how many messages `b` has had in it.
    std::size_t settle() {
        std::size_t received = 0;
        for (int turn = 0; turn < 1000; ++turn) {
            a_->turn(kIgnore);
            received += b_->turn(kIgnore);
            pair_->pass(turn < 500 ? Duration::us(1) : Duration::ms(2));
        }
        return received;
    }

    std::unique_ptr<Pair> pair_;
    std::unique_ptr<Node> a_;
    std::unique_ptr<Node> b_;
    topics::Topic& questions_;
    topics::Topic& answers_;
    std::size_t readers_;
    std::vector<std::byte> message_ = make_message();
};

bool count_publisher(const std::string& name, std::uint16_t peers, bool stops_one = false) {
    Ends ends(peers);
    if (stops_one) {
        ends.stop_one();
    }
    return count_rounds(name, kFlood, [&] { return ends.flood(false); });
}

bool count_both() {
    Ends ends(1);
    const auto round_trips = [&] { return ends.round_trips(); };
    return count_rounds("remote round trip", kTrips, round_trips) &&
           ends.add_idle_topics(protocol::topics::kTopicsMax - 1) &&
           count_rounds("remote round trip, idle topics", kTrips, round_trips) &&
           count_rounds("remote flood", kFlood, [&] { return ends.flood(true); });
}

bool count_multicast() {
    Ends one(1, true);
    Ends many(16, true);
    return count_rounds("multicast round trip", kTrips, [&] { return one.round_trips(); }) &&
           count_rounds("multicast flood", kFlood, [&] { return one.flood(true); }) &&
           count_rounds("publisher, 1 by multicast", kFlood, [&] { return one.flood(false); }) &&
           count_rounds("publisher, 16 by multicast", kFlood, [&] { return many.flood(false); }) && one.has_cast() &&
           many.has_cast();
}

}  // namespace
}  // namespace bowline::tests

int main() {
    namespace tests = bowline::tests;
    const bool is_sound = tests::count_both() && tests::count_multicast() &&
                          tests::count_publisher("publisher, 1 remote", 1) &&
                          tests::count_publisher("publisher, 17 remote", 17) &&
                          tests::count_publisher("publisher, 1 remote and 1 stopped", 2, true);
    return is_sound ? 0 : 1;
}
