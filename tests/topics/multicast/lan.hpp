#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "../topic_worker.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/header.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics::test {

/// A publisher of one topic and its subscribers, as topic managers and schedulers in virtual time. Every packet takes
/// 20 us.
class Lan {
public:
    using Duration = protocol::Duration;
    using Time = protocol::Time;
    using Type = protocol::wire::Type;
    static constexpr std::uint16_t kPacketBytes = TopicWorker::kPacketBytes;

    struct Options {
        std::uint16_t subscribers = 2;
        std::uint16_t workers = 1;  ///< of the publisher
        std::size_t lines = 1;
        std::uint64_t rate = 125'000'000;
        std::uint32_t history_bytes = 1U << 20U;
        bool holds = false;
    };

    struct Node final : Neighbours {
        Node(const Options& options, dataplane::Spread spread, std::uint64_t source)
            : shared_state(spread, kPacketBytes, activity_ring, setup_for(options, source)),
              manager(shared_state, *this, [](PeerIndex /*peer*/) { return std::string_view("peer"); }) {
            for (std::uint16_t worker = 0; worker < spread.workers(); ++worker) {
                schedulers.push_back(
                    std::make_unique<dataplane::topics::TopicScheduler>(shared_state, worker, TopicWorker::settings()));
                workers.emplace_back(*schedulers.back(), spread, worker);
            }
        }
        Answer share(PeerIndex /*peer*/, protocol::topics::TopicId /*topic*/, std::uint64_t /*epoch*/) override {
            return {};
        }
        dataplane::multicast::Setup setup_for(const Options& options, std::uint64_t source) {
            const dataplane::multicast::Setup::Line line{*protocol::multicast::Prefix::parse("239.9.0.0/24"), {}};
            return {.lines = {options.lines, line},
                    .cluster = {},
                    .source = source,
                    .rate = options.rate,
                    .packet_bytes = kPacketBytes,
                    .join = [this](const protocol::wire::Group& /*group*/) { ++joined; },
                    .leave = [this](const protocol::wire::Group& /*group*/) { --joined; }};
        }
        [[nodiscard]] dataplane::multicast::NodeCounters figures() const {
            dataplane::multicast::NodeCounters sum;
            for (const auto& scheduler : schedulers) {
                sum.add(scheduler->multicast_endpoint()->counters);
            }
            return sum;
        }

        int joined = 0;
        dataplane::topics::ActivityRing activity_ring{};
        dataplane::topics::SharedState shared_state;
        std::vector<std::unique_ptr<dataplane::topics::TopicScheduler>> schedulers;
        std::deque<TopicWorker> workers;
        TopicManager manager;
        std::uint64_t subscription = 0;
        bool polls = true;
        std::uint64_t next = 1;  ///< every number before it has been a message or in a gap, once and in order
        std::uint64_t missed = 0;
        Time last_at;
    };

    explicit Lan(const Options& options) : memory_(shape_of(options).bytes()) {
        nodes_.emplace_back(options, dataplane::Spread(options.workers, options.subscribers), 1);
        topic_ = &publisher().manager.publish(
            now, "ticks", {.shape = shape_of(options), .hold_for = {}, .hold_for_all = options.holds}, memory_.bytes(),
            1);
        for (PeerIndex peer = 0; peer < options.subscribers; ++peer) {
            Node& node = nodes_.emplace_back(options, dataplane::Spread(1, 1), peer + 2);
            node.subscription = node.manager.subscribe(now, {.pattern = "ticks", .positions = {}});
            node.workers[0].associate(now, 0, 1);
            worker_of(peer).associate(now, peer, 1);
        }
    }

    Node& publisher() { return nodes_[0]; }
    Node& subscriber(PeerIndex peer) { return nodes_[peer + 1U]; }
    [[nodiscard]] dataplane::multicast::Way way_to(PeerIndex peer) {
        return publisher().shared_state.multicast_context->peer_state(peer)->ways_out[0];
    }

    /// So many messages, one each `gap`, or as fast as the topic takes them. They leave during run().
    void publish(std::uint64_t count, std::size_t size = 64, Duration gap = {}) {
        left_ = count;
        size_ = size;
        gap_ = gap;
        publish_at_ = now;
    }
    void run(Duration time) {
        for (const Time end = now + time; step(end) < end;) {
        }
    }
    /// Until all who poll have everything. Returns how long that took.
    Duration finish() {
        const Time begin = now;
        const auto is_done = [&](const Node& node) {
            return &node == &nodes_[0] || !node.polls || node.next == topic_->writer.next_number();
        };
        while (left_ != 0 || !std::ranges::all_of(nodes_, is_done)) {
            BOWLINE_CHECK(step(now + Duration::ms(1)) < begin + Duration::s(20));
        }
        return now - begin;
    }

    Time now = Time::at_ns(1'000'000'000);
    /// Whether a packet from or to that subscriber is lost.
    std::function<bool(PeerIndex, const protocol::wire::Header&)> loses = [](auto&&...) { return false; };
    std::uint64_t sent_bytes = 0;  ///< by the publisher, with the headers of Ethernet, IP and UDP

private:
    struct Flight {
        Time at;
        bool is_down;    ///< from the publisher
        PeerIndex peer;  ///< the subscriber; kNoPeer: all
        std::vector<std::byte> bytes;
    };

    static dataplane::topics::LogShape shape_of(const Options& options) {
        return {.history_bytes = options.history_bytes};
    }
    TopicWorker& worker_of(PeerIndex peer) { return publisher().workers[publisher().shared_state.spread.owner(peer)]; }

    Time step(Time end) {
        for (; !flights_.empty() && flights_.front().at <= now; flights_.pop_front()) {
            deliver(flights_.front());
        }
        for (; left_ != 0 && publish_at_ <= now &&
               publisher().manager.publishing().writer.make_room(*topic_, size_, {}) == Refusal::none;
             --left_, publish_at_ = publish_at_ + gap_) {
            std::memset(topic_->writer.message_of(protocol::topics::RecordWord::of(size_, false)),
                        static_cast<int>(topic_->writer.next_number() % 251), size_);
            publisher().manager.publishing().writer.commit(*topic_, size_, {});
        }
        Time next = left_ != 0 && publish_at_ > now ? earlier(end, publish_at_) : end;
        for (std::size_t index = 0; index < nodes_.size(); ++index) {
            next = earlier(next, turn(index));
        }
        const bool has_room = publisher().manager.publishing().subscribers.take_room();
        next = has_room ? now : flights_.empty() ? next : earlier(next, flights_.front().at);
        return now = std::max(next, now + Duration::us(5));
    }

    void deliver(const Flight& flight) {
        const protocol::wire::Segment segment = *protocol::wire::decode(flight.bytes);
        if (flight.peer == dataplane::kNoPeer) {
            for (PeerIndex peer = 0; peer + 1U < nodes_.size(); ++peer) {
                if (subscriber(peer).joined != 0 && !loses(peer, segment.header)) {
                    subscriber(peer).schedulers[0]->receive_from_group(now, flight.bytes);
                }
            }
        } else if (!loses(flight.peer, segment.header)) {
            flight.is_down ? subscriber(flight.peer).workers[0].receive(now, 0, flight.bytes)
                           : worker_of(flight.peer).receive(now, flight.peer, flight.bytes);
        }
    }

    /// Returns when the node has to have its next.
    Time turn(std::size_t index) {
        Node& node = nodes_[index];
        Time next = Time::never();
        if (node.polls) {
            const std::span<const Item> items = node.manager.collect(now, SIZE_MAX);
            std::ranges::for_each(items, [&](const Item& item) { check(node, item); });
            node.manager.confirm(now, items.size());
        }
        for (std::size_t worker = 0; worker < node.workers.size(); ++worker) {
            node.workers[worker].send(now, [&](PeerIndex peer, std::span<const std::byte> packet) {
                sent_bytes += index == 0 ? 42 + packet.size() : 0;
                flights_.push_back({now + Duration::us(20),
                                    index == 0,
                                    index == 0 ? peer : static_cast<PeerIndex>(index - 1),
                                    {packet.begin(), packet.end()}});
            });
            next = earlier(next, node.schedulers[worker]->deadline());
        }
        // A worker's bell wakes nobody, since several workers spin.
        next = node.schedulers.size() > 1 ? earlier(next, now + Duration::us(100)) : next;
        return !node.polls ? next : node.manager.has_work() ? now : earlier(next, node.manager.deadline());
    }

    void check(Node& node, const Item& item) const {
        if (item.kind == Item::Kind::started) {
            node.next = item.number;
        } else if (item.kind == Item::Kind::gap) {
            BOWLINE_CHECK(item.number == node.next);
            node.missed += item.second + 1 - std::exchange(node.next, item.second + 1);
        } else if (item.is_message()) {
            BOWLINE_CHECK(item.number == node.next);
            BOWLINE_CHECK(item.bytes[0] == static_cast<std::byte>(item.number % 251));
            BOWLINE_CHECK(item.bytes[item.size - 1] == item.bytes[0]);
            ++node.next;
            node.last_at = now;
        }
    }

    dataplane::LargeBuffer memory_;
    std::deque<Node> nodes_;
    Topic* topic_ = nullptr;
    std::deque<Flight> flights_;
    std::uint64_t left_ = 0;
    std::size_t size_ = 0;
    Duration gap_;
    Time publish_at_;
};

}  // namespace bowline::topics::test
