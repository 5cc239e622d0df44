#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace bowline::dataplane::host {

/// Copies long packets into a ring. Between cores that share a cache, ordinary stores are fastest. Between cores that
/// do not, each has to wait for the reader to give up its line, and streaming stores win. Threads move, so it times
/// both now and then. The choice affects nothing but speed.
class RingCopier {
public:
    /// `to` starts a cache line, and the last one may be filled with zeros.
    void copy(std::byte* to, const std::byte* from, std::uint32_t length);

private:
    std::uint32_t copies_ = 0;
    std::array<std::uint32_t, 2> cost_{};  ///< in the latest trial: of ordinary stores, of streaming ones
};

}  // namespace bowline::dataplane::host
