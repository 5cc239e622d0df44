// What 0.6.0 added to the C++ API, used the way a program would. The programs of earlier releases have the rest.
// Nothing here depends on the seed, or on when a packet leaves.
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <ftw.h>

#include "bowline/bowline.hpp"
#include "bowline/testing.hpp"

#define CHECK(...) check(static_cast<bool>(__VA_ARGS__), #__VA_ARGS__, __LINE__)

namespace {

using namespace bowline;
using namespace std::chrono_literals;
using namespace std::string_view_literals;
using Kind = Event::Kind;
using testing::World;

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

std::span<const std::byte> bytes_of(std::string_view text) { return std::as_bytes(std::span(text)); }

struct Reader {
    void on_message(const Message& message) {
        heard += message.text();
        heard += message.retires_key() ? "! " : " ";
    }
    void on_event(const Event& event) { heard += event.kind == Kind::ingest_gap ? "gap " : ""; }

    std::string heard = {};
};

Reader reader_of_orders(Engine& engine) {
    CHECK(engine.subscribe("orders", {.from = From::first}));
    return {};
}

bool hears(World& world, const testing::Node<Reader>& node, std::string_view text) {
    return world.run_until([&] { return node->heard == text; }, 1min);
}

void configuration_and_names() {
    Config config = must(Config::parse("name = 'a'\non_undelivered = 'hold'\nrx_descriptors = 4096", "text"));
    CHECK(config.set("replica_keyed_message_max", "2KiB") &&
          config.set("ingest",
                     "x format=moldudp64 lines=233.1.1.1:5000 retransmission_lines=233.1.1.2:5000 "
                     "request_servers=10.0.0.9:5001 request_rate=7 retransmission_wait=1s") &&
          config.set("ingest", "y format=pitch lines=233.1.1.3:5000 capture=/a capture=/b"));
    CHECK(config.on_undelivered == Config::OnUndelivered::hold && config.rx_descriptors == 4096 &&
          config.replica_keyed_message_max == 2048 && config.ingests.at(1).more_captures.at(0) == "/b");
    const IngestConfig& x = config.ingests.at(0);
    CHECK(x.retransmission_lines.at(0) == "233.1.1.2:5000" && x.request_servers.at(0) == "10.0.0.9:5001" &&
          x.request_rate == 7 && x.retransmission_wait_ns == 1'000'000'000);
    CHECK(Event::name_of(Kind::results_missing) == "results_missing"sv &&
          Event::name_of(Kind::results_differ) == "results_differ"sv &&
          Event::name_of(Kind::ingest_failed) == "ingest_failed"sv);
}

void a_real_engine(const std::string& directory) {
    Config config{.name = "a", .device = "host:" + directory + "/group"};
    CHECK(config.set("control_socket", "none") && config.set("journal", directory + "/journal") && config.validate());
    Engine engine = must(Engine::start(config));
    CHECK(engine.reload(config));
    Reader reader = reader_of_orders(engine);
    Publisher orders = must(engine.publish("orders", {.history_bytes = 65'536, .timestamps = true}));
    Sender sender = must(orders.open_sender());
    std::array<Event, 1> gap{};
    gap[0].kind = Kind::ingest_gap;
    gap[0].first = 3;
    gap[0].last = 4;
    CHECK(must(orders.send_with_ingest_events(bytes_of("five"), gap)).accepted());
    CHECK(orders.retire_key(7, "filled").accepted() && sender.retire_key(8, bytes_of("gone")).accepted());
    for (const auto deadline = steady_now() + 1min;
         reader.heard != "gap five filled! gone! " || orders.status().synced != 3;) {
        CHECK(steady_now() < deadline && engine.wait(1ms));
        engine.poll(reader);
    }
    CHECK(!orders.explain(SendStatus::too_large, 1U << 30U).empty() &&
          !sender.explain(SendStatus::too_large, 1U << 30U).empty() &&
          !must(engine.peer("a")).explain(SendStatus::too_large, 1U << 30U).empty());

    JournalReader journal = must(JournalReader::open(config.journal, "orders"));
    CHECK(journal.report_ingest_events());
    const JournalEntry event = must(journal.next());
    CHECK(event.kind == JournalEntry::Kind::ingest_gap && event.number == 3 && event.last == 4);
    CHECK(must(journal.next()).submitter_node().empty() && must(journal.next()).retires_key());
    CHECK((must(journal.next_batch()).flags[0] & JournalBatch::kRetiresKey) != 0);

    const Waker waker = must(engine.open_waker());
    waker.wake();
    waker.request_stop();
    CHECK(engine.stop_requested());
    engine.stop(reader, 0s);
}

void faults_by_hand(std::uint64_t seed) {
    World world({.seed = seed});
    const auto b = world.start({.name = "b", .device = "host"}, reader_of_orders);
    Peer peer = must(world.start({.name = "a", .device = "host"}).engine().peer("b"));
    const auto began = system_now();
    world.run_for(1s);
    CHECK(world.elapsed() >= 1s && system_now() - began >= 1s);
    world.set_link("a", "b", {.loss = 0.1, .delay = 1ms, .jitter = 1ms});
    world.pause("b");
    CHECK(peer.send("one").accepted());
    world.run_for(50ms);
    CHECK(b->heard.empty());
    world.resume("b");
    CHECK(hears(world, b, "one "));
    world.partition({"a"}, {"b"});
    world.set_disk_full("a");
    world.set_clock_skew("a", -1s);
    CHECK(peer.send("two").accepted());
    world.run_for(50ms);
    CHECK((*b).heard == "one ");
    world.heal();
    CHECK(hears(world, b, "one two "));
    for (const auto end : {&World::stop, &World::crash, &World::cut_power}) {
        (world.*end)("b");
        CHECK(!b.is_up());
        world.restart("b");
        CHECK(b->heard.empty());
    }
    CHECK(world.trace_hash() != world.random() && !world.report().empty());
    try {
        world.crash("nobody");
        CHECK(false);
    } catch (const testing::WorldError&) {
    }
}

void an_ingest(std::uint64_t seed) {
    World world({.seed = seed});
    Config config{.name = "a", .device = "udp", .address = "10.0.0.1"};
    CHECK(config.set("ingest", "orders format=custom number=0:2:big lines=233.1.1.1:5000"));
    const auto a = world.start(config, reader_of_orders);
    for (const std::string_view datagram : {"11", "12", "15", "16"}) {
        world.run_for(100ms);
        world.send_datagram("233.1.1.1:5000", bytes_of(datagram));
    }
    CHECK(hears(world, a, "11 12 gap 15 16 "));
}

void replicas_under_random_faults(std::uint64_t seed) {
    World world({.seed = seed});
    const auto replica = [&](const char* name) {
        Config config{.name = name, .device = "host"};
        CHECK(config.set("journal", "journal") && config.set("replicas", "orders=r1,r2"));
        return world.start(config, reader_of_orders);
    };
    const auto r1 = replica("r1");
    const auto r2 = replica("r2");
    Engine& engine = r1.engine();
    std::optional<Snapshot> snapshot;
    const auto await_snapshot = [&](std::uint64_t next) {
        while (!(snapshot = must(engine.load_snapshot("orders"))) || snapshot->position.next != next) {
            CHECK(world.elapsed() < 2min);
            world.run_for(50ms);
        }
    };
    Publisher orders = must(engine.publish("orders", {.submit = true}));
    CHECK(must(engine.publish("reports", {.submit = true, .service = "matcher"})).set_input("orders"));
    await_snapshot(1);
    CHECK(world.run_until([&] { return orders.submitter_status().first != 0; }, 1min));
    world.start_random_faults({.kinds = BOWLINE_FAULT_ALL, .every = 100ms, .longest = 300ms, .keep_running = {"r1"}});
    for (const std::string_view order : {"a", "b", "c"}) {
        CHECK(orders.send(order).accepted());
        world.run_for(200ms);
    }
    world.heal();
    CHECK(hears(world, r1, "a b c ") && hears(world, r2, "a b c "));

    const auto state = std::make_shared<std::string>("book");
    snapshot->position.next = 4;
    CHECK(engine.save_snapshot_without_copy(snapshot->position, bytes_of(*state), state));
    await_snapshot(4);
    CHECK(snapshot->state.size() == 4);
}

}  // namespace

int main() {
    std::string directory = "/tmp/bowline-released.XXXXXX";
    CHECK(mkdtemp(directory.data()) != nullptr);
    configuration_and_names();
    a_real_engine(directory);
    for (const std::uint64_t seed : testing::seeds(1)) {
        faults_by_hand(seed);
        an_ingest(seed);
        replicas_under_random_faults(seed);
    }
    const auto remove = [](const char* path, const struct stat*, int, FTW*) { return std::remove(path); };
    return nftw(directory.c_str(), remove, 16, FTW_DEPTH | FTW_PHYS);
}
