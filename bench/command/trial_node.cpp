#include "bench/command/trial_node.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <fstream>
#include <functional>
#include <optional>
#include <random>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bench/command/trial_facts.hpp"
#include "bench/command/trial_kernel.hpp"
#include "bench/tick_to_trade/exchange_node.hpp"
#include "bowline/topic.hpp"
#include "engine/config/address.hpp"
#include "engine/observe/json_line.hpp"
#include "engine/transport/kernel_paths.hpp"
#include "protocol/settings_text.hpp"
#include "tools/process/child_process.hpp"
#include "tools/session/session.hpp"
#include "tools/traffic/flood_frames.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
using Clock = std::chrono::steady_clock;

// The trial's own requests. The responder answers the first with a JSON object.
constexpr std::string_view kDescribeRequest = "bowline-trial-1 describe";
constexpr std::string_view kFinishRequest = "bowline-trial-1 finish";
constexpr std::string_view kEchoTopicRequest = "bowline-trial-1 echo the topic";
constexpr std::string_view kTopicOut = "bowline-trial.out";
constexpr std::string_view kTopicBack = "bowline-trial.back";

constexpr std::size_t kTrialBacklogBytesMax = 64 * 1024 * 1024;

struct TrialNodeOptions {
    CommonOptions common;
    std::string role;
    std::string facts_file;
    std::string log_file;
    std::string ready_file;
    Duration time;
    Duration wait;
};

/// The driver, the device's counters, and the other counters that are not 0.
Json engine_facts(const Engine& engine) {
    Json facts;
    facts["driver"] = engine.describe();
    for (const Counter& counter : engine.counters()) {
        if (counter.value != 0 || counter.name.starts_with("device_")) {
            facts["counters"][counter.name] = counter.value;
        }
    }
    return facts;
}

std::uint64_t counter_value(const Engine& engine, std::string_view name) {
    const std::vector<Counter> counters = engine.counters();
    const auto found = std::ranges::find(counters, name, &Counter::name);
    return found != counters.end() ? found->value : 0;
}

/// Publishes one of the trial's topics, and subscribes to the other.
Result<Publisher> open_topics(Engine& engine, std::string_view own, std::string_view others) {
    const Result<Subscription> subscribed = engine.subscribe(others, {.from = From::first});
    return subscribed ? engine.publish(own) : subscribed.error();
}

/// Takes the place of both `bowline echo` and `bowline sink`, for one peer. Because one engine serves all steps, its
/// link stays up and its counters cover the whole trial.
class TrialResponder {
public:
    TrialResponder(Session& session, const TrialNodeOptions& options) : session_(session), options_(options) {}

    Result<void> run() {
        while (!is_finished_) {
            if (stop_requested()) {
                return interrupted_error("before the other machine had finished the trial");
            }
            session_.engine.poll(*this);
            if (backlog_bytes_ > kTrialBacklogBytesMax) {
                return system_error(fmt::format("'{}' keeps sending, but takes no answers", session_.peer.name()));
            }
            while (!backlog_.empty() && session_.peer.send(backlog_.front())) {
                backlog_bytes_ -= backlog_.front().size();
                backlog_.pop_front();
            }
            if (std::exchange(owes_description_, false)) {
                describe_self();
            }
            if (owed_feed_) {
                bench::play_exchange(session_.engine, *owed_feed_, stop_requested);
                owed_feed_.reset();
            }
            if (std::exchange(owes_topics_, false) && !publisher_) {
                Result<Publisher> opened = open_topics(session_.engine, kTopicBack, kTopicOut);
                if (!opened) {
                    return opened.error();
                }
                publisher_ = *opened;
            }
        }
        return {};
    }

    void on_message(const Message& message) {
        const std::span<const std::byte> bytes = message.bytes();
        if (publisher_ && message.topic() == kTopicOut) {
            static_cast<void>(publisher_->send(bytes));  // the initiator misses a refused one
        } else if (const std::optional<FloodFrame> frame = decode_flood(bytes)) {
            on_flood_frame(*frame);
        } else if (flood_) {
            on_flood_data(bytes);
        } else if (message.text() == kDescribeRequest) {
            owes_description_ = true;
        } else if (message.text() == kEchoTopicRequest) {
            owes_topics_ = true;
        } else if (message.text() == kFinishRequest) {
            is_finished_ = true;
        } else if (const auto plan = bench::read_tagged<bench::TradingPlan>(bytes)) {
            owed_feed_ = plan;
        } else {
            reply(bytes);
        }
    }

    void on_event(const Event& event) {
        // Each step is a new process, which must not get the replies to the previous one.
        if (event.restarted() || (event.kind == Event::Kind::peer_down && event.down == Event::Down::stopped)) {
            backlog_.clear();
            backlog_bytes_ = 0;
            flood_.reset();
            owed_feed_.reset();
        }
    }

private:
    void reply(std::span<const std::byte> bytes) {
        if (!backlog_.empty() || !session_.peer.send(bytes)) {
            backlog_.emplace_back(bytes.begin(), bytes.end());
            backlog_bytes_ += bytes.size();
        }
    }

    void on_flood_frame(const FloodFrame& frame) {
        if (frame.kind == FloodKind::start) {
            flood_ = FloodReport{.id = frame.report.id};
            reply(encode(FloodKind::ready, *flood_));
        } else if (frame.kind == FloodKind::finish && flood_) {
            flood_->elapsed_ns =
                static_cast<std::uint64_t>((Clock::now() - flood_start_) / std::chrono::nanoseconds(1));
            reply(encode(FloodKind::report, *flood_));
            flood_.reset();
        }
    }

    void on_flood_data(std::span<const std::byte> bytes) {
        if (flood_->messages == 0) {
            flood_start_ = Clock::now();
        }
        const std::uint64_t first_word = fold(bytes.data(), std::min(bytes.size(), kFloodSizeMin));
        flood_->misplaced += first_word == flood_word(flood_->messages++) ? 0U : 1U;
        flood_->sum += fold(bytes.data(), bytes.size());
        flood_->bytes += bytes.size();
    }

    void describe_self() {
        Json facts = Json::parse(read_file(options_.facts_file));
        facts.update(engine_facts(session_.engine));
        facts["plays_exchange"] = true;
        facts["log"] = log_tail(options_.log_file);
        const std::string text = engine::json_line(facts);
        reply(std::as_bytes(std::span(text)));
    }

    Session& session_;
    const TrialNodeOptions& options_;
    std::deque<std::vector<std::byte>> backlog_;  // replies that wait for room
    std::size_t backlog_bytes_ = 0;
    std::optional<FloodReport> flood_;  // of the running flood
    Clock::time_point flood_start_;
    std::optional<Publisher> publisher_;
    std::optional<bench::TradingPlan> owed_feed_;
    bool owes_topics_ = false;
    bool owes_description_ = false;
    bool is_finished_ = false;
};

/// The side that sends requests to a TrialResponder.
class TrialInitiator {
public:
    TrialInitiator(Session& session, const TrialNodeOptions& options)
        : session_(session), options_(options), watch_(session.peer), noise_(2 * kTrialMessageMax) {
        std::ranges::generate(noise_, [this] { return static_cast<std::byte>(random_()); });
    }

    Result<Json> fetch_description() {
        if (const Result<void> up = wait_for_peer(session_, session_.peer, *this, options_.wait); !up) {
            return system_error("start `bowline bench --trial --responder` on the other machine: " +
                                up.error().message);
        }
        description_.reset();
        Result<void> done = send(std::as_bytes(std::span(kDescribeRequest)));
        if (done) {
            done = poll_until([this] { return description_.has_value(); });
        }
        if (!done) {
            return done.error();
        }
        Json facts = Json::parse(*description_, nullptr, false);
        if (!facts.is_object()) {
            return system_error(
                fmt::format("the answer of '{}' is not that of a trial: run `bowline bench --trial --responder` there, "
                            "from the same version of Bowline",
                            session_.peer.name()));
        }
        return facts;
    }

    /// Has messages echoed, and compares every byte. First each size up to the MTU travels alone, because faults of
    /// padding, checksum offload and buffers depend on a frame's length. Then many messages are in flight at once.
    Result<void> check_delivery() {
        constexpr std::size_t kInFlightMax = 64;
        constexpr unsigned kSizeHalvings = 12;
        const std::size_t mtu = engine::mtu_of(session_.config);
        Result<void> done;
        for (std::size_t size = 1; done && size <= mtu; ++size) {
            done = send_for_echo(size, 0);
        }
        const auto end = Clock::now() + std::chrono::nanoseconds(options_.time.ns());
        for (std::size_t count = 0; done && (count < kInFlightMax || Clock::now() < end); ++count) {
            done = send_for_echo(1 + random_() % (kTrialMessageMax >> count % kSizeHalvings), kInFlightMax);
        }
        return done ? send_for_echo(kTrialMessageMax, 0) : done;
    }

    /// `responder` is its description. A kernel that does not answer is the parent's to judge.
    Result<void> check_sharing(const Json& responder, Json& findings) {
        using protocol::wire::IpAddress;
        const auto keep_polling = [this] { session_.engine.poll(*this); };
        const std::optional<IpAddress> kernel =
            IpAddress::parse(responder.value("/nic/kernel_address"_json_pointer, ""));
        const engine::PeerAddress node = *engine::parse_peer_address(session_.config.peers.front().address);
        const std::uint16_t port = node.port != 0 ? node.port : session_.config.port;
        findings["kernel_answers"] = kernel && kernel_answers(*kernel, port, keep_polling);
        if (findings["kernel_answers"] == false || session_.config.vlan != 0 || !node.host.empty()) {
            return {};
        }
        const std::uint64_t sent = send_to_all_queues(node.ip, port, keep_polling);
        const Result<Json> later = fetch_description();
        if (!later || sent == 0) {
            return later ? Result<void>() : later.error();
        }
        const auto received = "/counters/device_rx_packets"_json_pointer;
        const std::uint64_t arrived =
            std::min(sent, later->value(received, std::uint64_t{0}) - responder.value(received, std::uint64_t{0}));
        findings["flows_sent"] = sent;
        findings["flows_arrived"] = arrived;
        constexpr std::uint64_t kLossTolerated = 64;  // one in so many
        if (sent - arrived > sent / kLossTolerated) {
            return system_error(fmt::format(
                "only {} of {} datagrams from different ports have reached '{}': it may not hear all receive queues",
                arrived, sent, session_.peer.name()));
        }
        return {};
    }

    /// A subscriber gets a topic by unicast until it has seen that the group's packets arrive.
    Result<void> check_multicast(Json& findings) {
        constexpr std::uint64_t kPacketsLeast = 20;
        constexpr std::size_t kMessageBytes = 256;
        const auto by_multicast = "/counters/multicast_a_packets"_json_pointer;
        Result<Publisher> publisher = open_topics(session_.engine, kTopicOut, kTopicBack);
        Result<void> done = publisher ? send(std::as_bytes(std::span(kEchoTopicRequest))) : publisher.error();
        const auto end = Clock::now() + std::chrono::nanoseconds(options_.wait.ns());
        while (done && Clock::now() < end) {
            for (std::uint64_t i = 0; done && i < kPacketsLeast; ++i) {
                done = publisher->send(next_message(kMessageBytes)) ? poll_until([this] { return in_flight_.empty(); })
                                                                    : system_error("the topic has refused a message");
            }
            const Result<Json> responder = done ? fetch_description() : done.error();
            if (!responder) {
                return responder.error();
            }
            const std::uint64_t here = counter_value(session_.engine, "multicast_a_packets");
            const std::uint64_t there = responder->value(by_multicast, std::uint64_t{0});
            findings = {{"returned", returned_}, {"initiator_packets", here}, {"responder_packets", there}};
            if (std::min(here, there) >= kPacketsLeast) {
                return {};
            }
        }
        return !done ? done
                     : system_error(
                           "the topics have come by unicast: check that both machines have the same setting "
                           "`multicast`, and that the switch passes those groups");
    }

    /// Keeps many messages in flight until `--time` after a switch-over, or for `--wait` if there is none.
    Result<void> check_switch_over(Json& findings) {
        constexpr std::size_t kInFlight = 64;
        constexpr std::size_t kMessageBytes = 1024;
        const auto switch_overs = [this] { return counter_value(session_.engine, "device_switch_overs"); };
        const std::uint64_t before = switch_overs();
        std::ofstream(options_.ready_file).flush();
        auto end = Clock::now() + std::chrono::nanoseconds(options_.wait.ns());
        bool has_switched = false;
        Clock::duration pause{};
        Result<void> done;
        for (auto now = Clock::now(), look_at = now; done && now < end;) {
            done = send_for_echo(kMessageBytes, kInFlight);
            const auto last = std::exchange(now, Clock::now());
            pause = std::max(pause, now - last);
            if (!has_switched && now >= look_at) {
                look_at = now + std::chrono::milliseconds(50);
                has_switched = switch_overs() != before;
                end = has_switched ? now + std::chrono::nanoseconds(options_.time.ns()) : end;
            }
        }
        const auto last = Clock::now();
        done = done ? send_for_echo(kMessageBytes, 0) : done;
        if (done && has_switched) {
            findings["returned"] = returned_;
            findings["pause_ns"] = std::max(pause, Clock::now() - last) / std::chrono::nanoseconds(1);
        }
        return done;
    }

    Result<void> dismiss_responder() { return send(std::as_bytes(std::span(kFinishRequest))); }

    [[nodiscard]] std::uint64_t sent() const { return returned_ + in_flight_.size(); }
    [[nodiscard]] std::uint64_t returned() const { return returned_; }

    void on_event(const Event& event) {
        if (event.topic().empty()) {  // a gap in a topic shows as a wrong answer
            watch_.on_event(event);
        }
    }

    void on_message(const Message& message) {
        if (!fault_.empty()) {
            return;
        }
        if (!description_) {
            description_ = message.text();
        } else if (in_flight_.empty()) {
            fault_ = fmt::format("after message {}, one came back that was not sent", returned_);
        } else if (const auto expected = in_flight_.front(); !std::ranges::equal(expected, message.bytes())) {
            fault_ = fmt::format(
                "message {} came back changed: {} bytes were sent, {} came back, and they differ at "
                "offset {}",
                returned_ + 1, expected.size(), message.bytes().size(),
                std::ranges::mismatch(expected, message.bytes()).in1 - expected.begin());
        } else {
            in_flight_.pop_front();
            ++returned_;
        }
    }

private:
    /// Its echo is expected from now on.
    std::span<const std::byte> next_message(std::size_t size) {
        return in_flight_.emplace_back(noise_.data() + random_() % kTrialMessageMax, size);
    }

    /// Sends a message, and waits until at most `in_flight` messages have not come back.
    Result<void> send_for_echo(std::size_t size, std::size_t in_flight) {
        const Result<void> accepted = send(next_message(size));
        return accepted ? poll_until([&] { return in_flight_.size() <= in_flight; }) : accepted;
    }

    Result<void> send(std::span<const std::byte> bytes) {
        Result<bool> accepted = false;
        const Result<void> waited = poll_until([&] {
            accepted = offer(session_.peer, bytes);
            return !accepted || *accepted;
        });
        return accepted ? waited : accepted.error();
    }

    Result<void> poll_until(const std::function<bool()>& is_done) {
        const auto end = Clock::now() + std::chrono::nanoseconds(options_.wait.ns());
        while (!is_done()) {
            if (Clock::now() > end) {
                return system_error(fmt::format(
                    "no answer from '{}' within {}: check that `bowline bench --trial --responder` runs there, and "
                    "that the network carries packets as large as the setting `mtu`",
                    session_.peer.name(), protocol::format_duration(options_.wait)));
            }
            session_.engine.poll(*this);
            if (!fault_.empty()) {
                return system_error(fault_);
            }
            if (Result<void> well = still_well(watch_, options_.wait, "before the end of the trial"); !well) {
                return well;
            }
        }
        return {};
    }

    Session& session_;
    const TrialNodeOptions& options_;
    PeerWatch watch_;
    std::minstd_rand random_;       // with its default seed, so that every trial sends the same messages
    std::vector<std::byte> noise_;  // each message is a part of it
    std::deque<std::span<const std::byte>> in_flight_;
    std::uint64_t returned_ = 0;
    std::optional<std::string> description_;
    std::string fault_;  // the first wrong answer
};

Result<void> run_initiator(Session& session, const TrialNodeOptions& options, Json& fields) {
    TrialInitiator initiator(session, options);
    const Result<Json> responder = initiator.fetch_description();
    if (!responder) {
        return responder.error();
    }
    fields["responder"] = *responder;
    if (options.role == "finish") {
        return initiator.dismiss_responder();
    }
    if (options.role != "check") {
        const bool is_sharing = options.role == "sharing";
        Json findings = Json::object();
        Result<void> checked = is_sharing               ? initiator.check_sharing(*responder, findings)
                               : options.role == "bond" ? initiator.check_switch_over(findings)
                                                        : initiator.check_multicast(findings);
        const bool has_result = is_sharing ? findings.value("kernel_answers", false) : !findings.empty();
        findings["verdict"] = checked            ? (has_result ? "passed" : "not_checked")
                              : stop_requested() ? "not_checked"
                                                 : "failed";
        fields[options.role == "bond" ? "switch_over" : options.role] = findings;
        return checked;
    }
    Result<void> checked = initiator.check_delivery();
    fields["delivery"]["verdict"] = checked ? "passed" : stop_requested() ? "not_checked" : "failed";
    fields["delivery"]["sent"] = initiator.sent();
    fields["delivery"]["returned"] = initiator.returned();
    return checked;
}

Result<void> run_trial_role(const TrialNodeOptions& options, Json& fields) {
    Result<Session> session = start_session(options.common);
    if (!session) {
        return session.error();
    }
    session->peer = session->engine.peers().at(0);
    const bool responds = options.role == "respond";
    Result<void> done = responds ? TrialResponder(*session, options).run() : run_initiator(*session, options, fields);
    if (responds || options.role == "check") {
        fields[responds ? "responder" : "initiator"] = engine_facts(session->engine);
    }
    session->engine.stop(IgnoringHandler(), std::chrono::nanoseconds(done ? options.wait.ns() : 0));
    return done;
}

Result<void> run_trial_node(const TrialNodeOptions& options) {
    Json fields = Json::object();
    const Result<void> done = run_trial_role(options, fields);
    if (!done) {
        fields["error"] = done.error().message;
    }
    fmt::print("{}\n", engine::json_line(fields));
    return done ? done : Error{done.error().kind, ""};  // the parent prints the message
}

void bind_trial_node(Command& command, TrialNodeOptions& options) {
    command.add_option("ROLE", options.role, "respond, check, sharing, multicast, bond or finish").required();
    command.add_option("--facts", options.facts_file, "respond: a JSON file that describes this machine");
    command.add_option("--log", options.log_file, "respond: the file that standard error goes to");
    command.add_option("--ready", options.ready_file, "bond: a file to create when the cable may be pulled");
    add_duration(command, "--time", options.time, "check: how long to send messages of mixed sizes");
    add_duration(command, "--wait", options.wait, "how long to wait for the peer and for an answer");
    bind_common(command, options.common);
}

}  // namespace

void add_trial_node(Command& root, Run& chosen) {
    add_command<TrialNodeOptions>(root, chosen, "trial-node", "internal: one step of `bowline bench --trial`",
                                  bind_trial_node, run_trial_node);
}

}  // namespace bowline::tools
