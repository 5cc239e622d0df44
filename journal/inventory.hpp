#pragma once

#include <set>
#include <string>

#include "journal/disk.hpp"
#include "journal/fault.hpp"

/// A journal's inventory is a text file that names the folder of every log that the journal should have. Without it,
/// nothing would show that a whole log is gone.
namespace bowline::journal {

[[nodiscard]] inline std::string inventory_path(const std::string& folder) { return folder + "/inventory"; }

/// The names in the inventory of `folder`, or none if it has no inventory. Any thread.
[[nodiscard]] Outcome<std::set<std::string>> read_inventory(Disk& disk, const std::string& folder);
/// Appends a line for each name, without a sync. Only for the folder's writer, on one thread at a time.
Outcome<void> add_to_inventory(Disk& disk, const std::string& folder, const std::set<std::string>& names);
/// Likewise, for each log of the folder that the inventory lacks.
Outcome<void> complete_inventory(Disk& disk, const std::string& folder);
/// Replaces the file durably with one that lacks those names. Only for the folder's writer, as above.
Outcome<void> remove_from_inventory(Disk& disk, const std::string& folder, const std::set<std::string>& names);

}  // namespace bowline::journal
