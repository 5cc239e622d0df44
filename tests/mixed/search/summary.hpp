#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/mixed/frame/run.hpp"

namespace bowline::mixed {

/// What the seeds of a search have done together.
class Summary {
public:
    Summary();

    void add(const Outcome& outcome);
    void print() const;

    [[nodiscard]] std::uint64_t seeds() const { return seeds_; }
    [[nodiscard]] std::uint64_t failed() const { return failed_; }
    /// The counts that are 0. Each feature and each kind of fault has one, even if no seed has drawn it.
    [[nodiscard]] std::vector<std::string> missing() const;
    /// By the CPU time of this process and its children.
    [[nodiscard]] double seeds_per_cpu_second() const;

private:
    std::uint64_t seeds_ = 0;
    std::uint64_t failed_ = 0;
    std::uint64_t trace_hash_ = 0;
    std::map<std::string, std::uint64_t> counts_;
};

}  // namespace bowline::mixed
