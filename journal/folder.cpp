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

Outcome<void> Folder::note_removal(const std::set<std::string>& paths) {
    std::set<std::string> names;
    for (const std::string& path : paths) {
        names.insert(path.substr(path.rfind('/') + 1));
    }
    const std::lock_guard guard(inventory_mutex_);
    return keeps_inventory_ ? remove_from_inventory(disk_, path_, names) : Outcome<void>();
}

/// With one mutex, retention could take it again and again while a topic waits to be opened.
std::unique_lock<std::mutex> Folder::lock_claims() {
    const std::lock_guard next(next_mutex_);
    return std::unique_lock(claims_mutex_);
}

Folder::Claim Folder::pin(const LogName& name) {
    const std::unique_lock guard = lock_claims();
    std::weak_ptr<const void>& holder = pins_[path_ + '/' + log_stem(name)];
    Claim shared = holder.lock();
    if (!shared) {
        holder = shared = std::make_shared<char>();
    }
    return shared;
}

Outcome<Folder::Claim> Folder::claim(const std::string& path) {
    const std::unique_lock guard = lock_claims();
    std::weak_ptr<const void>& holder = claims_[path];
    if (!holder.expired()) {
        return fault_at(Fault::Kind::locked, path, "is being written already: publish or record a log only once");
    }
    Claim claim = std::make_shared<char>();
    holder = claim;
    if (id_in_name(path)) {
        new_claims_.insert(path);
    }
    return claim;
}

std::set<std::string> Folder::take_new_claims() {
    listing_.expire();
    const std::unique_lock guard = lock_claims();
    const auto has_ended = [](const auto& entry) { return entry.second.expired(); };
    std::erase_if(claims_, has_ended);
    std::erase_if(pins_, has_ended);
    return std::exchange(new_claims_, {});
}

void Folder::run_if_unclaimed(const std::string& path, const std::function<void()>& work) {
    const std::unique_lock guard = lock_claims();
    if (const auto pinned = pins_.find(std::string(without_id(path)));
        pinned != pins_.end() && !pinned->second.expired()) {
        return;
    }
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
