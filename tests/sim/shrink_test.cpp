#include "sim/shrink.hpp"

#include <string>

#include <gtest/gtest.h>

#include "sim/explore.hpp"
#include "sim/isolated.hpp"
#include "sim/scenario/parse.hpp"

namespace bowline::sim {
namespace {

Scenario scenario_to_shrink(const std::string& text) {
    const ParsedScenario parsed = parse_scenario(text);
    EXPECT_FALSE(parsed.error) << parsed.error->text;
    return parsed.scenario;
}

const auto kNever = [] { return false; };

TEST(Shrink, AFailureIsNotTakenForAnotherThatIsAlsoNotQuiet) {
    const std::string joining = "not quiet within 5000 ms: A is busy with joining a topic of B";
    EXPECT_EQ(failure_class(joining),
              failure_class("not quiet within 9 ms: A is busy with joining a topic of B; more"));
    EXPECT_NE(failure_class(joining), failure_class("not quiet within 5000 ms: A is busy with reading a topic of B"));
    EXPECT_EQ(failure_class("at 17.3us, node A: message 4 is lost"),
              failure_class("at 2us, node A: message 1 is lost"));
}

TEST(Shrink, WhatEndsAFaultStaysAsLongAsTheFault) {
    const Scenario scenario = scenario_to_shrink(
        "nodes A B\nset journal=on\nat 1ms disk A busy\nat 2ms disk A ready\nat 3ms disk B power_cut\nat 4ms restart "
        "B\n"
        "at 5ms pause A\nat 6ms resume A\nrun quiet\n");
    const auto fails = [](const Scenario& it) {
        const std::string text = format(it);
        return text.find("busy") != std::string::npos && text.find("power_cut") != std::string::npos;
    };
    EXPECT_EQ(shrink(scenario, fails, kNever),
              scenario_to_shrink("nodes A B\nat 1ms disk A busy\nat 2ms disk A ready\nat 3ms disk B power_cut\n"
                                 "at 4ms restart B\nrun quiet\n"));
}

class ShrinkFailure : public testing::Test {
protected:
    // A replica whose only partner never starts.
    const Scenario scenario_ = scenario_to_shrink(
        "nodes A B\nset journal=on\nat 0us replicas A orders keep A B failover_after=10s\nat 1ms send A B 5\n"
        "at 2ms rotate A B\nrun quiet max=10s\n");
    const std::string failure_ = failure_of(scenario_);
};

TEST_F(ShrinkFailure, TheResultFailsForTheSameReasonWithTheSameLimit) {
    ASSERT_EQ(failure_, "not quiet within 10000 ms: A is busy with finding a leader of A");
    const Shrunk shrunk = shrink_failure(scenario_, failure_, kNever, kNever);
    EXPECT_EQ(shrunk.failure, failure_);
    EXPECT_EQ(shrunk.scenario.statements.size(), 2U) << format(shrunk.scenario);
}

TEST_F(ShrinkFailure, ItEndsWhenItIsLateOrStopped) {
    const auto always = [] { return true; };
    EXPECT_EQ(shrink_failure(scenario_, failure_, always, kNever).scenario, scenario_);
    EXPECT_EQ(shrink_failure(scenario_, failure_, kNever, always).scenario, scenario_);
}

TEST(Isolated, WorkThatNeverEndsIsStoppedOrCountsAsHung) {
    const auto spin = []() -> std::string {
        for (volatile bool goes_on = true; goes_on;) {
        }
        return {};
    };
    EXPECT_EQ(run_isolated(spin, Duration::s(3600), [asked = 0]() mutable { return ++asked > 1; }).end,
              Isolated::End::stopped);
    EXPECT_EQ(run_isolated(spin, Duration::ms(20)).end, Isolated::End::hung);
}

}  // namespace
}  // namespace bowline::sim
