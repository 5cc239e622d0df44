#include "engine/replicas/record_home.hpp"

#include <algorithm>
#include <functional>

namespace bowline::engine {

namespace {

/// One topic that is new there must not take the others away from their records.
bool has_later_records(const HomeCandidate& one, const HomeCandidate& other) {
    return one.versions != other.versions && std::ranges::equal(one.versions, other.versions, std::greater_equal());
}

}  // namespace

const HomeCandidate* choose_home(std::span<const HomeCandidate> candidates, const HomeSearch& search) {
    if (candidates.empty()) {
        return nullptr;
    }
    const auto is_majority = [&](const HomeCandidate& it) { return 2 * it.endpoints > search.endpoints; };
    const HomeCandidate& first = candidates.front();
    // A sole endpoint may be a proxy that has been passing the requests to a stray member.
    const bool may_be_stray =
        search.endpoints == 1 && (first.has_copy || first.is_former || (search.home && first.has_unnamed));
    const HomeCandidate* best = nullptr;
    for (const HomeCandidate& it : candidates) {
        if (best == nullptr && search.home && it.id.continues(*search.home)) {
            best = &it;
        }
    }
    if (search.home && best == nullptr) {
        return is_majority(first) && search.has_waited && !may_be_stray ? &first : nullptr;
    }
    for (const HomeCandidate& it : candidates) {
        // A record that names no cluster may be from a backup, so the endpoints have to speak for it.
        const bool is_half = 2 * it.endpoints == search.endpoints && it.is_largest && !it.id.has_one_member();
        const bool has_records = it.has_own || (it.has_unnamed && !it.has_copy && (is_majority(it) || is_half));
        if (has_records && !it.is_former && (best == nullptr || has_later_records(it, *best))) {
            best = &it;
        }
    }
    if (best != nullptr) {
        return best;
    }
    if (is_majority(first)) {
        const bool has_backup = first.has_copy || first.is_former;
        return !has_backup || (search.has_waited && !may_be_stray) ? &first : nullptr;
    }
    const bool is_empty = !first.has_own && !first.has_copy && !first.has_unnamed;
    return first.is_largest && is_empty && (first.is_prepared || !search.has_history) ? &first : nullptr;
}

}  // namespace bowline::engine
