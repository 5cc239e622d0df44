#include "sim/journal/sim_disk.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <map>
#include <span>
#include <utility>

#include "journal/format.hpp"
#include "journal/paths.hpp"
#include "protocol/check.hpp"

namespace bowline::sim {
namespace {

using journal::Fault;
using journal::kSectorBytes;

Fault disk_is_down() { return {Fault::Kind::io, "the simulated machine has crashed"}; }
Fault disk_lacks(const std::string& path) { return {Fault::Kind::absent, "the simulated disk has no " + path}; }
Fault disk_is_full() { return {Fault::Kind::full, "the simulated disk is full: end that fault to make room on it"}; }
std::string last_name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

/// Counts down, and says whether the time has come.
bool is_disk_fault_due(std::optional<std::uint64_t>& left) {
    if (left && (*left)-- == 0) {
        left.reset();
        return true;
    }
    return false;
}

}  // namespace

struct SimDisk::Inode {
    using Entries = std::map<std::string, std::shared_ptr<Inode>>;
    using Sector = std::vector<std::byte>;

    bool is_folder = false;
    std::uint64_t born = 0;
    std::vector<std::byte> cached;
    std::vector<std::byte> durable;
    std::map<std::size_t, std::vector<Sector>> dirty;  ///< by offset: each content since the last sync
    std::set<std::uint64_t> bad_blocks;                ///< by offset
    Entries entries;
    Entries durable_entries;
    std::vector<Entries> renamings;  ///< since the last sync, each atomic; no inode: the name is removed

    [[nodiscard]] journal::FileStatus status() const {
        return {0, reinterpret_cast<std::uintptr_t>(this), cached.size(), is_folder};
    }
    [[nodiscard]] bool has_bad_block(std::uint64_t offset, std::uint64_t bytes) const {
        const auto block = bad_blocks.lower_bound(offset - offset % journal::kBlockBytes);
        return offset < cached.size() && block != bad_blocks.end() && *block < offset + bytes;
    }
    void apply(const Entries& change) {
        apply_to(entries, change);
        renamings.push_back(change);
    }
    static void apply_to(Entries& to, const Entries& change) {
        for (const auto& [name, inode] : change) {
            if (inode) {
                to[name] = inode;
            } else {
                to.erase(name);
            }
        }
    }
    void persist(std::size_t offset, const Sector& sector) {
        if (offset < durable.size()) {
            std::memcpy(&durable[offset], sector.data(), std::min(sector.size(), durable.size() - offset));
        }
    }
    /// Of a file. If it `fails`, some sectors never reach the disk.
    void write_back(bool fails, protocol::Random& random) {
        durable.resize(cached.size());
        for (const auto& [offset, contents] : dirty) {
            if (!fails || random.below(2) == 0) {
                persist(offset, contents.back());
            }
        }
        dirty.clear();
    }
    void write_back_tree(bool fails, protocol::Random& random) {
        write_back(fails, random);
        if (!fails && !renamings.empty()) {
            durable_entries = entries;
            renamings.clear();
        }
        for (const auto& [name, child] : entries) {
            child->write_back_tree(fails, random);
        }
    }
    /// `copies` keeps a file that has several names one file.
    std::shared_ptr<Inode> copy_tree(std::map<const Inode*, std::shared_ptr<Inode>>& copies) const {
        std::shared_ptr<Inode>& copy = copies[this];
        if (!copy) {
            copy = std::make_shared<Inode>(*this);
            const auto copy_children = [&](Entries& children) {
                for (auto& [name, child] : children) {
                    child = child ? child->copy_tree(copies) : nullptr;
                }
            };
            copy_children(copy->entries);
            copy_children(copy->durable_entries);
            std::ranges::for_each(copy->renamings, copy_children);
        }
        return copy;
    }
    void each_file(const std::string& path, const std::function<void(const std::string&, const Inode&)>& visit) const {
        for (const auto& [name, inode] : entries) {
            if (inode->is_folder) {
                inode->each_file(path + '/' + name, visit);
            } else {
                visit(path + '/' + name, *inode);
            }
        }
    }
};

class SimDisk::OpenFile final : public journal::File {
public:
    OpenFile(SimDisk& disk, std::shared_ptr<Inode> inode) : disk_(disk), inode_(std::move(inode)), boot_(disk.boot_) {}

    journal::Outcome<std::size_t> read(std::uint64_t offset, std::span<std::byte> into,
                                       std::span<std::byte> rest) override {
        BOWLINE_TRY(check());
        BOWLINE_TRY(disk_.admit(false));
        if (inode_->has_bad_block(offset, into.size() + rest.size())) {
            return Fault{Fault::Kind::unreadable, "a simulated block cannot be read"};
        }
        std::size_t got = 0;
        for (const std::span<std::byte> piece : {into, rest}) {
            if (offset + got < inode_->cached.size() && !piece.empty()) {
                const std::size_t bytes = std::min(piece.size(), inode_->cached.size() - offset - got);
                std::memcpy(piece.data(), &inode_->cached[offset + got], bytes);
                got += bytes;
            }
        }
        return got;
    }

    journal::Outcome<void> write(std::uint64_t offset, std::span<const journal::Bytes> pieces) override {
        BOWLINE_TRY(check());
        std::vector<std::byte> bytes;
        for (const journal::Bytes piece : pieces) {
            bytes.insert(bytes.end(), piece.begin(), piece.end());
        }
        if (!has_room(offset + bytes.size())) {
            return disk_is_full();
        }
        if (inode_->has_bad_block(offset, bytes.size())) {
            return Fault{Fault::Kind::io, "a simulated block cannot be written"};
        }
        const journal::Outcome<void> admitted = disk_.admit(true);
        if (admitted.is(Fault::Kind::busy)) {
            return admitted;
        }
        const bool is_last = disk_.is_last_change();
        const bool fails = is_disk_fault_due(disk_.failing_write_);
        if (is_last || fails || !admitted) {
            // The kernel copies whole pages, and so stops between two sectors.
            const std::uint64_t end = offset + disk_.random_.below(bytes.size() + kSectorBytes);
            bytes.resize(std::min(bytes.size(), std::max(end - end % kSectorBytes, offset) - offset));
        }
        if (!bytes.empty()) {
            std::vector<std::byte>& cached = inode_->cached;
            cached.resize(std::max(cached.size(), offset + bytes.size()));
            std::memcpy(&cached[offset], bytes.data(), bytes.size());
            for (std::size_t at = offset - offset % kSectorBytes; at < offset + bytes.size(); at += kSectorBytes) {
                inode_->dirty[at].emplace_back(&cached[at], cached.data() + std::min(cached.size(), at + kSectorBytes));
            }
        }
        if (is_last) {
            return disk_.go_down();
        }
        return fails ? Fault{Fault::Kind::io, "a simulated write has failed"} : admitted;
    }

    journal::Outcome<void> sync() override {
        BOWLINE_TRY(check());
        if (disk_.is_last_change()) {
            return disk_.go_down();
        }
        const bool fails = is_disk_fault_due(disk_.failing_sync_);
        ++disk_.syncs_;
        disk_.failed_file_syncs_ += fails ? 1U : 0U;
        inode_->write_back(fails, disk_.random_);
        return fails ? Fault{Fault::Kind::io, "a simulated sync has failed"} : journal::Outcome<void>();
    }

    journal::Outcome<void> allocate(std::uint64_t bytes) override {
        BOWLINE_TRY(check());
        return has_room(bytes) ? truncate(std::max(bytes, inode_->cached.size())) : disk_is_full();
    }

    journal::Outcome<void> truncate(std::uint64_t bytes) override {
        BOWLINE_TRY(check());
        BOWLINE_TRY(disk_.admit(true));
        if (disk_.is_last_change()) {
            return disk_.go_down();
        }
        inode_->cached.resize(bytes);
        inode_->bad_blocks.erase(inode_->bad_blocks.lower_bound(bytes), inode_->bad_blocks.end());
        inode_->dirty.erase(inode_->dirty.lower_bound(bytes), inode_->dirty.end());
        // What is cut off never shows again in room that is added later.
        inode_->durable.resize(std::min(bytes, inode_->durable.size()));
        return {};
    }

    journal::Outcome<std::uint64_t> size() override {
        BOWLINE_TRY(check());
        return inode_->cached.size();
    }

    journal::Outcome<journal::FileStatus> examine() override {
        BOWLINE_TRY(check());
        return inode_->status();
    }

    journal::Outcome<std::uint64_t> zeros_from() override { return size(); }

    void drop_cache() override {
        if (check() && inode_->dirty.empty() && inode_->cached.size() == inode_->durable.size()) {
            inode_->cached = inode_->durable;
        }
    }

private:
    [[nodiscard]] journal::Outcome<void> check() const {
        return boot_ == disk_.boot_ ? journal::Outcome<void>() : disk_is_down();
    }
    [[nodiscard]] bool has_room(std::uint64_t bytes) const {
        return bytes <= inode_->cached.size() || disk_.capacity_ == UINT64_MAX ||
               disk_.used() + bytes - inode_->cached.size() <= disk_.capacity_;
    }

    SimDisk& disk_;
    std::shared_ptr<Inode> inode_;
    std::uint64_t boot_;
};

class SimDisk::HeldLock final : public journal::Lock {
public:
    HeldLock(SimDisk& disk, std::string path) : disk_(disk), path_(std::move(path)), boot_(disk.boot_) {}
    ~HeldLock() override {
        if (boot_ == disk_.boot_) {
            disk_.locks_.erase(path_);
        }
    }

    journal::Outcome<journal::FileStatus> examine() override { return inode_->status(); }

    bool can_sync_file_system() override { return disk_.can_sync_file_system_; }

    journal::Outcome<void> sync_file_system() override {
        BOWLINE_CHECK(disk_.can_sync_file_system_);
        if (boot_ != disk_.boot_) {
            return disk_is_down();
        }
        if (disk_.is_last_change()) {
            return disk_.go_down();
        }
        const bool fails = is_disk_fault_due(disk_.failing_sync_);
        ++disk_.syncs_;
        disk_.failed_file_syncs_ += fails ? 1U : 0U;
        // Linux reports a lost write to the file's own next sync too, which an OpenFile does not. So a failure loses
        // only writes in the locked folder.
        if (const auto tree = fails ? disk_.find(journal::parent_of(path_)) : disk_.root_) {
            tree->write_back_tree(fails, disk_.random_);
        }
        disk_.repeated_errors_ += !fails && disk_.failed_file_syncs_ != failed_before_ ? 1U : 0U;
        return disk_.failed_file_syncs_ == failed_before_ ? journal::Outcome<void>()
                                                          : Fault{Fault::Kind::io, "a simulated sync has failed"};
    }

private:
    SimDisk& disk_;
    std::uint64_t failed_before_ = disk_.failed_file_syncs_;
    std::string path_;
    std::shared_ptr<Inode> inode_ = disk_.find(path_);
    std::uint64_t boot_;
};

SimDisk::SimDisk(std::uint64_t seed) : random_(seed), root_(std::make_shared<Inode>()) { root_->is_folder = true; }

void SimDisk::lose_cache(Inode& inode) {
    // How much survives differs from file to file: none, all, or any mixture.
    const std::uint64_t luck = random_.below(5);
    const auto survives = [&] { return random_.below(4) < luck; };
    if (survives()) {
        inode.durable.resize(inode.cached.size());
    }
    for (const auto& [offset, contents] : inode.dirty) {
        if (is_garbling_ && random_.below(8) == 0) {
            Inode::Sector noise(kSectorBytes);
            std::generate(noise.begin(), noise.end(), [&] { return static_cast<std::byte>(random_.next()); });
            inode.persist(offset, noise);
        } else if (survives()) {
            inode.persist(offset, survives() ? contents.back() : contents[random_.below(contents.size())]);
        }
    }
    inode.dirty.clear();
    inode.cached = inode.durable;
    for (const Inode::Entries& change : inode.renamings) {
        if (survives()) {
            Inode::apply_to(inode.durable_entries, change);
        }
    }
    inode.renamings.clear();
    inode.entries = inode.durable_entries;
    for (const auto& [name, child] : inode.entries) {
        lose_cache(*child);
    }
}

void SimDisk::crash(Crash how) {
    ++boot_;
    locks_.clear();
    if (how == Crash::power_cut) {
        lose_cache(*root_);
    }
}

void SimDisk::crash_after(std::uint64_t changes, Crash how) {
    crashing_change_ = changes;
    crash_ = how;
}

void SimDisk::restart() {
    is_down_ = false;
    crashing_change_.reset();
}

void SimDisk::refuse_after(std::uint64_t calls, Fault::Kind kind) {
    calls_before_refusal_ = calls;
    refusal_ = kind;
}

journal::Outcome<void> SimDisk::admit(bool is_change) {
    if (is_down_ || !calls_before_refusal_ || (refusal_ == Fault::Kind::full && !is_change)) {
        return {};
    }
    if (*calls_before_refusal_ == 0) {
        return refusal_ == Fault::Kind::full ? disk_is_full() : Fault{refusal_, "the simulated disk is busy"};
    }
    --*calls_before_refusal_;
    return {};
}

void SimDisk::break_block(const std::string& path, std::uint64_t offset) {
    const auto inode = find(path);
    BOWLINE_CHECK(inode && offset < inode->cached.size());
    inode->bad_blocks.insert(offset - offset % journal::kBlockBytes);
}

void SimDisk::repair_blocks(const std::string& path) { find(path)->bad_blocks.clear(); }

bool SimDisk::is_last_change() {
    ++changes_;
    return is_disk_fault_due(crashing_change_);
}

Fault SimDisk::go_down() {
    crash(crash_);
    is_down_ = true;
    return disk_is_down();
}

std::shared_ptr<SimDisk::Inode> SimDisk::find(const std::string& path) const {
    std::shared_ptr<Inode> inode = root_;
    for (std::size_t at = path.find_first_not_of('/'); at != std::string::npos;) {
        const std::size_t end = path.find('/', at);
        if (const std::string name = path.substr(at, end - at); name != ".") {
            const auto entry = inode->entries.find(name);
            if (entry == inode->entries.end()) {
                return nullptr;
            }
            inode = entry->second;
        }
        at = path.find_first_not_of('/', end);
    }
    return inode;
}

journal::Outcome<std::shared_ptr<SimDisk::Inode>> SimDisk::make(const std::string& path, bool is_folder) {
    if (is_down_) {
        return disk_is_down();
    }
    if (auto inode = find(path)) {
        return inode;
    }
    const auto parent = find(journal::parent_of(path));
    if (!parent) {
        return disk_lacks(journal::parent_of(path));
    }
    BOWLINE_TRY(admit(true));
    if (capacity_ != UINT64_MAX && used() >= capacity_) {
        return disk_is_full();
    }
    if (is_last_change()) {
        return go_down();
    }
    auto inode = std::make_shared<Inode>();
    inode->is_folder = is_folder;
    inode->born = ++births_;
    parent->apply({{last_name_of(path), inode}});
    return inode;
}

std::uint64_t SimDisk::used() const {
    std::uint64_t bytes = 0;
    root_->each_file("", [&](const std::string& /*path*/, const Inode& file) { bytes += file.cached.size(); });
    return bytes;
}

std::vector<std::string> SimDisk::files() const {
    std::vector<std::string> paths;
    root_->each_file("", [&](const std::string& path, const Inode& /*file*/) { paths.push_back(path); });
    std::sort(paths.begin(), paths.end());
    return paths;
}

const std::vector<std::byte>& SimDisk::content(const std::string& path) const {
    const Inode* const inode = find(path).get();
    BOWLINE_CHECK(inode != nullptr);
    return inode->cached;
}

void SimDisk::put(const std::string& path, std::vector<std::byte> content) {
    std::shared_ptr<Inode> inode = root_;
    for (std::size_t at = 1; at != 0;) {
        const std::size_t end = path.find('/', at);
        const std::string name = path.substr(at, end - at);
        std::shared_ptr<Inode>& child = inode->entries[name];
        if (!child) {
            child = std::make_shared<Inode>();
            child->is_folder = end != std::string::npos;
            child->born = ++births_;
        }
        inode->durable_entries[name] = child;
        inode = child;
        at = end + 1;
    }
    inode->dirty.clear();
    inode->durable = content;
    inode->cached = std::move(content);
}

SimDisk::Backup SimDisk::backup() const {
    Backup all;
    root_->each_file("", [&](const std::string& path, const Inode& file) { all[path] = file.cached; });
    return all;
}

void SimDisk::restore(const Backup& files) {
    crash(Crash::kill);
    ++restores_;
    root_ = std::make_shared<Inode>();
    root_->is_folder = true;
    for (const auto& [path, bytes] : files) {
        put(path, bytes);
    }
}

SimDisk::Image SimDisk::image() const {
    std::map<const Inode*, std::shared_ptr<Inode>> copies;
    return root_->copy_tree(copies);
}

void SimDisk::roll_back(Image image) {
    crash(Crash::kill);
    root_ = std::move(image);
}

SimDisk::Births SimDisk::births() const {
    Births all;
    root_->each_file("", [&](const std::string& path, const Inode& file) { all[path] = file.born; });
    return all;
}

void SimDisk::restore_keeping(const Backup& files, const Births& kept) {
    restore(files);
    --restores_;
    for (const auto& [path, born] : kept) {
        find(path)->born = born;
    }
}

std::uint64_t SimDisk::created_ns(const std::string& path) {
    const auto inode = find(path);
    return inode ? inode->born : 0;
}

void SimDisk::flip_bit(const std::string& path, std::uint64_t bit) {
    const auto inode = find(path);
    BOWLINE_CHECK(inode && bit / 8 < inode->cached.size());
    const auto flip = [&](std::vector<std::byte>& bytes, std::size_t at) {
        if (at < bytes.size()) {
            bytes[at] ^= std::byte{1} << (bit % 8);
        }
    };
    const std::size_t offset = bit / 8;
    flip(inode->cached, offset);
    flip(inode->durable, offset);
    if (const auto sector = inode->dirty.find(offset - offset % kSectorBytes); sector != inode->dirty.end()) {
        for (Inode::Sector& bytes : sector->second) {
            flip(bytes, offset % kSectorBytes);
        }
    }
}

std::optional<std::string> SimDisk::flip_random_bit(const std::string& suffix) {
    std::vector<std::pair<std::string, std::size_t>> written;
    root_->each_file("", [&](const std::string& path, const Inode& file) {
        std::size_t end = path.ends_with(suffix) ? file.cached.size() : 0;
        while (end > 0 && file.cached[end - 1] == std::byte{0}) {
            --end;
        }
        if (end > 0) {
            written.emplace_back(path, end);
        }
    });
    if (written.empty()) {
        return std::nullopt;
    }
    const auto& [path, end] = written[random_.below(written.size())];
    flip_bit(path, random_.below(end * 8));
    return path;
}

journal::Outcome<std::unique_ptr<journal::File>> SimDisk::open(const std::string& path, Mode mode) {
    if (is_down_) {
        return disk_is_down();
    }
    BOWLINE_TRY(admit(false));
    if (mode == Mode::create) {
        BOWLINE_TRY(make(path, false));
    }
    const auto inode = find(path);
    if (!inode) {
        return disk_lacks(path);
    }
    std::unique_ptr<journal::File> file = std::make_unique<OpenFile>(*this, inode);
    if (mode == Mode::create && !inode->cached.empty()) {
        BOWLINE_TRY(file->truncate(0));
    }
    return file;
}

journal::Outcome<journal::FileStatus> SimDisk::examine(const std::string& path) {
    BOWLINE_TRY(admit(false));
    const auto inode = find(path);
    if (is_down_ || !inode) {
        return is_down_ ? disk_is_down() : disk_lacks(path);
    }
    return inode->status();
}

journal::Outcome<std::vector<std::string>> SimDisk::list(const std::string& folder) {
    BOWLINE_TRY(admit(false));
    const auto inode = find(folder);
    if (is_down_ || !inode) {
        return is_down_ ? disk_is_down() : disk_lacks(folder);
    }
    std::vector<std::string> names;
    for (const auto& [name, child] : inode->entries) {
        names.push_back(name);
    }
    return names;
}

journal::Outcome<void> SimDisk::make_folder(const std::string& folder) {
    BOWLINE_TRY(make(folder, true));
    return {};
}

journal::Outcome<void> SimDisk::sync_folder(const std::string& folder) {
    BOWLINE_TRY(admit(false));
    const auto inode = find(folder);
    if (is_down_ || !inode) {
        return is_down_ ? disk_is_down() : disk_lacks(folder);
    }
    if (is_last_change()) {
        return go_down();
    }
    ++syncs_;
    if (is_disk_fault_due(failing_sync_)) {
        return Fault{Fault::Kind::io, "a simulated sync has failed"};
    }
    inode->durable_entries = inode->entries;
    inode->renamings.clear();
    return {};
}

journal::Outcome<void> SimDisk::rename(const std::string& from, const std::string& to) {
    BOWLINE_TRY(admit(true));
    const auto inode = find(from);
    if (is_down_ || !inode) {
        return is_down_ ? disk_is_down() : disk_lacks(from);
    }
    BOWLINE_CHECK(journal::parent_of(from) == journal::parent_of(to));
    if (is_last_change()) {
        return go_down();
    }
    find(journal::parent_of(from))->apply({{last_name_of(from), nullptr}, {last_name_of(to), inode}});
    return {};
}

journal::Outcome<void> SimDisk::remove(const std::string& path) {
    BOWLINE_TRY(admit(false));
    if (is_down_ || !find(path)) {
        return is_down_ ? disk_is_down() : disk_lacks(path);
    }
    if (is_last_change()) {
        return go_down();
    }
    find(journal::parent_of(path))->apply({{last_name_of(path), nullptr}});
    return {};
}

journal::Outcome<std::unique_ptr<journal::Lock>> SimDisk::lock(const std::string& path) {
    BOWLINE_TRY(make(path, false));
    if (!locks_.insert(path).second) {
        return Fault{Fault::Kind::locked, path + " is locked"};
    }
    return std::unique_ptr<journal::Lock>(std::make_unique<HeldLock>(*this, path));
}

bool SimDisk::is_locked(const std::string& path) { return locks_.contains(path); }

}  // namespace bowline::sim
