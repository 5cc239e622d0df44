#include "log_sequences.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "sim/abort_note.hpp"
#include "sim/scenario/parse.hpp"
#include "sim/scenario/run.hpp"

namespace bowline::sim {
namespace {

/// Both processes are suspended between steps. So a step sees just what earlier ones have left in memory.
struct LogStep {
    std::string_view action;  ///< statements of a scenario
    std::string_view runner;  ///< the nodes that then run
    std::string_view time = "5us";
    bool may_lose = false;  ///< it allows a report
};

constexpr std::size_t kCursorSteps = 9;
constexpr std::array kLogSteps = {
    LogStep{"after 0us send A B 1", "A"},
    LogStep{"", "A", "200us"},            // looks at the cursor
    LogStep{"after 0us stall B", "B"},    // admits
    LogStep{"after 0us unstall B", "B"},  // admits and handles
    LogStep{"after 0us rotate A B", "A"},
    LogStep{"after 0us close B A", "B"},
    LogStep{"after 0us cut A<->B\nafter 0us heal A<->B", ""},
    LogStep{"after 0us forget B A", "B", "5us", true},
    LogStep{"after 0us restart B", "B", "5us", true},
    // — the rest —
    LogStep{"", "AB", "300us"},
    LogStep{"after 0us send A B 1 size=44000", "A"},  // more than the log can hold
    LogStep{"after 0us send B A 1", "B"},
    LogStep{"after 0us send A B 3 packed\nafter 0us withdraw A B 4", "A", "5us", true},
    LogStep{"after 0us cut A<->B", ""},
    LogStep{"after 0us view B = B", "B"},
    LogStep{"after 0us scribble A B records", ""},
    LogStep{"after 0us scribble A B cursors", ""},
    LogStep{"after 0us tear A B\nafter 0us resume A\nafter 5us restart A", "A"},
    LogStep{"after 0us stop A linger=1us\nafter 0us resume A\nafter 20us restart A", "A"},
};

/// Message 1 has been handled, and message 2 lies unread in the log. Its seqno is the last before the wrap.
constexpr std::string_view kLogPrelude = R"(
set host=log log_segments=0 window=32 send_queue=8 message_max=64KiB initial_seqno=4294967294
set rx_ring=32 tx_ring=32 pool_packets=256 data_packets=64
at 0us send A B 1
after 5us pause B
after 0us scribble A B decoys
after 0us send A B 1
after 5us pause A
)";

constexpr std::string_view kLogEnding = R"(after 0us heal A<->B
after 0us unstall B
after 0us resume A
after 0us resume B
after 0us view * = A B
run 300us
run quiet
after 0us send A B 1
after 0us send B A 1
run quiet
)";

std::string scenario_of(std::string_view nodes, std::span<const std::size_t> sequence) {
    std::string text = fmt::format("{}{}", nodes, kLogPrelude);
    bool may_lose = false;
    for (const std::size_t choice : sequence) {
        const LogStep& step = kLogSteps[choice];
        text += fmt::format("{}\n", step.action);
        for (const char node : step.runner) {
            text += fmt::format("after 0us resume {}\n", node);
        }
        text += fmt::format("after {} pause A\nafter 0us pause B\n", step.time);
        may_lose = may_lose || step.may_lose;
    }
    return fmt::format("{}{}{}", text, kLogEnding, may_lose ? "" : "expect undelivered A to B = none\n");
}

/// Counts up, with `steps` as the base. False after the last.
bool next_sequence(std::vector<std::size_t>& sequence, std::size_t steps) {
    return std::ranges::any_of(sequence, [steps](std::size_t& choice) {
        choice = (choice + 1) % steps;
        return choice != 0;
    });
}

}  // namespace

LogSequencesResult run_all(const LogSequences& sequences) {
    return run_sequences(sequences.length, sequences.has_all_steps ? kLogSteps.size() : kCursorSteps,
                         [&](std::span<const std::size_t> sequence) { return scenario_of(sequences.nodes, sequence); });
}

LogSequencesResult run_sequences(std::size_t longest, std::size_t steps,
                                 const std::function<std::string(std::span<const std::size_t>)>& text_of) {
    const AbortNotes notes;
    Arena arena;
    LogSequencesResult result;
    for (std::size_t length = 0; length <= longest; ++length) {
        std::vector<std::size_t> sequence(length);
        do {
            const std::string text = text_of(sequence);
            std::string listed;
            for (const auto step : sequence) {
                listed += fmt::format(" {}", step);
            }
            const AbortNote note(fmt::format("the steps{} failed an assertion\n", listed));
            const ParsedScenario parsed = parse_scenario(text);
            const ScenarioResult run = parsed.error
                                           ? ScenarioResult{.failure = parsed.error->text, .last_trace = {}}
                                           : run_scenario(parsed.scenario, arena, {.trace = {}, .last_lines = 0});
            ++result.runs;
            result.delivered += run.delivered;
            result.reported += run.reported;
            result.topic_messages += run.topic_messages;
            result.topic_gaps += run.topic_gaps;
            result.replayed += run.replayed;
            result.rewinds += run.rewinds;
            if (!run.ok()) {
                result.failure = fmt::format("{}\n{}", run.failure, text);
                return result;
            }
        } while (next_sequence(sequence, steps));
    }
    return result;
}

}  // namespace bowline::sim
