#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

namespace bowline::protocol {

/// A set of message numbers, from 1 on, kept as ranges that neither overlap nor touch. Each range costs an allocation.
class NumberSet {
    using Map = std::map<std::uint64_t, std::uint64_t>;

public:
    using Spare = Map::node_type;
    struct Range {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
    };

    [[nodiscard]] bool empty() const { return first_by_last_.empty(); }
    /// The lowest range without the numbers before `from`; {0, 0} if there is none.
    [[nodiscard]] Range first_from(std::uint64_t from) const {
        const auto range = first_by_last_.lower_bound(from);
        return range == first_by_last_.end() ? Range() : Range{std::max(range->second, from), range->first};
    }
    [[nodiscard]] bool contains(std::uint64_t number) const {
        const auto range = first_by_last_.lower_bound(number);
        return range != first_by_last_.end() && range->second <= number;
    }
    /// The lowest range of `within` that is not in the set; its `last` is below its `first` if there is none.
    [[nodiscard]] Range first_missing(Range within) const {
        auto range = first_by_last_.lower_bound(within.first);
        if (range != first_by_last_.end() && range->second <= within.first) {
            within.first = range->first + 1;
            ++range;
        }
        return {within.first, range == first_by_last_.end() ? within.last : std::min(within.last, range->second - 1)};
    }

    /// The memory for one insert(), which then cannot fail. May throw std::bad_alloc.
    [[nodiscard]] static Spare make_spare() { return Map{{0, 0}}.extract(0); }
    void insert(Range added, Spare spare) {
        auto it = first_by_last_.lower_bound(added.first - 1);
        while (it != first_by_last_.end() && it->second <= added.last + 1) {
            added = {std::min(added.first, it->second), std::max(added.last, it->first)};
            it = first_by_last_.erase(it);
        }
        spare.key() = added.last;
        spare.mapped() = added.first;
        first_by_last_.insert(it, std::move(spare));
    }
    /// Removes the ranges that end at or before `number`.
    void drop_through(std::uint64_t number) {
        first_by_last_.erase(first_by_last_.begin(), first_by_last_.upper_bound(number));
    }

private:
    Map first_by_last_;
};

}  // namespace bowline::protocol
