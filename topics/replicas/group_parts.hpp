#pragma once

#include <algorithm>
#include <functional>
#include <vector>

namespace bowline::topics::replicas {

/// One part of a replica, and the same part of the other topics in its group (R45). Usually there are none.
template <typename Part>
class GroupParts {
public:
    explicit GroupParts(Part& own) : own_(own) {}

    void add(Part& other) { others_.push_back(&other); }

    template <typename Predicate>
    [[nodiscard]] bool any(const Predicate& holds) const {
        return std::invoke(holds, own_) ||
               (!others_.empty() && std::ranges::any_of(others_, [&](Part* it) { return std::invoke(holds, *it); }));
    }
    template <typename Predicate>
    [[nodiscard]] bool all(const Predicate& holds) const {
        return !any([&](Part& it) { return !std::invoke(holds, it); });
    }
    template <typename Visit>
    void each(const Visit& visit) const {
        visit(own_);
        for (Part* const other : others_) {
            visit(*other);
        }
    }

private:
    Part& own_;
    std::vector<Part*> others_;
};

}  // namespace bowline::topics::replicas
