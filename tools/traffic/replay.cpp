#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/session/keep_polling.hpp"
#include "tools/session/session.hpp"
#include "tools/support/captures.hpp"
#include "tools/support/text.hpp"
#include "tools/support/timing.hpp"
#include "tools/traffic/capture_file.hpp"
#include "tools/traffic/latency_report.hpp"
#include "tools/traffic/looped_capture.hpp"
#include "tools/traffic/publication.hpp"
#include "tools/traffic/replay_pace.hpp"

namespace bowline::tools {

namespace {

// Limit on unanswered messages. Later ones wait, but are still timed from their scheduled time.
constexpr std::size_t kUnansweredMax = std::size_t{1} << 20U;
constexpr unsigned kWaitsPerCheck = 256;

struct ReplayOptions {
    CommonOptions common;
    std::string file;
    std::string peer;
    bool is_topic = false;
    PublicationOptions publication;
    std::uint64_t loops = 1;
    double speed = 1;  ///< multiple of capture speed; 0: as fast as the engine accepts
    Duration gap_max = Duration::s(1);
    Duration wait = Duration::s(10);
};

/// Schedules messages by capture time, scaled by the speed and skipping long gaps.
class Timetable {
public:
    Timetable(const ReplayOptions& options, const CycleClock& clock)
        : speed_(options.speed), timeline_(options.gap_max.ns()), clock_(clock), start_(clock.ticks()) {}

    /// Returns the next message's send time, in clock ticks.
    std::uint64_t due(std::int64_t captured_ns) {
        const std::int64_t at_ns = timeline_.due(captured_ns);
        return speed_ > 0 ? start_ + clock_.to_ticks(static_cast<double>(at_ns) / speed_) : clock_.ticks();
    }

    [[nodiscard]] std::uint64_t shortened() const { return speed_ > 0 ? timeline_.silences_shortened() : 0; }
    [[nodiscard]] double seconds() const {
        return static_cast<double>(clock_.to_ns(CycleClock::elapsed(start_, clock_.ticks()))) * 1e-9;
    }

private:
    double speed_;
    CaptureTimeline timeline_;
    const CycleClock& clock_;
    std::uint64_t start_;
};

/// What every replay reports, besides its first line.
void print_replayed(JsonObject json, const ReplayOptions& options, const LoopedCapture& capture,
                    std::uint64_t shortened) {
    const std::uint64_t others = capture.skipped(PacketSkip::other);
    const std::uint64_t fragments = capture.skipped(PacketSkip::fragment);
    const std::uint64_t truncated = capture.skipped(PacketSkip::truncated);
    if (options.common.json) {
        json.add({"speed", options.speed});
        json.add({"silences_shortened", shortened});
        json.add({"skipped", JsonObject{{"other", others}, {"fragment", fragments}, {"truncated", truncated}}});
        fmt::print("{}\n", json.as_summary());
        return;
    }
    if (shortened != 0) {
        fmt::print("{} silences were shortened to {} (--gap-max)\n", shortened, format_duration(options.gap_max));
    }
    if (others + fragments + truncated != 0) {
        fmt::print("packets skipped: {} not UDP, {} fragments, {} not captured whole\n", others, fragments, truncated);
    }
}

Error no_datagram_error(const ReplayOptions& options) {
    return system_error(options.file + ": there is no whole UDP datagram in it");
}

class Replayer {
public:
    Replayer(Session& session, Peer peer, LoopedCapture& capture, const ReplayOptions& options)
        : session_(session),
          peer_(peer),
          capture_(capture),
          options_(options),
          watch_(peer),
          clock_(CycleClock::calibrate()) {}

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
        return histogram_.count() != 0 ? Result<void>() : no_datagram_error(options_);
    }

    void on_event(const Event& event) { watch_.on_event(event); }

    // Ignores the content: the peer sends one reply per message, in order.
    void on_message(const Message& message) {
        if (!(message.peer() == peer_) || due_.empty()) [[unlikely]] {
            return;
        }
        last_answer_ = clock_.ticks_after_reading();
        histogram_.record(clock_.to_ns(CycleClock::elapsed(due_.front(), last_answer_)));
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
        const std::uint64_t silent_ns = clock_.to_ns(CycleClock::elapsed(last_answer_, clock_.ticks()));
        if (!due_.empty() && silent_ns > static_cast<std::uint64_t>(options_.wait.ns())) {
            return system_error(fmt::format("no answer from '{}' within {}; does `bowline record` or `echo` run there?",
                                            peer_.name(), format_duration(options_.wait)));
        }
        return {};
    }

    Session& session_;
    Peer peer_;
    LoopedCapture& capture_;
    const ReplayOptions& options_;
    PeerWatch watch_;
    CycleClock clock_;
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
    if (!options_.common.json) {
        fmt::print("{} messages ({}) with '{}' in {:.3f} s, timed from when each was due\n", histogram_.count(),
                   human_bytes(static_cast<double>(bytes_)), options_.peer, seconds_);
        fmt::print("{}\n", percentiles_text(histogram_));
    }
    print_replayed({{"count", histogram_.count()},
                    {"bytes", bytes_},
                    {"seconds", seconds_},
                    {"rtt_ns", percentiles(histogram_)},
                    {"min_ns", histogram_.min()},
                    {"retransmits", retransmits_}},
                   options_, capture_, shortened_);
}

/// Publishes the payloads. Nobody answers, so nothing is timed.
class TopicReplayer {
public:
    TopicReplayer(Publication& publication, LoopedCapture& capture, const ReplayOptions& options)
        : publication_(publication), topic_(publication.topics().front()), capture_(capture), options_(options) {}

    Result<void> run() {
        if (Result<void> there = publication_.await_subscribers(); !there) {
            return there;
        }
        ReplayPace pace(options_.speed, options_.gap_max);
        Result<void> well;
        while (well) {
            const Result<std::optional<CaptureReader::Datagram>> next = capture_.next();
            if (next && !next->has_value()) {
                break;
            }
            well = next ? publish((*next)->payload, pace.due((*next)->time_ns)) : Result<void>(next.error());
        }
        const double seconds = pace.seconds();
        // What came before a failure is still owed to the subscribers.
        const Result<void> finished = publication_.finish();
        print(seconds, pace.shortened());
        return !well ? well : topic_.messages() == 0 ? no_datagram_error(options_) : finished;
    }

private:
    Result<void> publish(std::span<const std::byte> payload, ReplayPace::Clock::time_point due) {
        const Result<SendStatus> sent = publication_.send_at(due, topic_.publisher(), std::nullopt, payload);
        if (!sent) {
            return sent.error();
        }
        if (*sent == SendStatus::too_large) {
            return system_error(fmt::format("datagram {} has {} bytes, and a message may have {}; raise --history",
                                            topic_.messages() + 1, payload.size(), topic_.publisher().message_max()));
        }
        if (*sent != SendStatus::accepted) {
            return system_error(fmt::format("datagram {} was refused: {}", topic_.messages() + 1, to_string(*sent)));
        }
        bytes_ += payload.size();
        return {};
    }

    void print(double seconds, std::uint64_t shortened) const {
        const Publisher publisher = topic_.publisher();
        if (topic_.submits()) {
            const SubmitterStatus status = publisher.submitter_status();
            if (!options_.common.json) {
                fmt::print("{} messages ({}) submitted to '{}' in {:.3f} s; committed up to this node's number {}\n",
                           topic_.messages(), human_bytes(static_cast<double>(bytes_)), publisher.name(), seconds,
                           status.committed);
            }
            return print_replayed({{"count", topic_.messages()},
                                   {"bytes", bytes_},
                                   {"seconds", seconds},
                                   {"topic", publisher.name()},
                                   {"first", status.first},
                                   {"committed", status.committed}},
                                  options_, capture_, shortened);
        }
        if (!options_.common.json) {
            fmt::print("{} messages ({}) on '{}' in {:.3f} s; {} of {} subscribers have reached the end\n",
                       topic_.messages(), human_bytes(static_cast<double>(bytes_)), publisher.name(), seconds,
                       topic_.complete(), topic_.joined());
        }
        print_replayed({{"count", topic_.messages()},
                        {"bytes", bytes_},
                        {"seconds", seconds},
                        {"topic", publisher.name()},
                        {"epoch", fmt::format("{:016x}", publisher.epoch())},
                        {"subscribers", topic_.joined()},
                        {"at_end", topic_.complete()}},
                       options_, capture_, shortened);
    }

    Publication& publication_;
    const PublishedTopic& topic_;
    LoopedCapture& capture_;
    const ReplayOptions& options_;
    std::uint64_t bytes_ = 0;
};

Result<void> replay_as_topic(LoopedCapture& capture, const ReplayOptions& options) {
    Result<Session> session = start_publishing(options.common, options.publication);
    if (!session) {
        return session.error();
    }
    Result<Publication> publication = Publication::open(*session, options.publication, options.common.json);
    if (!publication) {
        return publication.error();
    }
    const DiskThread disk = keep_polling(session->engine);
    return publication->stop(TopicReplayer(*publication, capture, options).run());
}

Result<void> run(const ReplayOptions& options) {
    // Open the file before starting the engine: most errors occur here.
    Result<LoopedCapture> capture = LoopedCapture::open(options.file, options.loops);
    if (!capture) {
        return capture.error();
    }
    if (options.is_topic) {
        return replay_as_topic(*capture, options);
    }
    Result<Session> session = start_session(options.common, options.peer);
    if (!session) {
        return session.error();
    }
    const DiskThread disk = keep_polling(session->engine);
    Replayer replayer(*session, session->peer, *capture, options);
    const Result<void> done = replayer.run();
    session->engine.stop(IgnoringHandler());
    return done;
}

void bind(Command& command, ReplayOptions& options) {
    command.add_option("FILE", options.file, "the capture file: pcap or pcapng, plain, gzip or zstd; -: standard input")
        .required();
    Command target = command.add_option_group("Destination", "give one of these options");
    target.add_option("--to", options.peer, "the peer that runs `bowline record` or `bowline echo`").type_name("PEER");
    const auto take_topic = [&options](const std::string& name) {
        options.is_topic = true;
        options.publication.topic = name;
        return std::string();
    };
    const Option topic = target.add_option_function("--topic", take_topic, "the topic to publish").type_name("NAME");
    target.require_option(1);
    bind_common(command, options.common);
    for (Option option : bind_publication(command, options.publication)) {
        option.needs(topic);
    }
    command.add_option("--loops", options.loops, "how many times to send the capture")
        .type_name("N")
        .capture_default_str()
        .positive();
    add_speed(command, options.speed, "speed relative to the capture; max: as fast as the engine accepts");
    add_duration(command, "--gap-max", options.gap_max, "shorten longer pauses between packets to this");
    add_duration(command, "--wait", options.wait, "how long to wait for the peer and for a reply").excludes(topic);
    bind_json(command, options.common.json);
    command.footer(
        "Each UDP payload of the capture becomes a message. Latency is measured from the time at which a message\n"
        "was due until the peer's reply arrives, so it includes any delay in sending. With --topic, latency is not\n"
        "measured, and the command ends in the same way as `bowline pub`.");
}

}  // namespace

void add_replay(Command& root, Run& chosen) {
    add_command<ReplayOptions>(root, chosen, "replay", "send the UDP payloads of a capture with their original timing",
                               bind, run);
}

}  // namespace bowline::tools
