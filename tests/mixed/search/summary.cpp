#include "tests/mixed/search/summary.hpp"

#include <iomanip>
#include <iostream>

#include <sys/resource.h>

#include "tests/mixed/features/list.hpp"
#include "tests/mixed/frame/text.hpp"

namespace bowline::mixed {

Summary::Summary() {
    for (const FeatureKind& kind : feature_kinds()) {
        counts_[text(kind.name, ": seeds")] = 0;
    }
    for (int kind = 0; kind < static_cast<int>(Fault::Kind::operation); ++kind) {
        counts_[text("faults: ", Fault::name_of(static_cast<Fault::Kind>(kind)))] = 0;
    }
}

void Summary::add(const Outcome& outcome) {
    ++seeds_;
    failed_ += outcome.failure ? 1U : 0U;
    trace_hash_ ^= outcome.trace_hash;
    for (const auto& [name, count] : outcome.counts) {
        counts_[name] += count;
    }
}

void Summary::print() const {
    for (const auto& [name, count] : counts_) {
        if (count != 0) {
            std::cout << std::setw(9) << count << "  " << name << '\n';
        }
    }
    std::cout << "hash of all packets: " << trace_hash_ << '\n'
              << failed_ << " of " << seeds_ << " seeds failed; " << std::setprecision(3) << seeds_per_cpu_second()
              << " seeds per CPU second\n";
}

std::vector<std::string> Summary::missing() const {
    std::vector<std::string> names;
    for (const auto& [name, count] : counts_) {
        if (count == 0) {
            names.push_back(name);
        }
    }
    return names;
}

double Summary::seeds_per_cpu_second() const {
    std::chrono::duration<double> used = {};
    for (const auto who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
        rusage usage{};
        ::getrusage(who, &usage);
        for (const timeval& time : {usage.ru_utime, usage.ru_stime}) {
            used += std::chrono::seconds(time.tv_sec) + std::chrono::microseconds(time.tv_usec);
        }
    }
    return static_cast<double>(seeds_) / used.count();
}

}  // namespace bowline::mixed
