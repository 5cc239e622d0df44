#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <utility>

#include <sys/types.h>

namespace bowline::tools {

/// Keeps a command's engine responsive while the command waits for a disk. Any call on a file can block for seconds,
/// and peers take a node that does not poll for dead.
///
/// While a DiskThread exists, wait_for_disk() on the thread that created it runs its work on a second thread.
class DiskThread {
public:
    /// The waiting thread calls `meanwhile` every few milliseconds.
    explicit DiskThread(std::function<void()> meanwhile);
    ~DiskThread();
    DiskThread(const DiskThread&) = delete;
    DiskThread& operator=(const DiskThread&) = delete;

    /// wait_for_disk() for work without a result.
    static void run(const std::function<void()>& work);

private:
    void hand_over(const std::function<void()>& work);
    void serve();

    std::function<void()> meanwhile_;
    std::chrono::steady_clock::time_point meanwhile_at_;
    DiskThread* outer_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::packaged_task<int()> task_;  // returns errno
    bool is_ending_ = false;
    std::thread thread_;  // started by the first work
};

/// Calls `work`, and passes on its result, its errno and its exception. No signal interrupts the work, so it must not
/// wait for a pipe or a terminal. Do not call this in a handler, because the engine cannot be polled there.
template <typename Work>
auto wait_for_disk(Work work) {
    std::optional<decltype(work())> result;
    DiskThread::run([&] { result.emplace(work()); });
    return *std::move(result);
}

/// Whether `fd` is a regular file or a block device. poll(2) always reports those as ready.
bool is_on_disk(int fd);
/// read(2) for such a descriptor. Uses wait_for_disk() unless the kernel has the data in its cache.
ssize_t read_from_disk(int fd, std::span<std::byte> into);

}  // namespace bowline::tools
