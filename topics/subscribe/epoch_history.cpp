#include "topics/subscribe/epoch_history.hpp"

#include <algorithm>
#include <span>

namespace bowline::topics {

bool EpochHistory::take(const EpochsFrame& frame) {
    if (frame.offset == 0) {
        list_.clear();
    }
    if (frame.offset != list_.size() || !frame.is_valid()) {
        return false;
    }
    for (std::size_t index = 0; index != frame.count(); ++index) {
        const EpochsFrame::Entry entry = frame.entry(index);
        if (!entry.is_valid() || list_.size() == protocol::topics::kEpochListMax) {
            return false;
        }
        list_.push_back({entry.epoch, entry.first});
    }
    return true;
}

void EpochHistory::remember(std::uint64_t epoch) {
    if (remembers_ && !list_.empty() && list_.back().epoch == epoch) {
        const auto newest = std::span(list_).last(std::min(list_.size(), kKeptMax));
        lineage_.assign(newest.begin(), newest.end());
    }
}

bool EpochHistory::find_fork(Place known, std::uint64_t epoch) {
    if (fork_ || known.first <= 1 || list_.empty() || list_.back().epoch != epoch || lineage_.empty() ||
        lineage_.back().epoch != known.epoch) {
        return false;
    }
    std::uint64_t end = known.first;
    for (auto own = lineage_.rbegin(); own != lineage_.rend(); end = std::min(end, own->first), ++own) {
        if (std::ranges::find(list_, own->epoch, &Place::epoch) != list_.end()) {
            fork_ = own != lineage_.rbegin() ? std::optional(Place{own->epoch, end}) : std::nullopt;
            break;
        }
    }
    return fork_.has_value();
}

std::uint64_t EpochHistory::leave(Place place, std::uint64_t next_epoch) {
    if (place.first != 0) {
        left_.insert(left_.begin(), place);
        left_.resize(std::min(left_.size(), kKeptMax));
    }
    const auto left = std::ranges::find(left_, next_epoch, &Place::epoch);
    return left != left_.end() ? left->first : 0;
}

}  // namespace bowline::topics
