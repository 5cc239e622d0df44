#include "sim/explore.hpp"

#include <algorithm>
#include <mutex>
#include <variant>

#include <fmt/format.h>
#include <tbb/blocked_range.h>
#include <tbb/enumerable_thread_specific.h>
#include <tbb/global_control.h>
#include <tbb/parallel_for.h>
#include <tbb/task_arena.h>

#include "sim/abort_note.hpp"
#include "sim/isolated.hpp"
#include "sim/shrink.hpp"

namespace bowline::sim {

namespace {

/// The CPU time after which a run counts as hung. One that never becomes quiet may simulate 2,000 s of heartbeats.
constexpr Duration kPatience = Duration::s(180);
/// Attempts at shrinking wait only so long for quiet, and get only so much CPU time.
constexpr Duration kShortWait = Duration::s(5);
constexpr Duration kShortPatience = Duration::s(10);

std::string failure_within(Duration patience, const Scenario& scenario, const std::function<bool()>& stop) {
    const Isolated run = run_isolated(
        [&] {
            Arena arena;
            return run_scenario(scenario, arena, {.trace = {}, .last_lines = 0}).failure;
        },
        patience, stop);
    switch (run.end) {
        case Isolated::End::returned:
            return run.text;
        case Isolated::End::broken:
            return run.text.empty() ? "the process ended" : run.text;
        case Isolated::End::hung:
            return "it does not come to an end";
        case Isolated::End::stopped:
            break;
    }
    return {};
}

Scenario with_short_waits(Scenario scenario) {
    for (Statement& statement : scenario.statements) {
        if (Run* const run = std::get_if<Run>(&statement.what); run != nullptr && run->quiet) {
            run->time = std::min(run->time, kShortWait);
        }
    }
    return scenario;
}

}  // namespace

std::string replay_command(std::uint64_t seed) { return fmt::format("bowline sim --seeds {0}..{0}", seed); }

SeedResult explore_seed(std::uint64_t seed, Arena& arena, const Simulation::Trace& trace) {
    const AbortNote note(
        fmt::format("the run of seed {} failed an assertion; to reproduce: {}\n", seed, replay_command(seed)));
    const Scenario scenario = make_scenario(seed);
    if (trace) {
        trace(format(scenario));
    }
    return {.seed = seed, .run = run_scenario(scenario, arena, {.trace = trace, .last_lines = 0})};
}

std::string failure_of(const Scenario& scenario, const std::function<bool()>& stop) {
    return failure_within(kPatience, scenario, stop);
}

Shrunk shrink_failure(const Scenario& scenario, const std::string& failure, const std::function<bool()>& is_late,
                      const std::function<bool()>& stop) {
    const std::function<bool()> is_over = [&] { return stop() || is_late(); };
    const auto is_same = [&](const std::string& other) { return failure_class(other) == failure_class(failure); };
    // A scenario that is only slow also fails with short waits, so the result has to fail with the real ones.
    for (const bool waits_shortly : {true, false}) {
        const auto fails = [&](const Scenario& candidate) {
            return is_same(
                failure_within(kShortPatience, waits_shortly ? with_short_waits(candidate) : candidate, is_over));
        };
        if (!fails(scenario)) {
            continue;
        }
        Scenario shrunk = shrink(scenario, fails, is_over);
        if (std::string real = failure_of(shrunk, stop); is_same(real)) {
            return {std::move(shrunk), std::move(real)};
        }
    }
    return {scenario, failure};
}

ExploreTotals explore(const ExploreOptions& options, const std::function<void(const SeedResult&)>& failed) {
    const AbortNotes notes;
    const std::size_t jobs = options.jobs > 0 ? options.jobs : 1;
    // Without this, oneTBB limits the thread count to the number of CPUs.
    const tbb::global_control threads(tbb::global_control::max_allowed_parallelism, jobs);
    tbb::task_arena arena(static_cast<int>(jobs));
    tbb::enumerable_thread_specific<Arena> arenas;
    std::mutex mutex;
    ExploreTotals totals;
    arena.execute([&] {
        tbb::parallel_for(tbb::blocked_range<std::uint64_t>(options.first, options.last + 1, 1),
                          [&](const tbb::blocked_range<std::uint64_t>& seeds) {
                              for (std::uint64_t seed = seeds.begin(); seed != seeds.end(); ++seed) {
                                  if (options.stop && options.stop()) {
                                      return;
                                  }
                                  const SeedResult result = explore_seed(seed, arenas.local());
                                  const std::lock_guard lock(mutex);
                                  ++totals.seeds;
                                  totals.accepted += result.run.accepted;
                                  totals.delivered += result.run.delivered;
                                  totals.reported += result.run.reported;
                                  totals.topic_accepted += result.run.topic_accepted;
                                  totals.topic_messages += result.run.topic_messages;
                                  totals.topic_gaps += result.run.topic_gaps;
                                  totals.replayed += result.run.replayed;
                                  totals.rewinds += result.run.rewinds;
                                  totals.events += result.run.events;
                                  if (!result.ok()) {
                                      ++totals.failed;
                                      failed(result);
                                  }
                              }
                          });
    });
    return totals;
}

}  // namespace bowline::sim
