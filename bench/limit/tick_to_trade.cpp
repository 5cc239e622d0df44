// Tick to trade with bare bursts at both ends.
#include <cstdio>
#include <optional>
#include <span>
#include <string>

#include "bench/limit/exchange.hpp"
#include "bench/tick_to_trade/exchange.hpp"
#include "bench/tick_to_trade/feed_sender.hpp"
#include "bench/tick_to_trade/order_book.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::bench {

namespace {

/// Passes the UDP payload of each frame of one burst to `handler`.
template <typename Handler>
void receive_payloads(DpdkPort& port, const Handler& handler) {
    std::array<Packet*, kBurst> received;  // NOLINT(cppcoreguidelines-pro-type-member-init): rx_burst() fills it
    const std::uint16_t count = port.rx_burst(received.data(), kBurst);
    for (Packet* const packet : std::span(received).first(count)) {
        const auto frame = port.rx_frame(packet);
        if (frame.length > kFrameHeaderBytes) {
            frame_headers.answer_to(frame.data);
            handler(std::span<const std::byte>(frame.data, frame.length).subspan(kFrameHeaderBytes));
        }
        DpdkPort::free(packet);
    }
}

}  // namespace

int send_ticks(const LimitOptions& options, Device& device, DpdkPort& port) {
    const auto wait_ns = static_cast<std::int64_t>(options.wait_seconds * 1e9);
    const TradingPlan plan{.setup = options.trading,
                           .time_ns = static_cast<std::int64_t>(options.seconds * 1e9),
                           .first_wait_ns = wait_ns,
                           .wait_ns = wait_ns};
    FeedSender sender(port, {device.info().mac, protocol::wire::Ipv4Address{0xC612'0002}});  // as in FrameHeaders
    const auto poll = [&](const auto& on_order) {
        receive_payloads(port, on_order);
        return stop_requested == 0;
    };
    Exchange exchange(plan, sender, poll);
    const auto is_well = [&] {
        const std::string failure = exchange.counts().failure_or_loss();
        if (!failure.empty()) {
            std::fprintf(stderr, "limit: %s\n", failure.c_str());
        }
        return failure.empty();
    };
    const auto run = [&](tools::Turn turn) {
        exchange.run(TradingTurn::of(turn.lead_seconds, turn.seconds));
        return is_well();
    };
    const auto report = [&] {
        std::printf("{%s%s}\n", exchange.take_report().json_fields().c_str(), device_json(device).c_str());
        return true;
    };
    exchange.warm_up();
    return tools::take_turns({.seconds = seconds_of(options)}, run, report, [&] { discard_burst(port); }) ? 0 : 1;
}

int send_orders(const LimitOptions& options, DpdkPort& port) {
    constexpr std::uint32_t kOrderFrameBytes = kFrameHeaderBytes + kOrderBytes;
    constexpr int kPollsPerLook = 1024;  // at the clock, like the trader on an engine
    const Clock clock;
    const Deadline deadline(clock, options.seconds);
    const std::uint64_t give_up_after = clock.ticks(options.wait_seconds);
    OrderBook book(options.trading);
    const auto on_datagram = [&](std::span<const std::byte> datagram) {
        const std::optional<Tick> tick = read_tick(datagram);
        if (tick && !tick->wants_order) {
            book.update();
        } else if (Packet* order = tick ? port.alloc() : nullptr; order != nullptr) {
            frame_headers.write(frame_in(port, order, kOrderFrameBytes), kOrderFrameBytes);
            write_order(port.payload(order), *tick);
            send_all(port, &order, 1, give_up_after);
        }
    };
    while (!deadline.passed(Clock::now())) {
        for (int i = 0; i < kPollsPerLook; ++i) {
            receive_payloads(port, on_datagram);
        }
    }
    return 0;
}

}  // namespace bowline::bench
