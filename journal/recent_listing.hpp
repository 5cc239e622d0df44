#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"

namespace bowline::journal {

/// Finds the logs of one name in a folder. The listing of a large folder is kept for a second, so that a program that
/// opens a thousand topics does not list it a thousand times. Thread: any.
class RecentListing {
public:
    /// A folder with no more entries is listed each time.
    static constexpr std::size_t kFewEntries = 1024;
    static constexpr std::uint64_t kKeptNs = 1'000'000'000;

    /// `disk` outlives this.
    RecentListing(Disk& disk, std::string folder) : disk_(disk), folder_(std::move(folder)) {}

    /// The names in the folder that are `stem` and an id.
    Outcome<std::set<std::string>> find(const std::string& stem);
    /// Call after each attempt to give a log that path, also if it has failed.
    void add(const std::string& path);
    /// Call regularly, to free the listing.
    void expire();

private:
    /// Nothing if the folder has to be listed.
    std::optional<std::set<std::string>> find_in_kept(const std::string& stem);

    Disk& disk_;
    const std::string folder_;
    std::mutex finding_mutex_;  ///< held while the disk is read; the other one never is
    std::mutex mutex_;
    std::vector<std::string> kept_;  ///< sorted
    std::uint64_t kept_until_ns_ = 0;
    bool is_listing_ = false;
    std::set<std::string> added_;  ///< since the listing began
};

}  // namespace bowline::journal
