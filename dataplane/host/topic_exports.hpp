#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "os/descriptor.hpp"

namespace bowline::dataplane::host {

/// Shared for writing between a publisher's process and all that read its logs.
struct Sleepers {
    std::atomic<std::uint32_t> any;  ///< a reader sets it before it sleeps, and the publisher clears it to wake all
};

/// Who may map one topic's log, and who has got it.
struct TopicReaders {
    std::function<bool(std::uint32_t place)> may_read;  ///< empty: every neighbour. Called on the mesh's thread
    std::set<std::uint32_t> borrowers;                  ///< the places that were given the present memory
};

/// What a member gives to a neighbour that asks for one of its topics.
struct TopicExports {
    os::Descriptor activity_ring;  ///< read-only
    os::Descriptor sleepers;
    os::Descriptor alarm;  ///< a pipe that readers watch for edges and never read, so one write wakes them all
    std::map<std::uint16_t, os::Descriptor> logs;  ///< read-only, by topic
    std::map<std::uint16_t, TopicReaders> readers;
};

}  // namespace bowline::dataplane::host
