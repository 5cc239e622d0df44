#pragma once

#include <compare>
#include <cstdint>
#include <limits>

namespace bowline::protocol {

/// A time span in nanoseconds. A strong type, so it cannot be confused with a packet or byte count.
class Duration {
public:
    constexpr Duration() = default;
    static constexpr Duration ns(std::int64_t n) { return Duration(n); }
    static constexpr Duration us(std::int64_t n) { return Duration(n * 1'000); }
    static constexpr Duration ms(std::int64_t n) { return Duration(n * 1'000'000); }
    static constexpr Duration s(std::int64_t n) { return Duration(n * 1'000'000'000); }
    static constexpr Duration max() { return Duration(std::numeric_limits<std::int64_t>::max()); }

    [[nodiscard]] constexpr std::int64_t ns() const { return ns_; }

    constexpr auto operator<=>(const Duration&) const = default;
    constexpr Duration operator+(Duration d) const { return Duration(ns_ + d.ns_); }
    constexpr Duration operator-(Duration d) const { return Duration(ns_ - d.ns_); }
    constexpr Duration operator*(std::int64_t n) const { return Duration(ns_ * n); }
    constexpr Duration operator/(std::int64_t n) const { return Duration(ns_ / n); }

private:
    explicit constexpr Duration(std::int64_t n) : ns_(n) {}
    std::int64_t ns_ = 0;
};

/// A point on the caller's clock, in nanoseconds since an arbitrary epoch. Read once per turn and passed down; protocol
/// code never reads a clock.
class Time {
public:
    constexpr Time() = default;
    static constexpr Time at_ns(std::int64_t n) { return Time(n); }
    /// Later than any other time; means "no deadline".
    static constexpr Time never() { return Time(std::numeric_limits<std::int64_t>::max()); }

    [[nodiscard]] constexpr std::int64_t ns() const { return ns_; }
    [[nodiscard]] constexpr bool is_never() const { return *this == never(); }

    constexpr auto operator<=>(const Time&) const = default;
    /// Saturates at never(), so an unbounded duration gives a deadline that never expires.
    constexpr Time operator+(Duration d) const {
        std::int64_t sum = 0;
        return __builtin_add_overflow(ns_, d.ns(), &sum) ? never() : Time(sum);
    }
    constexpr Time operator-(Duration d) const { return Time(ns_ - d.ns()); }
    constexpr Duration operator-(Time t) const { return Duration::ns(ns_ - t.ns_); }

private:
    explicit constexpr Time(std::int64_t n) : ns_(n) {}
    std::int64_t ns_ = 0;
};

constexpr Time earlier(Time a, Time b) { return Time::at_ns(a.ns() < b.ns() ? a.ns() : b.ns()); }

}  // namespace bowline::protocol
