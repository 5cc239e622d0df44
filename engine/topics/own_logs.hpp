#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <span>

#include "bowline/result.hpp"
#include "dataplane/host/mesh.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "os/descriptor.hpp"

namespace bowline::engine {

/// The memory of this node's topics, which neighbours on this machine may map, and the way to wake those that sleep.
/// Thread: the owner.
class OwnLogs {
public:
    struct Memory {
        std::span<std::byte> bytes;
        std::shared_ptr<const void> keep;  ///< the bytes are mapped while this or a copy lives
    };

    /// `mesh`: nullptr if no neighbour may see the logs. It has to last until the last add().
    static Result<std::unique_ptr<OwnLogs>> open(dataplane::host::Mesh* mesh);

    [[nodiscard]] dataplane::topics::ActivityRing& activity_ring() const { return *activity_ring_; }
    /// Zeros, which cost memory once they are written.
    Result<Memory> add(protocol::topics::TopicId topic, std::size_t bytes);
    /// Call after publishing. No system call unless somebody sleeps, and two however many do.
    void wake_readers() {
        // A read-modify-write, which orders the message before it as a reader's does its next look.
        if (sleepers_ != nullptr && sleepers_->any.exchange(0, std::memory_order_seq_cst) != 0) [[unlikely]] {
            ring();
        }
    }

private:
    explicit OwnLogs(dataplane::host::Mesh* mesh) : mesh_(mesh) {}
    /// `reading` gets a descriptor for neighbours, if there may be some.
    Result<Memory> allocate(std::size_t bytes, os::Descriptor& reading);
    Result<void> open_alarm(dataplane::host::TopicExports& exports);
    void ring() const;

    dataplane::host::Mesh* mesh_;
    std::shared_ptr<const void> activity_memory_;
    std::shared_ptr<const void> sleepers_memory_;
    dataplane::topics::ActivityRing* activity_ring_ = nullptr;
    dataplane::host::Sleepers* sleepers_ = nullptr;
    os::Descriptor alarm_in_;
    os::Descriptor alarm_out_;
};

}  // namespace bowline::engine
