#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace bowline::engine::journal_reader {

/// A tournament tree: finds the track with the earliest time, and among equal times the one with the lowest index.
/// Unlike a heap's, its path depends only on the track, so the processor has no branch to predict.
///
/// Thread: one at a time.
class Tournament {
public:
    /// No track has a time yet. A later call for as many tracks needs no memory.
    void reset(std::size_t tracks) {
        tracks_ = std::max<std::size_t>(tracks, 1);
        nodes_.assign(2 * tracks_, kAbsent);
    }

    /// Gives a track its time, or a new one.
    void enter(std::uint32_t track, std::int64_t time_ns) {
        replay(track, Key{static_cast<std::uint64_t>(time_ns) ^ kSignBit} << 64U | track);
    }
    void withdraw(std::uint32_t track) { replay(track, kAbsent); }

    [[nodiscard]] bool is_empty() const { return winner() == UINT32_MAX; }
    /// UINT32_MAX if it is empty.
    [[nodiscard]] std::uint32_t winner() const { return static_cast<std::uint32_t>(nodes_[1]); }

private:
    /// The time and then the track, so that one comparison orders both.
    __extension__ using Key = unsigned __int128;
    static constexpr Key kAbsent = ~Key{0};
    static constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63U;

    void replay(std::uint32_t track, Key key) {
        Key* const nodes = nodes_.data();
        for (std::size_t node = tracks_ + track; node > 1; node /= 2) {
            nodes[node] = key;
            const Key other = nodes[node ^ 1U];
            key = other < key ? other : key;
        }
        nodes[1] = key;
    }

    std::size_t tracks_ = 0;
    std::vector<Key> nodes_;  ///< node n has the lesser of 2n and 2n + 1. The leaves begin at `tracks_`
};

}  // namespace bowline::engine::journal_reader
