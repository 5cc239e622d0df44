#pragma once

#include <cstddef>
#include <span>

namespace bowline::dataplane {

/// Address space that is reserved at setup. Memory is committed on first write and kept, so only what is used costs.
/// In an os::PrefaultScope, all of it is committed at once.
///
/// Owning and movable. Thread: create and destroy on any; the bytes belong to the buffer's user.
class LargeBuffer {
public:
    LargeBuffer() = default;
    /// Empty (bytes().empty()) if reserving address space fails.
    explicit LargeBuffer(std::size_t bytes);
    LargeBuffer(LargeBuffer&& other) noexcept;
    LargeBuffer& operator=(LargeBuffer&& other) noexcept;
    ~LargeBuffer();

    [[nodiscard]] std::span<std::byte> bytes() const { return bytes_; }

private:
    std::span<std::byte> bytes_;
};

}  // namespace bowline::dataplane
