#include "multicast_sequences.hpp"

#include <array>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace bowline::sim {
namespace {

/// All but the two that wait end before an answer can have come, so the next one meets an exchange that is under way.
constexpr std::array<std::string_view, 14> kMulticastSteps = {
    "publish A md 2 size=900 keys=1",  // each in two parts
    "publish A md 66 size=600",        // more than the log keeps
    "drop A->B CAST_DATA",
    "delay A->B CAST_DATA by=40us",
    "drop A->B CAST_REPAIR\nafter 0us drop B->A CAST_REPORT",
    "link A->B multicast_loss=100%\nafter 0us publish A md 1\nafter 80ms publish A md 1",
    "link A->B multicast_loss=0%\nafter 300ms publish A md 1",
    "drop A->B TOPIC_DATA",
    "unsubscribe B md\nafter 0us subscribe B md resume latest",
    "stall B",
    "view B = B\nafter 20us view B = A B C",
    "forget A B\nafter 0us send A B 1",
    "restart A\nafter 0us publish A md 2",
    "restart B\nafter 0us subscribe B md first resume",
};

constexpr std::string_view kMulticastPrelude = R"(nodes A B C
set multicast=on packet_bytes=700
set window=8 send_queue=8 message_max=64KiB rx_ring=32 tx_ring=32 pool_packets=256 data_packets=64
at 0us topic A md hold_for=C hold_limit=20us
at 0us subscribe B md
at 0us subscribe C md
run 30ms
expect multicast A md = 2
)";

constexpr std::string_view kMulticastEnding = R"(after 12us unstall B
after 0us publish A md 1
run quiet
)";

}  // namespace

LogSequencesResult run_all_for_multicast(std::size_t length) {
    return run_sequences(length, kMulticastSteps.size(), [](std::span<const std::size_t> sequence) {
        std::string text(kMulticastPrelude);
        for (const std::size_t step : sequence) {
            text += fmt::format("after 12us {}\n", kMulticastSteps[step]);
        }
        return fmt::format("{}{}", text, kMulticastEnding);
    });
}

}  // namespace bowline::sim
