#pragma once

#include <cstddef>
#include <memory>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::host {

/// Zeroed memory without a name in any file system, whose size nobody can change. Pages are taken when they are first
/// touched, and go back with the last descriptor and mapping.
Result<os::Descriptor> make_shared_memory(std::size_t bytes);

/// A mapping of such memory, which a forked child does not inherit.
class Mapping {
public:
    /// Refuses any file with which its sender could make an access fault or hang.
    static Result<Mapping> map(const os::Descriptor& memory, std::size_t bytes);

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
