#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace bowline::topics {

/// An ingest, for operators. dataplane/ingest/counters.hpp explains the counts.
struct IngestFigures {
    struct Line {
        std::string address;  ///< as in the configuration
        std::uint64_t packets = 0;
        std::uint64_t wins = 0;
        std::uint64_t lost = 0;
        std::uint64_t malformed = 0;
        std::int64_t lead_ns = 0;
        std::int64_t silent_ns = 0;        ///< since its last packet, or since the start
        std::uint64_t device_dropped = 0;  ///< datagrams for which its socket had no room
        bool is_for_retransmissions = false;
        bool is_source = false;  ///< it is another ingest's topic
        bool is_down = false;    ///< that topic is not being read
    };

    std::string topic;
    std::string format;
    std::string capture;  ///< empty if it is live
    bool has_ended = false;
    std::uint64_t next = 0;  ///< the exchange's; 0: none yet
    std::uint64_t duplicates = 0;
    std::uint64_t overlaps = 0;
    std::uint64_t gaps = 0;
    std::uint64_t missed = 0;
    std::uint64_t restarts = 0;
    std::uint64_t wild = 0;
    std::uint64_t dropped = 0;
    std::uint64_t requests = 0;        ///< sent to the request servers
    std::uint64_t device_dropped = 0;  ///< packets for which the device had no room
    std::string failure = {};          ///< why its capture is incomplete
    std::vector<Line> lines = {};
};

}  // namespace bowline::topics
