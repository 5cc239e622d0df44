#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/format.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// A datagram as it was received.
struct Arrival {
    const std::byte* bytes = nullptr;
    protocol::Time at;          ///< when the worker read it
    std::int64_t stamp_ns = 0;  ///< the device's time of arrival; 0: it has none
    std::uint32_t size = 0;
    std::uint16_t line = 0;   ///< among all lines of the node
    bool is_damaged = false;  ///< its checksum is wrong
};

/// A well-formed datagram of one of an ingest's lines.
struct Datagram {
    std::span<const std::byte> bytes;  ///< at most kDatagramMax
    Header header;
    protocol::Time at;          ///< when it was read, by the clock that times the waits
    std::int64_t stamp_ns = 0;  ///< when it arrived, since 1970
    std::uint16_t line = 0;     ///< counted within its ingest
};

/// Names a *run*: the exchange's numbers until they begin anew. A later run has a larger name. 0: none.
using Run = std::uint64_t;

}  // namespace bowline::dataplane::ingest
