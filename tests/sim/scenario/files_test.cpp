#include "sim/scenario/files.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <unistd.h>

#include "../../bad_input.hpp"
#include "protocol/printable.hpp"
#include "sim/scenario/parse.hpp"
#include "sim/scenario/run.hpp"

namespace bowline::sim {
namespace {

namespace fs = std::filesystem;

std::vector<std::string> scenario_files() {
    std::vector<std::string> files;
    for (const fs::directory_entry& entry : fs::recursive_directory_iterator(BOWLINE_SCENARIOS)) {
        if (entry.path().extension() == ".scn") {
            files.push_back(entry.path().string());
        }
    }
    std::sort(files.begin(), files.end());
    return files;
}

TEST(ScenarioFiles, EveryScenarioOfTheTreeIsOk) {
    const std::vector<std::string> files = scenario_files();
    EXPECT_GE(files.size(), 60U);
    std::size_t done = 0;
    run_files(files, std::max(std::thread::hardware_concurrency(), 1U), [&](const FileResult& result) {
        EXPECT_EQ(result.verdict, FileVerdict::ok) << result.report;
        EXPECT_EQ(result.report, files[done] + ": ok");  // in order
        ++done;
    });
    EXPECT_EQ(done, files.size());
}

// Two kinds of scenario must only pass both ways. Glances put off timers. And the fast path sets timers early, at which
// a stream that waits for the pool tries again. The scenarios of replicas take longest, and add no shortcut.
TEST(ScenarioFiles, ShortcutsChangeNoPacketAndNoEvent) {
    Arena arena;
    std::size_t compared = 0;
    for (const std::string& file : scenario_files()) {
        std::string text;
        std::getline(std::ifstream(file), text, '\0');
        const auto has = [&](const char* word) { return text.find(word) != std::string::npos; };
        const bool is_basic = file.find("/basics/") != std::string::npos;
        if (has(" replicas ") || !(has("subscribe") || has("glances") || has("shortcuts") || is_basic)) {
            continue;
        }
        const auto trace_with = [&](const char* shortcuts) {
            Scenario scenario = parse_scenario(text).scenario;
            scenario.settings.push_back({.line = {}, .node = kNoNode, .key = "shortcuts", .value = shortcuts});
            std::string trace;
            const ScenarioResult result =
                run_scenario(scenario, arena, {.trace = [&](const auto& line) { trace += line; }});
            EXPECT_TRUE(result.ok()) << file << ", " << shortcuts;
            return trace;
        };
        EXPECT_TRUE(trace_with("on") == trace_with("off") || has("glances") || has("data_packets")) << file;
        ++compared;
    }
    EXPECT_GT(compared, 100U);
}

class ScenarioFile : public testing::Test {
protected:
    ~ScenarioFile() override { fs::remove(path_); }
    FileResult run(std::string_view text) {
        std::ofstream(path_) << text;
        Arena arena;
        return run_file(path_.string(), arena);
    }
    [[nodiscard]] std::string name() const { return path_.string(); }

private:
    fs::path path_ = fs::temp_directory_path() / fs::path("bowline-scenario-" + std::to_string(::getpid()) + ".scn");
};

TEST_F(ScenarioFile, IsNamedWithTheLineOfWhatIsWrong) {
    EXPECT_EQ(run("nodes A B\nat 0us send A B 1\nrun quiet\n").report, name() + ": ok");
    const FileResult refused = run("nodes A B\n\nat 0us sned A B 1\n");
    EXPECT_EQ(refused.verdict, FileVerdict::unusable);
    EXPECT_EQ(refused.report.find(name() + ":3: unknown action 'sned'; did you mean 'send'?"), 0U) << refused.report;
    const FileResult failed = run("nodes A B\nat 0us send A B 1\nrun quiet\nexpect delivered B from A = 1..2\n");
    EXPECT_EQ(failed.verdict, FileVerdict::failed);
    EXPECT_EQ(failed.report.find(name() + ":4: expected delivered B from A = 1..2, seen 1\n"), 0U) << failed.report;
}

TEST_F(ScenarioFile, ThatIsNotThereIsUnusable) {
    Arena arena;
    const FileResult result = run_file("/nonexistent.scn", arena);
    EXPECT_EQ(result.verdict, FileVerdict::unusable);
    EXPECT_EQ(result.report, "/nonexistent.scn: cannot read the scenario: No such file or directory");
    EXPECT_EQ(run_file("/", arena).report, "/: cannot read the scenario: Is a directory");
}

TEST_F(ScenarioFile, WithAnActionThatNeverHappensIsUnusable) {
    const FileResult result = run("nodes A B\nat 0us cut *\nat 0us send A B 3\nexpect undelivered A to B = none\n");
    EXPECT_EQ(result.verdict, FileVerdict::unusable);
    EXPECT_TRUE(result.report.starts_with(name() + ":2: this action never happens")) << result.report;
    EXPECT_TRUE(run("nodes A B\nrun 1ms\nafter 1ms crash A\n").report.starts_with(name() + ":3: this action"));
    EXPECT_EQ(run("nodes A B\n").verdict, FileVerdict::unusable);
}

TEST_F(ScenarioFile, MayHaveAnyLineEnds) {
    for (const std::string end : {"\n", "\r\n", "\r"}) {
        const FileResult result =
            run("nodes A B # two" + end + "run 1ms" + end + "expect delivered B from A = 1" + end);
        EXPECT_TRUE(result.report.starts_with(name() + ":3: expected delivered")) << result.report;
    }
}

TEST_F(ScenarioFile, ThatNeverEndsIsUnusable) {
    Arena arena;
    EXPECT_EQ(run_file("/dev/zero", arena).report,
              "/dev/zero: the scenario is larger than 16MiB: is it the right file?");
}

TEST(ScenarioInput, ReadsNumbersAsPeopleWriteThem) {
    const ParsedScenario loose =
        parse_scenario("nodes A B\nset give_up=2 s\nlink * loss=1 %\nat 010 ms send A B 1e3 size=1 KiB");
    ASSERT_FALSE(loose.error) << loose.error->text;
    EXPECT_EQ(loose.scenario,
              parse_scenario("nodes A B\nset give_up=2s\nlink * loss=1%\nat 10ms send A B 1000 size=1024").scenario);
    EXPECT_TRUE(parse_scenario("nodes A B\nexpect delivered B from A = 1 2").error) << "is not 12";
}

TEST(ScenarioInput, ParsingTakesLinearTime) {
    const auto parse = [](std::size_t size) {
        std::string text = "nodes A B\n" + bad_input::repeated("expect conn A to B = 1\nlink * loss=1%\n", size);
        std::string nodes = "nodes";
        for (std::size_t i = 0; i < size; ++i) {
            const std::string name = std::to_string(i);
            text += "at 0 hold * * as=" + name + "\nat 0 release " + name + '\n';
            nodes += ' ' + name;
        }
        EXPECT_FALSE(parse_scenario(text).error);
        EXPECT_TRUE(parse_scenario(nodes).error);
        EXPECT_TRUE(parse_scenario("nodes A\nexpect count A " + std::string(size * 100, 'x')).error);
    };
    bad_input::expect_linear(16'000, parse);
}

TEST(ScenarioInput, ADamagedFileIsReadOrRefusedInOneLine) {
    std::uint32_t seed = 0;
    for (const std::string& path : scenario_files()) {
        std::string good;
        std::getline(std::ifstream(path), good, '\0');
        for (int i = 0; i < 100; ++i) {
            const ParsedScenario parsed = parse_scenario(bad_input::damaged(good, ++seed));
            if (parsed.error) {
                ASSERT_TRUE(parsed.error->line > 0 && protocol::is_printable(parsed.error->text))
                    << path << ' ' << seed;
            } else {
                ASSERT_EQ(parse_scenario(format(parsed.scenario)).scenario, parsed.scenario) << path << ' ' << seed;
            }
        }
    }
}

}  // namespace
}  // namespace bowline::sim
