// One-way packet rate: sends as fast as the device accepts.
#include <cinttypes>
#include <cstdio>

#include "bench/limit/exchange.hpp"
#include "bench/limit/flood_sizes.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::bench {

namespace {

constexpr std::uint32_t kBurstMost = 64;
constexpr double kQuietAfterSeconds = 1.0;  // this much silence ends a flood

/// Prints the receiver's counts.
void print_count(const FloodCount& seen, std::uint64_t offered, const std::string& more) {
    const double seconds = std::max(static_cast<double>(seen.elapsed_ns) * 1e-9, 1e-9);
    std::printf("{\"packets\":%" PRIu64 ",\"size\":%" PRIu64 ",\"lost\":%" PRIu64
                ",\"seconds\":%.3f,\"packets_per_s\":%.0f,\"bits_per_s\":%.0f%s}\n",
                seen.messages, seen.messages == 0 ? 0 : seen.bytes / seen.messages,
                offered - std::min(offered, seen.messages), seconds, static_cast<double>(seen.messages) / seconds,
                static_cast<double>(seen.bytes) * 8 / seconds, more.c_str());
}

/// Returns how many packets the device has accepted.
std::uint64_t send_for(double seconds, const LimitOptions& options, const Clock& clock, DpdkPort& port) {
    const Deadline deadline(clock, seconds);
    const std::uint32_t burst = std::clamp(options.burst, 1U, kBurstMost);
    const FloodSizes sizes{options.size_min, options.size};
    std::uint64_t number = 0;
    do {
        std::array<Packet*, kBurstMost> packets{};
        std::uint32_t made = 0;
        for (; made < burst && (packets[made] = port.alloc()) != nullptr; ++made) {
            const std::uint32_t size = sizes.of(++number);
            write_frame(frame_in(port, packets[made], size), size, MessageKind::flood, number);
        }
        std::uint32_t sent = 0;
        do {
            sent += port.tx_burst(packets.data() + sent, static_cast<std::uint16_t>(made - sent));
        } while (sent < made && !deadline.passed(Clock::now()));
        port.free_bulk(packets.data() + sent, made - sent);
        number -= made - sent;
    } while (!deadline.passed(Clock::now()));
    return number;
}

/// Adds a flood, as the remote `limit serve` has counted it, to `total`.
bool flood_for(double seconds, Flooded& total, const LimitOptions& options, const Clock& clock, DpdkPort& port) {
    const std::uint64_t number = send_for(seconds, options, clock, port);
    FloodCount seen;
    const auto is_report = [&](const std::byte* frame, std::size_t bytes) {
        return bytes >= kFrameBytesMin &&
               read_report(frame + kFrameHeaderBytes, static_cast<std::uint32_t>(bytes) - kFrameHeaderBytes, number,
                           seen);
    };
    if (!ask(clock, port, MessageKind::finish, number, options.wait_seconds, is_report)) {
        std::fprintf(stderr, "limit: the other end did not report its counts: is `limit serve` running there?\n");
        return false;
    }
    total.offered += number;
    total.seen.add(number != 0 ? seen : FloodCount());  // without a packet, the counts are of the flood before
    return true;
}

int flood_counted(const LimitOptions& options, Device& device, DpdkPort& port) {
    const Clock clock;
    Flooded total;
    const auto run = [&](tools::Turn turn) {
        Flooded uncounted;
        return (turn.lead_seconds == 0 || flood_for(turn.lead_seconds, uncounted, options, clock, port)) &&
               (turn.seconds == 0 || flood_for(turn.seconds, total, options, clock, port));
    };
    const auto report = [&] {
        if (total.seen.messages == 0) {
            std::fprintf(stderr, "limit: none of %" PRIu64 " packets of %u bytes arrived\n", total.offered,
                         options.size);
            return false;
        }
        print_count(total.seen, total.offered, device_json(device));
        total = {};
        return true;
    };
    const bool done = meet(options, clock, port) &&
                      tools::take_turns({.seconds = seconds_of(options)}, run, report, [&] { discard_burst(port); });
    return done && take_leave(options, clock, port) ? 0 : 1;
}

}  // namespace

int flood(const LimitOptions& options, Device& device, DpdkPort& port) {
    if (options.counted) {
        return flood_counted(options, device, port);
    }
    const Clock clock;
    const std::uint64_t begin = Clock::now();
    const std::uint64_t number = send_for(options.seconds, options, clock, port);
    const double seconds = clock.seconds(Clock::now() - begin);
    std::printf("{\"sent\":%" PRIu64 ",\"size\":%u,\"seconds\":%.3f,\"packets_per_s\":%.0f}\n", number, options.size,
                seconds, static_cast<double>(number) / seconds);
    return 0;
}

/// Counts packets from the first arrival until the time is up or the flood ends.
int sink(const LimitOptions& options, DpdkPort& port) {
    const Clock clock;
    const Deadline first_packet(clock, options.wait_seconds);
    const std::uint64_t quiet_after = clock.ticks(kQuietAfterSeconds);
    const std::uint64_t measured = options.seconds > 0 ? clock.ticks(options.seconds) : ~std::uint64_t{0};
    FloodCount seen;
    std::uint64_t first_number = 0;
    std::uint64_t last_number = 0;
    std::uint64_t begin = 0;
    std::uint64_t last = 0;
    for (std::uint64_t now = Clock::now(); stop_requested == 0; now = Clock::now()) {
        if (begin == 0 ? first_packet.passed(now) : now - begin >= measured || now - last >= quiet_after) {
            break;
        }
        std::array<Packet*, kBurst> received{};
        const std::uint16_t count = port.rx_burst(received.data(), kBurst);
        for (std::uint16_t i = 0; i < count; ++i) {
            const auto frame = port.rx_frame(received[i]);
            std::uint64_t number = 0;
            if (read_frame(frame.data, frame.length, MessageKind::flood, number)) {
                first_number = seen.messages == 0 ? number : first_number;
                last_number = number;
                ++seen.messages;
                seen.bytes += frame.length;
                begin = begin == 0 ? now : begin;
                last = now;
            }
        }
        port.free_bulk(received.data(), count);
    }
    seen.elapsed_ns = static_cast<std::uint64_t>(clock.seconds(last - begin) * 1e9);
    print_count(seen, seen.messages == 0 ? 0 : last_number - first_number + 1, "");
    if (seen.messages == 0) {
        std::fprintf(stderr, "limit: no packet arrived within %.0f seconds\n", options.wait_seconds);
    }
    return seen.messages > 0 ? 0 : 1;
}

}  // namespace bowline::bench
