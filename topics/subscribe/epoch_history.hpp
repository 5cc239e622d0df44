#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <vector>

#include "topics/common/context.hpp"

namespace bowline::topics {

/// What a feed knows of its publisher's epochs, and where it has left them (R23).
class EpochHistory {
public:
    /// An epoch and a number in it.
    using Place = JournalLink::Epoch;

    explicit EpochHistory(std::pmr::memory_resource* memory) : left_(memory), list_(memory), lineage_(memory) {}

    /// The feed begins another epoch. `remembers`: see Interest::remembers_epochs.
    void begin(bool remembers) {
        remembers_ = remembers;
        fork_.reset();
    }
    [[nodiscard]] bool is_remembered() const { return remembers_; }
    /// Takes an `epochs` frame. False if it is malformed.
    bool take(const EpochsFrame& frame);
    /// The publisher's epochs, oldest first, if they were asked for. The list is complete once the feed has started.
    [[nodiscard]] const std::pmr::vector<Place>& list() const { return list_; }
    /// Call when the feed has started in that epoch.
    void remember(std::uint64_t epoch);
    void forget_lineage() { lineage_.clear(); }
    /// The publisher offers `epoch`, and may lack that of `known`. Sets fork(), and returns true, if an open there
    /// would be rewound less.
    bool find_fork(Place known, std::uint64_t epoch);
    /// The latest epoch that the publisher has too, and the number at which the feed left that.
    [[nodiscard]] const std::optional<Place>& fork() const { return fork_; }

    /// Remembers `place`, unless its number is 0. Returns the number at which `next_epoch` was left, or 0.
    std::uint64_t leave(Place place, std::uint64_t next_epoch);
    void forget_place(std::uint64_t epoch) {
        std::erase_if(left_, [epoch](Place place) { return place.epoch == epoch; });
    }
    void forget_places() { left_.clear(); }
    [[nodiscard]] bool knows_others_than(std::uint64_t epoch) const {
        return lineage_.size() > 1 || std::ranges::any_of(left_, [epoch](Place place) { return place.epoch != epoch; });
    }

private:
    static constexpr std::size_t kKeptMax = 256;

    std::pmr::vector<Place> left_;  ///< the latest first. A publisher's process may return after its successor
    std::pmr::vector<Place> list_;
    std::pmr::vector<Place> lineage_;  ///< the newest entries of that list, as of the last start
    std::optional<Place> fork_;
    bool remembers_ = false;
};

}  // namespace bowline::topics
