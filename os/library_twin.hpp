#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace bowline::os {

/// A second mapping of a shared library that is loaded already: the same pages of code, with variables of its own. A
/// thread that calls it does not contend with others for a global that the library writes.
///
/// Code finds its variables by their distance, so the twin's code finds the twin's. They begin as a copy of the
/// original's, and pointers among them still lead to the original. So this is only for functions that keep no state
/// between calls and do not throw. Unlike dlmopen(), it loads no second C library, and uses none of the process's few
/// namespaces or its spare thread-local storage.
///
/// Thread: any.
class LibraryTwin {
public:
    /// One that leaves every function where it is.
    LibraryTwin() = default;
    /// Of the library that holds `function`. Like the above if that is the program itself, or if its file cannot be
    /// mapped or has been replaced.
    template <typename Function>
    explicit LibraryTwin(Function* function) {
        map(reinterpret_cast<std::uintptr_t>(function));
    }
    ~LibraryTwin();
    LibraryTwin(const LibraryTwin&) = delete;
    LibraryTwin& operator=(const LibraryTwin&) = delete;

    /// The twin's counterpart of a function of the library, valid while the twin lives. Any other stays as it is.
    template <typename Function>
    [[nodiscard]] Function* counterpart(Function* function) const {
        const std::uintptr_t offset = reinterpret_cast<std::uintptr_t>(function) - original_;
        return offset < mapping_.size() ? reinterpret_cast<Function*>(&mapping_[offset]) : function;
    }

private:
    void map(std::uintptr_t address);

    std::span<std::byte> mapping_;
    std::uintptr_t original_ = 0;
};

}  // namespace bowline::os
