#include "tests/mixed/search/command_line.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <stdexcept>

#include "tests/mixed/features/list.hpp"
#include "tests/mixed/frame/text.hpp"

namespace bowline::mixed {
namespace {

std::uint64_t parse_number(const std::string& word) {
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (error != std::errc() || end != word.data() + word.size() || number < 1) {
        throw std::invalid_argument("'" + word + "' is not a positive number");
    }
    return static_cast<std::uint64_t>(number);
}

void parse_seeds(const std::string& word, CommandLine& line) {
    if (word.starts_with("new:")) {
        const auto now = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch().count());
        line.first_seed = Random(now, "new").between(1, 1'000'000'000);
        line.last_seed = line.first_seed + parse_number(word.substr(4)) - 1;
        return;
    }
    const std::size_t dash = word.find('-');
    line.first_seed = parse_number(word.substr(0, dash));
    line.last_seed = dash == std::string::npos ? line.first_seed : parse_number(word.substr(dash + 1));
    if (line.last_seed < line.first_seed) {
        throw std::invalid_argument("the range " + word + " ends before it begins");
    }
}

/// Returns `name` if there is such a feature.
std::string feature_named(const std::string& name) {
    std::string names;
    for (const FeatureKind& kind : feature_kinds()) {
        if (kind.name == name) {
            return name;
        }
        names += text(" ", kind.name);
    }
    throw std::invalid_argument("'" + name + "' is none of:" + names);
}

std::vector<std::string> parse_parts(const std::string& list) {
    std::vector<std::string> parts;
    std::istringstream in(list);
    for (std::string part; std::getline(in, part, ',');) {
        const bool is_fault = part.starts_with("fault") && (part == "faults" || parse_number(part.substr(5)) != 0);
        parts.push_back(is_fault ? part : feature_named(part));
    }
    return parts;
}

}  // namespace

CommandLine CommandLine::parse(const std::vector<std::string>& words) {
    if (words.size() < 2 || words[1].starts_with("--")) {
        throw std::invalid_argument("the seeds are missing");
    }
    CommandLine line{.program = words[0]};
    parse_seeds(words[1], line);
    for (std::size_t index = 2; index < words.size(); ++index) {
        const std::string& option = words[index];
        const auto value = [&] {
            return ++index < words.size() ? words[index] : throw std::invalid_argument(option + " needs a value");
        };
        if (option == "--only") {
            line.only = parse_parts(value());
        } else if (option == "--trace") {
            line.run.traces = true;
        } else if (option == "--keep-going") {
            line.keeps_going = true;
        } else if (option == "--mutant") {
            line.mutant = value();
        } else if (option == "--complete") {
            line.must_be_complete = true;
        } else if (option == "--rate") {
            line.least_rate = parse_number(value());
        } else {
            throw std::invalid_argument("there is no option " + option);
        }
    }
    return line;
}

Plan CommandLine::plan_of(std::uint64_t seed) const {
    const auto is_named = [&](const std::string& part) { return std::count(only.begin(), only.end(), part) != 0; };
    Plan plan = Plan::draw(seed);
    for (const std::string& part : plan.parts()) {
        if (!only.empty() && !is_named(part) && !(plan.faults.contains(part) && is_named("faults"))) {
            plan = plan.without(part);
        }
    }
    return plan;
}

std::string CommandLine::command_for(const Plan& plan) const {
    std::string parts;
    for (const std::string& part : plan.parts()) {
        parts += (parts.empty() ? "" : ",") + part;
    }
    return text(program, " ", plan.seed, " --only ", parts, mutant.empty() ? "" : " --mutant " + mutant);
}

}  // namespace bowline::mixed
