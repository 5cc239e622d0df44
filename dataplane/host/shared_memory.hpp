#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::host {

/// Zeroed memory without a name in any file system, whose size nobody can change. Pages are taken when they are first
/// touched, and go back with the last descriptor and mapping.
Result<os::Descriptor> make_shared_memory(std::size_t bytes);

/// A descriptor of the same memory through which nobody can write. It also leaves the memory to this user alone, so
/// that others cannot open it anew through /proc.
Result<os::Descriptor> read_only(const os::Descriptor& memory);

/// A mapping of such memory. A forked child inherits one with Access::read, and has private zeros in place of the
/// others.
class Mapping {
public:
    enum class Access : std::uint8_t { read, write };
    /// Refuses any file with which its sender could make an access fault or hang. It follows os::PrefaultScope.
    static Result<Mapping> map(const os::Descriptor& memory, std::size_t bytes, Access access = Access::write);
    /// Frees the whole pages within this part of a mapping with Access::write. They are zero afterwards.
    static void remove_pages(std::byte* start, std::size_t bytes);

    template <typename T>
    [[nodiscard]] T& as() const {
        return *static_cast<T*>(start_.get());
    }

private:
    struct Unmap {
        std::size_t bytes;
        void operator()(void* start) const;
    };
    Mapping(void* start, std::size_t bytes) : start_(start, Unmap{bytes}) {}

    std::unique_ptr<void, Unmap> start_;
};

}  // namespace bowline::dataplane::host
