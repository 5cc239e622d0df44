#pragma once

#include <cstddef>
#include <cstdint>
#include <random>
#include <vector>

#include "bench/tick_to_trade/plan.hpp"

namespace bowline::bench {

/// Stands for a strategy's order book, whose updates drive the order's path out of the caches.
class OrderBook {
public:
    /// Only a trader with rare orders has a large one. Every page is resident from here on.
    explicit OrderBook(TradingSetup setup) : words_(setup == TradingSetup::rare_orders ? kWords : 1, 1) {}

    /// Reads and writes a few cache lines, at random.
    void update() {
        volatile std::uint64_t* const words = words_.data();  // nothing else reads them
        for (int i = 0; i < kLinesPerTick; ++i) {
            const std::size_t at = random_() & (words_.size() - 1);
            words[at] = words[at] + 1;
        }
    }

private:
    static constexpr std::size_t kWords = (std::size_t{32} << 20U) / sizeof(std::uint64_t);
    static constexpr int kLinesPerTick = 8;

    std::vector<std::uint64_t> words_;  ///< their number is a power of two
    std::minstd_rand random_;
};

}  // namespace bowline::bench
