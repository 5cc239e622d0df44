// Every type, function, field and enumerator of the C++ interface, used the way a program would. Needs no network: the
// node talks with itself.

#include <bowline/bowline.hpp>
#include <bowline/peer_group.hpp>
#include <bowline/request.hpp>
#include <bowline/sender.hpp>

#include <poll.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;

void expect(bool condition, const char* what) {
    if (!condition) {
        std::fprintf(stderr, "not so: %s\n", what);
        std::exit(1);
    }
}

struct Handler {
    std::vector<std::string> texts;
    std::vector<bowline::HeldMessage> held;
    std::uint64_t reported = 0;

    void on_message(const bowline::Message& message) {
        expect(message.number() == texts.size() + 1, "messages are numbered from 1 on");
        expect(message.peer().name() == "self", "a message names its sender");
        expect(message.bytes().size() == message.text().size(), "bytes and text are the same");
        texts.emplace_back(message.text());
        if (std::optional<bowline::HeldMessage> kept = message.hold()) {
            held.push_back(std::move(*kept));
        }
    }
    void on_event(const bowline::Event& event) {
        switch (event.kind) {
            case bowline::Event::Kind::peer_up:
            case bowline::Event::Kind::peer_down:
            case bowline::Event::Kind::gap:
            case bowline::Event::Kind::view_changed:
                break;
            case bowline::Event::Kind::undelivered:
                expect(event.certainty == bowline::Certainty::undelivered || event.certainty == bowline::Certainty::uncertain,
                       "a report is certain or not");
                reported += event.last - event.first + 1;
                break;
            default:
                break;
        }
        std::printf("%s %s %s %s\n", bowline::to_string(event.kind), std::string(event.peer.name()).c_str(),
                    bowline::to_string(event.down), bowline::to_string(event.certainty));
    }
};

bowline::Config every_field() {
    bowline::Config config;
    config.name = "self";
    config.device = "null";
    config.address = "10.0.0.1/24";
    config.gateway = "10.0.0.254";
    config.port = 7727;
    config.mtu = 1500;
    config.vlan = 0;
    config.peers = {bowline::PeerConfig{"other", "10.0.0.2", "02:00:00:00:00:02"}};
    config.peers_max = 8;
    config.mode = bowline::Config::Mode::inline_;
    config.workers = 1;
    config.cpu = -1;
    config.cpus = "";
    config.idle_sleep_ns = 0;
    config.integrity = bowline::Config::Integrity::auto_;
    config.hugepages = bowline::Config::Hugepages::auto_;
    config.memory_mb = 0;
    config.packet_pool = 0;
    config.log_level = "error";
    config.log_format = bowline::Config::LogFormat::plain;
    config.stall_after_ns = 1'000'000;
    config.telemetry = bowline::Config::Telemetry::off;
    config.metrics = "none";
    config.control_socket = "none";
    config.window = 64;
    config.send_queue = 64;
    config.active_peers = 2;
    config.message_max = 1U << 20U;
    config.held_max = 16;
    config.ack_every = 16;
    config.ack_delay_ns = 25'000;
    config.rto_min_ns = 500'000;
    config.rto_max_ns = 1'000'000'000;
    config.give_up_ns = 60'000'000'000;
    config.heartbeat_ns = 200'000'000;
    config.suspect_after_ns = 1'000'000'000;
    config.views = bowline::Config::Views::external;
    config.exclusion = bowline::Config::Exclusion::retain;
    config.retain_time_ns = 10'000'000'000;
    config.on_uncertain = bowline::Config::OnUncertain::report;
    config.conn_expiry_ns = 0;
    config.congestion = bowline::Config::Congestion::fixed;
    config.swift_base_target_ns = 50'000;
    config.swift_fs_range_ns = 250'000;
    config.swift_fs_min_cwnd_milli = 100;
    config.swift_fs_max_cwnd_milli = 100'000;
    config.swift_ai_milli = 1000;
    config.swift_beta_milli = 800;
    config.swift_max_mdf_milli = 500;
    config.swift_min_cwnd_milli = 10;
    config.etcd = {};
    config.cluster = "";
    config.etcd_user = "";
    config.etcd_password_file = "";
    config.etcd_ca_file = "";
    config.etcd_cert_file = "";
    config.etcd_key_file = "";
    config.etcd_lease_ns = 60'000'000'000;
    config.etcd_timeout_ns = 2'000'000'000;
    config.etcd_publish_mac = bowline::Config::PublishMac::off;
    config.host = "";
    config.rx_interrupts = bowline::Config::RxInterrupts::off;
    config.on_log = {};
    config.rx_timestamps = bowline::Config::RxTimestamps::auto_;
    config.tx_checksum_offload = bowline::Config::TxChecksumOffload::on;
    config.security = bowline::Config::Security::auto_;
    config.key = "";
    config.public_keys = {};
    config.public_keys_file = "";
    config.rekey_after_ns = 600'000'000'000;
    config.key_log = "";
    config.core_dumps = bowline::Config::CoreDumps::auto_;
    return config;
}

void configurations() {
    const bowline::Result<bowline::Config> read = bowline::Config::parse("name = 'a'\n", "text");
    expect(read.has_value() && read->name == "a", "a text is read");
    const bowline::Result<bowline::Config> missing = bowline::Config::load("/nonexistent.toml");
    expect(!missing && missing.error().kind == bowline::Error::Kind::configuration && !missing.error().message.empty(),
           "a file that is missing is an error of the configuration");
    bowline::Config config = every_field();
    const bowline::Result<void> set = config.set("ack_delay", "10us");
    expect(set.has_value() && config.ack_delay_ns == 10'000, "a key is set from text");
    expect(config.validate().has_value(), "the configuration is valid");
}

/// The fields that came after 0.1.0 travel both ways, and what lies behind a Config is left alone.
void later_fields() {
    struct {
        bowline::Config config = every_field();
        std::array<unsigned char, 256> behind{};
    } guarded;
    guarded.behind.fill(0xA5);
    const auto before = guarded.behind;
    bowline::Config& config = guarded.config;
    config.on_log = [](bowline::Config::LogLevel, std::string_view) {};
    const std::string digits(64, '5');
    const std::vector<std::pair<std::string, std::string>> settings = {
        {"views", "etcd"}, {"etcd", "https://127.0.0.1:1,https://127.0.0.1:2"}, {"cluster", "desk"}, {"etcd_user", "user"},
        {"etcd_password_file", "password"}, {"etcd_ca_file", "ca.pem"}, {"etcd_cert_file", "a.pem"},
        {"etcd_key_file", "a.pem.key"}, {"etcd_lease", "7s"}, {"etcd_timeout", "3s"}, {"etcd_publish_mac", "on"},
        {"host", "group"}, {"rx_interrupts", "on"}, {"rx_timestamps", "off"}, {"tx_checksum_offload", "off"},
        {"security", "authenticated"}, {"key", "a.key"}, {"public_key", "other=" + digits}, {"public_keys_file", "all.keys"},
        {"rekey_after", "1min"}, {"key_log", "keys.log"}, {"core_dumps", "on"}};
    for (const auto& [key, value] : settings) {
        expect(config.set(key, value).has_value(), key.c_str());
    }
    using C = bowline::Config;
    expect(config.views == C::Views::etcd && config.etcd.size() == 2 && config.cluster == "desk" &&
               config.etcd_user == "user" && config.etcd_password_file == "password" && config.etcd_ca_file == "ca.pem" &&
               config.etcd_cert_file == "a.pem" && config.etcd_key_file == "a.pem.key" && config.etcd_lease() == 7s &&
               config.etcd_timeout() == 3s && config.etcd_publish_mac == C::PublishMac::on,
           "the keys for etcd reach their fields");
    expect(config.host == "group" && config.rx_interrupts == C::RxInterrupts::on &&
               config.rx_timestamps == C::RxTimestamps::off && config.tx_checksum_offload == C::TxChecksumOffload::off,
           "the keys for devices reach their fields");
    expect(config.security == C::Security::authenticated && config.key == "a.key" &&
               config.public_keys.at("other") == digits && config.public_keys_file == "all.keys" &&
               config.rekey_after() == 1min && config.key_log == "keys.log" && config.core_dumps == C::CoreDumps::on,
           "the keys for security reach their fields");
    expect(config.on_log != nullptr && config.window == 64, "setting a key leaves the others");
    expect(guarded.behind == before, "the library writes nothing behind a configuration");

    const bowline::Result<C> read = C::parse("security = 'sealed'\nkey = 'b.key'\ncore_dumps = 'on'\n", "text");
    expect(read && read->security == C::Security::sealed && read->key == "b.key" && read->core_dumps == C::CoreDumps::on,
           "a text reaches the last field");
    config = every_field();
    config.security = C::Security::sealed;
    const bowline::Result<void> valid = config.validate();
    expect(!valid && valid.error().kind == bowline::Error::Kind::configuration, "security needs a key");
}

void durations() {
    bowline::Config config;
    config.set_idle_sleep(1us);
    config.set_stall_after(2us);
    config.set_ack_delay(3us);
    config.set_rto_min(4us);
    config.set_rto_max(5us);
    config.set_give_up(6us);
    config.set_heartbeat(7us);
    config.set_suspect_after(8us);
    config.set_retain_time(9us);
    config.set_conn_expiry(10us);
    config.set_swift_base_target(11us);
    config.set_swift_fs_range(12us);
    config.set_etcd_lease(13us);
    config.set_etcd_timeout(14us);
    config.set_rekey_after(15us);
    std::chrono::nanoseconds expected = 0us;
    for (const std::chrono::nanoseconds value :
         {config.idle_sleep(), config.stall_after(), config.ack_delay(), config.rto_min(), config.rto_max(), config.give_up(),
          config.heartbeat(), config.suspect_after(), config.retain_time(), config.conn_expiry(), config.swift_base_target(),
          config.swift_fs_range(), config.etcd_lease(), config.etcd_timeout(), config.rekey_after()}) {
        expect(value == (expected += 1us), "each duration has its own field");
    }
}

void inline_mode() {
    bowline::Result<bowline::Engine> started = bowline::Engine::start(every_field());
    if (!started) {
        std::fprintf(stderr, "%s\n", started.error().message.c_str());
        std::exit(1);
    }
    bowline::Engine engine = std::move(*started);
    expect(engine.peers().size() == 1, "one peer is configured");
    bowline::Peer self = *engine.peer("self");
    expect(self == self && self != bowline::Peer(), "handles are compared");

    bowline::SendStatus why = bowline::SendStatus::accepted;
    std::optional<bowline::Claim> claim = self.try_claim(5, &why);
    expect(claim.has_value() && self.claim_max() >= 5, "room for a message");
    std::memcpy(claim->bytes().data(), "first", 5);
    const bowline::SendResult committed = claim->commit();
    expect(committed && committed.accepted() && committed.number == 1, "a claimed message is sent");
    claim.reset();
    const std::array<std::byte, 2> bytes{std::byte{'o'}, std::byte{'k'}};
    expect(self.send(bytes).status == bowline::SendStatus::accepted, "bytes are sent");
    expect(self.send("third").number == 3, "text is sent");
    for (const bowline::SendStatus status :
         {bowline::SendStatus::back_pressured, bowline::SendStatus::excluded, bowline::SendStatus::closed,
          bowline::SendStatus::too_large, bowline::SendStatus::wrong_thread, bowline::SendStatus::wrong_process}) {
        expect(std::strlen(bowline::to_string(status)) > 0, "a status has a text");
    }

    Handler handler;
    while (handler.texts.size() < 3) {
        engine.poll(handler, 16);
    }
    expect(handler.texts == std::vector<std::string>{"first", "ok", "third"}, "messages arrive once and in order");
    expect(handler.held.size() == 3 && handler.held[0].bytes().size() == 5 && handler.held[0].number() == 1 &&
               handler.held[0].peer() == self,
           "a held message keeps its bytes");
    handler.held.clear();
    const bowline::PeerStatus status = self.status();
    expect(status.sent == 3 && status.delivered == 3, "the status counts messages");
    std::printf("%d %lu %lu %lu %lu %lu %lu %ld\n", status.up, status.acknowledged, status.queued_packets,
                status.in_flight_packets, status.packets_sent, status.retransmits, status.acks_received, status.srtt_ns);

    const std::array<std::string_view, 1> names{"other"};
    expect(!engine.open_group(names), "groups are for dedicated mode");
    expect(engine.install_view(names).has_value(), "a view is installed");
    bowline::Peer other = *engine.peer("other");
    static_cast<void>(other.close());
    static_cast<void>(other.rotate());
    static_cast<void>(other.forget());
    const bowline::View view = engine.view();
    expect(view.self == "self", "a view has this node");
    for (const bowline::ViewMember& member : view.members) {
        std::printf("%s %s %lu %d in view %lu\n", member.name.c_str(), member.address.c_str(), member.incarnation,
                    member.up, view.id);
    }
    bowline::Config wanted = every_field();
    wanted.log_level = "warning";
    const bowline::Result<std::vector<bowline::ConfigChange>> changes = engine.reload(wanted);
    expect(changes.has_value() && changes->size() == 1 && !changes->front().needs_restart &&
               !changes->front().what.empty(),
           "a configuration is read again");
    expect(!engine.describe().empty(), "the device is described");
    for (const bowline::Counter& counter : engine.counters()) {
        expect(!counter.name.empty(), "a counter has a name");
        static_cast<void>(counter.value);
    }
    engine.stop(handler, std::chrono::milliseconds(100));
}

void dedicated_mode() {
    bowline::Config config = every_field();
    config.mode = bowline::Config::Mode::dedicated;
    config.idle_sleep_ns = 50'000;
    config.views = bowline::Config::Views::static_;
    bowline::Result<bowline::Engine> engine = bowline::Engine::start(config);
    expect(engine.has_value(), "an engine starts after the first has stopped");
    const std::array<std::string_view, 1> names{"other"};
    Handler handler;
    {
        bowline::Result<bowline::PeerGroup> group = engine->open_group(names);
        expect(group.has_value() && group->peers().size() == 1, "a group is opened");
        static_cast<void>(group->poll(handler, 16));
        expect(!group->is_over(), "the engine runs");
    }
    engine->stop(handler, std::chrono::milliseconds(1));
}

/// Polls only when wait() says so.
template <typename Source, typename OnItem, typename Done>
void run_until(Source& source, OnItem&& handler, Done&& done, const char* what) {
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (!done()) {
        expect(source.wait(10ms).has_value() && std::chrono::steady_clock::now() < deadline, what);
        source.poll(handler);
    }
}

bowline::Engine start_in(bowline::Config::Mode mode, std::function<void(bowline::Config&)> change = {}) {
    bowline::Config config = every_field();
    config.mode = mode;
    config.set_idle_sleep(50us);
    config.views = bowline::Config::Views::static_;
    if (change) {
        change(config);
    }
    bowline::Result<bowline::Engine> engine = bowline::Engine::start(config);
    expect(engine.has_value(), engine ? "" : engine.error().message.c_str());
    return *std::move(engine);
}

void pieces_and_fragments(bowline::Engine& engine) {
    bowline::Peer self = *engine.peer("self");
    const std::array<std::byte, 1> byte{std::byte{'b'}};
    const std::uint64_t number = self.send_pieces({"a", byte, bowline::Piece("cd", 1)}).number;
    const std::array<bowline::Piece, 2> pieces{std::string_view("d"), std::string_view("e")};
    expect(self.send_pieces(pieces).number == number + 1, "pieces are one message");
    const bowline::Result<int> descriptor = engine.descriptor();
    expect(descriptor.has_value(), "an engine has a descriptor");
    std::string heard;
    while (heard.size() < 7) {
        pollfd polled{*descriptor, POLLIN, 0};
        expect(::poll(&polled, 1, 60'000) == 1, "the descriptor is readable while there is work");
        engine.poll(
            [&](const bowline::Message& message) {
                expect(message.is_first() && message.remaining() == 0, "a whole message is its only fragment");
                heard += std::string(message.text()) + ' ';
            },
            [](const bowline::Event& event) { expect(std::strlen(event.name()) > 0, "an event has a name"); });
    }
    expect(heard == "abc de ", "pieces are joined");

    expect(self.deliver_fragments().has_value(), "fragments are asked for");
    const std::string sent(10'000, 'x');
    expect(self.send(sent).accepted(), "a long message is sent");
    heard.clear();
    const auto join = [&](const bowline::Message& message) {
        expect(message.is_first() == heard.empty(), "only the first fragment says so");
        heard += message.text();
        expect(heard.size() + message.remaining() == sent.size(), "a fragment says what follows");
    };
    run_until(engine, join, [&] { return heard == sent; }, "the fragments arrive");
    expect(self.deliver_fragments(false).has_value(), "whole messages are asked for");
}

void requests_and_replies(bowline::Engine& engine) {
    using Outcome = bowline::Reply::Outcome;
    struct Both {
        bowline::Requests requests{3};
        int served = 0;
        void on_message(const bowline::Message& message) {
            if (const std::optional<bowline::Request> request = bowline::Request::from(message)) {
                ++served;
                expect(request->id != 0 && request->peer == message.peer(), "a request names its sender");
                expect(request->bytes.size() != 4 || request->reply("pong").accepted(), "a reply is sent");
            } else {
                expect(requests.on_message(message), "a reply is recognised");
            }
        }
        void on_event(const bowline::Event& event) { requests.on_event(event); }
    } both;
    bowline::Peer self = *engine.peer("self");
    std::vector<Outcome> outcomes;
    const auto note = [&](const bowline::Reply& reply) {
        expect(reply.id != 0 && reply.bytes.size() == (reply ? 4 : 0), "only an answer has bytes");
        outcomes.push_back(reply.outcome);
    };
    expect(both.requests.time_left().count() < 0, "no request has no deadline");
    expect(both.requests.send(self, "ping", -1ns, note).accepted(), "a request is sent");
    const bowline::SendResult ignored = both.requests.send(self, "ignored", 1h, note);
    expect(both.requests.send(self, "late", 0ns, {}).accepted() && both.requests.open() == 3, "requests are counted");
    expect(both.requests.send(self, "", 1h, note).status == bowline::SendStatus::back_pressured, "requests are bounded");
    run_until(engine, both, [&] { return both.requests.open() == 1; }, "the requests are answered");
    expect(both.requests.time_left() > 1min, "the next deadline is known");
    expect(both.requests.cancel(ignored.number) && !both.requests.cancel(ignored.number), "a request is cancelled once");
    expect(both.requests.send(self, "ignored", 1ms, note).accepted(), "another request is sent");
    run_until(engine, both, [&] { return both.served == 4; }, "the request is read");
    run_until(engine, both, [&] { return both.requests.expire(), both.requests.open() == 0; }, "the request expires");
    expect(outcomes == std::vector{Outcome::answered, Outcome::cancelled, Outcome::timed_out}, "each request ends once");

    // `other` never answers.
    expect(both.requests.send(*engine.peer("other"), "ping", -1ns, note).accepted(), "a request waits for its peer");
    engine.stop(both, 1ms);
    expect(outcomes.size() == 4 && (outcomes.back() == Outcome::undelivered || outcomes.back() == Outcome::peer_down),
           "a stop ends the open requests");
}

void senders(bowline::Config::Mode mode) {
    bowline::Engine engine = start_in(mode);
    expect(!engine.open_sender(*engine.peer("self"), 5), "a queue's size is a power of two");
    bowline::Sender sender = *engine.open_sender(*engine.peer("self"));
    bowline::Sender unheard = *engine.open_sender(*engine.peer("self"), 4096);
    unheard = *engine.open_sender(*engine.peer("other"), 4096);
    std::thread thread([&] {
        for (std::uint64_t number = 1; number <= 100; ++number) {
            expect(sender.send(std::to_string(number)).number == number, "a sender has its own numbers");
        }
        expect(unheard.send("lost").accepted(), "a sender queues for an absent peer");
        expect(unheard.send(std::string(2048, 'x')).status == bowline::SendStatus::too_large, "a message fills a quarter");
    });
    int heard = 0;
    const auto count = [&](const bowline::Message& message) {
        expect(message.text() == std::to_string(++heard), "a sender's messages keep their order");
    };
    run_until(engine, count, [&] { return heard == 100; }, "a sender's messages arrive");
    thread.join();
    engine.stop(count, 1ms);
    const std::optional<bowline::Sender::Report> report = unheard.take_report();
    expect(report && report->first == 1 && report->last == 1 && report->certainty == bowline::Certainty::undelivered,
           "a sender learns what was given up");
    expect(!sender.take_report() && sender.send("").status == bowline::SendStatus::closed, "a sender outlives the engine");
}

void a_group_on_its_thread() {
    bowline::Engine engine = start_in(bowline::Config::Mode::dedicated);
    const std::array<std::string_view, 1> names{"other"};
    bowline::PeerGroup group = *engine.open_group(names);
    std::atomic<bool> has_sent = false;
    std::uint64_t reported = 0;
    std::thread thread([&, mine = std::move(group)]() mutable {
        expect(mine.descriptor().has_value() && mine.wait(0ns).has_value(), "a group can be waited for");
        expect(mine.peers().front().send("lost").number == 1, "a group's thread sends");
        has_sent = true;
        has_sent.notify_one();
        while (!mine.is_over()) {
            static_cast<void>(mine.wait(10ms));
            mine.poll([](const bowline::Message&) {}, [&](const bowline::Event& event) {
                reported += event.kind == bowline::Event::Kind::undelivered ? event.last - event.first + 1 : 0;
            });
        }
    });
    has_sent.wait(false);
    expect(engine.peer("other")->send("").status == bowline::SendStatus::wrong_thread, "the owner has given the peer away");
    engine.stop([](const bowline::Message&) {}, 1ms);
    thread.join();
    expect(reported == 1, "a group gets its reports");
}

void embedded(bowline::Config::Mode mode) {
    std::atomic<int> lines = 0;
    bowline::Engine engine = start_in(mode, [&](bowline::Config& config) {
        config.log_level = "debug";
        config.on_log = [&](bowline::Config::LogLevel, std::string_view line) { lines += line.empty() ? 0 : 1; };
    });
    expect(lines > 0, "the program gets the log");
    expect(!engine.stop_requested(), "nobody has asked for a stop");
    const bowline::Result<std::vector<bowline::MemberStatus>> members = engine.members();
    expect(members && members->size() == 1, "the members are listed");
    const bowline::MemberStatus& other = members->front();
    expect(other.name == "other" && other.address == "10.0.0.2" && other.source == "config" && other.refusal.empty() &&
               other.incarnation == 0 && other.since_ns >= 0 && other.listed && !other.answers,
           "a member is described");
    pieces_and_fragments(engine);

    // A longer PeerStatus, written where this one is expected, would damage what follows.
    struct {
        bowline::PeerStatus status;
        std::array<std::uint64_t, 4> behind{1, 2, 3, 4};
    } guarded{engine.peer("self")->status()};
    expect(guarded.status.sent == 3 && guarded.status.delivered == 3, "the status counts messages");
    expect(guarded.behind == std::array<std::uint64_t, 4>{1, 2, 3, 4}, "the library writes nothing behind a status");
    requests_and_replies(engine);
    engine = start_in(mode);
    expect(engine.peer("self")->send("").number == 1, "an engine is assigned");
}

void names() {
    using Event = bowline::Event;
    expect(std::string_view(Event::name_of(Event::Kind::peer_up)) == "peer_up" &&
               std::string_view(Event::name_of(Event::Down::gave_up)) == "gave_up" &&
               std::string_view(bowline::to_string(Event::Kind::peer_up)) == "PeerUp",
           "events have both spellings");
    for (const Event::Down down :
         {Event::Down::none, Event::Down::stopped, Event::Down::silent, Event::Down::restarted, Event::Down::excluded}) {
        expect(std::strlen(Event::name_of(down)) > 0, "a reason has a name");
    }
}

}  // namespace

int main() {
    configurations();
    later_fields();
    durations();
    names();
    inline_mode();
    dedicated_mode();
    for (const bowline::Config::Mode mode : {bowline::Config::Mode::inline_, bowline::Config::Mode::dedicated}) {
        embedded(mode);
        senders(mode);
    }
    a_group_on_its_thread();
    std::puts("the whole interface works");
}
