#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/capture/capture_filter.hpp"
#include "dataplane/capture/frame_queue.hpp"
#include "dataplane/frame_tap.hpp"

namespace bowline::dataplane {

/// The workers' end of a capture: copies the frames that pass the filter into a queue. It outlives the workers, so that
/// one capture after another can come and go behind it.
///
/// Thread: on_frame() on any number of them; open() and close() on one at a time.
class CaptureTap final : public FrameTap {
public:
    void on_frame(std::span<const std::byte> frame, bool outgoing) override;

    /// The tap must be closed. `queue` stays valid until close().
    void open(FrameQueue& queue, const CaptureFilter& filter);
    /// Returns when no worker uses the queue.
    void close();
    /// Frames since open() that passed the filter and found no room. Any thread.
    [[nodiscard]] std::uint64_t missed() const { return missed_.load(std::memory_order_relaxed); }

private:
    std::atomic<FrameQueue*> queue_{nullptr};
    std::atomic<std::uint32_t> workers_inside_{0};
    std::atomic<std::uint64_t> missed_{0};
    CaptureFilter filter_;
};

}  // namespace bowline::dataplane
