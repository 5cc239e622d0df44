#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace bowline::dataplane {

/// Address space for one long message at a time. It costs memory once it is written, and gives that back when it has
/// been idle for a while.
///
/// Thread: one user at a time calls take() and put_back(), which make no system call. Another thread calls trim().
class MessageBuffer {
public:
    /// Calls reserve(), unless `is_deferred`.
    explicit MessageBuffer(std::uint32_t bytes, bool is_deferred = false);
    ~MessageBuffer();
    MessageBuffer(const MessageBuffer&) = delete;
    MessageBuffer& operator=(const MessageBuffer&) = delete;

    /// Gets the address space, unless it has that already. The buffer cannot be used before this has returned true.
    bool reserve();
    [[nodiscard]] bool is_reserved() const { return bytes_ != nullptr; }
    [[nodiscard]] std::uint32_t size() const { return size_; }

    /// The bytes, which keep their content until put_back(). May be called again meanwhile. It waits only if trim() is
    /// giving back the pages at this very moment.
    [[nodiscard]] std::byte* take() {
        if (state_.load(std::memory_order_relaxed) != State::taken) {
            pin();
        }
        return bytes_;
    }
    /// Does nothing unless the buffer is taken.
    void put_back() {
        if (state_.load(std::memory_order_relaxed) == State::taken) {
            state_.store(State::used, std::memory_order_release);
        }
    }

    /// Gives the pages back if the buffer has not been taken since the previous call.
    void trim();
    /// Any thread: touches the pages, if the thread is in an os::PrefaultScope.
    void prefault() const;

private:
    enum class State : std::uint8_t {
        empty,
        taken,
        used,  ///< since the latest trim()
        idle,
        trimming,
    };

    void pin();

    std::byte* bytes_ = nullptr;
    std::uint32_t size_ = 0;
    std::atomic<State> state_{State::empty};
};

}  // namespace bowline::dataplane
