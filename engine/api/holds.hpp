#pragma once

#include <atomic>
#include <cstddef>

#include "dataplane/pool/pool_cache.hpp"
#include "engine/transport/driver.hpp"
#include "protocol/packet.hpp"

namespace bowline::detail {

/// Counts the messages that the application holds, and keeps their packets.
///
/// Thread: any that polls.
class Holds {
public:
    /// `is_shared`: several threads may hold messages.
    Holds(std::size_t most, bool is_shared) : most_(most), is_shared_(is_shared) {}

    /// `pool`: see OpenedTransport.
    void open(dataplane::PacketPool* pool) {
        pool_ = pool;
        is_open_ = true;
    }
    /// nullptr if the packets are a driver's.
    [[nodiscard]] const dataplane::PacketPool* pool() const { return pool_; }
    /// The packets are about to be freed, held or not.
    void close() { is_open_ = false; }

    /// Any thread.
    [[nodiscard]] std::size_t count() const { return count_.load(std::memory_order_relaxed); }
    [[nodiscard]] bool is_full() const { return count_ >= most_; }
    /// Counts one more message. False at the limit.
    [[nodiscard]] bool take() {
        if (!is_shared_) {
            // Single thread: avoid the cost of an atomic add.
            const std::size_t held = count_.load(std::memory_order_relaxed);
            count_.store(held + (held < most_ ? 1 : 0), std::memory_order_relaxed);
            return held < most_;
        }
        if (count_.fetch_add(1, std::memory_order_relaxed) < most_) {
            return true;
        }
        give_up();
        return false;
    }
    void give_up() {
        if (is_shared_) {
            count_.fetch_sub(1, std::memory_order_relaxed);
        } else {
            count_.store(count_.load(std::memory_order_relaxed) - 1, std::memory_order_relaxed);
        }
    }

    void ref(protocol::Packet* packet) const {
        pool_ != nullptr ? dataplane::PoolCache::ref(packet) : engine::driver::ref(packet);
    }
    void release(protocol::Packet* packet) const {
        if (is_open_) {
            pool_ != nullptr ? pool_->release(packet) : engine::driver::release(packet);
        }
    }

private:
    std::atomic<std::size_t> count_{0};
    std::size_t most_;
    dataplane::PacketPool* pool_ = nullptr;
    bool is_shared_;
    bool is_open_ = false;
};

}  // namespace bowline::detail
