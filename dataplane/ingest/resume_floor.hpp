#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Finds where an ingest can go on if its journal lacks the last datagrams that it has published. A late line may bring
/// those again. So it goes on with the first datagram of the line that is furthest ahead, and drops all before that.
///
/// Thread: one. Pure; allocates only in the constructor.
class ResumeFloor {
public:
    /// So long the first datagram waits until all lines have been heard. That is enough for a heartbeat of most feeds.
    static constexpr protocol::Duration kWait = protocol::Duration::s(2);

    explicit ResumeFloor(std::size_t regular_lines) : firsts_(regular_lines) {}

    void begin_search() { is_sought_ = true; }
    [[nodiscard]] bool is_sought() const { return is_sought_; }
    /// For each numbered datagram of a regular line, while is_sought().
    void on_datagram(const Datagram& datagram) {
        firsts_[datagram.line] = firsts_[datagram.line].value_or(datagram.header.number);
    }
    [[nodiscard]] static bool are_heard(std::span<const LineTracker> lines) {
        return std::ranges::none_of(lines, [](const LineTracker& line) { return line.run() == 0; });
    }
    /// A line that has gone back since its first datagram has restarted, or that one was wild.
    void end_search(std::span<const LineTracker> lines) {
        is_sought_ = false;
        for (std::size_t line = 0; line != lines.size(); ++line) {
            floor_ = std::max(floor_, {lines[line].run(), std::min(firsts_[line].value_or(0), lines[line].latest())});
        }
    }
    [[nodiscard]] bool is_above(Run run, const Header& header) const { return std::pair(run, header.number) < floor_; }

private:
    std::vector<std::optional<std::uint64_t>> firsts_;  ///< the number of each line's first datagram
    std::pair<Run, std::uint64_t> floor_;
    bool is_sought_ = false;
};

}  // namespace bowline::dataplane::ingest
