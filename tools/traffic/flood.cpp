#include <algorithm>
#include <cstdio>
#include <optional>
#include <random>
#include <vector>

#include <fmt/format.h>

#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/session/session.hpp"
#include "tools/support/bytes.hpp"
#include "tools/support/text.hpp"
#include "tools/support/timing.hpp"
#include "tools/traffic/flood_frames.hpp"
#include "tools/traffic/measure.hpp"

namespace bowline::tools {

namespace {

// Send limit per engine turn: enough for several full packets, small enough to stay in cache.
constexpr std::uint64_t kSendsPerTurn = 256;
constexpr std::uint64_t kBytesPerTurn = 64 * 1024;
constexpr unsigned kTurnsPerCheck = 64;

struct FloodOptions {
    CommonOptions common;
    std::string peer;
    std::uint64_t size = 64;
    std::uint64_t count = 0;  ///< 0: as many as --time allows
    Duration time = Duration::s(5);
    double rate = 0;  ///< messages per second; 0: as many as are accepted
    Duration wait = Duration::s(10);
};

/// The receiver's counts, and the packets that they took.
struct FloodTotal {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    std::uint64_t elapsed_ns = 0;
    std::uint64_t packets = 0;
    std::uint64_t retransmits = 0;
    std::uint64_t acks = 0;
};

class Flood {
public:
    Flood(Session& session, Peer peer, const FloodOptions& options)
        : session_(session),
          peer_(peer),
          options_(options),
          watch_(peer),
          clock_(CycleClock::calibrate()),
          message_(options.size),
          id_(std::random_device()()) {
        for (std::size_t i = kFloodSizeMin; i < message_.size(); ++i) {
            message_[i] = static_cast<std::byte>(i * 131 + 7);
        }
        pattern_sum_ = fold(message_.data() + kFloodSizeMin, message_.size() - kFloodSizeMin);
    }

    Result<void> start() { return wait_for_peer(session_, peer_, *this, options_.wait); }

    Result<void> run(Turn turn) {
        FloodTotal uncounted;
        const Result<void> led = turn.lead_seconds > 0 ? flood(turn.lead_seconds, uncounted) : Result<void>();
        return led && turn.seconds > 0 ? flood(turn.seconds, total_) : led;
    }

    void forget() { total_ = {}; }

    void on_event(const Event& event) { watch_.on_event(event); }

    void on_message(const Message& message) {
        const auto frame = decode_flood(message.bytes());
        if (message.peer() == peer_ && frame && frame->report.id == id_) {
            answer_ = *frame;
        }
    }

    [[nodiscard]] const FloodTotal& total() const { return total_; }

private:
    Result<void> flood(double seconds, FloodTotal& total) {
        sent_ = sum_ = 0;
        if (Result<void> ready = exchange(FloodKind::start, FloodKind::ready); !ready) {
            return ready;
        }
        const PeerStatus before = peer_.status();
        if (Result<void> sent = send_all(seconds); !sent) {
            return sent;
        }
        if (Result<void> reported = exchange(FloodKind::finish, FloodKind::report); !reported) {
            return reported;
        }
        const PeerStatus after = peer_.status();
        const FloodReport& seen = answer_->report;
        total.messages += seen.messages;
        total.bytes += seen.bytes;
        total.elapsed_ns += seen.elapsed_ns;
        total.packets += after.packets_sent - before.packets_sent;
        total.retransmits += after.retransmits - before.retransmits;
        total.acks += after.acks_received - before.acks_received;
        return verify(seen);
    }

    // Sends a control frame and waits for the reply, as long as acknowledgements keep advancing.
    Result<void> exchange(FloodKind ask, FloodKind answer) {
        const std::vector<std::byte> bytes = encode(ask, {.id = id_});
        answer_.reset();
        bool asked = false;
        std::uint64_t acknowledged = 0;
        auto last_progress = std::chrono::steady_clock::now();
        while (!answer_ || answer_->kind != answer) {
            if (!asked) {
                const Result<bool> accepted = offer(peer_, bytes);
                if (!accepted) {
                    return accepted.error();
                }
                asked = *accepted;
            }
            session_.engine.poll(*this);
            if (Result<void> well = still_well(watch_, options_.wait, "before the end of the flood"); !well) {
                return well;
            }
            const auto now = std::chrono::steady_clock::now();
            const std::uint64_t now_acknowledged = peer_.status().acknowledged;
            if (now_acknowledged != acknowledged) {
                acknowledged = now_acknowledged;
                last_progress = now;
            } else if (now - last_progress > std::chrono::nanoseconds(options_.wait.ns())) {
                return system_error(fmt::format("no answer from '{}' within {}; does `bowline sink` run there?",
                                                peer_.name(), format_duration(options_.wait)));
            }
        }
        return {};
    }

    Result<void> send_all(double seconds) {
        const std::uint64_t start = clock_.ticks();
        const bool counted = options_.count != 0;
        const std::uint64_t limit = clock_.to_ticks(seconds * 1e9);
        const std::uint64_t end = counted ? options_.count : ~std::uint64_t{0};
        const double ticks_per_s = static_cast<double>(clock_.to_ticks(1e9));
        const std::uint64_t per_turn = std::clamp<std::uint64_t>(kBytesPerTurn / options_.size, 1, kSendsPerTurn);
        for (unsigned turn = 1; sent_ < end; ++turn) {
            const std::uint64_t passed = CycleClock::elapsed(start, clock_.ticks());
            if (!counted && sent_ != 0 && passed >= limit) {
                break;
            }
            std::uint64_t due = end;
            if (options_.rate > 0) {
                due = std::min(
                    end, static_cast<std::uint64_t>(static_cast<double>(passed) / ticks_per_s * options_.rate) + 1);
            }
            send_burst(std::min(due - std::min(due, sent_), per_turn));
            session_.engine.poll(*this);
            if (turn % kTurnsPerCheck == 0) {
                if (refused_) {
                    return system_error("the engine accepts no more messages");
                }
                if (Result<void> well = still_well(watch_, options_.wait, "before the end of the flood"); !well) {
                    return well;
                }
            }
        }
        return {};
    }

    void send_burst(std::uint64_t count) {
        for (; count != 0; --count) {
            const std::uint64_t word = flood_word(sent_);
            store_le64(message_.data(), word);
            const SendStatus status = peer_.send(message_).status;
            if (status != SendStatus::accepted) {
                refused_ = status != SendStatus::back_pressured && status != SendStatus::excluded;
                return;
            }
            sum_ += word;
            ++sent_;
        }
    }

    // The results are valid only if every message arrived exactly once, in order and intact.
    Result<void> verify(const FloodReport& seen) const {
        if (seen.messages != sent_ || seen.misplaced != 0 || seen.bytes != sent_ * options_.size ||
            seen.sum != sum_ + sent_ * pattern_sum_) {
            return system_error(
                fmt::format("sent {} messages, but '{}' saw {} ({} bytes), {} of them out of order, with {} content",
                            sent_, peer_.name(), seen.messages, seen.bytes, seen.misplaced,
                            seen.sum == sum_ + sent_ * pattern_sum_ ? "the right" : "other"));
        }
        return {};
    }

    Session& session_;
    Peer peer_;
    const FloodOptions& options_;
    PeerWatch watch_;
    CycleClock clock_;
    std::vector<std::byte> message_;
    std::uint64_t id_;
    std::uint64_t pattern_sum_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t sum_ = 0;  // sum of the header words; the pattern never varies
    bool refused_ = false;
    std::optional<FloodFrame> answer_;
    FloodTotal total_;
};

void print(const Flood& flood, const FloodOptions& options) {
    const FloodTotal& seen = flood.total();
    const double seconds = static_cast<double>(seen.elapsed_ns) * 1e-9;
    const double per_s = seconds > 0 ? static_cast<double>(seen.messages) / seconds : 0;
    const double bits_per_s = seconds > 0 ? static_cast<double>(seen.bytes) * 8 / seconds : 0;
    if (options.common.json) {
        const JsonObject json = {{"messages", seen.messages}, {"seconds", seconds},
                                 {"msgs_per_s", per_s},       {"payload_bits_per_s", bits_per_s},
                                 {"packets", seen.packets},   {"retransmits", seen.retransmits},
                                 {"acks", seen.acks},         {"size", options.size}};
        fmt::print("{}\n", json.as_summary());
        return;
    }
    const double per_packet =
        seen.packets == 0 ? 0 : static_cast<double>(seen.messages) / static_cast<double>(seen.packets);
    fmt::print("'{}' saw {} messages of {} bytes in {:.3f} s: {}/s, {} of payload\n", options.peer, seen.messages,
               options.size, seconds, human_count(per_s), human_bits_per_s(bits_per_s));
    fmt::print("{} packets ({:.1f} messages each), {} resent, {} acknowledgements\n", seen.packets, per_packet,
               seen.retransmits, seen.acks);
}

Result<void> run(const FloodOptions& options) {
    if (options.size < kFloodSizeMin) {
        return usage_error(
            fmt::format("--size {}: must be at least {}, to hold a sequence number", options.size, kFloodSizeMin));
    }
    return measure<Flood>(options, print);
}

void bind(Command& command, FloodOptions& options) {
    command.add_option("PEER", options.peer, "the peer that runs `bowline sink`").required();
    bind_common(command, options.common);
    add_size(command, "--size", options.size, "message size in bytes");
    const Option count =
        command.add_option("--count", options.count, "number of messages to send").positive().type_name("N");
    add_duration(command, "--time", options.time, "how long to send").excludes(count);
    add_rate(command, "--rate", options.rate, "messages per second; default: as many as are accepted");
    add_duration(command, "--wait", options.wait, "how long to wait for the peer and for its report");
    bind_json(command, options.common.json);
}

}  // namespace

void add_flood(Command& root, Run& chosen) {
    add_command<FloodOptions>(root, chosen, "flood", "measure the one-way rate to a peer that runs sink", bind, run);
}

}  // namespace bowline::tools
