#include <algorithm>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/config/address.hpp"
#include "os/wall_clock.hpp"
#include "protocol/printable.hpp"
#include "protocol/wire/bytes.hpp"
#include "tools/command.hpp"
#include "tools/progress.hpp"
#include "tools/session.hpp"
#include "tools/traffic/capture_file.hpp"

namespace bowline::tools {

namespace {

struct RecordOptions {
    CommonOptions common;
    std::string file;
    std::string peer;
    Duration wait = Duration::s(5);
    std::uint16_t udp_port = 9;  // discard port: Wireshark does not dissect it
};

/// While the peer's IP address is unknown, the file has the unspecified one.
void set_addresses(CaptureWriter::Flow& flow, const Config& config, const std::string& peer_address) {
    const control::OwnAddress own = engine::own_address(config);
    const std::optional<engine::PeerAddress> peer = engine::parse_peer_address(peer_address);
    flow.src_ip = peer && peer->host.empty() ? peer->ip : own.subnets.front().ip.unspecified();
    flow.dst_ip = own.source_for(flow.src_ip);
}

/// Records each message with its arrival time, and replies with its number.
class Recorder {
public:
    Recorder(Session& session, Peer peer, CaptureWriter& writer, const CaptureWriter::Flow& flow, Duration patience)
        : session_(session), peer_(peer), writer_(writer), flow_(flow), patience_(patience), watch_(peer) {}

    /// Runs until the peer stops, a stop is requested, or a write fails.
    Result<void> run() {
        while (!stop_requested() && !ended_ && !writer_.is_full()) {
            session_.engine.poll(*this);
            // The peer may have exited without its CLOSE reaching us.
            ended_ = ended_ || (messages_ != 0 && watch_.silent_for().count() > patience_.ns());
            while (answered_ < messages_ && !ended_) {
                std::byte number[8];
                protocol::wire::store_le64(number, answered_ + 1);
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
            // The configuration does not have the address of a peer from etcd, or of a host name.
            for (const ViewMember& member : session_.engine.view().members) {
                if (member.name == peer_.name()) {
                    set_addresses(flow_, session_.config, member.address);
                }
            }
        }
        // A stop or restart ends the stream; a silent peer may resume.
        ended_ = ended_ || (messages_ != 0 && event.peer == peer_ && event.kind == Event::Kind::peer_down &&
                            (event.down == Event::Down::stopped || event.down == Event::Down::restarted));
    }

    void on_message(const Message& message) {
        if (!(message.peer() == peer_)) {
            return;
        }
        writer_.write(os::unix_time_ns(), flow_, message.bytes());
        ++messages_;
        bytes_ += message.bytes().size();
        cut_ += message.bytes().size() > CaptureWriter::kPayloadMax ? 1U : 0U;
    }

    void print(bool json, const std::string& file) const {
        if (json) {
            const nlohmann::ordered_json line = {{"messages", messages_}, {"bytes", bytes_}, {"cut", cut_}};
            fmt::print("{}\n", line.dump());
            return;
        }
        fmt::print("{} messages of {} in total written to {}\n", messages_, human_bytes(static_cast<double>(bytes_)),
                   protocol::printable(file));
        if (cut_ != 0) {
            fmt::print("{} of them were longer than a UDP datagram and were truncated\n", cut_);
        }
    }

private:
    Session& session_;
    Peer peer_;
    CaptureWriter& writer_;
    CaptureWriter::Flow flow_;
    Duration patience_;
    PeerWatch watch_;
    std::uint64_t messages_ = 0;
    std::uint64_t answered_ = 0;
    std::uint64_t bytes_ = 0;
    std::uint64_t cut_ = 0;
    bool ended_ = false;
};

CaptureWriter::Flow flow_of(const Config& config, const RecordOptions& options) {
    CaptureWriter::Flow flow;
    flow.port = options.udp_port;
    const auto peer = std::ranges::find(config.peers, options.peer, &PeerConfig::name);
    set_addresses(flow, config, peer != config.peers.end() ? peer->address : "");
    return flow;
}

Result<void> run(const RecordOptions& options) {
    Result<Session> session = start_session(options.common, options.peer);
    if (!session) {
        return session.error();
    }
    Result<CaptureWriter> writer = CaptureWriter::create(options.file);
    if (!writer) {
        return writer.error();
    }
    Recorder recorder(*session, session->peer, *writer, flow_of(session->config, options), options.wait);
    const Result<void> done = recorder.run();
    // Record messages still in flight, too.
    session->engine.stop(recorder);
    if (const Result<void> closed = writer->close(); !closed) {
        return closed;
    }
    recorder.print(options.common.json, options.file);
    return done;
}

void bind(Command& command, RecordOptions& options) {
    command.add_option("FILE", options.file, "the pcapng file to write; overwritten if it exists").required();
    command.add_option("--from", options.peer, "the peer whose messages to record").required().type_name("PEER");
    bind_common(command, options.common);
    command
        .add_option("--udp-port", options.udp_port,
                    "UDP port to write in the file, so that Wireshark picks the feed's dissector")
        .type_name("N")
        .capture_default_str();
    add_duration(command, "--wait", options.wait, "how long to wait for a silent peer to return");
    bind_json(command, options.common.json);
    command.footer(
        "Runs until the peer has stopped, or SIGINT or SIGTERM. Messages become UDP datagrams in the file, with the "
        "time\n"
        "at which they arrived; `bowline replay` reads it. Each message is answered, so that `replay` can time it.");
}

}  // namespace

void add_record(Command& root, Run& chosen) {
    add_command<RecordOptions>(root, chosen, "record", "write a peer's messages to a capture file", bind, run);
}

}  // namespace bowline::tools
