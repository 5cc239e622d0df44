#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>

#include <fmt/format.h>

#include "bowline/topic.hpp"
#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/session/keep_polling.hpp"
#include "tools/session/nap.hpp"
#include "tools/session/peer_watch.hpp"
#include "tools/session/session.hpp"
#include "tools/support/bytes.hpp"
#include "tools/support/text.hpp"
#include "tools/traffic/capture_addresses.hpp"
#include "tools/traffic/capture_file.hpp"
#include "tools/traffic/deferred_messages.hpp"
#include "tools/traffic/ingest_tally.hpp"

namespace bowline::tools {

namespace {

struct RecordOptions {
    CommonOptions common;
    std::string file;
    std::string peer;
    std::optional<std::string> pattern;  ///< instead of a peer
    Duration wait = Duration::s(5);
    std::uint16_t udp_port = 9;  // discard port: Wireshark does not dissect it
};

/// The configuration does not have the address of a peer from etcd, or of a host name.
void learn_addresses(CaptureWriter::Flow& flow, Session& session, Peer peer) {
    for (const ViewMember& member : session.engine.view().members) {
        if (member.name == peer.name()) {
            set_addresses(flow, session.config, member.address);
        }
    }
}

/// What has gone into the file.
struct Recording {
    void write(const CaptureWriter::Flow& flow, std::span<const std::byte> message) {
        writer.write(std::chrono::system_clock::now().time_since_epoch().count(), flow, message);
        ++messages;
        bytes += message.size();
        cut += message.size() > CaptureWriter::kPayloadMax ? 1U : 0U;
    }

    void print(const RecordOptions& options) const {
        std::FILE* const report = options.file == "-" ? stderr : stdout;
        if (options.common.json) {
            JsonObject line = {{"messages", messages}, {"bytes", bytes}, {"cut", cut}};
            if (options.pattern) {
                line.add({"missed", missed});
                line.add({"rewound", rewound});
            }
            fmt::print(report, "{}\n", line.as_summary());
            return;
        }
        fmt::print(report, "{} messages of {} in total written to {}\n", messages,
                   human_bytes(static_cast<double>(bytes)),
                   options.file == "-" ? "standard output" : printable(options.file));
        if (cut != 0) {
            fmt::print(report, "{} of them were longer than a UDP datagram and were truncated\n", cut);
        }
    }

    CaptureWriter& writer;
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    std::uint64_t cut = 0;
    std::uint64_t missed = 0;  ///< in gaps of topics, or left with a publisher that has stopped
    std::uint64_t rewound = 0;
};

/// Records each message with its arrival time, and replies with its number.
class Recorder {
public:
    Recorder(Session& session, Peer peer, Recording& recording, const CaptureWriter::Flow& flow, Duration patience)
        : session_(session), peer_(peer), recording_(recording), flow_(flow), patience_(patience), watch_(peer) {}

    /// Runs until the peer stops, a stop is requested, or a write fails.
    Result<void> run() {
        while (!stop_requested() && !ended_ && !recording_.writer.is_full()) {
            recording_.writer.flush_some();
            session_.engine.poll(*this);
            // The peer may have exited without its CLOSE reaching us.
            ended_ = ended_ || (recording_.messages != 0 && watch_.silent_for().count() > patience_.ns());
            while (answered_ < recording_.messages && !ended_) {
                std::byte number[8];
                store_le64(number, answered_ + 1);
                const Result<bool> taken = offer(peer_, number);
                if (!taken) {
                    return taken.error();
                }
                if (!*taken) {
                    break;
                }
                ++answered_;
            }
        }
        return {};
    }

    void on_event(const Event& event) {
        watch_.on_event(event);
        if (event.kind == Event::Kind::peer_up && event.peer == peer_) {
            learn_addresses(flow_, session_, peer_);
        }
        // A stop or restart ends the stream; a silent peer may resume.
        ended_ = ended_ || (recording_.messages != 0 && event.peer == peer_ && event.kind == Event::Kind::peer_down &&
                            (event.down == Event::Down::stopped || event.down == Event::Down::restarted));
    }

    void on_message(const Message& message) {
        if (message.peer() == peer_) {
            recording_.write(flow_, message.bytes());
        }
    }

private:
    Session& session_;
    Peer peer_;
    Recording& recording_;
    CaptureWriter::Flow flow_;
    Duration patience_;
    PeerWatch watch_;
    std::uint64_t answered_ = 0;
    bool ended_ = false;
};

/// Records the messages of topics, each as from its publisher's address.
class TopicRecorder {
public:
    TopicRecorder(Session& session, Recording& recording, const CaptureWriter::Flow& flow, const RecordOptions& options)
        : session_(session), recording_(recording), flow_(flow), options_(options) {}

    /// Runs until the publishers have gone, a stop is requested, or a write fails. After an ingest has failed, it is
    /// enough that the topics have ended, since their publisher may be this node.
    Result<void> run() {
        if (const Result<Subscription> subscription = session_.engine.subscribe(*options_.pattern); !subscription) {
            return subscription.error();
        }
        const Result<int> descriptor = session_.engine.descriptor();
        if (!descriptor) {
            return descriptor.error();
        }
        while (!stop_requested() && !recording_.writer.is_full()) {
            recording_.writer.flush_some();
            // The time is read before the poll, so that a pause of this process is not taken for a publisher's.
            const Clock::time_point now = Clock::now();
            if (session_.engine.poll(*this) != 0) {
                continue;
            }
            const auto is_gone = [&](const auto& entry) {
                const auto gone = gone_at_.find(entry.first);
                return gone != gone_at_.end() && gone->second <= now;
            };
            if (!flows_.empty() &&
                (std::ranges::all_of(flows_, is_gone) || (!ingest_failure_.empty() && open_topics_ == 0))) {
                break;
            }
            nap(*descriptor, kNoDescriptor, kNapMax);
        }
        session_.engine.stop(*this);
        for (const Event& event : deferred_.outstanding()) {
            miss(event);
        }
        return ingest_failure_.empty() ? Result<void>() : system_error(ingest_failure_);
    }

    void on_event(const Event& event) {
        // A publisher's last messages may be handed out after the news that it has stopped.
        constexpr std::chrono::nanoseconds kLastWords = std::chrono::milliseconds(100);
        if (const std::optional<Event> lost = deferred_.on_event(event)) {
            miss(*lost);
        }
        if (event.kind == Event::Kind::topic_started) {
            learn_addresses(flows_.try_emplace(event.peer, flow_).first->second, session_, event.peer);
            ++open_topics_;
        } else if (event.kind == Event::Kind::topic_ended) {
            --open_topics_;
        } else if (is_about_feed(event)) {
            say("bowline record: {}\n", IngestTally().add(event, event.peer.name(), event.topic(), false));
        } else if (event.kind == Event::Kind::ingest_failed) {
            ingest_failure_ = describe_ingest_failure(event);
        } else if (event.kind == Event::Kind::topic_gap ||
                   (event.kind == Event::Kind::topic_incomplete && event.last != 0)) {
            miss(event);
        } else if (event.kind == Event::Kind::topic_incomplete) {
            say("bowline record: {}\n", describe(event));
        } else if (event.kind == Event::Kind::topic_rewound) {
            recording_.rewound += event.last - event.first + 1;
            say("bowline record: messages {}..{} of '{}' from '{}' were taken back by its crash\n", event.first,
                event.last, event.topic(), event.peer.name());
        } else if (event.kind == Event::Kind::topic_refused) {
            say("bowline record: {}; waiting for room\n", describe(event));
        } else if (event.kind == Event::Kind::peer_up) {
            gone_at_.erase(event.peer);
        } else if (event.kind == Event::Kind::peer_down) {
            const std::chrono::nanoseconds patience(options_.wait.ns());
            gone_at_[event.peer] = Clock::now() + (event.down == Event::Down::stopped ? kLastWords : patience);
        }
    }

    void on_message(const Message& message) {
        if (!message.topic().empty()) {
            deferred_.on_message(message);
            recording_.write(flows_.at(message.peer()), message.bytes());
        }
    }

private:
    using Clock = std::chrono::steady_clock;

    void miss(const Event& event) {
        recording_.missed += event.last - event.first + 1;
        say("bowline record: messages {}..{} of '{}' from '{}' were missed\n", event.first, event.last, event.topic(),
            event.peer.name());
    }

    Session& session_;
    Recording& recording_;
    CaptureWriter::Flow flow_;  ///< of a publisher without an address
    const RecordOptions& options_;
    DeferredMessages deferred_;
    std::string ingest_failure_;
    std::int64_t open_topics_ = 0;
    std::unordered_map<Peer, CaptureWriter::Flow> flows_;  ///< by publisher
    std::unordered_map<Peer, Clock::time_point> gone_at_;  ///< of any peer that is down: its topic may start after that
};

CaptureWriter::Flow flow_of(const Config& config, const RecordOptions& options) {
    CaptureWriter::Flow flow;
    flow.port = options.udp_port;
    const auto peer = std::ranges::find(config.peers, options.peer, &PeerConfig::name);
    set_addresses(flow, config, peer != config.peers.end() ? peer->address : "");
    return flow;
}

Result<void> run(const RecordOptions& options) {
    if (const Result<void> valid = options.pattern ? check_topic_pattern(*options.pattern) : Result<void>(); !valid) {
        return valid.error();
    }
    Result<Session> session =
        options.pattern ? start_session(options.common) : start_session(options.common, options.peer);
    if (!session) {
        return session.error();
    }
    Result<CaptureWriter> writer = CaptureWriter::create(options.file);
    if (!writer) {
        return writer.error();
    }
    const auto record = [&session](auto recorder) {
        const DiskThread disk = keep_polling(session->engine);
        const Result<void> ran = recorder.run();
        session->engine.stop(recorder);  // with the messages that are still in flight
        return ran;
    };
    Recording recording{*writer};
    const CaptureWriter::Flow flow = flow_of(session->config, options);
    const Result<void> done = options.pattern
                                  ? record(TopicRecorder(*session, recording, flow, options))
                                  : record(Recorder(*session, session->peer, recording, flow, options.wait));
    if (const Result<void> closed = writer->close(); !closed) {
        return closed;
    }
    recording.print(options);
    if (done && recording.missed == 0 && recording.rewound != 0) {
        return system_error(fmt::format("{} of the messages were taken back", recording.rewound));
    }
    return done && recording.missed != 0 ? system_error(fmt::format("missed {} messages", recording.missed)) : done;
}

void bind(Command& command, RecordOptions& options) {
    command.add_option("FILE", options.file, "the pcapng file to write; overwritten if it exists; -: standard output")
        .required();
    Command source = command.add_option_group("Source", "give one of these options");
    source.add_option("--from", options.peer, "the peer whose messages to record").type_name("PEER");
    const auto take_pattern = [&options](const std::string& pattern) {
        options.pattern = pattern;
        return std::string();
    };
    source.add_option_function("--topic", take_pattern, "the topics to record, as for `bowline sub`")
        .type_name("PATTERN");
    source.require_option(1);
    bind_common(command, options.common);
    command
        .add_option("--udp-port", options.udp_port,
                    "UDP port to write in the file, so that Wireshark picks the feed's dissector")
        .type_name("N")
        .capture_default_str();
    add_duration(command, "--wait", options.wait, "how long to wait for a silent peer to return");
    bind_json(command, options.common.json);
    command.footer(
        "Each message is stored as a UDP datagram with its arrival time, in a file that `bowline replay` can read.\n"
        "With --from, the command replies to each message so that `replay` can measure latency, and runs until the\n"
        "peer has stopped. With --topic, it sends no replies, runs until the publishers have stopped, and exits\n"
        "with 1 if there was a gap or an ingest has failed. SIGINT or SIGTERM also ends it.\n"
        "To record topics in a journal, with their numbers and keys, use `bowline sub --journal DIR --name NAME`.");
}

}  // namespace

void add_record(Command& root, Run& chosen) {
    add_command<RecordOptions>(root, chosen, "record", "write a peer's or a topic's messages to a capture file", bind,
                               run);
}

}  // namespace bowline::tools
