#include "journal_sequences.hpp"

#include <array>
#include <span>
#include <string>

#include <fmt/format.h>

namespace bowline::sim {
namespace {

/// A step is shorter than a write and its sync, and about as long as a way through the network.
constexpr std::array<std::string_view, 12> kJournalSteps = {
    "publish A md 2",
    "publish A md 66 size=520",  // more than the log keeps
    "disk A power_cut\nafter 0us restart A\nafter 0us topic A md {0}",
    "restart A\nafter 0us topic A md {0}",
    "stop A linger=1us\nafter 30us restart A\nafter 0us topic A md {0}",
    "restart B\nafter 0us subscribe B md first resume",
    "stall B",
    "forget A B\nafter 0us send A B 1",
    "disk A full",
    "disk A fail_sync",
    "disk A flip",
    "clear *\nafter 200us unstall B",
};

constexpr std::string_view kJournalPrelude = R"(nodes A B
set window=8 send_queue=8 message_max=64KiB rx_ring=32 tx_ring=32 pool_packets=256 data_packets=64 log_segments=0
set A journal=on journal_segment_bytes=1KiB
at 0us disk A takes write=5us sync=20us
at 0us subscribe B md first resume
)";

constexpr std::string_view kJournalEnding = R"(after 12us unstall B
after 0us disk A free
after 0us publish A md 1
run quiet
)";

std::string prelude_with(std::string_view settings) {
    std::string text(kJournalPrelude);
    return text.insert(text.find("at 0us"), settings);
}

}  // namespace

LogSequencesResult run_all_for_journals(std::string_view delivery, std::size_t length, std::string_view settings) {
    return run_sequences(length, kJournalSteps.size(), [=](std::span<const std::size_t> sequence) {
        std::string text = fmt::format("{}at 0us topic A md {}\nat 0us publish A md 2\nat 60us publish A md 2\n",
                                       prelude_with(settings), delivery);
        for (const std::size_t step : sequence) {
            text += fmt::format("after 12us {}\n", fmt::format(fmt::runtime(kJournalSteps[step]), delivery));
        }
        return fmt::format("{}{}", text, kJournalEnding);
    });
}

LogSequencesResult cut_power_everywhere(std::string_view delivery, std::size_t changes, std::string_view settings) {
    return run_sequences(2, changes, [=](std::span<const std::size_t> cuts) {
        // The network is quicker than this disk, so that B has what a cut takes back.
        std::string text = fmt::format("{}at 0us disk A takes write=45us sync=20us\n", prelude_with(settings));
        std::size_t seed = 1;  // which decides what the cache leaves
        for (const std::size_t change : cuts) {
            seed = 100 * seed + change;
            text += fmt::format(
                "after 0us disk A power_cut after={}\nafter 0us topic A md {}\n"
                "after 0us publish A md 12 size=100 every=15us\nafter 250us restart A\n",
                change, delivery);
        }
        text.insert(text.find('\n') + 1, fmt::format("seed {}\n", seed));
        return fmt::format("{}after 0us topic A md {}\n{}", text, delivery, kJournalEnding);
    });
}

}  // namespace bowline::sim
