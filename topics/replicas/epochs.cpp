#include "topics/replicas/epochs.hpp"

#include <algorithm>
#include <cstddef>

#include "topics/journal/journal.hpp"

namespace bowline::topics::replicas {

std::uint64_t begin_history(std::uint64_t known, std::int64_t wall_ns) {
    // Ticks of 1/64 s since 2020, so that an epoch has at most 53 bits until 2088.
    constexpr std::int64_t kOriginNs = 1'577'836'800'000'000'000;
    constexpr std::int64_t kTickNs = 15'625'000;
    const std::int64_t ticks = std::min((std::max(wall_ns, kOriginNs) - kOriginNs) / kTickNs, std::int64_t{1} << 37U);
    return std::max(static_cast<std::uint64_t>(ticks) * kEpochsPerHistory, history_of(known) + kEpochsPerHistory) + 1;
}

void add_epoch(Epochs& epochs, Epoch next) {
    while (!epochs.empty() && (epochs.back().first >= next.first || epochs.back().epoch > next.epoch)) {
        epochs.pop_back();
    }
    if (epochs.empty() || epochs.back().epoch != next.epoch) {
        epochs.push_back(next);
    }
}

Epochs epochs_in(std::span<const journal::Epoch> stored) {
    Epochs epochs;
    for (const journal::Epoch& epoch : stored) {
        if (epoch.id != journaling::kNoLeaderYet) {
            add_epoch(epochs, {epoch.id, epoch.first});
        }
    }
    return epochs;
}

const Epoch& epoch_at(const Epochs& epochs, std::uint64_t number) {
    const auto later = std::ranges::upper_bound(epochs, number, {}, &Epoch::first);
    return later == epochs.begin() ? *later : *(later - 1);
}

bool contains(const Epochs& epochs, std::uint64_t end, const CommitPoint& point) {
    return point.number == 0 ||
           (point.number < end && !epochs.empty() &&
            (point.number < epochs.front().first || epoch_at(epochs, point.number).epoch == point.epoch));
}

bool survives(const Epochs& histories, std::uint64_t history, std::uint64_t number) {
    const auto last = std::find_if(histories.rbegin(), histories.rend(),
                                   [&](const Epoch& it) { return it.epoch == history || it.first <= number; });
    return last != histories.rend() && last->epoch == history;
}

std::uint64_t first_difference(const Epochs& own, std::uint64_t end, const Epochs& leaders) {
    for (std::size_t index = own.size(); index-- != 0; end = own[index].first) {
        const auto same = std::ranges::lower_bound(leaders, own[index].epoch, {}, &Epoch::epoch);
        if (same != leaders.end() && same->epoch == own[index].epoch) {
            return same + 1 == leaders.end() ? end : std::min(end, (same + 1)->first);
        }
    }
    return 1;
}

Epochs steps_to(const Epochs& leaders, std::uint64_t from, std::uint64_t to) {
    Epochs steps{{epoch_at(leaders, from).epoch, from}};
    for (const Epoch& epoch : leaders) {
        if (epoch.first > from && epoch.first <= to && epoch.epoch != steps.back().epoch) {
            steps.push_back(epoch);
        }
    }
    if (steps.back().first != to) {
        steps.push_back({steps.back().epoch, to});
    }
    return steps;
}

}  // namespace bowline::topics::replicas
