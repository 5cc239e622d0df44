#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"

/// Small files that are read and written in one piece. Pure. Thread: any one.
namespace bowline::journal {

/// Empty if the file is missing, cannot be read from the disk, or is longer than `bytes_max`.
Outcome<std::vector<std::byte>> read_whole(Disk& disk, const std::string& path, std::uint64_t bytes_max);
/// Makes or empties the file, and syncs it.
Outcome<void> write_whole(Disk& disk, const std::string& path, Bytes bytes);
/// Atomically and durably, by way of `path` + ".new".
Outcome<void> replace_file(Disk& disk, const std::string& path, Bytes bytes);

}  // namespace bowline::journal
