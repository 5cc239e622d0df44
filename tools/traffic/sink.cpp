#include <deque>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "tools/cli/command.hpp"
#include "tools/output/json_object.hpp"
#include "tools/output/progress.hpp"
#include "tools/session/session.hpp"
#include "tools/support/bytes.hpp"
#include "tools/support/timing.hpp"
#include "tools/traffic/flood_frames.hpp"
#include "tools/traffic/guest.hpp"

namespace bowline::tools {

namespace {

struct SinkOptions {
    CommonOptions common;
    bool once = false;
};

// What is checked of a message.
struct Digest {
    std::uint64_t first_word = 0;
    std::uint64_t bytes = 0;
    std::uint64_t sum = 0;
};

// One peer's totals and current flood.
struct Source {
    Peer peer;
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    FloodReport flood{};
    Digest partial{};  // of a message that is arriving in fragments
    std::uint64_t first_tick = 0;
    std::uint64_t last_tick = 0;
};

class Sink {
public:
    Sink(Session& session, const SinkOptions& options)
        : session_(session), json_(options.common.json), guest_(options.once), clock_(CycleClock::calibrate()) {}

    Result<void> run() {
        while (!stop_requested() && !guest_.is_over()) {
            turn_tick_ = 0;
            session_.engine.poll(*this);
            send_replies();
        }
        return guest_.outcome();
    }

    void on_message(const Message& message) {
        Source& source = source_of(message.peer());
        const std::span<const std::byte> bytes = message.bytes();
        if (!message.is_first() || message.remaining() != 0) [[unlikely]] {
            return on_fragment(source, message);
        }
        ++source.messages;
        source.bytes += bytes.size();
        if (bytes.size() >= kFloodSizeMin && bytes[0] == static_cast<std::byte>(FloodKind::data)) [[likely]] {
            on_data(source, {load_le64(bytes.data()), bytes.size(), fold(bytes.data(), bytes.size())});
        } else if (const auto frame = decode_flood(bytes)) {
            on_frame(source, *frame);
        } else {
            folded_ += fold(bytes.data(), bytes.size());
        }
    }

    void on_event(const Event& event) {
        guest_.on_event(event);
        if (Peer peer = event.peer; event.kind == Event::Kind::peer_up) {
            static_cast<void>(peer.deliver_fragments());  // refused only while stopping
        }
    }

    void print_total() const {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
        for (const Source& source : sources_) {
            messages += source.messages;
            bytes += source.bytes;
        }
        if (json_) {
            const JsonObject json = {{"messages", messages}, {"bytes", bytes}};
            fmt::print("{}\n", json.as_summary());
        } else {
            fmt::print("{} messages, {} bytes in total, from {} peers\n", messages, bytes, sources_.size());
        }
    }

private:
    // Consecutive messages usually come from the same peer.
    Source& source_of(Peer peer) {
        if (latest_ != nullptr && latest_->peer == peer) [[likely]] {
            return *latest_;
        }
        for (Source& source : sources_) {
            if (source.peer == peer) {
                return *(latest_ = &source);
            }
        }
        sources_.push_back({.peer = peer});
        return *(latest_ = &sources_.back());
    }

    void on_fragment(Source& source, const Message& fragment) {
        const std::span<const std::byte> bytes = fragment.bytes();
        Digest& digest = source.partial;
        if (fragment.is_first()) {
            digest = {.first_word = fold(bytes.data(), std::min(bytes.size(), kFloodSizeMin))};
        }
        digest.sum += fold_at(digest.bytes, bytes);
        digest.bytes += bytes.size();
        if (fragment.remaining() == 0) {
            ++source.messages;
            source.bytes += digest.bytes;
            if (static_cast<FloodKind>(digest.first_word & 0xFFU) == FloodKind::data) {
                on_data(source, digest);
            }
        }
    }

    void on_data(Source& source, Digest digest) {
        // Read the clock once per turn: a read costs as much as handling a message.
        if (turn_tick_ == 0) {
            turn_tick_ = clock_.ticks();
        }
        FloodReport& flood = source.flood;
        if (flood.messages == 0) {
            source.first_tick = turn_tick_;
        }
        source.last_tick = turn_tick_;
        flood.misplaced += digest.first_word == flood_word(flood.messages) ? 0U : 1U;
        flood.sum += digest.sum;
        flood.bytes += digest.bytes;
        ++flood.messages;
    }

    void on_frame(Source& source, const FloodFrame& frame) {
        if (frame.kind == FloodKind::start) {
            source.flood = {.id = frame.report.id};
            replies_.emplace_back(source.peer, encode(FloodKind::ready, source.flood));
        } else if (frame.kind == FloodKind::finish && frame.report.id == source.flood.id) {
            source.flood.elapsed_ns = clock_.to_ns(source.last_tick - source.first_tick);
            replies_.emplace_back(source.peer, encode(FloodKind::report, source.flood));
            print_flood(source);
        }
    }

    void send_replies() {
        // Try each reply once per turn, so that a blocked one does not delay the others.
        for (std::size_t count = replies_.size(); count != 0; --count) {
            auto [peer, bytes] = std::move(replies_.front());
            replies_.pop_front();
            const SendStatus status = peer.send(bytes).status;
            if (status == SendStatus::back_pressured || (status == SendStatus::excluded && replies_.size() < 1024)) {
                replies_.emplace_back(peer, std::move(bytes));
            }
        }
    }

    void print_flood(const Source& source) const {
        const FloodReport& flood = source.flood;
        const double seconds = static_cast<double>(flood.elapsed_ns) * 1e-9;
        const double per_s = seconds > 0 ? static_cast<double>(flood.messages) / seconds : 0;
        const double bits_per_s = seconds > 0 ? static_cast<double>(flood.bytes) * 8 / seconds : 0;
        if (json_) {
            const JsonObject json = {{"from", std::string(source.peer.name())},
                                     {"messages", flood.messages},
                                     {"bytes", flood.bytes},
                                     {"seconds", seconds},
                                     {"msgs_per_s", per_s},
                                     {"payload_bits_per_s", bits_per_s},
                                     {"misplaced", flood.misplaced}};
            fmt::print("{}\n", json.as_kind("flood"));
        } else {
            fmt::print("from '{}': {} messages in {:.3f} s, {}/s, {}; {} out of order\n", source.peer.name(),
                       flood.messages, seconds, human_count(per_s), human_bits_per_s(bits_per_s), flood.misplaced);
        }
        std::fflush(stdout);
    }

    Session& session_;
    bool json_;
    Guest guest_;
    CycleClock clock_;
    std::deque<Source> sources_;  // deque: element addresses are stable
    Source* latest_ = nullptr;
    std::uint64_t turn_tick_ = 0;
    std::uint64_t folded_ = 0;  // keeps reads of non-flood messages from being optimized away
    std::deque<std::pair<Peer, std::vector<std::byte>>> replies_;
};

Result<void> run(const SinkOptions& options) {
    Result<Session> session = start_session(options.common);
    if (!session) {
        return session.error();
    }
    Sink sink(*session, options);
    Result<void> done = sink.run();
    session->engine.stop(sink);
    sink.print_total();
    return done;
}

void bind(Command& command, SinkOptions& options) {
    bind_common(command, options.common);
    bind_json(command, options.common.json);
    bind_once(command, options.once);
    command.footer("Runs until SIGINT or SIGTERM, with one core always busy.");
}

}  // namespace

void add_sink(Command& root, Run& chosen) {
    add_command<SinkOptions>(root, chosen, "sink", "count incoming messages and report to `bowline flood`", bind, run);
}

}  // namespace bowline::tools
