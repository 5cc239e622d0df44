#include "bench/command/progress.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "bench/command/journal.hpp"
#include "bench/command/machine.hpp"
#include "protocol/printable.hpp"
#include "tools/output/standard_error.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

void print_now(const std::string& line) {
    std::puts(line.c_str());
    std::fflush(stdout);
}

}  // namespace

BenchProgress::BenchProgress(std::string output, int device_cpu)
    : output_(std::move(output)), device_cpu_(device_cpu) {}

void BenchProgress::begin(std::string what) {
    doing_ = std::move(what);
    tell(doing_);
}

void BenchProgress::note(const std::string& step) {
    if (Clock::now() - told_ >= std::chrono::seconds(2)) {
        tell(fmt::format("{}: {}", doing_, step));
    }
}

Result<void> BenchProgress::add(BenchSeries series) {
    series_.push_back(std::move(series));
    Result<void> kept = keep();
    print_now(case_line(case_report(series_.back())));
    return kept;
}

Result<void> BenchProgress::keep() const {
    return has_figures() ? write_report(report(false), output_) : Result<void>();
}

Result<void> BenchProgress::finish(bool is_complete) const {
    const Json whole = report(is_complete);
    Result<void> written = write_report(whole, output_);
    for (const char* const part : {"journal", "durable"}) {
        for (const Json& one : whole.at(part).is_object() ? whole.at(part).at("cases") : Json::array()) {
            print_now(journal_line(one));
        }
    }
    for (const Json& warning : whole.at("warnings")) {
        print_now("warning: " + protocol::printable(warning.get<std::string>()));
    }
    const Json& distance = whole.at("core_distance");
    print_now(fmt::format("{} pairs discarded, {} samples repeated: the CPUs were moved or in use meanwhile",
                          distance.at("discarded_pairs").get<std::size_t>(),
                          distance.at("discarded_samples").get<std::size_t>()));
    if (written) {
        print_now(
            fmt::format("{0}/report.json and {0}/index.html in {1:.0f} s", protocol::printable(output_), seconds()));
    }
    return written;
}

bool BenchProgress::has_figures() const {
    return std::ranges::any_of(series_, [](const BenchSeries& one) { return !one.pairs.empty(); }) ||
           !context_.journal.is_null() || !context_.durable.is_null();
}

double BenchProgress::seconds() const { return std::chrono::duration<double>(Clock::now() - began_).count(); }

Json BenchProgress::report(bool is_complete) const {
    BenchContext now = context_;
    now.seconds = seconds();
    now.is_complete = is_complete;
    Json whole = bench_report(series_, now);
    if (const Json device = whole.at("device"); device.is_object()) {
        for (const std::string& warning : device_warnings(device.value("numa_node", -1), device_cpu_)) {
            whole["warnings"].push_back(warning);
        }
    }
    return whole;
}

void BenchProgress::tell(const std::string& text) {
    say("[{:4.0f} s] {}\n", seconds(), protocol::printable(text));
    told_ = Clock::now();
}

}  // namespace bowline::tools
