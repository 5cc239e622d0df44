#include "control/member_list.hpp"

#include <algorithm>

namespace bowline::control {

bool MemberList::is_behind(const StoreVersion& version) const {
    return version_.revision != 0 && (version.cluster_id != version_.cluster_id || version.term < version_.term ||
                                      version.revision < version_.revision);
}

bool MemberList::replace(const StoreVersion& version, std::span<const EntryChange> listing) {
    if (is_behind(version)) return false;
    version_ = version;
    entries_.clear();
    for (const EntryChange& change : listing) store(change);
    return true;
}

void MemberList::apply(std::span<const EntryChange> changes) {
    // The changes of one transaction share a revision.
    const std::int64_t known = version_.revision;
    for (const EntryChange& change : changes) {
        if (change.revision <= known) continue;
        store(change);
        version_.revision = std::max(version_.revision, change.revision);
    }
}

void MemberList::store(const EntryChange& change) {
    entries_.erase(change.key);
    if (change.entry && entries_.size() < kEntriesMax) entries_.emplace(change.key, *change.entry);
}

std::vector<MemberEntry> MemberList::entries() const {
    std::vector<MemberEntry> all;
    all.reserve(entries_.size());
    for (const auto& [key, entry] : entries_) all.push_back(entry);
    return all;
}

}  // namespace bowline::control
