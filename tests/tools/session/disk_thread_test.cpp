#include "tools/session/disk_thread.hpp"

#include <cerrno>
#include <future>
#include <stdexcept>
#include <thread>

#include <gtest/gtest.h>
#include <unistd.h>

namespace bowline::tools {
namespace {

TEST(DiskThread, TheCallerKeepsPollingUntilTheWorkEnds) {
    int polls = 0;
    std::promise<int> third;
    std::future<int> polled = third.get_future();
    const DiskThread disk([&] {
        if (++polls == 3) {
            third.set_value(polls);
        }
    });
    EXPECT_EQ(wait_for_disk([&] { return polled.get(); }), 3);
}

TEST(DiskThread, PassesOnErrnoAndExceptions) {
    const DiskThread disk([] { errno = EAGAIN; });
    EXPECT_EQ(wait_for_disk([] { return ::fsync(-1); }), -1);
    EXPECT_EQ(errno, EBADF);
    EXPECT_THROW(DiskThread::run([] { throw std::runtime_error("failed"); }), std::runtime_error);
}

TEST(DiskThread, WithoutOneTheCallerDoesTheWork) {
    EXPECT_EQ(wait_for_disk([] { return std::this_thread::get_id(); }), std::this_thread::get_id());
}

}  // namespace
}  // namespace bowline::tools
