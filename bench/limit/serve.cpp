// The server for all measurements: answers pings, counts floods and reports the counts.
#include <cinttypes>
#include <cstdio>

#include "bench/limit/cold_start.hpp"
#include "bench/limit/exchange.hpp"
#include "bench/limit/flood_sizes.hpp"

namespace bowline::bench {

namespace {

constexpr double kLingerSeconds = 0.05;  // in case the reply is lost and `leave` is repeated

class Server {
public:
    Server(const Clock& clock, DpdkPort& port, FloodSizes sizes)
        : clock_(clock), port_(port), sizes_(sizes), give_up_after_(clock.ticks(kIdleAfterSeconds)) {}

    /// Handles one burst. Returns true if it held a benchmark message.
    bool turn(std::uint64_t now) {
        std::array<Packet*, kBurst> received{};
        const std::uint16_t count = port_.rx_burst(received.data(), kBurst);
        std::uint32_t answers = 0;
        bool ours = false;
        for (std::uint16_t i = 0; i < count; ++i) {
            const auto frame = port_.rx_frame(received[i]);
            const MessageKind kind = kind_in(frame.data, frame.length);
            ours |= kind != MessageKind::none;
            if (kind != MessageKind::none && answer(frame.data, frame.length, kind, now)) {
                received[answers++] = received[i];
            } else {
                port_.free(received[i]);
            }
        }
        if (answers > 0) {
            send_all(port_, received.data(), answers, give_up_after_);
        }
        return ours;
    }
    [[nodiscard]] bool told_to_leave() const { return leaving_; }
    [[nodiscard]] std::uint64_t next() const { return next_; }

private:
    /// Rewrites the frame in place as its reply. Returns false if it needs none.
    bool answer(std::byte* frame, std::uint32_t bytes, MessageKind kind, std::uint64_t now) {
        std::uint64_t number = 0;
        if (!read_frame(frame, bytes, kind, number)) {
            return false;
        }
        frame_headers.answer_to(frame);
        switch (kind) {
            case MessageKind::ping:
                write_frame(frame, bytes, MessageKind::pong, number);
                return true;
            case MessageKind::flood:
                if (sizes_.allows(number, bytes)) {
                    tally_.on_message(number, bytes, now);
                }
                return false;
            case MessageKind::finish:
                if (bytes != kWordFrameBytes) {
                    return false;
                }
                frame_headers.write(frame, bytes);
                write_report(frame + kFrameHeaderBytes, number, tally_.count(clock_));
                return true;
            case MessageKind::leave:
                write_frame(frame, bytes, MessageKind::left, number);
                leaving_ = true;
                next_ = number;
                return true;
            default:
                return false;
        }
    }

    const Clock& clock_;
    DpdkPort& port_;
    FloodSizes sizes_;
    std::uint64_t give_up_after_;
    Tally tally_;
    bool leaving_ = false;
    std::uint64_t next_ = 0;
};

}  // namespace

int serve(const LimitOptions& options, DpdkPort& port) {
    const Clock clock;
    const Deadline deadline(clock, options.seconds);
    const std::uint64_t linger = clock.ticks(kLingerSeconds);
    Server server(clock, port, {options.size_min, options.size});
    if (!announce_ready(options.cold_start)) {
        return 1;
    }
    std::uint64_t last_packet = Clock::now();
    for (std::uint64_t now = last_packet; !deadline.passed(now); now = Clock::now()) {
        if (server.turn(now)) {
            last_packet = now;
        } else if (server.told_to_leave() && now - last_packet > linger) {
            break;
        }
    }
    std::printf("{\"next\":%" PRIu64 "}\n", server.next());
    return 0;
}

}  // namespace bowline::bench
