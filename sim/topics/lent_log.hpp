#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <set>

#include "dataplane/large_buffer.hpp"
#include "dataplane/topics/layout.hpp"
#include "sim/clock.hpp"

namespace bowline::sim {

/// A topic's log as neighbours see it. A real publisher can put other memory at the address of its log, and leave the
/// old memory to the neighbours. Simulated processes share their addresses, so here the neighbours read a mirror.
struct LentLog {
    explicit LentLog(const dataplane::topics::LogView& log)
        : mirror(std::make_shared<dataplane::LargeBuffer>(log.shape().bytes())) {}

    /// Returns whether the mirror has got new messages.
    bool update(const dataplane::topics::LogView& log) {
        const std::byte* const original = log.ring(0) - dataplane::topics::LogShape::kHeaderBytes;
        const bool has_more = next_number != log.next_number();
        const bool has_changed = has_more || slots_end != log.slots_end();
        next_number = log.next_number();
        slots_end = log.slots_end();
        std::memcpy(mirror->bytes().data(), original,
                    has_changed ? log.shape().slots_at() + log.keys() * log.shape().slot_bytes()
                                : sizeof(dataplane::topics::LogHeader));
        return has_more;
    }

    std::shared_ptr<dataplane::LargeBuffer> mirror;
    std::set<NodeId> borrowers;
    std::uint64_t next_number = 0;
    std::uint64_t slots_end = 0;
};

}  // namespace bowline::sim
