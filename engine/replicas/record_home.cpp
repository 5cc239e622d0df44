#include "engine/replicas/record_home.hpp"

namespace bowline::engine {

const HomeCandidate* choose_home(std::span<const HomeCandidate> candidates, const HomeSearch& search) {
    if (candidates.empty()) {
        return nullptr;
    }
    const auto is_majority = [&](const HomeCandidate& it) { return 2 * it.endpoints > search.endpoints; };
    const HomeCandidate& first = candidates.front();
    const HomeCandidate* best = nullptr;
    for (const HomeCandidate& it : candidates) {
        if (best == nullptr && search.home && it.id.continues(*search.home)) {
            best = &it;
        }
    }
    if (search.home && best == nullptr) {
        return is_majority(first) && search.has_waited ? &first : nullptr;
    }
    for (const HomeCandidate& it : candidates) {
        // A record that names no cluster may be from a backup, so the endpoints have to speak for it.
        const bool is_half = 2 * it.endpoints == search.endpoints && it.is_largest && !it.id.has_one_member();
        const bool has_records = it.has_own || (it.has_unnamed && !it.has_copy && (is_majority(it) || is_half));
        if (has_records && (best == nullptr || it.versions > best->versions)) {
            best = &it;
        }
    }
    if (best != nullptr) {
        return best;
    }
    if (is_majority(first)) {
        return !first.has_copy || search.has_waited ? &first : nullptr;
    }
    const bool is_empty = !first.has_copy && !first.has_unnamed;
    return first.is_largest && is_empty && (first.is_prepared || !search.has_history) ? &first : nullptr;
}

}  // namespace bowline::engine
