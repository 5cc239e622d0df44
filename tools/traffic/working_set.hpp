#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace bowline::tools {

/// Stands for an application's own data, whose use between two messages drives the messaging code out of the caches.
class WorkingSet {
public:
    static constexpr std::uint64_t kBytesMost = 1U << 30U;

    /// Every page is resident from here on.
    explicit WorkingSet(std::size_t bytes) : bytes_(bytes, 1) {}

    /// Reads and writes each cache line.
    void walk() {
        volatile std::uint8_t* const bytes = bytes_.data();  // nothing else reads them
        const std::size_t size = bytes_.size();
        for (std::size_t at = 0; at < size; at += kLineBytes) {
            bytes[at] = static_cast<std::uint8_t>(bytes[at] + 1);
        }
    }

private:
    static constexpr std::size_t kLineBytes = 64;

    std::vector<std::uint8_t> bytes_;
};

}  // namespace bowline::tools
