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
    complete_ = version.revision;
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
        if (change.revision == complete_ + 1) ++complete_;
    }
}

bool MemberList::confirm(const StoreVersion& version, std::size_t count, std::span<const EntryChange> written) {
    const auto is_known = [this](const EntryChange& change) {
        const auto known = entries_.find(change.key);
        return known != entries_.end() && known->second == change.entry;
    };
    if (is_behind(version) || count != entries_.size() || !std::ranges::all_of(written, is_known)) return false;
    version_ = version;
    complete_ = version.revision;
    return true;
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
