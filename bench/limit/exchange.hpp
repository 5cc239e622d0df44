#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "bench/limit/clock.hpp"
#include "bench/limit/frame.hpp"
#include "bench/limit/run.hpp"
#include "bench/limit/tally.hpp"

namespace bowline::bench {

using dataplane::dpdk::Device;
using dataplane::dpdk::DpdkPort;
using protocol::Packet;

inline constexpr std::uint16_t kBurst = 32;
inline constexpr std::uint32_t kWordFrameBytes = kFrameHeaderBytes + kWordBytes;
inline constexpr double kLostAfterSeconds = 0.05;  // an unanswered packet then counts as lost
inline constexpr double kIdleAfterSeconds = 0.01;  // then the other end is taken to be away

/// The time of a client, for which 0 means until it is told to stop.
inline double seconds_of(const LimitOptions& options) {
    constexpr double kYear = 365 * 24 * 3600.0;
    return options.seconds > 0 ? options.seconds : kYear;
}

/// Ends a role that waits for packets, on a stop request or a timeout (0: no timeout).
class Deadline {
public:
    Deadline(const Clock& clock, double seconds)
        : at_(seconds > 0 ? Clock::now() + clock.ticks(seconds) : ~std::uint64_t{0}) {}
    [[nodiscard]] bool passed(std::uint64_t now) const { return now >= at_ || stop_requested != 0; }

private:
    std::uint64_t at_;
};

/// Seals the packet and returns where to write a frame of `size` bytes: cache-aligned like the engine's frames.
inline std::byte* frame_in(DpdkPort& port, Packet* packet, std::uint32_t size) {
    port.seal(packet, kFrameHeaderBytes, size - kFrameHeaderBytes);
    return port.payload(packet) - kFrameHeaderBytes;
}

/// Retries until the device accepts all packets. Times out, because the other end may be gone.
inline void send_all(DpdkPort& port, Packet** packets, std::uint32_t count, std::uint64_t give_up_after) {
    std::uint32_t sent = port.tx_burst(packets, static_cast<std::uint16_t>(count));
    if (sent < count) {
        const std::uint64_t begin = Clock::now();
        while (sent < count && stop_requested == 0 && Clock::now() - begin < give_up_after) {
            sent += port.tx_burst(packets + sent, static_cast<std::uint16_t>(count - sent));
        }
        port.free_bulk(packets + sent, count - sent);
    }
}

/// Drops what has arrived.
inline void discard_burst(DpdkPort& port) {
    std::array<Packet*, kBurst> received{};
    port.free_bulk(received.data(), port.rx_burst(received.data(), kBurst));
}

/// Repeats a control message until `is_answer(frame, bytes)` matches a reply. Returns false if none arrives within
/// `seconds`.
template <typename IsAnswer>
bool ask(const Clock& clock, DpdkPort& port, MessageKind kind, std::uint64_t number, double seconds,
         IsAnswer&& is_answer) {
    const Deadline deadline(clock, seconds);
    const std::uint64_t again_after = clock.ticks(kIdleAfterSeconds);
    std::uint64_t asked = 0;
    for (std::uint64_t now = Clock::now(); !deadline.passed(now); now = Clock::now()) {
        if (now - asked > again_after) {
            if (Packet* packet = port.alloc(); packet != nullptr) {
                write_frame(frame_in(port, packet, kWordFrameBytes), kWordFrameBytes, kind, number);
                send_all(port, &packet, 1, again_after);
            }
            asked = now;
        }
        std::array<Packet*, kBurst> received{};
        const std::uint16_t count = port.rx_burst(received.data(), kBurst);
        const bool answered = std::any_of(received.begin(), received.begin() + count, [&](Packet* packet) {
            const auto frame = port.rx_frame(packet);
            return is_answer(frame.data, frame.length);
        });
        port.free_bulk(received.data(), count);
        if (answered) {
            return true;
        }
    }
    return false;
}

/// Waits for the other end to respond. On timeout, prints an error and returns false.
bool meet(const LimitOptions& options, const Clock& clock, DpdkPort& port);
/// Tells the remote `limit serve` to exit, if the options ask for it. On timeout, prints an error and returns false.
bool take_leave(const LimitOptions& options, const Clock& clock, DpdkPort& port);
/// `,"device":{…}`: describes the device under test; appended to a result.
std::string device_json(const Device& device);

// The roles: each prints its result as one line of JSON and returns the exit code.
int ping(const LimitOptions& options, Device& device, DpdkPort& port);
int pong(const LimitOptions& options, DpdkPort& port);
int flood(const LimitOptions& options, Device& device, DpdkPort& port);
int sink(const LimitOptions& options, DpdkPort& port);
int serve(const LimitOptions& options, DpdkPort& port);
int send_ticks(const LimitOptions& options, Device& device, DpdkPort& port);
int send_orders(const LimitOptions& options, DpdkPort& port);  ///< prints nothing

}  // namespace bowline::bench
