#include "topics/replicas/observers.hpp"

#include <algorithm>
#include <utility>

namespace bowline::topics::replicas {

const Other* Observers::at(PeerIndex peer) const {
    const auto found = std::ranges::find(all_, std::optional(peer), &Other::peer);
    return found != all_.end() ? &*found : nullptr;
}

void Observers::on_status(Time now, PeerIndex peer, const Status& status) {
    auto observer = std::ranges::find(all_, std::optional(peer), &Other::peer);
    if (observer == all_.end()) {
        if (all_.size() == kObserversMax) {
            return;
        }
        std::string name(self_.node().name_of(peer));
        const bool is_permitted = self_.may_be_replica(name);
        observer = all_.insert(observer, {.name = std::move(name), .peer = peer, .is_permitted = is_permitted});
    }
    observer->status = status;
    observer->heard_at = now;
}

void Observers::describe(std::vector<ReplicaFigures::Member>& rows, bool is_observer, std::uint64_t furthest) const {
    rows.resize(is_observer ? 1 : all_.size());
    for (std::size_t index = 0; index < rows.size(); ++index) {
        ReplicaFigures::Member& row = rows[index];
        const Other* const other = is_observer ? nullptr : &all_[index];
        row.name = other != nullptr ? other->name : self_.name();
        row.is_up = other == nullptr || self_.now() < other->heard_at + self_.failover_after();
        row.last = other != nullptr ? std::max(other->status->log_end, std::uint64_t{1}) - 1 : self_.log().last();
        row.lag = furthest - std::min(furthest, row.last);
    }
}

}  // namespace bowline::topics::replicas
