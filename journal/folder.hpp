#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "journal/clock_monitor.hpp"
#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/log.hpp"
#include "journal/recent_listing.hpp"

namespace bowline::journal {

/// The right to write the logs of a folder. It must outlive its Writers, which may be on different threads.
class Folder {
public:
    /// So many Writers keep their two descriptors between calls. Any other keeps none, and so syncs whenever it
    /// writes, unless it has WriterOptions::may_sync_in_group.
    static constexpr unsigned kSeats = 64;

    /// Makes the folder and its parents if need be, and locks it.
    static Outcome<std::unique_ptr<Folder>> open(Disk& disk, const std::string& path);

    Folder(Disk& disk, std::string path, std::unique_ptr<Lock> lock)
        : disk_(disk), path_(std::move(path)), lock_(std::move(lock)) {}

    [[nodiscard]] Disk& disk() const { return disk_; }
    [[nodiscard]] Lock& lock() const { return *lock_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] ClockMonitor& clock() { return clock_; }
    [[nodiscard]] RecentListing& listing() { return listing_; }

    /// Completes the folder's inventory, and has note_created() add to it. Call it before any Writer is opened.
    /// No message depends on the inventory, so both ignore faults: the next writer makes up for them.
    void keep_inventory();
    /// Call once the log at `path` is durable.
    void note_created(const std::string& path);
    /// Call before the logs at `paths` are removed.
    Outcome<void> note_removal(const std::set<std::string>& paths);

    struct LeaveSeat {
        void operator()(Folder* folder) const { folder->seated_.fetch_sub(1); }
    };
    using Seat = std::unique_ptr<Folder, LeaveSeat>;
    /// Empty if all are taken.
    [[nodiscard]] Seat take_seat();

    /// The right to write the log at `path`, until it is destroyed.
    using Claim = std::shared_ptr<const void>;
    Outcome<Claim> claim(const std::string& path);
    /// Keeps run_if_unclaimed() away from all logs of that name, while a Writer chooses among them.
    [[nodiscard]] Claim pin(const LogName& name);
    /// The logs that have been claimed since the last call. Call it regularly: it also frees the claims that have
    /// ended.
    [[nodiscard]] std::set<std::string> take_new_claims();
    /// Runs `work`, unless `path` is claimed or has been since take_new_claims(). Meanwhile claim() waits.
    void run_if_unclaimed(const std::string& path, const std::function<void()>& work);

private:
    [[nodiscard]] std::unique_lock<std::mutex> lock_claims();

    Disk& disk_;
    std::string path_;
    std::unique_ptr<Lock> lock_;
    std::atomic<unsigned> seated_ = 0;
    std::mutex next_mutex_;  ///< held by the thread that gets `claims_mutex_` next
    std::mutex claims_mutex_;
    std::map<std::string, std::weak_ptr<const void>> claims_;
    std::map<std::string, std::weak_ptr<const void>> pins_;  ///< by a path without its id
    std::set<std::string> new_claims_;
    bool keeps_inventory_ = false;
    std::mutex inventory_mutex_;
    ClockMonitor clock_{disk_};
    RecentListing listing_{disk_, path_};
};

}  // namespace bowline::journal
