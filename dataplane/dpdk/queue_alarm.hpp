#pragma once

#include <cstdint>

#include "dataplane/dpdk/device.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::dpdk {

/// Has the device's first queue wake an epoll instance when a packet arrives, also after the device has been reopened.
/// Works on memif, af_packet, and cards that were opened with `rx_interrupts`.
///
/// Thread: the queue's worker, since the gate protects only that thread from a device that is being closed.
class QueueAlarm final : public DeviceAlarm {
public:
    /// `device` and `epoll` outlive this object.
    QueueAlarm(Device& device, int epoll, bool rx_interrupts)
        : device_(device), gate_(device.gate(0)), epoll_(epoll), is_card_(rx_interrupts && device.spec().on_pci()) {}
    ~QueueAlarm() override { forget(); }
    QueueAlarm(const QueueAlarm&) = delete;
    QueueAlarm& operator=(const QueueAlarm&) = delete;

    [[nodiscard]] bool arm() override;
    void disarm() override;
    [[nodiscard]] bool may_take_packets() const override { return gate_.open(); }

private:
    void find();
    void forget();

    Device& device_;
    PortGate& gate_;
    int epoll_;
    bool is_card_;
    bool armed_ = false;
    std::uint32_t opening_ = 0;  ///< of the gate, for which the members below hold
    os::Descriptor source_;  ///< a duplicate, so that it can leave the epoll set after the driver has closed its own
    std::uint16_t* memif_flags_ = nullptr;
};

}  // namespace bowline::dataplane::dpdk
