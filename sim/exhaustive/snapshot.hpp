#pragma once

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace bowline::sim {

/// Memory that can be saved and restored with all its objects, at the same addresses, so pointers between them stay
/// valid. While a Use exists, the thread allocates from this memory (programs that link this replace operator new).
/// Allocations are only freed all together.
///
/// Most of the memory is written only during construction. Writes after freeze() are tracked: pages are write-protected
/// until first written, and blocks in dirty pages are compared with their original contents. Only blocks that have ever
/// changed are saved and restored.
///
/// Objects too large to copy at every step are stored separately and not saved, so their contents must not matter
/// between steps. Owner: one thread. Aborts when full. No system call may write to this memory after freeze().
class SnapshotMemory {
public:
    /// The output of save(). Valid for one SnapshotMemory only.
    class Snapshot {
        friend class SnapshotMemory;
        std::size_t used_ = 0;
        std::size_t blocks_ = 0;
        std::vector<std::byte> bytes_;  ///< the changed blocks, and allocations since freeze()
    };

    SnapshotMemory();
    ~SnapshotMemory();
    SnapshotMemory(const SnapshotMemory&) = delete;
    SnapshotMemory& operator=(const SnapshotMemory&) = delete;

    /// While this object exists, the thread allocates from this memory.
    class Use {
    public:
        explicit Use(SnapshotMemory& memory);
        ~Use();
        Use(const Use&) = delete;
        Use& operator=(const Use&) = delete;

    private:
        SnapshotMemory* before_;
    };

    /// Call once, after constructing the objects. Sets the state that reset() restores.
    void freeze();
    /// Requires freeze(), as do restore() and reset().
    void save(Snapshot& snapshot);
    /// Restores the snapshot, discarding objects created since.
    void restore(const Snapshot& snapshot);
    /// Restores the state at freeze().
    void reset();
    [[nodiscard]] std::size_t bytes() const { return used_; }
    /// Number of objects that are not saved.
    [[nodiscard]] std::size_t apart() const { return apart_count_; }

    /// For operator new and delete.
    [[nodiscard]] static void* allocate(std::size_t bytes, std::size_t alignment);
    [[nodiscard]] static bool holds(const void* pointer);

private:
    static constexpr std::size_t kPageMin = 4096;
    static constexpr std::size_t kBlock = 256;
    static constexpr std::size_t kSavedBytes = std::size_t{4} << 20U;

    void* take(std::size_t bytes, std::size_t alignment);
    void unpoison() const;
    void find_changed_blocks();
    void reset_blocks(std::size_t from);
    /// Handles SIGSEGV: the first write to a page.
    static void on_write(int signal, siginfo_t* info, void* context);
    static bool open_page(const void* at);

    std::byte* begin_ = nullptr;
    std::size_t used_ = 0;
    std::size_t apart_used_ = 0;
    std::size_t apart_count_ = 0;
    std::size_t place_ = 0;

    std::vector<std::byte> root_;                               ///< contents at freeze()
    std::size_t frozen_bytes_ = 0;                              ///< whole pages; memory beyond them is saved in full
    std::array<std::uint16_t, kSavedBytes / kPageMin> open_{};  ///< dirty pages
    std::size_t open_count_ = 0;
    std::vector<std::uint32_t> changed_;    ///< blocks that have ever changed, in discovery order
    std::vector<std::uint8_t> is_changed_;  ///< indexed by block
};

}  // namespace bowline::sim
