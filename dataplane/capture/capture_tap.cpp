#include "dataplane/capture/capture_tap.hpp"

#include <chrono>
#include <thread>

#include "os/wall_clock.hpp"

namespace bowline::dataplane {

void CaptureTap::on_frame(std::span<const std::byte> frame, bool outgoing) {
    if (queue_.load(std::memory_order_relaxed) == nullptr) {
        return;  // or busy workers could keep close() waiting
    }
    // Sequentially consistent, as in close(): either that sees this worker, or the worker sees no queue.
    ++workers_inside_;
    if (FrameQueue* const queue = queue_; queue != nullptr && filter_.passes(frame)) {
        if (!queue->try_push({frame, static_cast<std::uint64_t>(os::unix_time_ns()), outgoing})) {
            missed_.fetch_add(1, std::memory_order_relaxed);
        }
    }
    --workers_inside_;
}

void CaptureTap::open(FrameQueue& queue, const CaptureFilter& filter) {
    filter_ = filter;
    missed_ = 0;
    queue_ = &queue;
}

void CaptureTap::close() {
    queue_ = nullptr;
    while (workers_inside_ != 0) {
        // Not yield(), which would never let a worker of a lower priority finish on this core.
        std::this_thread::sleep_for(std::chrono::microseconds(50));
    }
}

}  // namespace bowline::dataplane
