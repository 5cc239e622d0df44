#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "bowline/result.hpp"
#include "dataplane/capture/capture_filter.hpp"
#include "dataplane/capture/capture_tap.hpp"
#include "dataplane/capture/frame_queue.hpp"
#include "dataplane/capture/pcapng_writer.hpp"
#include "dataplane/frame_tap.hpp"

namespace bowline::dataplane {

/// Shows a tap all of a node's frames; nullptr ends that. Is called on one thread at a time, not always the same.
using SetTap = std::function<Result<void>(FrameTap*)>;

struct CaptureOptions {
    std::string path;  ///< is replaced
    CaptureFilter filter = {};
    /// The capture stops if figures() is not called for this long: the requester is gone.
    std::chrono::milliseconds lease = std::chrono::seconds(10);
    std::size_t queue_bytes = std::size_t{16} << 20U;  ///< a power of two
};

struct CaptureFigures {
    std::uint64_t packets = 0;  ///< in the file
    std::uint64_t missed = 0;   ///< matching packets dropped because the writer fell behind
    bool running = false;       ///< false after a write error or once the lease expires
    std::string failure;        ///< the write error
};

/// Copies a node's received and transmitted frames to a pcapng file. When it ends, for whatever reason, it takes its
/// tap away from the workers and gives back its memory.
///
/// Thread: any, one at a time. A thread of its own writes the file.
class Capture {
public:
    /// `tap` serves one capture at a time. Errors: the file is not writable, no memory, those of `set_tap`. Throws as
    /// os::start_thread() does.
    static Result<std::unique_ptr<Capture>> start(CaptureTap& tap, SetTap set_tap, const CaptureOptions& options);
    ~Capture();
    Capture(const Capture&) = delete;
    Capture& operator=(const Capture&) = delete;

    /// Also renews the lease.
    [[nodiscard]] CaptureFigures figures();
    [[nodiscard]] bool running() const { return running_; }
    /// Writes the frames that wait, and closes the file.
    CaptureFigures stop();

private:
    using Clock = std::chrono::steady_clock;

    Capture(CaptureTap& tap, SetTap set_tap, std::chrono::milliseconds lease);
    void write_until_end();
    bool write_some();
    void finish();

    CaptureTap& tap_;
    SetTap set_tap_;
    std::chrono::milliseconds lease_;
    std::optional<FrameQueue> queue_;
    std::optional<PcapngWriter> file_;
    std::thread writer_;
    std::atomic<bool> ending_{false};
    std::atomic<bool> running_{true};
    std::atomic<std::uint64_t> packets_{0};
    std::atomic<int> error_{0};
    std::atomic<Clock::time_point> asked_at_{Clock::now()};
};

}  // namespace bowline::dataplane
