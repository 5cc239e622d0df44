#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "protocol/random.hpp"

namespace bowline::sim {

/// One machine's file system, in memory and determined by its seed. In a power cut each sector that is not synced keeps
/// any one of the contents that it has had since, and each change of a name whose folder is not synced may be lost: so
/// writes are torn, lost and reordered. Paths begin at "/", which exists. It must outlive its files and locks.
class SimDisk : public journal::Disk {
    struct Inode;

public:
    enum class Crash : std::uint8_t {
        kill,       ///< the processes end; the cache stays, and stays unsynced
        power_cut,  ///< the cache is lost too
    };

    explicit SimDisk(std::uint64_t seed);

    /// Every open file fails from here on and every lock is free; new ones work.
    void crash(Crash how);
    /// Crashes in the midst of a change (a write, a sync, a new name...), after `changes` more have succeeded. All
    /// calls then fail until restart().
    void crash_after(std::uint64_t changes, Crash how);
    /// Has that crash happen now. Returns the fault of all later calls.
    journal::Fault go_down();
    [[nodiscard]] bool is_down() const { return is_down_; }
    /// Also calls off a crash that has not happened.
    void restart();
    /// How many there have been.
    [[nodiscard]] std::uint64_t changes() const { return changes_; }
    /// Of files, folders and the whole file system.
    [[nodiscard]] std::uint64_t syncs() const { return syncs_; }
    /// How many syncs of the file system have failed only because an earlier sync had, as on Linux.
    [[nodiscard]] std::uint64_t repeated_errors() const { return repeated_errors_; }
    /// False imitates a kernel or a file system on which syncfs() cannot be trusted.
    void set_can_sync_file_system(bool can) { can_sync_file_system_ = can; }

    /// After `writes` more, one writes only a part and fails.
    void fail_write_after(std::uint64_t writes) { failing_write_ = writes; }
    /// After `syncs` more, one fails as Linux does: the bytes stay readable, some never reach the disk, and the next
    /// sync succeeds.
    void fail_sync_after(std::uint64_t syncs) { failing_sync_ = syncs; }
    /// After `calls` more, every call but a file's sync returns `kind`, until stop_refusing(). Fault::Kind::full
    /// imitates a copy-on-write file system: it refuses only the calls that change something, and a write may succeed
    /// in part.
    void refuse_after(std::uint64_t calls, journal::Fault::Kind kind);
    void stop_refusing() { calls_before_refusal_.reset(); }
    /// The block that contains `offset` cannot be read or written, until it is cut off or repair_blocks() is called.
    void break_block(const std::string& path, std::uint64_t offset);
    void repair_blocks(const std::string& path);
    /// Files cannot grow, nor be made, once their sizes add up to this. 0 fills the disk, and UINT64_MAX is the
    /// default.
    void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
    [[nodiscard]] std::uint64_t used() const;
    /// Whether a power cut may also fill a sector that was being written with noise, its synced bytes included.
    void set_garbling(bool is_garbling) { is_garbling_ = is_garbling; }

    /// In the cache and on the disk alike.
    void flip_bit(const std::string& path, std::uint64_t bit);
    /// Flips one in the written part of a file whose path ends with `suffix`. Returns that path; nothing without one.
    std::optional<std::string> flip_random_bit(const std::string& suffix = ".seg");
    /// The paths of all files, sorted.
    [[nodiscard]] std::vector<std::string> files() const;
    /// As a reader sees it. The file must exist.
    [[nodiscard]] const std::vector<std::byte>& content(const std::string& path) const;
    /// Makes or replaces a file, and its folders, durably.
    void put(const std::string& path, std::vector<std::byte> content);

    /// The content of all files, by path.
    using Backup = std::map<std::string, std::vector<std::byte>>;
    [[nodiscard]] Backup backup() const;
    /// Ends the processes, removes all files, and copies those of `files` in durably.
    void restore(const Backup& files);
    /// A copy of all files and folders, which also knows what is synced.
    using Image = std::shared_ptr<Inode>;
    [[nodiscard]] Image image() const;
    /// Ends the processes, and undoes all changes since that image, which serves only once.
    void roll_back(Image image);
    /// What created_ns() says, by path.
    using Births = std::map<std::string, std::uint64_t>;
    [[nodiscard]] Births births() const;
    /// Like restore(), but changed_ns() stays, and so does created_ns() for the files in `kept`.
    void restore_keeping(const Backup& files, const Births& kept);
    /// Changes changed_ns() alone, as a new owner does.
    void touch_all() { ++restores_; }

    journal::Outcome<std::unique_ptr<journal::File>> open(const std::string& path, Mode mode) override;
    journal::Outcome<journal::FileStatus> examine(const std::string& path) override;
    bool is_short_of_descriptors() override { return calls_before_refusal_.has_value(); }
    journal::Outcome<std::vector<std::string>> list(const std::string& folder) override;
    journal::Outcome<void> make_folder(const std::string& folder) override;
    journal::Outcome<void> sync_folder(const std::string& folder) override;
    journal::Outcome<void> rename(const std::string& from, const std::string& to) override;
    journal::Outcome<void> remove(const std::string& path) override;
    journal::Outcome<std::unique_ptr<journal::Lock>> lock(const std::string& path) override;
    bool is_locked(const std::string& path) override;
    std::uint64_t changed_ns(const std::string& /*path*/, journal::Syncing /*syncing*/) override {
        return restores_ + 1;
    }
    std::uint64_t created_ns(const std::string& path) override;
    std::optional<journal::ClockReading> read_clocks() override {
        return clocks_ ? std::optional(clocks_()) : std::nullopt;
    }
    /// Without this call, the machine has no clocks.
    void set_clocks(std::function<journal::ClockReading()> clocks) { clocks_ = std::move(clocks); }

private:
    class OpenFile;
    class HeldLock;

    [[nodiscard]] std::shared_ptr<Inode> find(const std::string& path) const;
    journal::Outcome<std::shared_ptr<Inode>> make(const std::string& path, bool is_folder);
    /// Counts a call for refuse_after().
    journal::Outcome<void> admit(bool is_change);
    /// Counts a change. True if the crash falls into it: the caller does a part of its work, and returns go_down().
    bool is_last_change();
    void lose_cache(Inode& inode);

    std::function<journal::ClockReading()> clocks_;
    protocol::Random random_;
    std::shared_ptr<Inode> root_;
    std::set<std::string> locks_;
    std::uint64_t boot_ = 0;
    std::uint64_t restores_ = 0;
    std::uint64_t births_ = 0;
    std::uint64_t changes_ = 0;
    std::uint64_t syncs_ = 0;
    std::uint64_t failed_file_syncs_ = 0;
    std::uint64_t repeated_errors_ = 0;
    std::uint64_t capacity_ = UINT64_MAX;
    std::optional<std::uint64_t> crashing_change_;
    std::optional<std::uint64_t> failing_write_;
    std::optional<std::uint64_t> failing_sync_;
    std::optional<std::uint64_t> calls_before_refusal_;
    journal::Fault::Kind refusal_ = journal::Fault::Kind::busy;
    Crash crash_ = Crash::kill;
    bool is_down_ = false;
    bool is_garbling_ = false;
    bool can_sync_file_system_ = true;
};

}  // namespace bowline::sim
