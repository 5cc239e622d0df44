#include "tests/mixed/search/trial.hpp"

#include <iomanip>
#include <sstream>

#include "sim/isolated.hpp"

namespace bowline::mixed {
namespace {

/// Precedes the outcome, since the child's standard error comes through the same pipe.
constexpr std::string_view kOutcomeMark = "\nthe outcome: ";

std::string encode(const Outcome& outcome) {
    std::ostringstream out;
    out << kOutcomeMark << outcome.trace_hash;
    if (const std::optional<Failure>& failure = outcome.failure) {
        out << " failure " << std::quoted(failure->feature) << static_cast<int>(failure->rule)
            << std::quoted(failure->cause) << std::quoted(failure->details);
    }
    for (const auto& [name, count] : outcome.counts) {
        out << " count " << std::quoted(name) << count;
    }
    return out.str();
}

Outcome decode(const std::string& encoded) {
    Outcome outcome;
    std::istringstream in(encoded);
    in >> outcome.trace_hash;
    for (std::string field, name; in >> field >> std::quoted(name);) {
        if (field == "failure") {
            int rule = 0;
            in >> rule;
            outcome.failure = {static_cast<Rule>(rule), name};
            in >> std::quoted(outcome.failure->cause) >> std::quoted(outcome.failure->details);
        } else {
            in >> outcome.counts[name];
        }
    }
    return outcome;
}

/// Aborts and exceptions share their causes, so the first line of their text counts too, without its numbers.
std::string kind_of(const Failure& failure) {
    std::string line = failure.rule == Rule::runs ? failure.details.substr(0, failure.details.find('\n')) : "";
    std::erase_if(line, [](char letter) { return letter >= '0' && letter <= '9'; });
    return std::to_string(static_cast<int>(failure.rule)) + failure.cause + line;
}

}  // namespace

Outcome try_plan(const Plan& plan, const RunOptions& options) {
    const sim::Isolated child =
        sim::run_isolated([&] { return encode(Run(plan, options).execute()); }, protocol::Duration::s(60));
    if (const std::size_t mark = child.text.find(kOutcomeMark); mark != std::string::npos) {
        Outcome outcome = decode(child.text.substr(mark + kOutcomeMark.size()));
        if (!outcome.failure && mark != 0) {
            outcome.failure = {Rule::runs, "", "the process prints an error", child.text.substr(0, mark)};
        }
        return outcome;
    }
    const char* const cause = child.end == sim::Isolated::End::hung ? "the process hangs" : "the process aborts";
    return {.failure = Failure{Rule::runs, "", cause, child.text}};
}

FailingPlan shrink(FailingPlan failing, const RunOptions& options) {
    for (std::size_t before = SIZE_MAX; failing.plan.parts().size() < before;) {
        before = failing.plan.parts().size();
        for (const std::string& part : failing.plan.parts()) {
            const Plan smaller = failing.plan.without(part);
            if (smaller.parts() == failing.plan.parts()) {
                continue;  // it has gone with a feature that it needs
            }
            const std::optional<Failure> failure = try_plan(smaller, options).failure;
            if (failure && kind_of(*failure) == kind_of(failing.failure)) {
                failing = {smaller, *failure};
            }
        }
    }
    return failing;
}

}  // namespace bowline::mixed
