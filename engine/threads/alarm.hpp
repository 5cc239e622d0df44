#pragma once

#include <atomic>
#include <cstdint>

#include <sys/eventfd.h>

#include "os/descriptor.hpp"
#include "processor/processor.hpp"

namespace bowline::engine {

/// An eventfd that wakes one thread. Only the first ring() after arm() makes a system call.
///
/// The sleeper looks for work after arm(), and others publish work before ring(). Both exchange the same word, so
/// either the sleeper sees the work or the alarm rings.
class Alarm {
public:
    // — sleeper —

    /// False if the system has no descriptor left. The alarm starts out ringing.
    [[nodiscard]] bool open() {
        fd_ = os::Descriptor(::eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK), os::InChild::kept);
        return static_cast<bool>(fd_);
    }
    [[nodiscard]] int fd() const { return fd_.get(); }
    void arm() {
        if (eventfd_t ignored = 0; fd_) {
            ::eventfd_read(fd_.get(), &ignored);
        }
        armed_.exchange(true, std::memory_order_seq_cst);
    }
    /// Call with true before the first arm(). On x86, a ring_if_may_sleep() at that moment can miss it, so the sleeper
    /// has to look for that work once more a while later.
    void set_may_sleep(bool may_sleep) { processor::exchange_request(may_sleep_, may_sleep ? 1 : 0); }
    /// For a simulated sleeper, which needs no open().
    [[nodiscard]] bool armed() const { return armed_.load(); }
    /// Whether there has been a note_room() since the last call.
    [[nodiscard]] bool take_room() { return room_.exchange(false, std::memory_order_relaxed); }

    // — any thread —

    /// Makes the descriptor readable until the next arm().
    void ring() {
        if (armed_.exchange(false, std::memory_order_seq_cst) && fd_) {
            ::eventfd_write(fd_.get(), 1);
        }
    }
    /// ring() for each of many messages. It has no locked instruction while the sleeper polls without pause.
    void ring_if_may_sleep() {
        if (processor::load_request(may_sleep_) != 0) {
            ring();
        }
    }
    /// A refused send is worth another try. Unlike a message, this leaves nothing else for the sleeper to find.
    void note_room() { room_.store(true, std::memory_order_relaxed); }

private:
    alignas(processor::kLineBytesMax) std::atomic<bool> armed_{false};
    std::atomic<bool> room_{false};
    std::atomic<std::uint32_t> may_sleep_{0};
    os::Descriptor fd_;
};

}  // namespace bowline::engine
