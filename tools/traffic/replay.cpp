#include <algorithm>
#include <charconv>
#include <cmath>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "os/cycle_clock.hpp"
#include "protocol/settings_text.hpp"
#include "tools/command.hpp"
#include "tools/progress.hpp"
#include "tools/session.hpp"
#include "tools/traffic/capture_file.hpp"
#include "tools/traffic/capture_timeline.hpp"
#include "tools/traffic/latency_report.hpp"

namespace bowline::tools {

namespace {

// Limit on unanswered messages. Later ones wait, but are still timed from their scheduled time.
constexpr std::size_t kUnansweredMax = std::size_t{1} << 20U;
constexpr unsigned kWaitsPerCheck = 256;

struct ReplayOptions {
    CommonOptions common;
    std::string file;
    std::string peer;
    double speed = 1;  ///< multiple of capture speed; 0: as fast as the engine accepts
    Duration gap_max = Duration::s(1);
    Duration wait = Duration::s(10);
};

/// Schedules messages by capture time, scaled by the speed and skipping long gaps.
class Timetable {
public:
    Timetable(const ReplayOptions& options, const os::CycleClock& clock)
        : speed_(options.speed), timeline_(options.gap_max.ns()), clock_(clock), start_(clock.ticks()) {}

    /// Returns the next message's send time, in clock ticks.
    std::uint64_t due(std::int64_t captured_ns) {
        const std::int64_t at_ns = timeline_.due(captured_ns);
        return speed_ > 0 ? start_ + clock_.to_ticks(static_cast<double>(at_ns) / speed_) : clock_.ticks();
    }

    [[nodiscard]] std::uint64_t shortened() const { return speed_ > 0 ? timeline_.silences_shortened() : 0; }
    [[nodiscard]] double seconds() const {
        return static_cast<double>(clock_.to_ns(os::CycleClock::elapsed(start_, clock_.ticks()))) * 1e-9;
    }

private:
    double speed_;
    CaptureTimeline timeline_;
    const os::CycleClock& clock_;
    std::uint64_t start_;
};

class Replayer {
public:
    Replayer(Session& session, Peer peer, CaptureReader& capture, const ReplayOptions& options)
        : session_(session),
          peer_(peer),
          capture_(capture),
          options_(options),
          watch_(peer),
          clock_(os::CycleClock::calibrate()) {}

    /// Sends everything, waits for the replies and prints the results.
    Result<void> run() {
        if (Result<void> up = wait_for_peer(session_, peer_, *this, options_.wait); !up) {
            return up;
        }
        const std::uint64_t resent_before = peer_.status().retransmits;
        Timetable timetable(options_, clock_);
        last_answer_ = clock_.ticks();
        std::optional<Error> damage;
        for (;;) {
            const Result<std::optional<CaptureReader::Datagram>> next = capture_.next();
            if (!next) {
                damage = next.error();  // messages already sent still count
                break;
            }
            if (!next->has_value()) {
                break;
            }
            if (Result<void> sent = send((*next)->payload, timetable.due((*next)->time_ns)); !sent) {
                return sent;
            }
        }
        while (!due_.empty()) {
            if (Result<void> well = turn(); !well) {
                return well;
            }
        }
        seconds_ = timetable.seconds();
        shortened_ = timetable.shortened();
        retransmits_ = peer_.status().retransmits - resent_before;
        print();
        if (damage) {
            return *damage;
        }
        return histogram_.count() != 0 ? Result<void>()
                                       : system_error(options_.file + ": there is no whole UDP datagram in it");
    }

    void on_event(const Event& event) { watch_.on_event(event); }

    // Ignores the content: the peer sends one reply per message, in order.
    void on_message(const Message& message) {
        if (!(message.peer() == peer_) || due_.empty()) [[unlikely]] {
            return;
        }
        last_answer_ = clock_.ticks_after_reading();
        histogram_.record(clock_.to_ns(os::CycleClock::elapsed(due_.front(), last_answer_)));
        due_.pop_front();
    }

private:
    void print() const;

    // Waits until `due`, then retries until the engine accepts the message.
    Result<void> send(std::span<const std::byte> payload, std::uint64_t due) {
        while (clock_.ticks() < due || due_.size() >= kUnansweredMax) {
            if (Result<void> well = turn(); !well) {
                return well;
            }
        }
        for (;;) {
            const Result<bool> taken = offer(peer_, payload);
            if (!taken) {
                return taken.error();
            }
            if (*taken) {
                break;
            }
            if (Result<void> well = turn(); !well) {
                return well;
            }
        }
        if (due_.empty()) {
            last_answer_ = clock_.ticks();
        }
        due_.push_back(due);
        bytes_ += payload.size();
        return {};
    }

    Result<void> turn() {
        session_.engine.poll(*this);
        if (++turns_ % kWaitsPerCheck != 0) [[likely]] {
            return {};
        }
        if (Result<void> well = still_well(watch_, options_.wait, "before the end of the capture"); !well) {
            return well;
        }
        const std::uint64_t silent_ns = clock_.to_ns(os::CycleClock::elapsed(last_answer_, clock_.ticks()));
        if (!due_.empty() && silent_ns > static_cast<std::uint64_t>(options_.wait.ns())) {
            return system_error(fmt::format("no answer from '{}' within {}; does `bowline record` or `echo` run there?",
                                            peer_.name(), protocol::format_duration(options_.wait)));
        }
        return {};
    }

    Session& session_;
    Peer peer_;
    CaptureReader& capture_;
    const ReplayOptions& options_;
    PeerWatch watch_;
    os::CycleClock clock_;
    Histogram histogram_;
    std::deque<std::uint64_t> due_;  ///< scheduled times of unanswered messages, in order
    std::uint64_t last_answer_ = 0;
    unsigned turns_ = 0;
    std::uint64_t bytes_ = 0;
    double seconds_ = 0;
    std::uint64_t shortened_ = 0;
    std::uint64_t retransmits_ = 0;
};

void Replayer::print() const {
    const std::uint64_t others = capture_.skipped(PacketSkip::other);
    const std::uint64_t fragments = capture_.skipped(PacketSkip::fragment);
    const std::uint64_t truncated = capture_.skipped(PacketSkip::truncated);
    if (options_.common.json) {
        nlohmann::ordered_json json = {{"count", histogram_.count()}, {"bytes", bytes_}, {"seconds", seconds_}};
        json["rtt_ns"] = percentiles(histogram_);
        json["min_ns"] = histogram_.min();
        json["speed"] = options_.speed;
        json["silences_shortened"] = shortened_;
        json["skipped"] = {{"other", others}, {"fragment", fragments}, {"truncated", truncated}};
        json["retransmits"] = retransmits_;
        fmt::print("{}\n", json.dump());
        return;
    }
    fmt::print("{} messages ({}) with '{}' in {:.3f} s, timed from when each was due\n", histogram_.count(),
               human_bytes(static_cast<double>(bytes_)), options_.peer, seconds_);
    fmt::print("{}\n", percentiles_text(histogram_));
    if (shortened_ != 0) {
        fmt::print("{} silences were shortened to {} (--gap-max)\n", shortened_,
                   protocol::format_duration(options_.gap_max));
    }
    if (others + fragments + truncated != 0) {
        fmt::print("packets skipped: {} not UDP, {} fragments, {} not captured whole\n", others, fragments, truncated);
    }
}

// `10x`, `0.5x` or `max`.
std::optional<double> parse_speed(const std::string& text) {
    if (text == "max") {
        return 0;
    }
    double value = 0;
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, value);
    const bool whole =
        error == std::errc{} && std::string_view(stopped, static_cast<std::size_t>(end - stopped)) == "x";
    return whole && std::isfinite(value) && value > 0 ? std::optional(value) : std::nullopt;
}

Result<void> run(const ReplayOptions& options) {
    // Open the file before starting the engine: most errors occur here.
    Result<CaptureReader> capture = CaptureReader::open(options.file);
    if (!capture) {
        return capture.error();
    }
    Result<Session> session = start_session(options.common, options.peer);
    if (!session) {
        return session.error();
    }
    Replayer replayer(*session, session->peer, *capture, options);
    const Result<void> done = replayer.run();
    session->engine.stop(IgnoringHandler());
    return done;
}

void bind(Command& command, ReplayOptions& options) {
    command.add_option("FILE", options.file, "the capture, pcap or pcapng, plain or gzip; -: standard input")
        .required();
    command.add_option("--to", options.peer, "the peer, where `bowline record` or `echo` runs")
        .required()
        .type_name("PEER");
    bind_common(command, options.common);
    command
        .add_option_function(
            "--speed",
            [&options](const std::string& text) {
                const std::optional<double> speed = parse_speed(text);
                options.speed = speed.value_or(options.speed);
                return speed ? "" : "must be a factor such as '1x', '10x' or '0.5x', or 'max', not '" + text + "'";
            },
            "speed relative to the capture; max: as fast as the engine accepts")
        .type_name("1x|10x|max")
        .default_str("1x");
    add_duration(command, "--gap-max", options.gap_max, "longest gap; longer ones in the capture are shortened");
    add_duration(command, "--wait", options.wait, "how long to wait for the peer and for an answer");
    bind_json(command, options.common.json);
    command.footer(
        "Each UDP payload of the capture becomes a message. The latency is the time from when a message was due until\n"
        "the peer's reply arrived, whatever delayed it.");
}

}  // namespace

void add_replay(Command& root, Run& chosen) {
    add_command<ReplayOptions>(root, chosen, "replay", "send the UDP payloads of a capture with their original timing",
                               bind, run);
}

}  // namespace bowline::tools
