#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/dpdk/device.hpp"
#include "protocol/packet.hpp"
#include "protocol/wire/address.hpp"

struct rte_pcapng;

namespace bowline::dataplane::dpdk {

/// Selects packets to capture: those to or from the peer that have one of the types.
struct CaptureFilter {
    protocol::wire::IpAddress peer_ip;  ///< unspecified: any peer
    std::uint32_t types = 0;            ///< one bit per wire::Type; 0: all types and non-Bowline packets (ARP, ICMP)
};

struct CaptureFigures {
    std::uint64_t packets = 0;  ///< in the file
    std::uint64_t missed = 0;   ///< matching packets dropped because the writer fell behind
    bool running = false;       ///< false after a write error or once the lease expires
    std::string failure;        ///< the write error
};

/// For its lifetime, copies a device's received and transmitted packets to a pcapng file, burst by burst as DPDK's
/// callbacks see them. Without a capture there are no callbacks and no cost to the workers.
///
/// Thread: any, one at a time (a separate thread writes the file). One capture per process at a time; the device
/// outlives it.
class PacketCapture {
public:
    /// The capture stops if figures() is not called for this long: the requester is gone.
    static constexpr std::chrono::seconds kLease{10};

    /// Replaces the file at `path`. Errors: file not writable, no memory for the copies, a driver without callbacks.
    static Result<std::unique_ptr<PacketCapture>> start(Device& device, const std::string& path,
                                                        const CaptureFilter& filter);
    ~PacketCapture();
    PacketCapture(const PacketCapture&) = delete;
    PacketCapture& operator=(const PacketCapture&) = delete;

    /// Worker: adds a packet that bypasses the device to the running capture, if there is one.
    static void add(protocol::Packet* packet, bool outgoing);

    /// Also renews the lease.
    [[nodiscard]] CaptureFigures figures();
    [[nodiscard]] bool running() const { return running_; }
    /// Flushes pending copies and closes the file.
    CaptureFigures stop();

private:
    struct Hook {
        std::uint16_t queue = 0;
        const void* rx = nullptr;
        const void* tx = nullptr;
    };
    PacketCapture(std::uint16_t port, int fd) : port_(port), fd_(fd) {}
    Result<void> hook(std::uint16_t queues);
    void unhook();
    void remove_hooks(const std::vector<Hook>& hooks) const;
    /// Callbacks survive when a port is reopened, but cannot be removed while it is closed. The next capture does that.
    static std::vector<Hook>& stranded_hooks();
    void write_until_end();
    bool write_some();
    [[nodiscard]] bool lease_is_over() const;

    std::uint16_t port_;
    int fd_;
    rte_pcapng* file_ = nullptr;
    std::uint32_t interface_ = 0;  ///< the port's index in the file
    std::vector<Hook> hooks_;
    std::thread writer_;
    std::atomic<bool> end_{false};
    std::atomic<bool> running_{true};
    std::atomic<std::uint64_t> packets_{0};
    std::atomic<int> error_{0};
    std::atomic<std::int64_t> asked_at_{0};  ///< steady clock, seconds
};

}  // namespace bowline::dataplane::dpdk
