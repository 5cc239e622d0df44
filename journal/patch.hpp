#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "journal/disk.hpp"
#include "journal/format.hpp"

/// A segment is never written again. So messages that a replica's segments lack, and that another replica has given it,
/// are kept in small files beside them. Pure. Thread: any one.
namespace bowline::journal {

/// Consecutive messages of one epoch.
struct Patch {
    std::uint64_t epoch = 0;
    std::uint64_t first = 0;
    std::uint64_t count = 0;
    std::uint64_t time_ns = 0;
    std::vector<std::byte> records = {};
};

/// Atomically and durably. `id`: the log's.
Outcome<void> store_patch(Disk& disk, const std::string& log, std::uint64_t id, const Patch& patch);

/// What the patches have for the numbers from `first` up to `end`.
struct Patched {
    std::optional<Patch> patch;  ///< it begins at `first`
    std::uint64_t gap_end = 0;   ///< without one: where the next may begin
};
Outcome<Patched> find_patch(Disk& disk, const std::string& log, const Head& head, std::uint64_t first,
                            std::uint64_t end);

/// Removes the patch that begins at `first`, if retention has passed all its messages.
Outcome<void> remove_patch_if_retired(Disk& disk, const std::string& log, const Head& head, std::uint64_t first);

}  // namespace bowline::journal
