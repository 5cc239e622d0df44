#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/ingest/format.hpp"
#include "dataplane/ingest/unsequenced_filter.hpp"
#include "journal/disk.hpp"
#include "journal/fault.hpp"

namespace bowline::topics {

/// Where an earlier process has left a feed in the journal (R46).
struct FeedTail {
    enum class State : std::uint8_t {
        none,   ///< there is nothing to go on from
        empty,  ///< the same, and the ingest has yet to say where it begins
        found,
        unknown,  ///< the topic has had messages, but none that can be read has a number of the exchange
    };

    /// From which time of arrival on the ingest reads its sources again. 0 if the journal is empty or `lacks_later`.
    [[nodiscard]] std::int64_t sources_from_ns() const;

    State state = State::none;
    bool lacks_later = false;              ///< the journal lacks later messages, which subscribers may have had
    std::vector<std::byte> datagram = {};  ///< the last that has a number
    std::int64_t stamp_ns = 0;
    std::uint64_t next = 0;          ///< the exchange's
    std::int64_t last_stamp_ns = 0;  ///< of the last message, which may have no number; 0: there is none
    /// With sources: the unsequenced datagrams that those may bring again, as far back as the journal can be read.
    std::vector<dataplane::ingest::UnsequencedFilter::Journaled> unsequenced = {};
    std::int64_t unsequenced_from_ns = 0;
};

/// Searches the journal log at `path` backwards from the number `end`. Returns only faults that may pass.
journal::Outcome<FeedTail> read_feed_tail(journal::Disk& disk, const std::string& path, std::uint64_t end,
                                          const dataplane::ingest::Format& format, bool has_sources = false);

}  // namespace bowline::topics
