// What the programs of this example have in common.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bowline/bowline.hpp"

using Clock = std::chrono::steady_clock;

constexpr std::string_view kTopic = "md.xnas";

/// The day of one symbol so far. A message of the topic is a Summary, followed by the ITCH message that led to it.
///
/// ITCH messages describe changes, so a subscriber that skipped one would be wrong for the rest of the day. A Summary
/// replaces the one before, which is what makes conflation safe.
struct Summary {
    std::array<char, 16> symbol{};  // ends with a null; empty in a message about the whole market
    std::uint64_t last_price = 0;   // in 1/10,000 dollar
    std::uint64_t volume = 0;       // shares traded
    std::uint64_t turnover = 0;     // the sum of price times shares
};

inline Summary summary_of(const bowline::Message& message) {
    Summary summary;
    if (message.bytes().size() < sizeof summary) {
        throw std::runtime_error("a message of the topic is not from `market_data feed`");
    }
    std::memcpy(&summary, message.bytes().data(), sizeof summary);  // the payload may be unaligned
    summary.symbol.back() = '\0';
    return summary;
}

inline double dollars(std::uint64_t price) { return static_cast<double>(price) / 10'000; }

template <typename Value>
Value value_of(bowline::Result<Value> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    return *std::move(result);
}

/// Follows a subscriber's events, and knows when the day is over.
class Day {
public:
    void operator()(const bowline::Event& event) {
        using Kind = bowline::Event::Kind;
        if (event.kind == Kind::topic_gap) {  // messages that were filtered out or conflated are not a gap
            throw std::runtime_error("missed messages " + std::to_string(event.first) + " to " +
                                     std::to_string(event.last));
        }
        if (event.kind == Kind::topic_incomplete) {
            throw std::runtime_error("missed any messages from " + std::to_string(event.first) + " on");
        }
        feed_ = event.kind == Kind::topic_started ? event.peer : feed_;
        if (event.peer == feed_) {  // its last messages can come after the news that it is down
            give_up_at_ =
                event.kind == Kind::peer_down ? Clock::now() + std::chrono::seconds(5) : Clock::time_point::max();
        }
        has_ended_ = has_ended_ || event.kind == Kind::topic_ended;
    }

    /// Waits briefly for something to poll. Returns false once the feed has closed the topic.
    bool wait(bowline::Engine& engine) const {
        if (!has_ended_ && Clock::now() > give_up_at_) {
            throw std::runtime_error("the feed is down, and has not closed its topic");
        }
        if (!has_ended_) {
            value_of(engine.wait(std::chrono::milliseconds(100)));
        }
        return !has_ended_;
    }

private:
    bowline::Peer feed_;
    Clock::time_point give_up_at_ = Clock::time_point::max();
    bool has_ended_ = false;
};

void generate(const std::string& path, std::uint64_t messages);
void feed(const std::string& device, const std::string& path, std::uint64_t subscribers, std::uint64_t rate);
void live(const std::string& device, const std::string& path, std::uint64_t subscribers);
void play_exchange(const std::string& path, std::uint64_t rate);
void strategy(const std::string& device, const std::vector<std::string>& symbols);
void screen(const std::string& device);
