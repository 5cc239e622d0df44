#include "topics/replicas/snapshots/snapshot_loader.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

std::optional<SnapshotLoader::Loaded> SnapshotLoader::load(std::vector<const Submitter*> services) {
    services_ = std::move(services);
    if (loaded_) {
        self_.on_loaded(std::exchange(results_, {}));
    } else if (!std::exchange(is_loading_, true)) {
        self_.on_loaded({});
        heard_by_ = Time::never();
        has_copied_ = false;
    }
    return std::exchange(loaded_, std::nullopt);
}

std::optional<bool> SnapshotLoader::has_results(SnapshotId id) const {
    if (id.number == 0 || protocol::mutated("r44_loads_past_results")) {
        return true;
    }
    for (const SentResult& sent : store_.results_before(id)) {
        for (const Submitter* const submitter : services_) {
            const Service& service = *submitter->service();
            if (service.key() == sent.service && service.history() < sent.history && self_.now() < heard_by_) {
                return std::nullopt;
            }
            if (service.has_lost(sent, &self_.log())) {
                return false;
            }
        }
    }
    return true;
}

bool SnapshotLoader::waits_for_newer(SnapshotId id) {
    const auto is_newer = [&](SnapshotId it) { return it > id && points_.is_valid(it); };
    const Other* const other = exchange_.unanswering(is_newer);
    if (other != nullptr) {
        trouble_ = fmt::format(
            "the program waits for a snapshot, because retention has removed message {}, and replica '{}', which may "
            "have a later snapshot, does not answer; start that replica, or remove it",
            self_.log().whole_from() - 1, other->name);
    }
    return (other != nullptr || std::ranges::any_of(store_.unreadable(), is_newer)) &&
           !protocol::mutated("r44_loads_unusable");
}

/// After one usable snapshot has arrived, it waits for no newer one: they may be saved faster than they are fetched.
void SnapshotLoader::serve(bool has_newer) {
    SnapshotId id = points_.newest();
    heard_by_ = earlier(heard_by_, self_.now() + self_.settings().repair_wait / 4);
    trouble_.clear();
    if ((has_newer && !has_copied_) || (!exchange_.has_heard_all() && self_.now() < heard_by_) ||
        (!points_.is_continued(id) && (has_newer || waits_for_newer(id)))) {
        return;
    }
    // From an older one, the program sends the results again that a forced leader lacks.
    std::optional<bool> is_good = has_results(id);
    for (; is_good == false && points_.is_continued(points_.newest(id.number)); is_good = has_results(id)) {
        id = points_.newest(id.number);
    }
    if (is_good.has_value()) {
        id.number == 0 ? on_read(id, {}) : store_.begin({.kind = SnapshotStore::Task::Kind::read, .id = id});
    }
}

void SnapshotLoader::on_read(SnapshotId id, std::vector<std::byte> state) {
    if (!self_.is_log_in_epoch() || (id.number != 0 && !points_.is_valid(id))) {
        return self_.log().files().discard(std::move(state));  // a leader may have been forced meanwhile
    }
    results_ = id.number != 0 ? store_.results_before(id) : std::vector<SentResult>();
    loaded_ = {{id.number, self_.log().summary().history()}, std::move(state)};
    is_loading_ = false;
}

}  // namespace bowline::topics::replicas
