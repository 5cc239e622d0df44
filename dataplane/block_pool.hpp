#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory_resource>
#include <span>

#include "dataplane/spsc_ring.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane {

/// Serves containers from memory that was reserved beforehand, in constant time and without a lock. Each block has a
/// power of two as its size, and a free block is reused for that size only. When the memory is used up, further blocks
/// come from the heap.
///
/// The standard library's pool does not fit: it cannot reuse large blocks of a fixed buffer.
///
/// Thread: one.
class BlockPool final : public std::pmr::memory_resource {
public:
    /// `memory` is aligned to a cache line, and outlives this. If it is empty, every block comes from the heap.
    explicit BlockPool(std::span<std::byte> memory) : memory_(memory) {}

private:
    static constexpr std::size_t kBlockBytesMin = processor::kLineBytesMin;

    [[nodiscard]] static std::size_t block_bytes(std::size_t bytes) {
        return std::bit_ceil(std::max(bytes, kBlockBytesMin));
    }
    [[nodiscard]] void*& first_free(std::size_t bytes) {
        return free_[static_cast<std::size_t>(std::countr_zero(block_bytes(bytes)))];
    }

    void* do_allocate(std::size_t bytes, std::size_t alignment) override {
        if (alignment <= kBlockBytesMin && bytes <= memory_.size()) {
            if (void* const block = first_free(bytes); block != nullptr) {
                std::memcpy(&first_free(bytes), block, sizeof(void*));
                return block;
            }
            if (block_bytes(bytes) <= memory_.size() - used_) {
                used_ += block_bytes(bytes);
                return memory_.data() + used_ - block_bytes(bytes);
            }
        }
        return std::pmr::new_delete_resource()->allocate(bytes, alignment);
    }
    void do_deallocate(void* block, std::size_t bytes, std::size_t alignment) override {
        if (std::bit_cast<std::uintptr_t>(block) - std::bit_cast<std::uintptr_t>(memory_.data()) >= memory_.size()) {
            return std::pmr::new_delete_resource()->deallocate(block, bytes, alignment);
        }
        std::memcpy(block, &first_free(bytes), sizeof(void*));
        first_free(bytes) = block;
    }
    [[nodiscard]] bool do_is_equal(const std::pmr::memory_resource& other) const noexcept override {
        return this == &other;
    }

    std::span<std::byte> memory_;
    std::size_t used_ = 0;
    std::array<void*, 64> free_{};  ///< by the logarithm of the size; each block begins with the address of the next
};

}  // namespace bowline::dataplane
