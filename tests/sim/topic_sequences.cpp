#include "topic_sequences.hpp"

#include <array>
#include <span>
#include <string>

#include <fmt/format.h>

namespace bowline::sim {
namespace {

/// A step ends before an answer can have come, so the next one meets an exchange that is under way.
constexpr std::array<std::string_view, 16> kTopicSteps = {
    "publish A md 1 keys=1",
    "publish A md 66 size=600",  // more than the log keeps
    "subscribe B md latest",
    "unsubscribe B md",
    "unsubscribe B md\nafter 0us subscribe B md resume",
    "stall B",
    "drop A->B TOPIC_DATA",
    "drop B->A TOPIC_DATA",
    "cut A<->B\nafter 1us heal A<->B",
    "view A = A",
    "view B = B",
    "forget A B\nafter 0us send A B 1",
    "forget B A\nafter 0us send B A 1",
    "restart A\nafter 0us publish A md 2",
    "restart B\nafter 0us subscribe B md first resume",
    "clear *\nafter 300us unstall B",
};

constexpr std::string_view kTopicPrelude = R"(
set window=8 send_queue=8 message_max=64KiB rx_ring=32 tx_ring=32 pool_packets=256 data_packets=64 log_segments=0
at 0us topic A md hold_for=B hold_limit=20us
at 0us subscribe B md
at 0us publish A md 2 keys=2
after 45us clear *
)";

constexpr std::string_view kTopicEnding = R"(after 12us unstall B
after 0us view * = A B
after 0us publish A md 1
run quiet
)";

}  // namespace

LogSequencesResult run_all_for_topics(std::string_view nodes, std::size_t length) {
    return run_sequences(length, kTopicSteps.size(), [nodes](std::span<const std::size_t> sequence) {
        std::string text = fmt::format("{}{}", nodes, kTopicPrelude);
        for (const std::size_t step : sequence) {
            text += fmt::format("after 12us {}\n", kTopicSteps[step]);
        }
        return fmt::format("{}{}", text, kTopicEnding);
    });
}

}  // namespace bowline::sim
