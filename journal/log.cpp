#include "journal/log.hpp"

#include <algorithm>
#include <cstddef>

namespace bowline::journal {

std::optional<std::uint64_t> end_of_epoch(std::span<const Epoch> epochs, std::uint64_t id) {
    std::uint64_t end = UINT64_MAX;
    for (std::size_t i = epochs.size(); i-- > 0;) {
        if (epochs[i].id == id) {
            return end;
        }
        end = std::min(end, epochs[i].first);
    }
    return std::nullopt;
}

const Epoch& epoch_of(std::span<const Epoch> epochs, std::uint64_t number) {
    std::size_t i = epochs.size() - 1;
    while (i > 0 && epochs[i].first > number) {
        --i;
    }
    return epochs[i];
}

}  // namespace bowline::journal
