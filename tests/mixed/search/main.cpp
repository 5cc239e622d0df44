// Runs seeds of the mixed workload. docs/internals/MIXED_WORKLOAD.md is the guide.
#include <iostream>
#include <stdexcept>

#include "protocol/mutant_list.hpp"
#include "tests/mixed/frame/text.hpp"
#include "tests/mixed/search/command_line.hpp"
#include "tests/mixed/search/summary.hpp"
#include "tests/mixed/search/trial.hpp"

namespace bowline::mixed {
namespace {

void activate_mutant(const std::string& name) {
    if (!protocol::activate(name)) {
        throw std::invalid_argument("this build has no mutant '" + name + "'; build-test has those of the list");
    }
}

void print_failure(const CommandLine& line, const FailingPlan& failing) {
    const Failure& failure = failing.failure;
    const std::string rule = failure.rule == Rule::runs ? "" : text("rule ", static_cast<unsigned>(failure.rule), ", ");
    std::cout << text("seed ", failing.plan.seed, " FAILED: ", rule, failure.cause, "\n  ", failure.feature,
                      failure.feature.empty() ? "" : ": ", failure.details, "\n", failing.plan.describe(),
                      "  to repeat: ", line.command_for(failing.plan))
              << std::endl;
}

Summary search(const CommandLine& line) {
    std::cout << "seeds " << line.first_seed << '-' << line.last_seed << std::endl;
    Summary summary;
    for (std::uint64_t seed = line.first_seed; seed <= line.last_seed; ++seed) {
        const Plan plan = line.plan_of(seed);
        if (plan.features.empty()) {
            continue;
        }
        const Outcome outcome = line.run.traces ? Run(plan, line.run).execute() : try_plan(plan, line.run);
        summary.add(outcome);
        if (!outcome.failure) {
            continue;
        }
        print_failure(line, {plan, *outcome.failure});
        if (!line.keeps_going && !line.run.traces) {
            std::cout << "shrunk:" << std::endl;
            print_failure(line, shrink({plan, *outcome.failure}, line.run));
            break;
        }
    }
    return summary;
}

bool passes(const CommandLine& line) {
    if (!line.mutant.empty()) {
        activate_mutant(line.mutant);
    }
    const Summary summary = search(line);
    if (summary.seeds() == 0) {
        throw std::invalid_argument("none of these seeds has a feature of --only, with the features that it needs");
    }
    summary.print();
    if (summary.failed() != 0) {
        return false;
    }
    const std::vector<std::string> missing = line.must_be_complete ? summary.missing() : std::vector<std::string>();
    for (const std::string& name : missing) {
        std::cout << "FAILED: no seed has raised the count '" << name << "'\n";
    }
    if (summary.seeds_per_cpu_second() < static_cast<double>(line.least_rate)) {
        std::cout << "FAILED: that is fewer than " << line.least_rate << '\n';
        return false;
    }
    return missing.empty();
}

}  // namespace
}  // namespace bowline::mixed

int main(int argc, char** argv) {
    try {
        return bowline::mixed::passes(bowline::mixed::CommandLine::parse({argv, argv + argc})) ? 0 : 1;
    } catch (const std::invalid_argument& error) {
        std::cerr << "mixed-workload: " << error.what() << '\n' << bowline::mixed::kUsage;
        return 2;
    }
}
