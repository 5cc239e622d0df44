#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace bowline::tools {

/// Human-readable: `1.2 MiB`.
std::string human_bytes(double bytes);
/// `1.2 Gbit/s`.
std::string human_bits_per_s(double bits_per_s);
/// `1.2 us`.
std::string human_ns(double ns);
/// `1.2 M`.
std::string human_count(double count);

/// Shows transfer progress on standard error, if it is a terminal, five times per second.
class ProgressLine {
public:
    ProgressLine();
    ~ProgressLine() { clear(); }
    ProgressLine(const ProgressLine&) = delete;
    ProgressLine& operator=(const ProgressLine&) = delete;

    /// Cheap: reads the clock only every 256 calls.
    void update(std::uint64_t bytes);
    /// Shows `text` instead, if it is time for a new line. For callers that come a few times per second.
    void show(const std::string& text);
    /// Erases the line. Call before printing anything else.
    void clear();

private:
    bool terminal_;
    bool shown_ = false;
    unsigned calls_ = 0;
    std::chrono::steady_clock::time_point last_;
    std::uint64_t last_bytes_ = 0;
};

}  // namespace bowline::tools
