// What crosses between processes, for ThreadSanitizer. It goes by addresses, so it sees nothing of two engines that
// each map their shared memory. The linker sends their calls here, where the second gets the mapping of the first.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <future>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "bowline/bowline.hpp"
#include "tests/engine/log/pair.hpp"

namespace bowline::tests {
namespace {

struct JointMapping {
    ino_t file;
    void* start;
    int users;
};

std::atomic<bool> maps_once{false};
std::atomic<int> logs_joined{0};
std::atomic<int> segments_removed{0};
std::mutex joint_mutex;
std::vector<JointMapping> joint_mappings;

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): the linker's names
extern "C" {
void* __real_mmap64(void* start, std::size_t bytes, int rights, int flags, int descriptor, off64_t offset);
int __real_munmap(void* start, std::size_t bytes);
int __real_madvise(void* start, std::size_t bytes, int advice);
void* __wrap_mmap64(void* start, std::size_t bytes, int rights, int flags, int descriptor, off64_t offset);
int __wrap_munmap(void* start, std::size_t bytes);
int __wrap_madvise(void* start, std::size_t bytes, int advice);

void* __wrap_mmap64(void* start, std::size_t bytes, int rights, int flags, int descriptor, off64_t offset) {
    struct stat file {};
    if (!maps_once || (flags & MAP_SHARED) == 0 || fstat(descriptor, &file) != 0) {
        return __real_mmap64(start, bytes, rights, flags, descriptor, offset);
    }
    const std::lock_guard lock(joint_mutex);
    const auto known = std::ranges::find(joint_mappings, file.st_ino, &JointMapping::file);
    if (known != joint_mappings.end()) {
        ++known->users;
        logs_joined += rights == PROT_READ ? 1 : 0;
        return known->start;
    }
    void* const mapped = __real_mmap64(start, bytes, rights, flags, descriptor, offset);
    joint_mappings.push_back({file.st_ino, mapped, 1});
    return mapped;
}

int __wrap_munmap(void* start, std::size_t bytes) {
    if (maps_once) {
        const std::lock_guard lock(joint_mutex);
        const auto known = std::ranges::find(joint_mappings, start, &JointMapping::start);
        if (known != joint_mappings.end()) {
            if (--known->users != 0) {
                return 0;
            }
            joint_mappings.erase(known);
        }
    }
    return __real_munmap(start, bytes);
}

/// The kernel's zeroing is a write too.
int __wrap_madvise(void* start, std::size_t bytes, int advice) {
    if (advice == MADV_REMOVE && maps_once) {
        std::memset(start, 0, bytes);
        segments_removed.fetch_add(1, std::memory_order_relaxed);
    }
    return __real_madvise(start, bytes, advice);
}
}
// NOLINTEND(readability-identifier-naming)

namespace {

class OneMapping : public LogPair {
protected:
    OneMapping() {
        logs_joined = segments_removed = 0;
        maps_once = true;
    }
    ~OneMapping() override { maps_once = false; }

    /// One end, on its own thread. The two hear of each other only through the engines and relaxed atomics, which order
    /// nothing.
    void run(const Config& config, std::string_view other) {
        LogEnd end(config, other);
        const auto sleep = [&] {
            static_cast<void>(end.engine.wait_for(std::chrono::milliseconds(1)));
            end.engine.poll(end);
        };
        const auto spin = [&] {
            for (int i = 0; i < 8; ++i) {
                end.engine.poll(end);
            }
            std::this_thread::yield();
        };
        const auto flood = [&](std::uint64_t last) {
            while (end.sent < last && end.send(end.sent % 500 == 0 ? 50'000 : end.sent * 37 % 2000)) {
            }
            return end.sent == last && end.received >= last && end.is_settled();
        };
        // First a conversation without a wait, in which an inline engine takes its short cuts.
        for (std::uint64_t number = 1; number <= (config.mode == Config::Mode::inline_ ? 200U : 20U); ++number) {
            ASSERT_TRUE(end.send(number) && step_until([&] { return end.received >= number; }, spin));
        }
        ASSERT_TRUE(step_until([&] { return flood(2500); }, sleep));
        ASSERT_TRUE(step_until([&] { return segments_removed.load(std::memory_order_relaxed) != 0; }, sleep));
        ASSERT_TRUE(end.peer.rotate());
        ASSERT_TRUE(step_until([&] { return flood(5000); }, sleep));
        unfinished.fetch_sub(1, std::memory_order_relaxed);
        ASSERT_TRUE(step_until([&] { return unfinished.load(std::memory_order_relaxed) == 0; }, sleep));
        EXPECT_EQ(end.skipped + end.reported, 0U);
    }

    std::atomic<int> unfinished{2};
};

TEST_P(OneMapping, TwoEnginesTalkFloodAndGiveMemoryBackWithoutARace) {
    if (GetParam() == Config::Mode::dedicated) {
        of_b.host_reads = Config::HostReads::copy;  // a's threads still read in place
    }
    auto other = std::async(std::launch::async, [&] { run(of_b, "a"); });
    run(of_a, "b");
    other.get();
    EXPECT_GE(logs_joined, 2);
}

INSTANTIATE_TEST_SUITE_P(Modes, OneMapping, kBothModes, mode_name);

}  // namespace
}  // namespace bowline::tests
