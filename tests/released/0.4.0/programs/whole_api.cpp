// What 0.4.0 added to the C++ API, used the way a program would. The programs of 0.2.0 and 0.3.0 have the rest.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <ftw.h>

#include "bowline/bowline.hpp"

#define CHECK(...) check(static_cast<bool>(__VA_ARGS__), #__VA_ARGS__, __LINE__)

namespace {

using namespace bowline;
using namespace std::chrono_literals;
using namespace std::string_view_literals;
using Kind = Event::Kind;
using WallTime = std::chrono::system_clock::time_point;

std::string directory = "/tmp/bowline-released.XXXXXX";

void check(bool holds, const char* what, int line) {
    if (!holds) {
        std::fprintf(stderr, "line %d: %s\n", line, what);
        std::_Exit(1);
    }
}

template <typename Value>
Value must(Result<Value> result) {
    check(static_cast<bool>(result), result ? "" : result.error().message.c_str(), 0);
    return std::move(*result);
}

bool is_recent(std::optional<WallTime> time) {
    return time && std::chrono::abs(std::chrono::system_clock::now() - *time) < 1h;
}

Config config_of(const std::string& name, const std::string& group) {
    Config config{.name = name, .device = "host:" + directory + "/" + group};
    CHECK(config.set("control_socket", "none") && config.set("log_level", "error") &&
          config.set("suspect_after", "1min"));
    config.journal = directory + "/" + name;
    config.journal_segment_bytes = 65'536;
    return config;
}

struct Node {
    void on_message(const Message& message) {
        heard +=
            std::to_string(message.number()) + (message.is_initial_value() ? "i:" : ":") + std::string(message.text());
        heard += message.submitter().empty()
                     ? " "
                     : "@" + std::string(message.submitter()) + std::to_string(message.submission_number()) + " ";
        sent = message.send_time();
        arrived = message.arrival_time();
    }
    void on_event(const Event& event) { events.push_back(event); }

    void poll_until(const std::function<bool()>& condition) {
        const auto deadline = std::chrono::steady_clock::now() + 60s;
        while (!condition()) {
            CHECK(std::chrono::steady_clock::now() < deadline && engine.wait_for(1ms).status != WaitStatus::failed);
            engine.poll(*this);
            if (partner != nullptr) {
                partner->engine.poll(*partner);
            }
        }
    }
    bool hears(std::string_view text) {
        poll_until([&] { return heard.size() >= text.size(); });
        return std::exchange(heard, "") == text;
    }
    /// Takes the oldest event of that kind.
    Event event_of(Kind kind) {
        const auto find = [&] { return std::ranges::find(events, kind, &Event::kind); };
        poll_until([&] { return find() != events.end(); });
        const Event event = *find();
        events.erase(find());
        return event;
    }

    Engine engine;
    Node* partner = nullptr;
    std::string heard = {};
    std::optional<WallTime> sent = {};
    std::optional<WallTime> arrived = {};
    std::vector<Event> events = {};
};

void settings() {
    Config config = must(Config::parse(
        "name='a'\ndevice='udp'\naddress='127.0.0.1'\nprefault='on'\nadvertise='10.0.0.5:9001'\nmetrics_topics=['m.>']"
        "\n"
        "arrival_times='on'\nreplicas=['t=a,b,c']\nreplicas_in_memory=['t']\nfailover_after='30ms'\nin_sync_min=3\n"
        "replica_keys_max=9\n[[permission]]\ntopics='t'\npublish=['a']\nsubscribe=['b','c*']\n",
        "text"));
    CHECK(config.prefault == Config::Prefault::on && config.arrival_times == Config::ArrivalTimes::on);
    CHECK(config.advertise == "10.0.0.5:9001" && config.metrics_topics.at(0) == "m.>");
    CHECK(config.replicas.at(0) == "t=a,b,c" && config.replicas_in_memory.at(0) == "t");
    CHECK(config.failover_after() == 30ms && config.in_sync_min == 3 && config.replica_keys_max == 9);
    CHECK(config.set("permission", "> publish=* subscribe=") && config.permissions.size() == 2);
    CHECK(config.permissions[0] == TopicPermission{.topics = "t", .publish = {"a"}, .subscribe = {"b", "c*"}});
    config.set_failover_after(1ns);
    CHECK(config.failover_after_ns == 1 && !config.validate());

    CHECK(check_topic_name("md.x") && !check_topic_name("md.*") && check_topic_pattern("md.*") &&
          !check_topic_pattern(""));
    CHECK(topic_matches("md.>", "md.x.y") && !topic_matches("md.*", "md.x.y"));
    CHECK(symbol_key("700") == 700 && symbol_key("a") == 0xAF63'DC4C'8601'EC8CU);
}

void permissions(Node& node, Config config) {
    CHECK(!node.engine.publish("secret"));
    Subscription refused = must(node.engine.subscribe("secret"));
    CHECK(node.event_of(Kind::subscription_denied).topic() == "secret" && refused.cancel());
    config.permissions.erase(config.permissions.begin());
    CHECK(!must(node.engine.reload(config)).at(0).needs_restart && node.engine.publish("secret"));
}

/// Leaves six messages in the journal.
void keys_and_closing(Node& node) {
    Publisher topic = must(node.engine.publish("md.x", {.keys_max = 100'000, .timestamps = true}));
    CHECK(topic.send_keyed(1, "a") && topic.send_keyed(2, "b"));
    Subscription subscription =
        must(node.engine.subscribe("md.x", {.keys = std::vector<std::uint64_t>{1}, .initial_values = true}));
    CHECK(node.hears("1i:a ") && is_recent(node.sent));
    CHECK(topic.send_keyed(2, "c") && topic.send_keyed(1, "d") && node.hears("4:d ") && is_recent(node.arrived));
    CHECK(subscription.status().keys == 1 && subscription.status().filtered == 1 &&
          subscription.status().conflated == 0);
    CHECK(must(subscription.add_keys({2})) == 1 && node.hears("3i:c ") && subscription.remove_keys({1}));
    const Event added = node.event_of(Kind::topic_keys_added);
    CHECK(added.first == 5 && added.last == 1 && added.topic() == "md.x");

    node.poll_until([&] { return topic.status().synced == 4 && topic.subscribers().at(0).handled == 4; });
    CHECK(request_topic_list(node.engine, "md.*"));
    node.poll_until([&] { return is_topic_list_complete(node.engine); });
    const ListedNode self = must(topic_list(node.engine)).at(0);
    CHECK(self.name == "a" && to_string(self.state) == "answered"sv && self.topics.size() == 1);
    const ListedTopic& listed = self.topics[0];
    CHECK(listed.name == "md.x" && listed.epoch == topic.epoch() && listed.oldest == 1 && listed.sent == 4);
    CHECK(listed.age > 0s && to_string(listed.journal) == "writing"sv && listed.synced == 4 &&
          listed.journal_bytes > 0);
    const ListedSubscriber& reader = listed.subscribers.at(0);
    CHECK(reader.name == "a" && reader.handled == 4 && reader.lag == 0 && reader.up);
    CHECK(!reader.holds && !reader.blocks && !reader.replays);

    Sender sender = must(topic.open_sender());
    std::thread([&] {
        const auto bytes = std::as_bytes(std::span("ef", 2));
        CHECK(sender.send_keyed(1, bytes.first(1)) && sender.send_keyed_within(2, bytes.last(1), 60s));
    }).join();
    CHECK(topic.close() && topic.send("late").status == SendStatus::closed && node.hears("6:f "));
    CHECK(node.event_of(Kind::topic_ended).last == 6 && node.event_of(Kind::topic_closed).last == 6);
    CHECK(subscription.cancel());

    topic = must(node.engine.publish("md.x", {.timestamps = true, .restore_latest = true}));
    subscription = must(node.engine.subscribe("md.x", {.keys = std::vector<std::uint64_t>{1}, .initial_values = true}));
    CHECK(node.hears("5i:e ") && subscription.cancel());
}

void conflation(Node& node) {
    constexpr std::uint64_t kMessages = 100;
    node.events.clear();
    Publisher topic = must(node.engine.publish("prices"));
    Subscription subscription = must(node.engine.subscribe("prices", {.conflate_after = 1ms}));
    while (node.event_of(Kind::topic_started).topic() != "prices") {
    }
    for (std::uint64_t number = 1; number <= kMessages; ++number) {
        CHECK(topic.send_keyed(1, "p"));
    }
    std::uint64_t count = 0;
    for (std::uint64_t last = 0; last != kMessages; std::this_thread::sleep_for(5ms)) {  // a slow application
        node.engine.poll([&](const Message& message) { last = message.number(), ++count; }, 1);
    }
    CHECK(count < kMessages && subscription.status().conflated == kMessages - count && subscription.cancel());
}

/// Records a message of `md.y`, which is sent after those of `md.x`.
void recording(Node& node) {
    JournalRecorder recorder = must(JournalRecorder::open(
        directory + "/recording",
        {.segment_bytes = 65'536,
         .retain_bytes = 0,
         .retain_age = 1h,
         .when_full = Config::WhenFull::gap,
         .filter = [](std::string_view topic) { return topic == "md.y"; },
         .on_warning = [](const RecorderWarning& warning) { CHECK(warning.kind == RecorderWarning::Kind::other); }}));
    Publisher topic = must(node.engine.publish("md.y", {.timestamps = true}));
    Subscription subscription =
        must(node.engine.subscribe("md.*", {.from = From::first, .positions = must(recorder.positions())}));
    CHECK(recorder.attach(subscription) && topic.send("g") && recorder.has_room());
    const auto deadline = std::chrono::steady_clock::now() + 60s;
    while (topic.subscribers().empty() || topic.subscribers()[0].handled != 1 || !recorder.has_stored_all()) {
        CHECK(std::chrono::steady_clock::now() < deadline);
        node.engine.wait_for(std::min<std::chrono::nanoseconds>(recorder.time_until_write(), 1ms));
        node.engine.poll(recorder);
        CHECK(recorder.write() && recorder.mark_stored());
    }
    const std::vector<TopicPosition> positions = must(recorder.positions());
    CHECK(positions.size() == 1 && positions[0].topic == "md.y" && positions[0].next == 2 && recorder.close());
    CHECK(subscription.hold_until_stored() && subscription.mark_stored(positions) && subscription.cancel());
}

void readers() {
    MergedJournalReader merged =
        must(MergedJournalReader::open(directory + "/a", "md.*", {.keys = std::vector<std::uint64_t>{2}}));
    CHECK(merged.logs().size() == 2 && merged.logs()[1].topic == "md.y");
    const JournalEntry entry = must(merged.next());
    CHECK(entry.number == 2 && entry.text() == "b" && entry.log_index == 0 && is_recent(entry.send_time));
    JournalBatch batch = must(merged.next_batch());
    CHECK(batch.entry.kind == JournalEntry::Kind::message && batch.size() == 3 && batch.payloads.size() == 3);
    CHECK(batch.numbers[0] == 3 && batch.keys[1] == 2 && batch.log_indices[2] == 1 &&
          batch.payload(2)[0] == std::byte{'g'});
    CHECK(batch.flags[0] == (JournalBatch::kHasKey | JournalBatch::kHasSendTime) &&
          batch.times_ns[0] <= batch.times_ns[2]);
    CHECK(merged.seek(std::chrono::system_clock::now() + 1h) && must(merged.next()).kind == JournalEntry::Kind::end);

    const std::vector<JournalLog> logs = must(list_journal(directory + "/recording"));
    merged = must(MergedJournalReader::open(logs));
    CHECK(merged.seek(1) && must(merged.next()).text() == "g");
    JournalReader reader = must(JournalReader::open(logs.at(0)));
    batch = must(reader.next_batch(8, 1ms));
    CHECK(batch.size() == 1 && batch.flags[0] == JournalBatch::kHasSendTime && batch.offsets[1] == 1);
    CHECK(reader.seek(1));
    const JournalEntry recorded = must(reader.next());
    CHECK(is_recent(must(JournalTimeline::open(logs[0])).time_of(recorded)));
    CHECK(is_recent(must(JournalTimeline::for_merged_logs()).time_of(recorded)));
}

void replicated_topic() {
    const auto replica = [](const std::string& name) {
        Config config = config_of(name, "replicas");
        config.replicas = {"orders=r1,r2"};
        config.set_failover_after(1min);
        return must(Engine::start(config));
    };
    Node leader{replica("r1")};
    Node standby{replica("r2"), &leader};
    CHECK(standby.engine.subscribe("orders", {.from = From::first}));
    Publisher orders = must(standby.engine.publish("orders", {.submit = true}));
    CHECK(orders.send("early").status == SendStatus::back_pressured);
    const Event ready = standby.event_of(Kind::submitter_ready);
    CHECK(ready.first == 1 && ready.certainty != Certainty::uncertain && ready.topic() == "orders");
    CHECK(orders.send("buy").number == 1 && standby.hears("1:buy@r21 ") && is_recent(standby.sent));
    standby.poll_until([&] { return orders.submitter_status().committed == 1; });
    CHECK(orders.submitter_status().first == 1 && orders.submitter_status().leader.name() == "r1");
    leader.partner = &standby;
    CHECK(leader.event_of(Kind::leadership_gained).first == 1);
    CHECK(orders.close() && standby.event_of(Kind::topic_closed).last == 1);
    standby.engine.stop(standby, 0s);
    leader.engine.stop(leader, 0s);
    CHECK(to_string(Kind::leadership_lost) == "LeadershipLost"sv);
    CHECK(to_string(Kind::submissions_uncertain) == "SubmissionsUncertain"sv);
}

}  // namespace

int main() {
    CHECK(mkdtemp(directory.data()));
    settings();

    Config config = config_of("a", "group");
    config.arrival_times = Config::ArrivalTimes::on;
    config.permissions = {{.topics = "secret"}, {.topics = ">", .publish = {"*"}, .subscribe = {"*"}}};
    bool has_logged = false;
    config.on_log = [&](auto, std::string_view text) { has_logged = has_logged || text.ends_with("from the program"); };
    Node node{must(Engine::start_with(config, {.require_operator_sockets = true, .on_stop_request = [] {}}))};
    const Health health = must(node.engine.health());
    CHECK(health.device_error.empty() && health.unseen_peers.empty() && !health.has_seen_peer);
    CHECK(!health.is_etcd_connected && health.etcd_endpoint.empty() && health.etcd_error.empty() &&
          !node.engine.nic_clock());
    node.engine.log(Config::LogLevel::error, "from the program");
    permissions(node, config);
    keys_and_closing(node);
    conflation(node);
    recording(node);
    node.engine.stop(node, 0s);
    CHECK(has_logged);
    dump_recent_events();
    readers();
    replicated_topic();

    const auto remove = [](const char* name, const struct stat*, int, FTW*) { return std::remove(name); };
    return nftw(directory.c_str(), remove, 8, FTW_DEPTH | FTW_PHYS);
}
