#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "bench/command/report.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

/// What a run has measured so far. It tells the user how far the run is, in whole lines that also suit a file, and
/// keeps the report up to date. Output that cannot be written is dropped, so that a closed terminal costs no result.
class BenchProgress {
public:
    /// `output` is the report's folder, and `device_cpu` the CPU that polls the user's device.
    BenchProgress(std::string output, int device_cpu);

    /// Says that this is being done now.
    void begin(std::string what);
    /// Says how far that is, unless the latest line is very recent.
    void note(const std::string& step);
    /// Prints the figures of a case, and adds it to the report.
    Result<void> add(BenchSeries series);
    /// Writes the report, marked as incomplete. Until something is measured, an earlier report stays as it is.
    [[nodiscard]] Result<void> keep() const;
    /// Writes the report for the last time, and prints the rest of it.
    [[nodiscard]] Result<void> finish(bool is_complete) const;

    [[nodiscard]] bool has_figures() const;
    [[nodiscard]] const std::vector<BenchSeries>& series() const { return series_; }
    [[nodiscard]] BenchContext& context() { return context_; }

private:
    using Clock = std::chrono::steady_clock;

    [[nodiscard]] double seconds() const;
    [[nodiscard]] nlohmann::ordered_json report(bool is_complete) const;
    void tell(const std::string& text);

    std::string output_;
    int device_cpu_;
    BenchContext context_;
    std::vector<BenchSeries> series_;
    std::string doing_;
    Clock::time_point began_ = Clock::now();
    Clock::time_point told_;
};

}  // namespace bowline::tools
