#include "journal/folder.hpp"

#include <cstddef>

#include "journal/inventory.hpp"
#include "journal/paths.hpp"

namespace bowline::journal {

Outcome<std::unique_ptr<Folder>> Folder::open(Disk& disk, const std::string& path) {
    const std::string folder = path.substr(0, path.find_last_not_of('/') + 1);
    if (folder.empty()) {
        return Fault{Fault::Kind::refused, "a journal needs a folder of its own: name one"};
    }
    for (std::size_t end = 0; end != std::string::npos;) {
        end = folder.find('/', end + 1);
        const std::string part = folder.substr(0, end);
        BOWLINE_TRY(disk.make_folder(part));
        // Also if it was there: its maker may have been killed. What this user cannot read, it has not made.
        if (const auto synced = disk.sync_folder(parent_of(part)); !synced.is(Fault::Kind::refused)) {
            BOWLINE_TRY(synced);
        }
    }
    auto lock = disk.lock(lock_path(folder));
    if (lock.is(Fault::Kind::locked)) {
        return fault_at(Fault::Kind::locked, folder,
                        "has another writer: stop that one, or give each node a folder of its own");
    }
    BOWLINE_TRY(lock);
    return std::make_unique<Folder>(disk, folder, std::move(*lock));
}

void Folder::keep_inventory() {
    keeps_inventory_ = true;
    static_cast<void>(complete_inventory(disk_, path_));
}

void Folder::note_created(const std::string& path) {
    if (keeps_inventory_) {
        const std::lock_guard guard(inventory_mutex_);
        static_cast<void>(add_to_inventory(disk_, path_, {path.substr(path.rfind('/') + 1)}));
    }
}

Outcome<Folder::Claim> Folder::claim(const std::string& path) {
    const std::lock_guard guard(claims_mutex_);
    std::weak_ptr<const void>& holder = claims_[path];
    if (!holder.expired()) {
        return fault_at(Fault::Kind::locked, path, "is being written already: publish or record a log only once");
    }
    Claim claim = std::make_shared<char>();
    holder = claim;
    new_claims_.insert(path);
    return claim;
}

std::set<std::string> Folder::take_new_claims() {
    const std::lock_guard guard(claims_mutex_);
    return std::exchange(new_claims_, {});
}

void Folder::run_if_unclaimed(const std::string& path, const std::function<void()>& work) {
    const std::lock_guard guard(claims_mutex_);
    const auto holder = claims_.find(path);
    if (holder == claims_.end() || (holder->second.expired() && !new_claims_.contains(path))) {
        work();
    }
}

Folder::Seat Folder::take_seat() {
    Seat seat(this);
    if (seated_.fetch_add(1) >= kSeats) {
        seat.reset();
    }
    return seat;
}

}  // namespace bowline::journal
