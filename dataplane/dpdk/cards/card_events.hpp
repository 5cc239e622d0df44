#pragma once

#include <atomic>
#include <cstdint>
#include <string>

namespace bowline::dataplane::dpdk {

/// Learns that a card must be reset or given up. Its driver, vfio and /sys each tell in their own way.
///
/// Thread: the device's. DPDK's interrupt thread only sets flags.
class CardEvents {
public:
    CardEvents(std::uint16_t port_id, std::string device_name);
    ~CardEvents();
    CardEvents(const CardEvents&) = delete;
    CardEvents& operator=(const CardEvents&) = delete;

    [[nodiscard]] bool wants_reset() const { return reset_.load(); }
    void reset_done() { reset_.store(false); }
    /// Once true, it stays so.
    [[nodiscard]] bool removed();

private:
    std::uint16_t port_id_;
    std::string device_name_;
    std::string kernel_driver_;
    std::atomic<bool> reset_{false};
    std::atomic<bool> removed_{false};
};

}  // namespace bowline::dataplane::dpdk
