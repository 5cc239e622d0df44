#pragma once

#include <atomic>
#include <cstdint>

namespace bowline::dataplane {

/// Written by one thread, read by any.
class Count {
public:
    Count() = default;
    /// So that a port can be put into place before its thread uses it.
    Count(const Count& other) : value_(other.get()) {}
    Count& operator=(const Count&) = delete;

    void add(std::uint64_t more = 1) { value_.store(get() + more, std::memory_order_relaxed); }
    [[nodiscard]] std::uint64_t get() const { return value_.load(std::memory_order_relaxed); }

private:
    std::atomic<std::uint64_t> value_{0};
};

}  // namespace bowline::dataplane
