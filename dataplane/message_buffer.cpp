#include "dataplane/message_buffer.hpp"

#include <chrono>
#include <thread>

#include <sys/mman.h>

#include "os/prefault.hpp"
#include "os/reserve.hpp"

namespace bowline::dataplane {

MessageBuffer::MessageBuffer(std::uint32_t bytes, bool is_deferred) : size_(bytes) {
    if (!is_deferred) {
        reserve();
    }
}

bool MessageBuffer::reserve() {
    if (void* const at = is_reserved() ? MAP_FAILED : os::reserve(size_); at != MAP_FAILED) {
        bytes_ = static_cast<std::byte*>(at);
    }
    return is_reserved();
}

MessageBuffer::~MessageBuffer() {
    if (bytes_ != nullptr) {
        munmap(bytes_, size_);
    }
}

[[gnu::noinline]] void MessageBuffer::pin() {
    for (;;) {
        State seen = state_.load(std::memory_order_relaxed);
        if (seen == State::trimming) {
            std::this_thread::sleep_for(std::chrono::microseconds(20));  // to spin might keep the CPU from that thread
        } else if (state_.compare_exchange_weak(seen, State::taken, std::memory_order_acquire)) {
            return;
        }
    }
}

void MessageBuffer::prefault() const { os::PrefaultScope::touch({bytes_, size_}); }

void MessageBuffer::trim() {
    State seen = state_.load(std::memory_order_relaxed);
    if (seen == State::used) {
        state_.compare_exchange_strong(seen, State::idle, std::memory_order_relaxed);
    } else if (seen == State::idle &&
               state_.compare_exchange_strong(seen, State::trimming, std::memory_order_acquire)) {
        madvise(bytes_, size_, MADV_DONTNEED);  // refused for locked pages, whose owner wants to keep them
        state_.store(State::empty, std::memory_order_release);
    }
}

}  // namespace bowline::dataplane
