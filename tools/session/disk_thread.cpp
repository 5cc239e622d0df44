#include "tools/session/disk_thread.hpp"

#include <cerrno>
#include <stdexcept>

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "tools/support/system.hpp"

namespace bowline::tools {

namespace {

constexpr std::chrono::milliseconds kMeanwhileEvery(2);

thread_local DiskThread* current_disk_thread = nullptr;

}  // namespace

DiskThread::DiskThread(std::function<void()> meanwhile)
    : meanwhile_(std::move(meanwhile)), outer_(std::exchange(current_disk_thread, this)) {}

DiskThread::~DiskThread() {
    current_disk_thread = outer_;
    {
        const std::lock_guard lock(mutex_);
        is_ending_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable()) {
        thread_.join();
    }
}

void DiskThread::run(const std::function<void()>& work) {
    current_disk_thread != nullptr ? current_disk_thread->hand_over(work) : work();
}

void DiskThread::hand_over(const std::function<void()>& work) {
    if (!thread_.joinable()) {
        try {
            thread_ = start_thread([this] { serve(); });
        } catch (const std::runtime_error&) {
            return work();  // the process is at its limit of threads
        }
    }
    std::unique_lock lock(mutex_);
    task_ = std::packaged_task<int()>([&work] {
        work();
        return errno;
    });
    std::future<int> done = task_.get_future();
    lock.unlock();
    changed_.notify_one();
    try {
        // The time carries over to the next call, so that many short waits count like one long wait.
        do {
            if (const auto now = std::chrono::steady_clock::now(); now >= meanwhile_at_) {
                meanwhile_at_ = now + kMeanwhileEvery;
                meanwhile_();
            }
        } while (done.wait_until(meanwhile_at_) != std::future_status::ready);
    } catch (...) {
        done.wait();  // the work uses the caller's variables
        throw;
    }
    errno = done.get();
}

void DiskThread::serve() {
    for (;;) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return task_.valid() || is_ending_; });
        if (is_ending_) {
            return;
        }
        std::packaged_task<int()> task = std::exchange(task_, {});
        lock.unlock();
        task();
    }
}

bool is_on_disk(int fd) {
    struct stat info {};
    return ::fstat(fd, &info) == 0 && (S_ISREG(info.st_mode) || S_ISBLK(info.st_mode));
}

ssize_t read_from_disk(int fd, std::span<std::byte> into) {
    const iovec piece{.iov_base = into.data(), .iov_len = into.size()};
    const ssize_t cached = ::preadv2(fd, &piece, 1, -1, RWF_NOWAIT);
    // Linux 5.9 and 5.10 may return 0 before the end of the file (readv(2)).
    return cached > 0 ? cached : wait_for_disk([&] { return ::read(fd, into.data(), into.size()); });
}

}  // namespace bowline::tools
