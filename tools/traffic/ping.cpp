#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/session/session.hpp"
#include "tools/support/bytes.hpp"
#include "tools/support/text.hpp"
#include "tools/support/timing.hpp"
#include "tools/traffic/latency_report.hpp"
#include "tools/traffic/measure.hpp"
#include "tools/traffic/working_set.hpp"

namespace bowline::tools {

namespace {

// A ping holds its number, its send time (with --rate: its scheduled time) and a pattern.
constexpr std::size_t kHeader = 16;
// Warm-up round trips, capped at half a second. They warm caches and branch predictors, and cycle through the device's
// ring buffers several times. A card's clock takes the whole half second to measure.
constexpr std::uint64_t kWarmUp = 20'000;
constexpr double kWarmUpMaxNs = 500e6;
// Between pings at a rate, the way to the device is run dry this often.
constexpr double kWarmEveryNs = 100e3;
constexpr unsigned kPingsPerTurn = 64;
// Spins between abort checks: tens of microseconds.
constexpr unsigned kSpinsPerCheck = 256;

struct PingOptions {
    CommonOptions common;
    std::string peer;
    std::uint64_t size = 64;
    std::uint64_t count = 0;  ///< 0: as many as --time allows
    Duration time = Duration::s(5);
    double rate = 0;                ///< messages per second; 0: closed loop, one at a time
    std::uint64_t working_set = 0;  ///< bytes walked after each poll with an answer
    Duration wait = Duration::s(10);
};

/// Whether the device's latest timestamp is that of the answer in hand: one queue, and one ping at a time.
bool has_timestamps(const Session& session, const PingOptions& options) {
    return session.engine.nic_clock() && session.config.workers == 1 && options.rate == 0;
}

class Pinger {
public:
    Pinger(Session& session, Peer peer, const PingOptions& options)
        : session_(session),
          peer_(peer),
          options_(options),
          watch_(peer),
          clock_(CycleClock::calibrate()),
          has_timestamps_(has_timestamps(session, options)),
          ping_(options.size),
          working_set_(options.working_set),
          patience_ticks_(clock_.to_ticks(static_cast<double>(options.wait.ns()))) {
        for (std::size_t i = kHeader; i < ping_.size(); ++i) {
            ping_[i] = static_cast<std::byte>(i * 131 + 7);
        }
    }

    Result<void> start() {
        if (Result<void> up = wait_for_peer(session_, peer_, *this, options_.wait); !up) {
            return up;
        }
        const double warm_up_ns = std::min(kWarmUpMaxNs, static_cast<double>(options_.time.ns()));
        if (Result<void> warm = closed_loop(has_timestamps_ ? ~std::uint64_t{0} : kWarmUp, warm_up_ns); !warm) {
            return warm;
        }
        warm_up_ = histogram_.count();
        forget();
        return {};
    }

    Result<void> run(Turn turn) {
        if (Result<void> led = turn.lead_seconds > 0 ? lead(turn.lead_seconds) : Result<void>();
            !led || turn.seconds == 0) {
            return led;
        }
        worked_for_ = answered_;
        if (options_.rate > 0) {
            return open_loop(turn.seconds);
        }
        const bool counted = options_.count != 0;
        return closed_loop(counted ? options_.count : ~std::uint64_t{0}, counted ? HUGE_VAL : turn.seconds * 1e9);
    }

    void forget() {
        histogram_ = Histogram();
        to_card_ = Histogram();
        before_ = peer_.status();
    }

    void on_event(const Event& event) { watch_.on_event(event); }

    void on_message(const Message& message) {
        if (!(message.peer() == peer_)) [[unlikely]] {
            return;
        }
        const std::span<const std::byte> bytes = message.bytes();
        if (!is_expected(bytes)) [[unlikely]] {
            corrupted_ = true;
            return;
        }
        const std::uint64_t now = clock_.ticks_after_reading();
        const std::uint64_t sent = load_le64(bytes.data() + 8);
        histogram_.record(clock_.to_ns(CycleClock::elapsed(sent, now)));
        if (has_timestamps_) [[unlikely]] {
            record_arrival(sent);
        }
        last_answer_ = now;
        ++answered_;
    }

    [[nodiscard]] const Histogram& histogram() const { return histogram_; }
    [[nodiscard]] const Histogram& to_card() const { return to_card_; }
    /// Nothing if no answer was timed by the card.
    [[nodiscard]] std::optional<NicClock> card() const {
        return to_card_.count() != 0 ? session_.engine.nic_clock() : std::nullopt;
    }
    [[nodiscard]] std::uint64_t warm_up() const { return warm_up_; }
    [[nodiscard]] std::uint64_t retransmits() const { return peer_.status().retransmits - before_.retransmits; }

private:
    Result<void> lead(double seconds) {
        worked_for_ = ~std::uint64_t{0};
        Histogram counted = std::exchange(histogram_, Histogram());
        Result<void> done = closed_loop(~std::uint64_t{0}, seconds * 1e9);
        histogram_ = std::move(counted);
        return done;
    }

    void record_arrival(std::uint64_t sent) {
        const std::optional<std::int64_t> since = session_.engine.nic_clock()->since_arrival_ns;
        const auto rtt = static_cast<std::int64_t>(clock_.to_ns(CycleClock::elapsed(sent, clock_.ticks())));
        if (since && *since < rtt) {
            to_card_.record(static_cast<std::uint64_t>(rtt - *since));
        }
    }

    // Replies arrive in order, so every byte of the next one is predictable.
    [[nodiscard]] bool is_expected(std::span<const std::byte> bytes) const {
        return bytes.size() == ping_.size() && load_le64(bytes.data()) == answered_ && answered_ < next_ &&
               load_le64(bytes.data() + 8) == send_time(answered_) &&
               std::memcmp(bytes.data() + kHeader, ping_.data() + kHeader, bytes.size() - kHeader) == 0;
    }

    // Send time of ping `number`; in the open loop, its scheduled time.
    [[nodiscard]] std::uint64_t send_time(std::uint64_t number) const {
        return open_ ? start_ + static_cast<std::uint64_t>(static_cast<double>(number - first_) * interval_) : sent_at_;
    }

    // With `dry`, only warms what sending takes. Out of line, so that this is the very code that sends.
    [[gnu::noinline]] bool send(bool dry = false) {
        store_le64(ping_.data(), next_);
        store_le64(ping_.data() + 8, send_time(next_));
        if (dry) {
            peer_.warm(ping_);
            return false;
        }
        const SendResult sent = peer_.send(ping_);
        if (sent) [[likely]] {
            ++next_;
            return true;
        }
        refused_ = sent.status != SendStatus::back_pressured && sent.status != SendStatus::excluded;
        return false;
    }

    // The application's own work, once for the answers of a poll. Outside the handler, which holds up the engine.
    void work() {
        if (answered_ > worked_for_) {
            worked_for_ = answered_;
            working_set_.walk();
        }
    }

    // Checks for conditions that abort the measurement.
    Result<void> check() {
        if (corrupted_) {
            return system_error(fmt::format("the answer to ping {} is not what was sent", answered_));
        }
        if (refused_) {
            return system_error("the engine accepts no more messages");
        }
        if (Result<void> well = still_well(watch_, options_.wait, "before the end of the measurement"); !well) {
            return well;
        }
        if (answered_ < next_ &&
            CycleClock::elapsed(std::max(last_answer_, sent_at_), clock_.ticks()) > patience_ticks_) {
            return system_error(fmt::format("no answer from '{}' to ping {} within {}; does `bowline echo` run there?",
                                            peer_.name(), answered_, format_duration(options_.wait)));
        }
        return {};
    }

    // Sends one ping at a time, up to `count` pings or `limit_ns`.
    Result<void> closed_loop(std::uint64_t count, double limit_ns) {
        open_ = false;
        const bool limited = limit_ns < HUGE_VAL;
        const std::uint64_t limit = limited ? clock_.to_ticks(limit_ns) : 0;
        const std::uint64_t start = clock_.ticks();
        for (std::uint64_t done = 0; done < count; ++done) {
            sent_at_ = clock_.ticks();
            if (limited && done != 0 && CycleClock::elapsed(start, sent_at_) >= limit) {
                break;
            }
            bool sent = send();
            unsigned spins = 0;
            while (!sent || answered_ < next_) {
                session_.engine.poll(*this);
                if (++spins % kSpinsPerCheck == 0) {
                    if (Result<void> well = check(); !well) {
                        return well;
                    }
                }
                sent = sent || send();
            }
            work();
            if (corrupted_ || done % kSpinsPerCheck == 0) {
                if (Result<void> well = check(); !well) {
                    return well;
                }
            }
        }
        return {};
    }

    // Sends on schedule, without waiting for replies. A ping delayed by back-pressure or a process stall is timed from
    // its scheduled time, which avoids coordinated omission.
    Result<void> open_loop(double seconds) {
        open_ = true;
        interval_ = static_cast<double>(clock_.to_ticks(1e12)) / options_.rate / 1000.0;
        first_ = next_;
        const double in_time = seconds * options_.rate;
        const std::uint64_t count =
            options_.count != 0 ? options_.count : std::max<std::uint64_t>(1, static_cast<std::uint64_t>(in_time));
        const std::uint64_t end = first_ + count;
        start_ = clock_.ticks();
        last_answer_ = start_;
        const std::uint64_t warm_every = clock_.to_ticks(kWarmEveryNs);
        std::uint64_t warm_at = start_;
        for (unsigned turn = 1; answered_ < end; ++turn) {
            const std::uint64_t now = clock_.ticks();
            const std::uint64_t before = next_;
            for (unsigned burst = 0; burst < kPingsPerTurn && next_ < end && send_time(next_) <= now; ++burst) {
                if (answered_ == next_) {
                    sent_at_ = now;
                }
                if (!send()) {
                    break;
                }
            }
            if (next_ != before) {
                peer_.transmit();
                warm_at = now + warm_every;
            } else if (now >= warm_at && answered_ == next_) {
                send(true);  // whatever the schedule says: a program does not know when its next message is due
                warm_at = now + warm_every;
            }
            session_.engine.poll(*this);
            work();
            if (turn % kSpinsPerCheck == 0 || corrupted_) {
                if (Result<void> well = check(); !well) {
                    return well;
                }
            }
        }
        return {};
    }

    Session& session_;
    Peer peer_;
    const PingOptions& options_;
    PeerWatch watch_;
    CycleClock clock_;
    bool has_timestamps_;
    Histogram histogram_;
    Histogram to_card_;  // until the answer reached the card
    std::vector<std::byte> ping_;
    WorkingSet working_set_;
    std::uint64_t patience_ticks_;
    std::uint64_t next_ = 0;      // number of the next ping
    std::uint64_t answered_ = 0;  // number of the next reply
    std::uint64_t sent_at_ = 0;   // lower bound on the oldest unanswered ping's send time
    std::uint64_t last_answer_ = 0;
    std::uint64_t worked_for_ = ~std::uint64_t{0};  // `answered_` at the last walk; the warm-up has none
    bool open_ = false;
    std::uint64_t first_ = 0;  // open loop: number of the first ping
    std::uint64_t start_ = 0;  // open loop: scheduled time of the first ping
    double interval_ = 0;      // ticks
    bool corrupted_ = false;
    bool refused_ = false;
    std::uint64_t warm_up_ = 0;
    PeerStatus before_;
};

void print(const Pinger& pinger, const PingOptions& options) {
    const Histogram& rtt = pinger.histogram();
    const std::optional<NicClock> card = pinger.card();
    const double drift = card ? card->drift_ppm.value_or(NAN) : NAN;  // which JSON shows as null
    if (options.common.json) {
        JsonObject json = {{"count", rtt.count()}, {"size", options.size}};
        json.add({"rtt_ns", percentiles(rtt)});
        json.add({"min_ns", rtt.min()});
        json.add({"warm_up", pinger.warm_up()});
        json.add({"rate", options.rate});
        json.add({"working_set", options.working_set});
        json.add({"retransmits", pinger.retransmits()});
        json.add({"timestamps", card ? "card" : "software"});
        if (card) {
            json.add({"card", JsonObject{{"count", pinger.to_card().count()},
                                         {"rtt_ns", percentiles(pinger.to_card())},
                                         {"clock_hz", card->hz},
                                         {"drift_ppm", drift}}});
        }
        fmt::print("{}\n", json.as_summary());
        return;
    }
    const std::string rate = options.rate < 1000 ? fmt::format("{:g}", options.rate) : human_count(options.rate);
    fmt::print(
        "{} round trips of {} bytes with '{}'{}; {} before them warmed up and are not counted; timed in software\n",
        rtt.count(), options.size, options.peer,
        options.rate > 0 ? fmt::format(" at {}/s, timed from the intended send", rate) : "", pinger.warm_up());
    fmt::print("{}\n", percentiles_text(rtt));
    if (card) {
        fmt::print("{} of them until the card's timestamp; against this host's, its clock {}\n{}\n",
                   pinger.to_card().count(),
                   !std::isnan(drift) ? fmt::format("drifts by {:+.1f} ppm", drift)
                                      : fmt::format("runs at {:.0f} Hz", card->hz),
                   percentiles_text(pinger.to_card()));
    }
}

Result<void> run(const PingOptions& options) {
    if (options.size < kHeader) {
        return usage_error(fmt::format("--size {}: must be at least {}, to hold a sequence number and a timestamp",
                                       options.size, kHeader));
    }
    if (options.working_set > WorkingSet::kBytesMost) {
        return usage_error(fmt::format("--working-set {}: must be at most {}", format_size(options.working_set),
                                       format_size(WorkingSet::kBytesMost)));
    }
    return measure<Pinger>(options, print, [](Config& config) {
        if (config.rx_timestamps == Config::RxTimestamps::auto_) {
            config.rx_timestamps = Config::RxTimestamps::on;
        }
    });
}

void bind(Command& command, PingOptions& options) {
    command.add_option("PEER", options.peer, "the peer that runs `bowline echo`").required();
    bind_common(command, options.common);
    add_size(command, "--size", options.size, "message size in bytes");
    const Option count =
        command.add_option("--count", options.count, "number of round trips to measure").positive().type_name("N");
    add_duration(command, "--time", options.time, "how long to measure").excludes(count);
    add_rate(command, "--rate", options.rate,
             "send this many messages per second without waiting for replies, and time each from when it was due; "
             "default: one at a time");
    add_size(command, "--working-set", options.working_set,
             "touch this much memory after each poll that brings a reply, to imitate an application whose work evicts "
             "the CPU caches");
    add_duration(command, "--wait", options.wait, "how long to wait for the peer and for a reply");
    bind_json(command, options.common.json);
}

}  // namespace

void add_ping(Command& root, Run& chosen) {
    add_command<PingOptions>(root, chosen, "ping", "measure round trips with a peer that runs echo", bind, run);
}

}  // namespace bowline::tools
