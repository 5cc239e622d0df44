#pragma once

#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "bowline/bowline.hpp"
#include "lane.hpp"
#include "payload.hpp"
#include "record.hpp"

namespace chaos {

// The program also builds against releases that have no topics.
#if __has_include("bowline/topic.hpp")

/// A node's part in topics. It publishes `plain.NAME`, which holds for one peer, and `keyed.NAME`, and reads both of
/// every node, itself included. When the process drains, it publishes little, with lane 1 in the label.
///
/// Thread: owner.
class Topics {
public:
    static constexpr bool kAreOffered = true;

    Topics(Process& process, std::uint32_t seed) : process_(process), dice_(seed) {}

    /// The histories are short, so that a fault of a second overruns them.
    bowline::Result<void> open(bowline::Engine& engine) {
        const std::vector<bowline::Peer> peers = engine.peers();
        logs_ = 2 * (peers.size() + 1);
        const bowline::From from = dice_.one_in(2) ? bowline::From::first : bowline::From::now;
        const auto plain = engine.publish("plain." + process_.name, {.history_bytes = 256 * 1024,
                                                                     .hold_for = {std::string(peers.front().name())},
                                                                     .hold_limit = std::chrono::milliseconds(300)});
        const auto keyed = engine.publish("keyed." + process_.name, {.history_bytes = 64 * 1024});
        const auto all = engine.subscribe("plain.*", {.from = from});
        const auto latest = engine.subscribe("keyed.>", {.from = from, .when_behind = bowline::Behind::latest});
        if (!plain || !keyed || !all || !latest) {
            return !plain ? plain.error() : !keyed ? keyed.error() : !all ? all.error() : latest.error();
        }
        plain_ = *plain;
        keyed_ = *keyed;
        for (const bowline::Publisher& topic : {plain_, keyed_}) {
            process_.record.note("topic", topic.name(), topic.epoch());
        }
        return {};
    }

    void step() {
        if (const Clock::time_point now = Clock::now(); now >= due_) {
            due_ = now + std::chrono::milliseconds(process_.draining ? 50 : 15);
            publish(plain_);
            publish(keyed_);
            publish(keyed_);
        }
    }

    /// Each returns whether the item belongs to a topic.
    bool on_message(const bowline::Message& message) {
        if (message.topic().empty()) {
            return false;
        }
        const std::vector<std::byte> bytes(message.bytes().begin(), message.bytes().end());
        const Label label = label_of(bytes);
        const bool has_its_key = message.topic().starts_with("keyed") ? message.key() == key_of(label) : !message.key();
        process_.record.note(
            "read", message.peer().name(), message.topic(), message.epoch(), message.number(), label.life, label.lane,
            label.serial,
            has_its_key && is_intact(bytes, message.peer().name(), message.topic()) ? "intact" : "damaged");
        if (label.lane == 1) {
            drained_.emplace(message.topic());
        }
        return true;
    }
    bool on_event(const bowline::Event& event) {
        if (!event.topic().empty()) {
            process_.record.note(event.name(), event.peer.name(), event.topic(), event.first, event.last);
        }
        return !event.topic().empty();
    }

    [[nodiscard]] bool is_drained() const { return drained_.size() == logs_; }

private:
    /// Some keys are rare, so that the newest messages of all have gaps between them.
    static std::uint64_t key_of(const Label& label) {
        return static_cast<std::uint64_t>(std::countr_zero(label.serial));
    }

    /// The line comes first, so that no kill leaves a message without one.
    void publish(bowline::Publisher& topic) {
        const auto most = static_cast<std::uint32_t>(topic.message_max() - sizeof(Label));
        const Label label{
            .life = process_.life,
            .lane = process_.draining ? 1U : 0U,
            .serial = static_cast<std::uint32_t>(topic.status().sent + 1),
            .size = static_cast<std::uint32_t>(sizeof(Label)) + (dice_.one_in(4) ? dice_.below(most) : most)};
        const std::vector<std::byte> bytes = make_payload(label, process_.name, topic.name());
        process_.record.note("offered", topic.name(), label.serial);
        const bowline::SendResult sent = topic == keyed_ ? topic.send_keyed(key_of(label), bytes) : topic.send(bytes);
        const bool may_be_held = topic == plain_ && sent.status == bowline::SendStatus::back_pressured;
        if (sent ? sent.number != label.serial : !may_be_held) {
            process_.record.note("error", topic.name(), "message", label.serial, "is", to_string(sent.status), "as",
                                 sent.number);
        }
    }

    Process& process_;
    Dice dice_;
    bowline::Publisher plain_;
    bowline::Publisher keyed_;
    Clock::time_point due_;
    std::size_t logs_ = 0;
    std::set<std::string> drained_;
};

#else

struct Topics {
    static constexpr bool kAreOffered = false;

    Topics(Process&, std::uint32_t) {}
    bowline::Result<void> open(bowline::Engine&) { return {}; }
    void step() {}
    bool on_message(const bowline::Message&) { return false; }
    bool on_event(const bowline::Event&) { return false; }
    [[nodiscard]] bool is_drained() const { return true; }
};

#endif

}  // namespace chaos
