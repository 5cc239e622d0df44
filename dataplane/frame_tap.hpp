#pragma once

#include <cstddef>
#include <span>

namespace bowline::dataplane {

/// Is shown the frames that a node receives and sends, for a capture. While none is set it costs the workers nothing.
///
/// A worker may still be in on_frame() when the tap has been taken away, so a tap outlives the workers.
class FrameTap {
public:
    /// Any worker. `frame` begins with its Ethernet header. Must not block or allocate.
    virtual void on_frame(std::span<const std::byte> frame, bool outgoing) = 0;

protected:
    ~FrameTap() = default;
};

}  // namespace bowline::dataplane
