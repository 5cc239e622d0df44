#include "os/descriptor.hpp"

#include <cerrno>
#include <functional>
#include <utility>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>

namespace bowline::os {
namespace {

Descriptor some_descriptor(InChild in_child = InChild::closed) { return Descriptor(eventfd(0, EFD_CLOEXEC), in_child); }

bool is_open(int fd) { return fcntl(fd, F_GETFD) >= 0; }

bool holds_in_a_child(const std::function<bool()>& claim) {
    const pid_t child = fork();
    if (child == 0) {
        _exit(claim() ? 0 : 1);
    }
    int status = -1;
    return waitpid(child, &status, 0) == child && status == 0;
}

TEST(Descriptor, ClosesWhatItHoldsWhenItGetsAnotherAndWhenItGoes) {
    for (const InChild in_child : {InChild::closed, InChild::kept}) {
        Descriptor first = some_descriptor(in_child);
        Descriptor second = some_descriptor(in_child);
        const int replaced = first.get();
        const int moved = second.get();
        first = std::move(second);
        EXPECT_FALSE(is_open(replaced));
        {
            const Descriptor last(std::move(first));
            EXPECT_EQ(last.get(), moved);
            EXPECT_TRUE(is_open(moved));
        }
        EXPECT_FALSE(is_open(moved));
    }
}

TEST(Descriptor, LeavesErrnoAlone) {
    Descriptor descriptor = some_descriptor();
    close(descriptor.get());  // so that its own close() fails
    errno = ENOSPC;
    descriptor.reset();
    EXPECT_EQ(errno, ENOSPC);
    EXPECT_FALSE(descriptor);
}

TEST(Descriptor, AForkedChildKeepsOnlyThoseThatAskForIt) {
    const Descriptor closed = some_descriptor();
    const Descriptor kept = some_descriptor(InChild::kept);
    EXPECT_TRUE(holds_in_a_child([&] { return !is_open(closed.get()) && is_open(kept.get()); }));
    EXPECT_TRUE(is_open(closed.get()));
}

TEST(Descriptor, InAChildItSparesTheFileThatHasTakenItsNumber) {
    Descriptor inherited = some_descriptor();
    EXPECT_TRUE(holds_in_a_child([&] {
        const Descriptor own = some_descriptor();
        const bool has_the_number = own.get() == inherited.get();
        inherited.reset();
        return has_the_number && is_open(own.get());
    }));
}

}  // namespace
}  // namespace bowline::os
