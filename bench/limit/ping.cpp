// Round trips of single packets.
#include <cinttypes>
#include <cstdio>

#include "bench/limit/exchange.hpp"
#include "dataplane/histogram.hpp"

namespace bowline::bench {

namespace {

/// Schedules pings back to back or at a fixed rate. At a fixed rate, latency counts from the scheduled time, so a late
/// reply is charged to every ping it delays.
class Schedule {
public:
    Schedule(const Clock& clock, double rate, std::uint64_t begin)
        : interval_(rate > 0 ? clock.ticks(1 / rate) : 0), due_(begin) {}
    std::uint64_t next(std::uint64_t now) {
        if (interval_ == 0) {
            return Clock::now();
        }
        due_ += interval_;
        while (now < due_ && stop_requested == 0) {
            now = Clock::now();
        }
        return due_;
    }
    /// Restarts the schedule after a loss, so that the timeout does not count as latency.
    void restart(std::uint64_t now) { due_ = now; }

private:
    std::uint64_t interval_;
    std::uint64_t due_;
};

/// Runs one round trip. Returns true if the reply arrives in time, with `now` set to just after it was read.
bool round_trip(DpdkPort& port, std::uint32_t size, std::uint64_t number, std::uint64_t lost_after,
                std::uint64_t& now) {
    Packet* packet = port.alloc();
    if (packet == nullptr) {
        return false;
    }
    write_frame(frame_in(port, packet, size), size, MessageKind::ping, number);
    send_all(port, &packet, 1, lost_after);
    const std::uint64_t sent = Clock::now();
    bool answered = false;
    for (now = sent; !answered && now - sent < lost_after && stop_requested == 0;) {
        std::array<Packet*, kBurst> received{};
        const std::uint16_t count = port.rx_burst(received.data(), kBurst);
        for (std::uint16_t i = 0; i < count; ++i) {
            const auto frame = port.rx_frame(received[i]);
            std::uint64_t echoed = 0;
            answered |= read_frame(frame.data, frame.length, MessageKind::pong, echoed) && echoed == number;
        }
        now = answered ? Clock::now_after_reading() : Clock::now();
        port.free_bulk(received.data(), count);
    }
    return answered;
}

}  // namespace

int ping(const LimitOptions& options, Device& device, DpdkPort& port) {
    const Clock clock;
    if (!meet(options, clock, port)) {
        return 1;
    }
    const std::uint64_t lost_after = clock.ticks(kLostAfterSeconds);
    const std::uint64_t warm_up = clock.ticks(std::min(0.2, options.seconds / 10));
    const std::uint64_t begin = Clock::now();
    const Deadline deadline(clock, options.seconds);
    dataplane::Histogram<10> rtt;
    Schedule schedule(clock, options.rate, begin);
    std::uint64_t lost = 0;
    std::uint64_t number = 0;
    // Waiting for one lost packet can use up a short run.
    const auto needs_another = [&] { return rtt.count() == 0 && lost < 10 && stop_requested == 0; };
    for (std::uint64_t now = begin; !deadline.passed(now) || needs_another();) {
        const std::uint64_t start = schedule.next(now);
        if (!round_trip(port, options.size, ++number, lost_after, now)) {
            ++lost;
            schedule.restart(now);
        } else if (now - begin >= warm_up) {
            rtt.record(now - start);
        }
    }
    if (rtt.count() == 0) {
        std::fprintf(stderr,
                     "limit: no round trip of %u bytes was measured: %" PRIu64 " of %" PRIu64 " packets were lost\n",
                     options.size, lost, number);
        return 1;
    }
    const auto ns = [&](std::uint64_t ticks) { return clock.seconds(ticks) * 1e9; };
    std::printf("{\"count\":%" PRIu64 ",\"size\":%u,\"lost\":%" PRIu64
                ",\"rtt_ns\":{\"p50\":%.0f,\"p90\":%.0f,\"p99\":%.0f,\"p99.9\":%.0f,\"max\":%.0f}%s}\n",
                rtt.count(), options.size, lost, ns(rtt.percentile(50)), ns(rtt.percentile(90)), ns(rtt.percentile(99)),
                ns(rtt.percentile(99.9)), ns(rtt.max()), device_json(device).c_str());
    return take_leave(options, clock, port) ? 0 : 1;
}

/// Echoes each ping in its receive buffer, reading and rewriting every byte.
int pong(const LimitOptions& options, DpdkPort& port) {
    const Clock clock;
    const Deadline deadline(clock, options.seconds);
    const std::uint64_t idle_after = clock.ticks(kIdleAfterSeconds);
    std::uint64_t answered = 0;
    for (std::uint64_t now = Clock::now(); !deadline.passed(now); now = Clock::now()) {
        std::array<Packet*, kBurst> received{};
        const std::uint16_t count = port.rx_burst(received.data(), kBurst);
        std::uint32_t answers = 0;
        for (std::uint16_t i = 0; i < count; ++i) {
            const auto frame = port.rx_frame(received[i]);
            std::uint64_t number = 0;
            if (read_frame(frame.data, frame.length, MessageKind::ping, number)) {
                frame_headers.answer_to(frame.data);
                write_frame(frame.data, frame.length, MessageKind::pong, number);
                received[answers++] = received[i];
            } else {
                port.free(received[i]);
            }
        }
        if (answers > 0) {
            send_all(port, received.data(), answers, idle_after);
            answered += answers;
        }
    }
    std::printf("{\"answered\":%" PRIu64 "}\n", answered);
    return 0;
}

}  // namespace bowline::bench
