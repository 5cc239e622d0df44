#include "journal/recent_listing.hpp"

#include <algorithm>

#include "journal/paths.hpp"

namespace bowline::journal {
namespace {

/// Adds the matching ones of the sorted names from `next` on.
template <typename Iterator>
void collect(Iterator next, Iterator end, const std::string& stem, std::set<std::string>& found) {
    for (; next != end && next->starts_with(stem); ++next) {
        if (id_in_name(*next) && without_id(*next) == stem) {
            found.insert(*next);
        }
    }
}

}  // namespace

Outcome<std::set<std::string>> RecentListing::find(const std::string& stem) {
    const std::lock_guard finding(finding_mutex_);
    const auto exists = [this](const std::string& name) {
        return static_cast<bool>(disk_.examine(folder_ + '/' + name));
    };
    if (auto kept = find_in_kept(stem); kept && std::ranges::all_of(*kept, exists)) {
        return *std::move(kept);
    }
    std::unique_lock guard(mutex_);
    kept_ = std::vector<std::string>();
    added_.clear();
    is_listing_ = true;
    guard.unlock();
    Outcome<std::vector<std::string>> names = disk_.list(folder_);
    guard.lock();
    is_listing_ = false;
    BOWLINE_TRY(names);
    std::set<std::string> found;
    collect(std::ranges::lower_bound(*names, stem), names->end(), stem, found);
    if (const auto clocks = names->size() > kFewEntries ? disk_.read_clocks() : std::nullopt) {
        kept_ = *std::move(names);
        kept_until_ns_ = clocks->monotonic_ns + kKeptNs;
    }
    return found;
}

std::optional<std::set<std::string>> RecentListing::find_in_kept(const std::string& stem) {
    expire();
    const std::lock_guard guard(mutex_);
    if (kept_.empty()) {
        return std::nullopt;
    }
    std::set<std::string> found;
    collect(std::ranges::lower_bound(kept_, stem), kept_.end(), stem, found);
    collect(added_.lower_bound(stem), added_.end(), stem, found);
    return found;
}

void RecentListing::add(const std::string& path) {
    const std::lock_guard guard(mutex_);
    if (is_listing_ || !kept_.empty()) {
        added_.insert(path.substr(path.rfind('/') + 1));
    }
}

void RecentListing::expire() {
    std::vector<std::string> old;  // freed without the lock, for which the journal's thread may wait
    const std::lock_guard guard(mutex_);
    if (!kept_.empty() && disk_.read_clocks().value_or(ClockReading()).monotonic_ns >= kept_until_ns_) {
        old.swap(kept_);
        added_.clear();
    }
}

}  // namespace bowline::journal
