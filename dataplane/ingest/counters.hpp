#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataplane/count.hpp"

namespace bowline::dataplane::ingest {

/// Written by the thread that runs the ingest, and read by any.
struct LineCounters {
    Count packets;
    Count wins;                            ///< it has brought the copy that was published
    Count lost;                            ///< numbers that it has skipped
    Count malformed;                       ///< short, too long, or with a wrong checksum
    std::atomic<std::int64_t> lead_ns{0};  ///< how far it has lately been ahead of another line; negative: behind
    std::atomic<std::int64_t> heard_at_ns{0};
    std::atomic<bool> is_down{false};  ///< it is another ingest's topic, which is not being read
};

/// Likewise.
struct IngestCounters {
    explicit IngestCounters(std::size_t line_count) : lines(line_count) {}

    std::vector<LineCounters> lines;
    Count duplicates;  ///< also those that came after their numbers had been given up
    Count overlaps;    ///< published, and began with numbers that were not new
    Count gaps;
    Count missed;  ///< the numbers in those gaps
    Count restarts;
    Count wild;     ///< dropped, because the line did not go on from their number or session
    Count dropped;  ///< for lack of room
    std::atomic<std::uint64_t> next{0};
    /// `dropped`, and what the workers and the device have dropped. The thread that adds those up writes it.
    std::atomic<std::uint64_t> dropped_by_node{0};
};

}  // namespace bowline::dataplane::ingest
