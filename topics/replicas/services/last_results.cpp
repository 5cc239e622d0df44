#include "topics/replicas/services/last_results.hpp"

#include <utility>

namespace bowline::topics::replicas {

std::uint64_t LastResults::new_above(std::uint64_t epoch) const {
    const bool is_exact = ResultId{.epoch = epoch}.is_exact();
    if (is_exact && epoch <= forgotten_ && last_in(epoch) == 0) {
        return UINT64_MAX;
    }
    const std::uint64_t history = history_of(epoch != 0 ? epoch : highest_epoch());
    const auto is_of_history = [history](const ResultId& it) { return history_of(it.epoch) == history; };
    std::uint64_t last = 0;
    for (const ResultId& it : all()) {
        const bool counts = is_exact
                                ? it.epoch == epoch || it.epoch == 0 || (!it.is_exact() && it.epoch >= history)
                                : is_of_history(it) || it == all().back() || std::ranges::none_of(all(), is_of_history);
        last = counts ? std::max(last, it.number) : last;
    }
    return last;
}

/// Results without an epoch may be of any history, until the next result shows theirs.
void LastResults::add(ResultId result) {
    if (result.epoch != 0 && count_ != 0 && all().back().epoch == 0) {
        put({history_of(result.epoch), std::exchange(last_[--count_], {}).number});
    }
    put(result);
}

void LastResults::put(ResultId result) {
    result.number = std::max(result.number, last_in(result.epoch));
    std::size_t index = 0;
    while (index != count_ && last_[index].epoch != result.epoch) {
        ++index;
    }
    if (index == kEpochsKept) {
        forget_up_to(last_.front().epoch);
        index = 0;
    }
    for (count_ = std::max(count_, index + 1); index + 1 != count_; ++index) {
        last_[index] = last_[index + 1];
    }
    last_[index] = result;
}

std::array<std::uint64_t, LastResults::kWords> LastResults::words() const {
    std::array<std::uint64_t, kWords> words{forgotten_};
    for (std::size_t index = 0; index != kEpochsKept; ++index) {
        words[1 + 2 * index] = last_[index].epoch;
        words[2 + 2 * index] = last_[index].number;
    }
    return words;
}

}  // namespace bowline::topics::replicas
