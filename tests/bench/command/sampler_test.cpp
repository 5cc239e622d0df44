#include "bench/command/sampler.hpp"

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "bench/command/runner.hpp"
#include "tests/bench/command/samples.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/temporary_folder.hpp"

namespace bowline::tools {
namespace {

/// Contestants are shell scripts, which note in one log what they do.
class BenchTurns : public testing::Test {
protected:
    BenchTurns() {
        setup.folder = folder.path();
        setup.namespaces = "unused";
    }

    /// Its time is `ns` times the number of turns in the sample.
    static std::string taking_turns(const std::string& name, int ns, const std::string& in_turn = ":") {
        return "name=" + name + " ns=" + std::to_string(ns) + "; in_turn() { " + in_turn + "; }" + R"(
            [ "$BOWLINE_BENCH_TURNS" ] || exit 9
            printf '%s ' "$name:start" >>log; echo "a library's chatter"; echo ready
            while read -r word lead time; do
                if [ $word = turn ]; then
                    printf '%s ' "$name:$time" >>log; in_turn; t=$((t + ns)); echo ready
                else
                    figures $t; t=0
                fi
            done)";
    }

    /// The server notes its process id.
    std::string program(const std::string& name, const std::string& client) {
        std::string path = folder.path() + "/" + name;
        std::ofstream(path) << "#!/bin/sh\ncd " << folder.path() << R"(
            figures() { printf '{"lost":0,"setting":"s","retransmits":0,"rtt_ns":{"p50":%s,"p90":1,"p99":1,' $1
                        echo '"p99.9":1,"max":1}}'; }
            [ $1 != serve ] || { echo $$ >$0.new; mv $0.new $0.pid; exec sleep 600; }
            until [ -e $0.pid ]; do sleep 0.01; done
        )" << client << "\n";
        std::filesystem::permissions(path, std::filesystem::perms::owner_all);
        return path;
    }

    Sampler sampler(const std::string& name, const std::string& client) {
        const BenchCommands commands = {{program(name, client), "serve"}, {folder.path() + "/" + name, "ping"}};
        return {[commands](const BenchSetup& /*own*/) { return BenchCommands(commands); }, setup, 0};
    }

    void round_of(const std::vector<Sampler*>& samplers) {
        for (Sampler* const one : samplers) {
            one->begin(true);
        }
        alternate(samplers, {{0.001, 0.005}, 2}, setup);
    }

    [[nodiscard]] std::string log() const { return read_file(folder.path() + "/log"); }

    TemporaryFolder folder{"bowline-test"};
    BenchSetup setup;
};

TEST_F(BenchTurns, ContestantsStartOnceAndAlternateWithinEachSample) {
    Sampler a = sampler("a", taking_turns("a", 100));
    Sampler b = sampler("b", taking_turns("b", 150));
    round_of({&a, &b});
    round_of({&a, &b});
    EXPECT_EQ(log(), "a:start b:start a:5000 b:5000 a:5000 b:5000 a:5000 b:5000 a:5000 b:5000 ");
    ASSERT_TRUE(a.sample() && b.sample());
    EXPECT_EQ(a.sample()->figures.at("rtt_ns").at("p50"), 200);
    EXPECT_EQ(b.sample()->figures.at("rtt_ns").at("p50"), 300);
    EXPECT_EQ(a.sample()->core_distance_ns, b.sample()->core_distance_ns);
}

TEST_F(BenchTurns, OnlyTheContestantWhoseTurnItIsCanRun) {
    // A process takes a moment to stop.
    const std::string states = R"(is_stopped() { grep -q '^State:.T' /proc/$(cat $1.pid)/status; }
        n=0; until is_stopped a; do [ $((n += 1)) -lt 500 ] || exit 1; sleep 0.01; done; ! is_stopped b || exit 2)";
    Sampler a = sampler("a", taking_turns("a", 1));
    Sampler b = sampler("b", taking_turns("b", 1, states));
    round_of({&a, &b});
    EXPECT_TRUE(b.sample()) << b.sample().error().message;
}

TEST_F(BenchTurns, AProgramThatKnowsNoTurnsIsStartedForEachSample) {
    Sampler old = sampler("old", "echo >>runs; figures $(wc -l <runs)");
    std::size_t runs = 0;
    for (int round = 0; round < 2; ++round) {
        round_of({&old});
        ASSERT_TRUE(old.sample()) << old.sample().error().message;
        runs += 1 + old.sample()->discarded;
        EXPECT_EQ(old.sample()->figures.at("rtt_ns").at("p50"), runs);
        EXPECT_FALSE(old.is_alive());
    }
}

TEST_F(BenchTurns, OneThatFailsInItsTurnSaysWhyAndTheOthersGoOn) {
    Sampler a = sampler("a", taking_turns("a", 1, "echo broken >&2; exit 1"));
    Sampler b = sampler("b", taking_turns("b", 1));
    round_of({&a, &b});
    ASSERT_FALSE(a.sample());
    EXPECT_EQ(a.sample().error().message, "broken ");
    round_of({&a, &b});
    EXPECT_EQ(log(), "a:start b:start a:5000 b:5000 b:5000 a:start a:5000 b:5000 b:5000 ");
}

TEST_F(BenchTurns, RatiosAreWithinARoundAndAFailureAtTheExitVoidsTheSamples) {
    setup.time_ms = 10;
    setup.log = program("raw", taking_turns("raw", 100));
    setup.engine = program("engine", taking_turns("engine", 150) + R"(; echo '{"lost":7,"node":8}')");
    BenchSeries series = series_of({.medium = BenchCase::Medium::host, .suite = BenchCase::Suite::comparison}, {});
    series.peers = {{{.name = "x", .program = program("x", taking_turns("x", 1) + "; exit 3"), .options = {}}, ""}};
    ASSERT_TRUE(run_case(series, setup, {.pairs = 1}, [](const std::string& /*step*/) {}));
    ASSERT_FALSE(series.pairs.empty()) << series.failure;
    for (BenchPair& pair : series.pairs) {
        EXPECT_EQ(pair.engine.figures.at("node"), 8);
        EXPECT_EQ(pair.engine.figures.at("lost"), 0);
        EXPECT_FALSE(pair.peers.at(0));
        pair.raw.core_distance_ns = pair.engine.core_distance_ns = {200};  // whatever else this machine runs
    }
    EXPECT_EQ(series.peers.at(0).failure, "exit status 3");
    EXPECT_EQ(case_report(series).at("ratios").at("p50"), summary_of({1.5}));
}

}  // namespace
}  // namespace bowline::tools
