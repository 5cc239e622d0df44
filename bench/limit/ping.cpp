// Round trips of single packets.
#include <cinttypes>
#include <cstdio>

#include "bench/limit/cold_start.hpp"
#include "bench/limit/exchange.hpp"
#include "bench/limit/schedule.hpp"
#include "dataplane/histogram.hpp"
#include "tools/traffic/turns.hpp"
#include "tools/traffic/working_set.hpp"

namespace bowline::bench {

namespace {

constexpr double kFirstLapsSecondsMost = 0.5;

/// Polls once. Returns true if the reply to ping `number` has come, with `now` set to just after it was read. Out of
/// line, so that waiting for a ping's time runs the same code as waiting for its reply.
[[gnu::noinline]] bool poll_for(DpdkPort& port, std::uint64_t number, std::uint64_t& now) {
    std::array<Packet*, kBurst> received{};
    const std::uint16_t count = port.rx_burst(received.data(), kBurst);
    if (count == 0) {
        return false;
    }
    bool answered = false;
    for (std::uint16_t i = 0; i < count; ++i) {
        const auto frame = port.rx_frame(received[i]);
        std::uint64_t echoed = 0;
        answered |= read_frame(frame.data, frame.length, MessageKind::pong, echoed) && echoed == number;
    }
    now = Clock::now_after_reading();
    port.free_bulk(received.data(), count);
    return answered;
}

/// Runs one round trip. Returns true if the reply arrives in time, with `now` set to just after it was read.
[[gnu::noinline]] bool round_trip(DpdkPort& port, std::uint32_t size, std::uint64_t number, std::uint64_t lost_after,
                                  std::uint64_t& now) {
    Packet* packet = port.alloc();
    if (packet == nullptr) {
        return false;
    }
    write_frame(frame_in(port, packet, size), size, MessageKind::ping, number);
    send_all(port, &packet, 1, lost_after);
    const std::uint64_t sent = Clock::now();
    for (now = sent; now - sent < lost_after && stop_requested == 0; now = Clock::now()) {
        if (poll_for(port, number, now)) {
            return true;
        }
    }
    return false;
}

/// Goes twice round the device's rings, back to back, as `bowline ping` does. The first use of each buffer is a page
/// fault at both ends, and rare pings would meet nothing else. Returns the number of the last ping.
std::uint64_t run_first_laps(const LimitOptions& options, const Clock& clock, DpdkPort& port) {
    const Deadline deadline(clock, kFirstLapsSecondsMost);
    const std::uint64_t lost_after = clock.ticks(kLostAfterSeconds);
    std::uint64_t number = 0;
    std::uint64_t now = 0;
    // On a lossy link, the waits would take all the time.
    for (unsigned lost = 0; number < 2ULL * options.descriptors && lost < 2 && !deadline.passed(now);) {
        lost += round_trip(port, options.size, ++number, lost_after, now) ? 0U : 1U;
    }
    return number;
}

int ping_from_cold_start(const LimitOptions& options, const Device& device, DpdkPort& port) {
    ColdStart cold(options.rate, options.seconds, stop_requested);
    const auto send = [&](std::uint64_t number) {
        Packet* packet = port.alloc();
        if (packet == nullptr) {
            return false;
        }
        write_frame(frame_in(port, packet, options.size), options.size, MessageKind::ping, number);
        const bool sent = port.tx_burst(&packet, 1) == 1;
        if (!sent) {
            port.free(packet);
        }
        return sent;
    };
    const auto poll = [&](const auto& on_reply) {
        std::array<Packet*, kBurst> received{};
        const std::uint16_t count = port.rx_burst(received.data(), kBurst);
        for (std::uint16_t i = 0; i < count; ++i) {
            const auto frame = port.rx_frame(received[i]);
            if (std::uint64_t number = 0; read_frame(frame.data, frame.length, MessageKind::pong, number)) {
                on_reply(number);
            }
            port.free(received[i]);
        }
    };
    if (!cold.run(options.cold_start, options.wait_seconds, send, poll)) {
        return 1;
    }
    cold.print(options.size, device_json(device));
    return take_leave(options, Clock(), port) ? 0 : 1;
}

}  // namespace

int ping(const LimitOptions& options, Device& device, DpdkPort& port) {
    if (!options.cold_start.empty()) {
        return ping_from_cold_start(options, device, port);
    }
    const Clock clock;
    tools::WorkingSet working_set(options.working_set);
    dataplane::Histogram<10> rtt;
    if (!meet(options, clock, port)) {
        return 1;
    }
    std::uint64_t number = run_first_laps(options, clock, port);
    const std::uint64_t lost_after = clock.ticks(kLostAfterSeconds);
    std::uint64_t lost = 0;
    const auto run = [&](tools::Turn turn) {
        std::uint64_t now = 0;
        for (const Deadline lead(clock, turn.lead_seconds); turn.lead_seconds > 0 && !lead.passed(now);) {
            round_trip(port, options.size, ++number, lost_after, now);
        }
        const Deadline deadline(clock, turn.seconds);
        Schedule schedule(clock, options.rate, Clock::now());
        // Waiting for one lost packet can use up a short run.
        const auto needs_another = [&] { return rtt.count() == 0 && lost < 10 && stop_requested == 0; };
        while (turn.seconds > 0 && (!deadline.passed(now) || needs_another())) {
            const std::uint64_t start = schedule.next([&] {
                poll_for(port, number, now);
                return stop_requested == 0;
            });
            if (round_trip(port, options.size, ++number, lost_after, now)) {
                rtt.record(now - start);
            } else {
                ++lost;
                schedule.restart(now);
            }
            working_set.walk();
        }
        return true;
    };
    const auto report = [&] {
        if (rtt.count() == 0) {
            std::fprintf(stderr, "limit: no round trip of %u bytes was measured: %" PRIu64 " packets were lost\n",
                         options.size, lost);
            return false;
        }
        const auto ns = [&](std::uint64_t ticks) { return clock.seconds(ticks) * 1e9; };
        std::printf("{\"count\":%" PRIu64 ",\"size\":%u,\"lost\":%" PRIu64
                    ",\"rtt_ns\":{\"p50\":%.0f,\"p90\":%.0f,\"p99\":%.0f,\"p99.9\":%.0f,\"max\":%.0f}%s}\n",
                    rtt.count(), options.size, lost, ns(rtt.percentile(50)), ns(rtt.percentile(90)),
                    ns(rtt.percentile(99)), ns(rtt.percentile(99.9)), ns(rtt.max()), device_json(device).c_str());
        rtt = {};
        lost = 0;
        return true;
    };
    const bool done = tools::take_turns(pings_for(seconds_of(options)), run, report, [&] { discard_burst(port); });
    return done && take_leave(options, clock, port) ? 0 : 1;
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
