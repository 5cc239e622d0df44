#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory_resource>
#include <string_view>

namespace bowline::topics {

/// Stands for one text for as long as the node runs. 0: the empty one.
using NameId = std::uint32_t;

/// The text of the names that the node has met, each once. The application may hold a name for the engine's lifetime,
/// so none is removed or moved. A name takes its length and 10 to 17 bytes.
///
/// It is a digital search tree over the names' hashes, so no poll waits for a table to grow. Thread: the application's.
class NameTable {
public:
    /// What is still known of a name when all else about it has been freed.
    enum class Mark : std::uint8_t {
        was_cut_off = 1,    ///< a publisher has lost its peer slot while this node had feeds of it
        lost_position = 2,  ///< a position with this publisher or topic has been dropped
    };

    explicit NameTable(std::pmr::memory_resource* memory) : pages_(memory) {}

    /// `name` has no NUL, and is no longer than a topic's.
    NameId add(std::string_view name);
    /// 0 if it has not been added.
    [[nodiscard]] NameId find(std::string_view name) const { return search(name).found; }
    /// A NUL follows it. Empty for a number beyond the last.
    [[nodiscard]] std::string_view text(NameId id) const;

    void mark(NameId id, Mark what);
    [[nodiscard]] bool has_mark(std::string_view name, Mark what) const;

private:
    /// An entry is its two children, a byte of marks, the text and a NUL. Its id counts units.
    static constexpr std::size_t kUnitBytes = 8;
    static constexpr std::size_t kPageUnits = 512;
    static constexpr std::size_t kMarksAt = 2 * sizeof(NameId);
    static constexpr NameId kRoot = 1;

    struct Search {
        NameId found = 0;
        NameId parent = 0;
        std::size_t child_at = 0;
    };

    [[nodiscard]] Search search(std::string_view name) const;
    [[nodiscard]] static auto* entry_in(auto& pages, NameId id) {
        return &pages[id / kPageUnits][id % kPageUnits * kUnitBytes];
    }

    std::pmr::deque<std::array<char, kPageUnits * kUnitBytes>> pages_;
    std::size_t end_ = kRoot;
};

}  // namespace bowline::topics
