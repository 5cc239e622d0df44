#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <memory>
#include <mutex>
#include <new>
#include <set>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "journal/posix_disk.hpp"

namespace bowline::journal::test {
namespace {

/// Its threads wait for each other.
struct TaskMeeting {
    void await(std::size_t count) {
        std::unique_lock lock(mutex);
        threads.insert(std::this_thread::get_id());
        has_changed.notify_all();
        EXPECT_TRUE(has_changed.wait_until(lock, deadline, [&] { return threads.size() >= count; }));
    }

    const std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    std::mutex mutex;
    std::condition_variable has_changed;
    std::set<std::thread::id> threads;
};

TEST(PosixTasks, SixteenRunAtTheSameTimeAndEachRunsOnce) {
    PosixDisk disk;
    const std::unique_ptr<TaskRunner> runner = disk.make_task_runner();
    for (int round = 0; round != 20; ++round) {
        TaskMeeting meeting;
        std::vector<int> calls(64);
        runner->run(calls.size(), [&](std::size_t index) {
            meeting.await(16);
            ++calls[index];
        });
        ASSERT_EQ(meeting.threads.size(), 16U);
        ASSERT_EQ(calls, std::vector<int>(64, 1));
    }
}

TEST(PosixTasks, WhatAnotherThreadThrowsReachesTheCallerOnce) {
    PosixDisk disk;
    const std::unique_ptr<TaskRunner> runner = disk.make_task_runner();
    TaskMeeting meeting;
    const auto task = [&, caller = std::this_thread::get_id()](std::size_t /*index*/) {
        meeting.await(2);
        if (std::this_thread::get_id() != caller) {
            throw std::bad_alloc();
        }
    };
    EXPECT_THROW(runner->run(2, task), std::bad_alloc);
    EXPECT_NO_THROW(runner->run(1, task));
    EXPECT_NO_THROW(runner->run(2, [](std::size_t /*index*/) {}));
}

}  // namespace
}  // namespace bowline::journal::test
