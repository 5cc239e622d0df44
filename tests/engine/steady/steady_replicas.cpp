// A submitter and three replicas with `prefault`, polled by one thread, which must meet no stall. The run is long
// enough for heartbeats, for reads of the record, and for the replicas to store their commit points and their state.
// Usage: steady-replicas memory|synced
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <unistd.h>

#include "bowline/bowline.hpp"
#include "processor/processor.hpp"
#include "tests/engine/steady/stall_counter.hpp"

namespace bowline::tests {
namespace {

/// See pages_moved() in steady_test.py.
long pages_moved() {
    std::ifstream counts("/proc/vmstat");
    long sum = 0;
    long count = 0;
    for (std::string name; counts >> name >> count;) {
        sum += name == "compact_isolated" || name == "pgmigrate_success" || name == "pgmigrate_fail" ? count : 0;
    }
    return sum;
}

Result<Engine> start(const std::string& folder, const std::string& name, bool is_in_memory) {
    const std::string prefix = "a-replica-with-a-long-name-";  // so that a copy of it would allocate
    Config config;
    config.name = prefix + name;
    config.device = "host:" + folder + "/group";
    config.prefault = Config::Prefault::on;
    config.peers_max = 4;
    config.message_max = 1U << 20U;
    config.set_suspect_after(std::chrono::seconds(50));
    config.failover_after_ns = 2'000'000'000;
    config.replicas = {"orders=" + prefix + "1," + prefix + "2," + prefix + "3"};
    config.replicas_in_memory = is_in_memory ? std::vector<std::string>{"orders"} : std::vector<std::string>();
    config.journal = name != "submitter" ? folder + "/" + name : "";
    config.journal_retain_age_ns = 2'000'000'000;  // the state is then stored once a second
    return Engine::start(config);
}

/// `was_late`: a commit has taken so long that a node may have warned of it, or evicted a follower.
bool meets_no_stall(const std::string& folder, bool is_in_memory, bool& was_late) {
    std::vector<Engine> nodes;
    for (const char* const name : {"submitter", "1", "2", "3"}) {
        Result<Engine> node = start(folder, name, is_in_memory);
        if (!node) {
            std::fprintf(stderr, "%s\n", node.error().message.c_str());
            return false;
        }
        nodes.push_back(*std::move(node));
    }
    Publisher orders = *nodes[0].publish("orders", {.submit = true});
    if (!nodes[0].subscribe("orders", {.from = From::first}) || !nodes[3].subscribe("orders", {.from = From::first})) {
        return false;
    }
    StallCounter::lock_code();  // without it, the kernel still hardly finds a page idle in so short a run
    const std::vector<std::byte> message(64);
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    const auto turn = [&] {
        sent += 2 * sent < received + 16 && orders.send(message).accepted() ? 1U : 0U;
        for (Engine& node : nodes) {
            node.poll([&](const Message& /*message*/) { ++received; });
        }
    };
    while (received < 2) {
        turn();
    }
    // Each replica opens its logs, and hears the first heartbeats. The steady clock may be a system call, so this also
    // measures the time in ticks.
    const std::uint64_t begin = processor::read_counter();
    for (const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(1500);
         std::chrono::steady_clock::now() < end;) {
        turn();
    }
    const std::uint64_t warm_up = processor::read_counter() - begin;
    const std::uint64_t end = processor::read_counter() + 2 * warm_up;
    const std::uint64_t received_before = received;
    const long moved_before = pages_moved();
    StallCounter::begin(true);
    for (std::uint64_t now = processor::read_counter(), since = now, awaited = sent; now < end;) {
        StallCounter::count_system_calls();
        turn();
        now = processor::read_counter();
        was_late = was_late || now - since > warm_up / 40;
        if (received >= 2 * awaited) {
            since = now;
            awaited = sent;
        }
    }
    const Stalls stalls = StallCounter::end();
    const long moved = pages_moved() - moved_before;
    std::printf("%s messages: %ld page faults (%ld pages moved), %ld allocations, %ld locks, %ld system calls\n",
                std::to_string((received - received_before) / 2).c_str(), stalls.page_faults, moved, stalls.allocations,
                stalls.locks, stalls.system_calls);
    return received > received_before && stalls.page_faults <= moved && stalls.allocations == 0 && stalls.locks == 0 &&
           stalls.system_calls == 0;
}

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    constexpr int kSkipped = 77;
    constexpr int kAttempts = 10;  // for a busy machine
    if (!bowline::tests::StallCounter::prepare()) {
        std::puts("counting system calls needs syscall user dispatch, which Linux has on x86 since 5.11");
        return kSkipped;
    }
    bool is_steady = false;
    bool was_late = true;
    for (int attempt = 0; attempt < kAttempts && !is_steady && std::exchange(was_late, false); ++attempt) {
        std::string folder = std::filesystem::temp_directory_path() / "bowline-steady.XXXXXX";
        if (argc != 2 || mkdtemp(folder.data()) == nullptr) {
            return 2;
        }
        is_steady = bowline::tests::meets_no_stall(folder, std::string_view(argv[1]) == "memory", was_late);
        std::filesystem::remove_all(folder);
    }
    return is_steady ? 0 : 1;
}
