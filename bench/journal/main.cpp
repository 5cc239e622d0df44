// One sample of the journal for `bowline bench`, through the public API, with that of the bare disk. Prints JSON.
// Usage: journal-bench rate|sync|replay|replay-own FOLDER CPU CPU MESSAGE_BYTES MILLISECONDS
//        journal-bench trip|commit|commit-synced FOLDER CPU CPU MESSAGE_BYTES MILLISECONDS
//        journal-bench crash FOLDER CPU CPU BYTES_TO_ADD SEGMENT_BYTES
//        journal-bench read FOLDER CPU CPU MESSAGE_BYTES MESSAGES
// The application has the first CPU, and the journal's threads or the bare calls have the second.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <fstream>
#include <future>
#include <span>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "bench/journal/bare_disk.hpp"
#include "bench/journal/durable.hpp"
#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/journal.hpp"
#include "bowline/topic.hpp"
#include "engine/observe/admin.hpp"
#include "engine/observe/topics_report.hpp"
#include "os/cpus.hpp"
#include "protocol/wire/bytes.hpp"
#include "tools/traffic/flood_frames.hpp"

namespace bowline::bench {
namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr const char* kTopic = "bench";
constexpr auto kIgnore = [](const Message& /*message*/) {};

struct Task {
    std::string folder;
    std::array<int, 2> cpus;
    std::uint64_t size = 1024;  ///< of a message
    milliseconds time{0};
    std::uint64_t segment_bytes = Config().journal_segment_bytes;

    [[nodiscard]] std::string journal() const { return folder + "/journal"; }
    void move_to(std::size_t which) const { demand(os::confine_this_thread({&cpus.at(which), 1}), "the CPU"); }
    /// Nobody is suspected because a disk stalls.
    [[nodiscard]] Config config(const char* name) const {
        Config config;
        config.name = name;
        config.device = "host:" + folder + "/group";
        config.set_heartbeat(std::chrono::seconds(1));
        config.set_suspect_after(std::chrono::seconds(50));
        return config;
    }
};

template <typename Value>
Value take(Result<Value> result) {
    if (!result) {
        throw std::runtime_error(result.error().message);
    }
    return *std::move(result);
}

double ns_since(Clock::time_point start) {
    return std::chrono::duration<double, std::nano>(Clock::now() - start).count();
}

double median(std::vector<double> values) {
    std::ranges::sort(values);
    return values.at(values.size() / 2);
}

/// Bytes that no disk can leave out for being 0.
std::vector<std::byte> pattern(std::size_t size) {
    std::vector<std::byte> bytes(size);
    for (std::size_t i = sizeof(std::uint64_t); i < size; ++i) {
        bytes[i] = static_cast<std::byte>(i * 131 + 7);
    }
    return bytes;
}

struct DiskWork {
    std::uint64_t writes = 0;
    std::uint64_t bytes = 0;
    std::uint64_t syncs = 0;

    DiskWork operator-(const DiskWork& before) const {
        return {writes - before.writes, bytes - before.bytes, syncs - before.syncs};
    }
};

/// A node that publishes into a journal. Each message begins with its number. It sleeps while it waits
/// for the disk, as the bare calls do: a CPU that spins is one less for the file system's own threads.
class Writing {
public:
    explicit Writing(const Task& task)
        : engine(start(task)), topic(take(engine.publish(kTopic))), message_(pattern(task.size)) {
        task.move_to(0);
        sent = topic.status().sent;
    }

    void send(std::uint64_t count) {
        for (const std::uint64_t last = sent + count; sent < last; poll()) {
            for (unsigned i = 0; i < kSendsPerTurn && sent < last; ++i, ++sent) {
                protocol::wire::store_le64(message_.data(), sent + 1);
                if (!topic.send(message_).accepted()) {
                    engine.wait_for(milliseconds(1));
                    break;
                }
            }
        }
    }
    void await_sync() {
        topic.request_sync();
        for (poll(); topic.status().synced < sent; poll()) {
            engine.wait_for(milliseconds(100));
        }
    }
    void poll() {
        engine.poll(kIgnore, [this](const Event& event) {
            if (event.kind == Event::Kind::journal_full || event.kind == Event::Kind::journal_failed) {
                throw std::runtime_error(topic.journal_error());
            }
        });
    }
    [[nodiscard]] DiskWork work() {
        const engine::TopicsReport::Journal figures = engine::admin_of(engine).topics().journals.at(0);
        return {figures.writes, figures.written_bytes, figures.syncs};
    }

    Engine engine;
    Publisher topic;
    std::uint64_t sent = 0;

private:
    static constexpr unsigned kSendsPerTurn = 256;

    /// The engine's threads stay on the CPU that they are started from.
    static Engine start(const Task& task) {
        Config config = task.config("a");
        config.journal = task.journal();
        config.journal_segment_bytes = static_cast<std::uint32_t>(task.segment_bytes);
        config.journal_replay_rate = 0;
        task.move_to(1);
        return take(Engine::start(config));
    }

    std::vector<std::byte> message_;
};

/// As many writes and syncs, of as many bytes, out of a ring as large as a topic's. Returns nanoseconds.
double repeat_bare(const Task& task, const DiskWork& work) {
    const std::size_t each = work.bytes / work.writes;
    const std::vector<std::byte> ring = pattern(std::max(PublishOptions().history_bytes, each));
    task.move_to(1);
    BareWriter writer(task.folder + "/bare", task.segment_bytes);
    const Clock::time_point start = Clock::now();
    for (std::uint64_t i = 0; i < work.writes; ++i) {
        writer.write(std::span(ring).subspan(i % (ring.size() / each) * each, each));
        if ((i + 1) * work.syncs / work.writes != i * work.syncs / work.writes) {
            writer.sync();
        }
    }
    return ns_since(start);
}

/// In a virtual machine, pages and blocks that have just been freed are several times as cheap as others. This leaves
/// the journal as many as that leaves the bare writes.
void rehearse(const Task& task, std::uint64_t warm_bytes) {
    const std::vector<std::byte> piece = pattern(std::size_t{8} << 20U);
    BareWriter writer(task.folder + "/rehearsal", task.segment_bytes);
    Clock::time_point start = Clock::now();
    for (std::uint64_t bytes = 0; bytes < warm_bytes || Clock::now() - start < 3 * task.time; bytes += piece.size()) {
        start = bytes < warm_bytes ? Clock::now() : start;
        writer.write(piece);
        writer.sync();
    }
    std::filesystem::remove_all(task.folder + "/rehearsal");
}

/// The time runs until the last message is synced.
void measure_rate(const Task& task) {
    // Round the log, so that none of its pages is new, and in all but the shortest samples past the small first files.
    const auto warm_bytes = static_cast<std::uint64_t>(std::clamp<std::int64_t>(task.time.count(), 16, 100)) << 20U;
    rehearse(task, warm_bytes);
    Writing node(task);
    node.send(warm_bytes / task.size);
    node.await_sync();
    const DiskWork before = node.work();
    const std::uint64_t first = node.sent;
    const Clock::time_point start = Clock::now();
    do {
        node.send(1024);
    } while (Clock::now() - start < 2 * task.time);
    node.await_sync();
    const double ns = ns_since(start);
    const DiskWork work = node.work() - before;
    const auto messages = static_cast<double>(node.sent - first);
    node.engine.stop();
    std::filesystem::remove_all(task.journal());  // see rehearse()
    std::printf(R"({"engine":%.0f,"raw":%.0f,"bytes_per_write":%.0f,"bytes_per_sync":%.0f})", messages / ns * 1e9,
                messages / repeat_bare(task, work) * 1e9,
                static_cast<double>(work.bytes) / static_cast<double>(work.writes),
                static_cast<double>(work.bytes) / static_cast<double>(work.syncs));
}

/// The two take turns, so that the disk's moods affect them alike.
void measure_sync(const Task& task) {
    constexpr int kTurn = 32;
    Writing node(task);
    const DiskWork before = node.work();
    node.send(1);
    node.await_sync();
    const std::vector<std::byte> batch = pattern((node.work() - before).bytes);
    BareWriter writer(task.folder + "/bare", task.segment_bytes);
    std::vector<double> engine;
    std::vector<double> bare;
    const auto take_turn = [](std::vector<double>& times, const auto& once) {
        for (int i = 0; i < kTurn; ++i) {
            const Clock::time_point start = Clock::now();
            once();
            times.push_back(ns_since(start));
        }
    };
    const Clock::time_point start = Clock::now();
    do {
        task.move_to(0);
        take_turn(engine, [&] {
            node.send(1);
            node.await_sync();
        });
        std::this_thread::sleep_for(milliseconds(20));  // until the journal's thread sleeps, and leaves its CPU alone
        task.move_to(1);
        take_turn(bare, [&] {
            writer.write(batch);
            writer.sync();
        });
    } while (Clock::now() - start < 2 * task.time);
    std::printf(R"({"engine":%.0f,"raw":%.0f})", median(engine), median(bare));
}

/// Reads every byte of `count` messages. Returns the nanoseconds since the subscription was confirmed.
double read_from_first(const Task& task, Engine& engine, std::uint64_t count) {
    task.move_to(0);
    take(engine.subscribe(kTopic, {.from = From::first}));
    const std::uint64_t sum = tools::fold(pattern(task.size).data(), task.size);
    std::uint64_t sound = 0;
    std::uint64_t last = 0;
    Clock::time_point start;
    while (last < count) {
        engine.poll(
            [&](const Message& message) {
                sound += tools::fold(message.bytes().data(), message.bytes().size()) == sum + ++last ? 1U : 0U;
            },
            [&](const Event& event) {
                start = event.kind == Event::Kind::topic_started ? Clock::now() : start;
                const bool is_short = event.kind == Event::Kind::topic_gap ||
                                      (event.kind == Event::Kind::topic_started && event.first != 1);
                last = is_short ? count : last;
            });
    }
    const double ns = ns_since(start);
    if (sound != count) {
        throw std::runtime_error("the subscriber did not get every message whole and in order");
    }
    return ns;
}

/// The publisher shares its CPU with the thread that reads the files, so it sleeps when it has nothing to send.
double replay_to_neighbour(const Task& task, Writing& node, std::uint64_t count) {
    std::future<double> ns = std::async(std::launch::async, [&] {
        Engine engine = take(Engine::start(task.config("b")));
        return read_from_first(task, engine, count);
    });
    while (ns.wait_for(milliseconds(0)) != std::future_status::ready) {
        node.poll();
        node.engine.wait_for(milliseconds(1));
    }
    return ns.get();
}

void measure_replay(const Task& task, bool is_own) {
    const std::uint64_t count = static_cast<std::uint64_t>(task.time.count()) * (512U << 10U) / task.size;
    std::uint64_t bytes = 0;
    {
        Writing earlier(task);
        earlier.send(count);
        earlier.await_sync();
        bytes = earlier.work().bytes;
    }
    Writing node(task);  // which has nothing in memory
    task.move_to(1);
    const std::vector<std::string> files = files_in(task.journal());
    read_bare(files, bytes);
    const Clock::time_point start = Clock::now();
    read_bare(files, bytes);
    const double bare_ns = ns_since(start);
    const double ns = is_own ? read_from_first(task, node.engine, count) : replay_to_neighbour(task, node, count);
    std::printf(R"({"engine":%.0f,"raw":%.0f})", static_cast<double>(count) / ns * 1e9,
                static_cast<double>(count) / bare_ns * 1e9);
}

double peak_memory_bytes() {
    std::ifstream status("/proc/self/status");
    for (std::string word; status >> word && word != "VmHWM:";) {
    }
    double kib = 0;
    status >> kib;
    return kib * 1024;
}

/// Opens the log, finds places all over it by number and by time, and reads a message at each. Returns the medians.
std::array<double, 2> measure_seeks(const Task& task, std::uint64_t newest) {
    constexpr std::uint64_t kPlaces = 9;
    std::vector<double> by_number;
    std::vector<double> by_time;
    const auto find = [&](auto place, std::vector<double>& times) {
        forget_pages(task.journal());
        const Clock::time_point start = Clock::now();
        JournalReader reader = take(JournalReader::open(task.journal(), kTopic));
        const bool has_moved = static_cast<bool>(reader.seek(place));
        const JournalEntry entry = take(reader.next());
        times.push_back(ns_since(start));
        if (!has_moved || entry.kind != JournalEntry::Kind::message ||
            protocol::wire::load_le64(entry.bytes.data()) != entry.number) {
            throw std::runtime_error("a message of the journal was not found");
        }
        return entry.time;
    };
    for (std::uint64_t i = 1; i <= kPlaces; ++i) {
        find(find(newest * i / (kPlaces + 2), by_number), by_time);
    }
    return {median(by_number), median(by_time)};
}

/// Starts on what an earlier call has left, with nothing in the page cache, adds to it, and ends without a stop.
[[noreturn]] void measure_crash(const Task& task, std::uint64_t bytes) {
    std::filesystem::create_directories(task.journal());
    forget_pages(task.journal());
    const Clock::time_point start = Clock::now();
    Writing node(task);
    const double start_ns = ns_since(start);
    const auto [number_ns, time_ns] = node.sent == 0 ? std::array<double, 2>{} : measure_seeks(task, node.sent);
    const double memory_bytes = peak_memory_bytes();
    node.send(bytes / task.size);
    node.await_sync();
    std::printf(R"({"start_ns":%.0f,"number_ns":%.0f,"time_ns":%.0f,"memory_bytes":%.0f})", start_ns, number_ns,
                time_ns, memory_bytes);
    std::fflush(stdout);
    std::_Exit(0);
}

/// Leaves a journal of `count` messages, and says how long JournalReader takes for all of them. For numpy_rate.py.
void measure_read(const Task& task, std::uint64_t count) {
    {
        Writing node(task);
        node.send(count);
        node.await_sync();
        node.engine.stop();
    }
    const auto time_of = [&](auto count_messages) {
        std::vector<double> times;
        for (int pass = 0; pass < 3; ++pass) {
            const Clock::time_point start = Clock::now();
            JournalReader reader = take(JournalReader::open(task.journal(), kTopic));
            std::uint64_t read = 0;
            for (std::uint64_t more = 1; more != 0; read += more) {
                more = count_messages(reader);
            }
            if (read != count) {
                throw std::runtime_error("the reader has not returned every message");
            }
            times.push_back(ns_since(start));
        }
        return median(times);
    };
    const double next_ns = time_of(
        [](JournalReader& reader) { return take(reader.next()).kind == JournalEntry::Kind::message ? 1U : 0U; });
    const double batch_ns = time_of([](JournalReader& reader) { return take(reader.next_batch()).size(); });
    std::printf(R"({"next_ns":%.0f,"next_batch_ns":%.0f})", next_ns, batch_ns);
}

bool run(const std::vector<std::string>& words) {
    const bool has_etcd = words.size() == 7 && words[0] == "commit";
    if (words.size() != 6 && !has_etcd) {
        return false;
    }
    Task task{.folder = std::filesystem::absolute(words[1]).string(),
              .cpus = {std::stoi(words[2]), std::stoi(words[3])}};
    std::filesystem::create_directories(task.folder);
    if (words[0] == "crash") {
        task.segment_bytes = std::stoull(words[5]);
        measure_crash(task, std::stoull(words[4]));
    }
    task.size = std::max<std::uint64_t>(std::stoull(words[4]), sizeof(std::uint64_t));
    task.time = milliseconds(std::stoll(words[5]));
    if (words[0] == "rate") {
        measure_rate(task);
    } else if (words[0] == "read") {
        measure_read(task, std::stoull(words[5]));
    } else if (words[0] == "sync") {
        measure_sync(task);
    } else if (words[0] == "replay" || words[0] == "replay-own") {
        measure_replay(task, words[0] == "replay-own");
    } else if (words[0] == "trip") {
        measure_journaled_trip({task.folder, task.cpus, task.size, task.time});
    } else if (words[0] == "commit" || words[0] == "commit-synced") {
        measure_commit({task.folder, task.cpus, task.size, task.time, has_etcd ? words[6] : ""}, words[0] != "commit");
    } else {
        return false;
    }
    return true;
}

}  // namespace
}  // namespace bowline::bench

int main(int argc, char** argv) {
    try {
        if (bowline::bench::run({argv + 1, argv + argc})) {
            return 0;
        }
        std::fputs("this program is run by `bowline bench --only journal`\n", stderr);
        return 2;
    } catch (const std::exception& error) {
        std::fprintf(stderr, "%s\n", error.what());
        return 1;
    }
}
