#pragma once

#include <atomic>

namespace bowline::topics {

/// Keeps the application's thread from changing a subscriber or a feed while another thread copies its figures.
///
/// A poll only tries the lock, and leaves the change to a later poll if that fails. With a mutex it would also have to
/// wake whoever waits, which is a system call. Here, those who wait look again after a pause.
class FiguresLock {
public:
    using Pause = void (*)();

    /// `pause` lets other threads run for a moment. nullptr: spin.
    explicit FiguresLock(Pause pause) : pause_(pause) {}

    [[nodiscard]] bool try_lock() { return !is_taken_.exchange(true, std::memory_order_acquire); }
    void lock() {
        while (!try_lock()) {
            if (pause_ != nullptr) {
                pause_();
            }
        }
    }
    void unlock() { is_taken_.store(false, std::memory_order_release); }

private:
    std::atomic<bool> is_taken_{false};
    Pause pause_;
};

}  // namespace bowline::topics
