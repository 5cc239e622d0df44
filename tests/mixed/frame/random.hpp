#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

namespace bowline::mixed {

using namespace std::chrono_literals;
using Duration = std::chrono::nanoseconds;
/// The simulated time since the world was created.
using Time = std::chrono::nanoseconds;
inline constexpr Time kNever = 1000h;

/// A stream of random numbers (SplitMix64). Streams with different names are independent, so one part of a plan can be
/// added or removed without changing the others. Draw at most once among the arguments of a call or an operator,
/// because compilers evaluate those in different orders.
class Random {
public:
    Random(std::uint64_t seed, std::string_view name) : state_(seed) {
        for (const char letter : name) {
            state_ = next() + static_cast<unsigned char>(letter);
        }
    }

    std::uint64_t next() {
        std::uint64_t bits = state_ += 0x9e3779b97f4a7c15;
        bits = (bits ^ (bits >> 30U)) * 0xbf58476d1ce4e5b9;
        bits = (bits ^ (bits >> 27U)) * 0x94d049bb133111eb;
        return bits ^ (bits >> 31U);
    }
    /// Returns a new stream, which does not depend on how much this one is used later.
    Random split() { return {next(), "split"}; }

    bool percent(std::uint64_t share) { return next() % 100 < share; }
    /// Both limits are included.
    std::uint64_t between(std::uint64_t least, std::uint64_t most) { return least + next() % (most - least + 1); }
    Duration between(Duration least, Duration most) {
        return least + Duration(between(0, static_cast<std::uint64_t>((most - least).count())));
    }
    template <typename T>
    T pick(std::initializer_list<T> choices) {
        return choices.begin()[next() % choices.size()];
    }
    template <typename T>
    T pick(const std::vector<T>& choices) {
        return choices[next() % choices.size()];
    }
    template <typename T>
    std::vector<T> shuffled(std::vector<T> all) {
        for (std::size_t left = all.size(); left > 1; --left) {
            std::swap(all[left - 1], all[next() % left]);
        }
        return all;
    }

private:
    std::uint64_t state_;
};

}  // namespace bowline::mixed
