// What 0.5.0 added to the C++ API, used the way a program would. The programs of earlier releases have the rest.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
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
        heard += std::string(message.text()) + "@" + std::string(message.submitter()) +
                 std::to_string(message.submission_number()) + " ";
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
    Snapshot snapshot_at(std::uint64_t next) {
        std::optional<Snapshot> found;
        poll_until([&] { return (found = must(engine.load_snapshot("orders"))) && found->position.next == next; });
        return *found;
    }

    Engine engine;
    Node* partner = nullptr;
    std::string heard = {};
    std::vector<Event> events = {};
};

void configuration() {
    std::ofstream(directory + "/a.toml")
        << "name = 'a'\ndevice = 'udp'\naddress = '127.0.0.1'\njournal_write_delay = '2ms'\n";
    Config config = must(Config::load(directory + "/a.toml"));
    CHECK(config.validate() && config.journal_write_delay() == 2ms && config.journal_sync_delay() == 100ms);
    config.set_journal_write_delay(1ms);
    config.set_journal_sync_delay(5ms);
    CHECK(config.set("background_cpus", "0") && config.set("replica_priority", "low") &&
          config.set("replica_groups", "desk=a,b") && config.set("journal_retain_since_snapshot", "a") &&
          config.set("permission", "a publish=p subscribe=s submit=g replicate=r") &&
          config.set("permission", "b publish=q subscribe=t") &&
          config.set("ingest",
                     "x format=custom number=0:2:big count=2:1:big session=3:4 lines=233.1.1.1:5000 wait=1ms "
                     "capture=/x speed=2x wait_for=3 history=1MiB buffer=2MiB node=a"));
    CHECK(config.journal_write_delay_ns == 1'000'000 && config.journal_sync_delay_ns == 5'000'000 &&
          config.background_cpus == "0" && config.replica_priority == Config::ReplicaPriority::low);
    CHECK(config.replica_groups.at(0) == "desk=a,b" && config.journal_retain_since_snapshot.at(0) == "a");
    CHECK(config.permissions == std::vector<TopicPermission>{{"a", {"p"}, {"s"}, {"g"}, {"r"}}, {"b", {"q"}, {"t"}}});
    CHECK(config.ingests.at(0) == IngestConfig{"x",
                                               "custom",
                                               {"233.1.1.1:5000"},
                                               1'000'000,
                                               "0:2:big",
                                               "2:1:big",
                                               "3:4",
                                               "/x",
                                               2,
                                               3,
                                               1U << 20U,
                                               2U << 20U,
                                               "a"});
    CHECK(must(Config::parse("name = 'b'\nreplica_priority = 'low'", "text")).replica_priority ==
          config.replica_priority);
}

void names() {
    CHECK(to_string(ListedTopic::Role::leader) == "leader"sv &&
          to_string(SendStatus::no_cause) != to_string(SendStatus::journal_failed));
    std::string all;
    for (const Kind kind : {Kind::leader_down, Kind::leader_up, Kind::initial_values_complete, Kind::ingest_gap,
                            Kind::ingest_restarted, Kind::submissions_dropped}) {
        all += std::string(Event::name_of(kind)) + ",";
    }
    CHECK(all == "leader_down,leader_up,initial_values_complete,ingest_gap,ingest_restarted,submissions_dropped,");
}

void syncs_and_initial_values() {
    const Config config = config_of("a", "alone");
    Node node{must(Engine::start(config))};
    CHECK(node.engine.reload(config));
    node.engine.log(Config::LogLevel::error, "from the program");
    Publisher prices = must(node.engine.publish("prices", {.history_bytes = 65'536}));
    CHECK(prices.send_keyed(7, "99").accepted());
    prices.request_sync();
    node.poll_until([&] { return prices.status().synced == 1; });
    Subscription subscription =
        must(node.engine.subscribe("prices", {.keys = std::vector<std::uint64_t>{7}, .initial_values = true}));
    CHECK(subscription.report_initial_values() && node.event_of(Kind::initial_values_complete).first == 2);
    CHECK(node.hears("99@0 "));
    node.engine.stop(node, 0s);
}

Engine replica(const std::string& name) {
    Config config = config_of(name, "desk");
    config.replicas = {"orders=r1,r2", "reports=r1,r2"};
    config.replica_groups = {"desk=orders,reports"};
    config.journal_retain_since_snapshot = {"orders"};
    config.set_failover_after(4s);
    return must(Engine::start(config));
}

void order_flow() {
    Node r1{replica("r1")};
    Node r2{replica("r2"), &r1};
    r1.partner = &r2;
    Snapshot snapshot = r1.snapshot_at(1);
    CHECK(snapshot.state.empty() && r1.engine.subscribe("orders", {.positions = {snapshot.position}}));

    Publisher hasty = must(r1.engine.publish("orders", {.submit = true, .expire_after = 1ns}));
    r1.event_of(Kind::submitter_ready);
    CHECK(hasty.send("stale").number == 1 && hasty.withdraw(1, 1) && !hasty.withdraw(2, 2));
    CHECK(r1.event_of(Kind::submissions_dropped).last == 1 && !hasty.is_committed(1));
    Publisher orders = must(r2.engine.publish("orders", {.submit = true, .expire_after = 1min}));
    r2.event_of(Kind::submitter_ready);
    CHECK(orders.send("buy").accepted() && r1.hears("buy@r21 "));
    r2.poll_until([&] { return orders.is_committed(1); });
    const SubmitterStatus status = orders.submitter_status();
    CHECK(status.first == 1 && status.committed == 1 && status.leader && !status.is_first_uncertain);

    for (Node* const node : {&r1, &r2}) {
        Publisher reports = must(node->engine.publish("reports", {.submit = true, .service = "matcher"}));
        CHECK(reports.send("filled").status == SendStatus::no_cause);
        CHECK(reports.set_cause(1) && reports.send("filled").accepted());
        node->poll_until([&] { return reports.is_committed(1); });
    }
    snapshot.position.next = 2;
    CHECK(r1.engine.save_snapshot(snapshot.position, std::as_bytes(std::span("book"sv))));
    CHECK(r1.snapshot_at(2).state.size() == 4 && r2.snapshot_at(2).state.at(3) == std::byte{'k'});

    CHECK(request_topic_list(r1.engine, "reports"));
    r1.poll_until([&] { return is_topic_list_complete(r1.engine); });
    const std::vector<ListedNode> nodes = must(topic_list(r1.engine));
    const auto [low, high] = std::minmax(nodes.at(0).topics.at(0).role, nodes.at(1).topics.at(0).role);
    CHECK(low == ListedTopic::Role::replica && high == ListedTopic::Role::leader);
    r2.engine.stop(r2, 0s);
    r1.engine.stop(r1, 0s);

    JournalReader reader = must(JournalReader::open(directory + "/r1", "reports"));
    const JournalEntry entry = must(reader.next());
    CHECK(entry.text() == "filled" && entry.submitter() == "service matcher" && entry.submission_number() == 1'000'001);
    CHECK(must(reader.next()).kind == JournalEntry::Kind::end);
}

}  // namespace

int main() {
    CHECK(mkdtemp(directory.data()) != nullptr);
    configuration();
    names();
    syncs_and_initial_values();
    order_flow();

    const auto remove = [](const char* name, const struct stat*, int, FTW*) { return std::remove(name); };
    return nftw(directory.c_str(), remove, 8, FTW_DEPTH | FTW_PHYS);
}
