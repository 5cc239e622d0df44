#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "dataplane/topics/log_writer.hpp"
#include "journal/disk.hpp"
#include "journal/fault.hpp"

namespace bowline::topics::journaling {

/// What restore_latest_values() could not do.
struct Restored {
    std::uint64_t lost_first = 0;  ///< the last range of numbers that the journal lacks; 0: none
    std::uint64_t lost_last = 0;
    bool has_too_many_keys = false;
    bool is_unfinished = false;  ///< the journal is too long
    std::uint32_t too_long = 0;  ///< the size of a message that fits no slot; 0: none
};

/// Applies the next record of a journal to the writer's keys (R48). Returns false if it fits no slot. Its key then has
/// none.
bool restore_record(dataplane::topics::TopicWriter& writer, const std::byte* record, std::uint64_t number);

/// Reads the journal log at `path` up to the number `end`, and puts the newest message of each key into the writers'
/// logs, which have one shape and are not in use yet (R31). It stops at the first message that does not fit. If
/// it has read `bytes_max` before the end, it leaves the logs without keys. Pure.
journal::Outcome<Restored> restore_latest_values(journal::Disk& disk, const std::string& path, std::uint64_t end,
                                                 std::span<dataplane::topics::TopicWriter> writers,
                                                 std::size_t bytes_max);

}  // namespace bowline::topics::journaling
