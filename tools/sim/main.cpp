// The helper program `bowline-sim`, which does the work of `bowline sim`.
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <optional>
#include <string>

#include <fmt/format.h>

#ifdef BOWLINE_MUTANTS
#include "protocol/mutant_list.hpp"
#endif
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "sim/abort_note.hpp"
#include "sim/exhaustive/exhaustive.hpp"
#include "sim/explore.hpp"
#include "sim/scenario/files.hpp"
#include "tools/cli/helper_program.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/sim/options.hpp"

namespace bowline::tools {

namespace {

struct SeedRange {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
};

bool parse_number(std::string_view text, std::uint64_t& number) {
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, number);
    return error == std::errc{} && stopped == end;
}

Result<SeedRange> parse_seeds(const std::string& text) {
    SeedRange range;
    const std::size_t dots = text.find("..");
    // Reject UINT64_MAX, because one past it would overflow.
    if (dots == std::string::npos || !parse_number(std::string_view(text).substr(0, dots), range.first) ||
        !parse_number(std::string_view(text).substr(dots + 2), range.last) || range.last < range.first ||
        range.last == UINT64_MAX) {
        return Error{Error::Kind::configuration,
                     fmt::format("--seeds: must be FIRST..LAST, two numbers such as 1..1000, not '{}'", text)};
    }
    return range;
}

std::string first_line(const std::string& text) { return text.substr(0, text.find('\n')); }

void print_line(const std::string& line) { fmt::print("{}\n", line); }
void print_line_at_once(const std::string& line) {
    print_line(line);
    std::fflush(stdout);
}

Result<void> trace_seeds(const SeedRange& range) {
    release_stop_signals();
    sim::Arena arena;
    std::uint64_t failed = 0;
    for (std::uint64_t seed = range.first; seed <= range.last; ++seed) {
        const sim::SeedResult result = sim::explore_seed(seed, arena, print_line);
        fmt::print("seed {}: {}\n", seed, result.ok() ? "ok" : result.run.failure);
        failed += result.ok() ? 0U : 1U;
    }
    if (failed > 0) {
        return Error{Error::Kind::system,
                     fmt::format("{} of {} seeds broke the contract", failed, range.last - range.first + 1)};
    }
    return {};
}

/// Prints one line per file, in order. The returned error also describes the first invalid file.
Result<void> run_scenarios(const SimOptions& options) {
    release_stop_signals();  // a scenario may run forever
    std::size_t failed = 0;
    std::string unusable;
    const auto done = [&](const sim::FileResult& result) {
        print_line_at_once(result.report);
        failed += result.verdict == sim::FileVerdict::failed ? 1U : 0U;
        if (result.verdict == sim::FileVerdict::unusable && unusable.empty()) {
            unusable = result.report;
        }
    };
    if (options.trace) {
        const sim::AbortNotes notes;
        sim::Arena arena;
        for (const std::string& file : options.files) {
            done(sim::run_file(file, arena, print_line));
        }
    } else {
        sim::run_files(options.files, options.jobs, done);
    }
    if (!unusable.empty()) {
        return Error{Error::Kind::configuration, unusable};
    }
    if (failed > 0) {
        return Error{Error::Kind::system, fmt::format("{} of {} scenarios failed", failed, options.files.size())};
    }
    return {};
}

Result<void> interrupted() { return Error{Error::Kind::system, "interrupted; the results above are partial"}; }

/// Shrinks a failing seed to a short scenario file with the same failure, and prints its path.
Result<void> write_shrunk(std::uint64_t seed, const std::string& failure, const std::string& folder) {
    constexpr std::chrono::minutes kShrinkFor(2);
    print_line_at_once(fmt::format("seed {}: shrinking for up to {} minutes ...", seed, kShrinkFor.count()));
    const auto end = std::chrono::steady_clock::now() + kShrinkFor;
    const sim::Shrunk shrunk = sim::shrink_failure(
        sim::make_scenario(seed), failure, [end] { return std::chrono::steady_clock::now() >= end; }, stop_requested);
    if (stop_requested()) {
        return interrupted();
    }
    const std::string path = fmt::format("{}/seed-{}.scn", folder, seed);
    std::ofstream file(path);
    file << fmt::format("# Shrunk from `bowline sim --seeds {0}..{0}`: {1}\n", seed, first_line(shrunk.failure))
         << sim::format(shrunk.scenario);
    file.close();
    if (!file) {
        return Error{Error::Kind::system, fmt::format("cannot write {}: give a directory with --out", path)};
    }
    fmt::print("seed {}: again: bowline sim --trace {}\n", seed, protocol::printable(path));
    return {};
}

/// Runs a single seed in a child process, so that a failed assertion is shrunk like any other failure.
Result<void> explore_one(const SimOptions& options, std::uint64_t seed) {
    const std::string failure = sim::failure_of(sim::make_scenario(seed), stop_requested);
    if (stop_requested()) {
        return interrupted();
    }
    if (failure.empty()) {
        fmt::print("seed {}: ok\n", seed);
        return {};
    }
    fmt::print("seed {}: {}\n", seed, failure);
    if (const Result<void> written = write_shrunk(seed, failure, options.out); !written) {
        return written;
    }
    return Error{Error::Kind::system, fmt::format("seed {} broke the contract", seed)};
}

Result<void> explore(const SimOptions& options, const SeedRange& range) {
    if (range.first == range.last) {
        return explore_one(options, range.first);
    }
    std::optional<sim::SeedResult> first_failed;
    const auto begun = std::chrono::steady_clock::now();
    const sim::ExploreTotals totals =
        sim::explore({.first = range.first, .last = range.last, .jobs = options.jobs, .stop = stop_requested},
                     [&](const sim::SeedResult& result) {
                         first_failed = first_failed.value_or(result);
                         print_line_at_once(fmt::format("seed {}: {}\nagain: {}", result.seed, result.run.failure,
                                                        sim::replay_command(result.seed)));
                     });
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begun;
    fmt::print(
        "{} seeds in {:.1f} s: {} messages accepted, {} delivered, {} reported as undelivered; {} seeds broke the "
        "contract\n",
        totals.seeds, took.count(), totals.accepted + totals.topic_accepted, totals.delivered + totals.topic_messages,
        totals.reported, totals.failed);
    if (!first_failed) {
        return stop_requested() ? interrupted() : Result<void>();
    }
    // Shrink only the first: the others probably share its cause, and each can be rerun with its command.
    if (const Result<void> written = write_shrunk(first_failed->seed, first_failed->run.failure, options.out);
        !written) {
        return written;
    }
    return Error{Error::Kind::system, fmt::format("{} of {} seeds broke the contract", totals.failed, totals.seeds)};
}

Result<void> explore_all(const SimOptions& options) {
    sim::ExhaustiveBudget budget;
    std::string wrong;
    if (!sim::parse_budget(options.budget, budget, wrong)) {
        return Error{Error::Kind::configuration, fmt::format("--budget: {}", wrong)};
    }
    std::string violation;
    if (!options.replay.empty()) {
        violation = sim::replay_path(budget, options.replay, print_line);
    } else {
        const auto begun = std::chrono::steady_clock::now();
        const auto progress = [begun](std::uint64_t states) {
            const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - begun;
            say("{} states in {:.0f} s ...\n", states, passed.count());
        };
        const sim::ExhaustiveResult result =
            sim::explore_exhaustively({.budget = budget, .stop = stop_requested, .progress = progress});
        fmt::print("{}: {} states, {} transitions, {} of the states are ends, {} steps at most; {:.1f} s\n",
                   sim::format_budget(budget), result.states, result.transitions, result.ends, result.depth,
                   result.seconds);
        violation = result.violation;
        if (!result.ok()) {
            [[maybe_unused]] const std::string again = sim::replay_path(budget, result.path, print_line);
            fmt::print("again: {}\n", sim::replay_command(budget, result.path));
        } else if (!result.complete) {
            return interrupted();
        }
    }
    if (!violation.empty()) {
        if (violation.contains('\n')) {
            print_line(violation);  // an error message has only one line
        }
        return Error{Error::Kind::system, first_line(violation)};
    }
    fmt::print("{}no state breaks the contract\n", options.replay.empty() ? "explored to the end: " : "");
    return {};
}

#ifdef BOWLINE_MUTANTS
Result<void> break_rule(const std::string& name) {
    for (auto i = 0; i < static_cast<int>(protocol::Mutant::count); ++i) {
        if (protocol::same_word(name, protocol::name_of(static_cast<protocol::Mutant>(i)))) {
            protocol::activate(static_cast<protocol::Mutant>(i));
            return {};
        }
    }
    return Error{Error::Kind::configuration, fmt::format("--mutant: no rule is broken by '{}'", name)};
}
#endif

Result<void> run(const SimOptions& options) {
#ifdef BOWLINE_MUTANTS
    if (const Result<void> broken = break_rule(options.mutant); !broken) {
        return broken;
    }
#endif
    if (options.exhaustive) {
        return explore_all(options);
    }
    if (!options.files.empty() || options.seeds.empty()) {
        return options.files.empty() ? Error{Error::Kind::configuration,
                                             "nothing to run: name scenario files, or give --seeds FIRST..LAST"}
                                     : run_scenarios(options);
    }
    const Result<SeedRange> range = parse_seeds(options.seeds);
    if (!range) {
        return range.error();
    }
    if (options.trace) {
        return trace_seeds(*range);
    }
    return explore(options, *range);
}

void add(Command& root, Run& chosen) { add_command<SimOptions>(root, chosen, "sim", "", bind_sim, run); }

}  // namespace

}  // namespace bowline::tools

int main(int argc, char** argv) { return bowline::tools::run_helper_program("sim", bowline::tools::add, argc, argv); }
