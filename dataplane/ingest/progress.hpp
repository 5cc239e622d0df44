#pragma once

#include <algorithm>
#include <cstdint>

#include "dataplane/ingest/datagram.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// How far an Arbiter has published the exchange's numbers, or given them up.
struct Progress {
    struct Place {
        std::uint64_t session = 0;
        std::uint64_t next = 0;
    };

    Run run = 0;
    Place place;
    protocol::Time at;            ///< when the latest datagram that has moved `place` was read
    protocol::Time heartbeat_at;  ///< likewise, the latest heartbeat that was published
    std::int64_t stamp_ns = 0;    ///< when the last one of either kind had arrived
    Place left;                   ///< where the last gap or restart has left the numbers, in case they return
    std::uint64_t gap_end = 0;    ///< the number after the last gap of this run; 0: none

    /// Since when nothing has been published.
    [[nodiscard]] protocol::Time quiet_since() const { return std::max(at, heartbeat_at); }
    /// Whether a datagram of the run `its` has nothing new.
    [[nodiscard]] bool has_passed(const Header& header, Run its) const {
        if (its != run) {
            return its < run;
        }
        return header.is_heartbeat() || protocol::mutated("ingest_drops_overlap") ? header.number < place.next
                                                                                  : header.end() <= place.next;
    }
};

}  // namespace bowline::dataplane::ingest
