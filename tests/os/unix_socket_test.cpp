#include "os/unix_socket.hpp"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

namespace bowline::os {
namespace {

class UnixSocket : public testing::Test {
protected:
    void SetUp() override { ASSERT_NE(mkdtemp(folder.data()), nullptr); }
    void TearDown() override { std::filesystem::remove_all(folder); }

    static int error_of(const Descriptor& made) { return made ? 0 : errno; }

    std::string folder = "/tmp/bowline-unix-XXXXXX";
};

TEST_F(UnixSocket, ConnectingTellsAMissingFileABusyListenerAndADeadOneApart) {
    const std::string path = folder + "/s";
    EXPECT_EQ(error_of(connect_unix(path, SOCK_STREAM)), ENOENT);
    Descriptor listener = listen_unix(path, {.backlog = 0, .mode = 0600});
    ASSERT_TRUE(listener);
    EXPECT_EQ(std::filesystem::status(path).permissions(), std::filesystem::perms{0600});
    EXPECT_EQ(error_of(listen_unix(path, {})), EADDRINUSE);

    const Descriptor first = connect_unix(path, SOCK_STREAM, std::chrono::seconds(10));
    ASSERT_TRUE(first);
    EXPECT_NE(fcntl(first.get(), F_GETFL) & O_NONBLOCK, 0);
    EXPECT_EQ(local_path(listener.get()), path);
    EXPECT_EQ(remote_path(first.get()), path);
    EXPECT_EQ(credentials_behind(first).value_or(ucred{}).pid, getpid());

    EXPECT_EQ(error_of(connect_unix(path, SOCK_STREAM)), EAGAIN);
    EXPECT_EQ(error_of(connect_unix(path, SOCK_STREAM, std::chrono::milliseconds(1))), EAGAIN);
    listener.reset();
    EXPECT_EQ(error_of(connect_unix(path, SOCK_STREAM)), ECONNREFUSED);
}

TEST_F(UnixSocket, APathThatIsTooLongForAnAddressIsReachedAndNeverCut) {
    const std::string deep = folder + "/" + std::string(200, 'd');
    std::filesystem::create_directory(deep);
    const Descriptor listener = listen_unix(deep + "/s", {});
    ASSERT_TRUE(listener);
    EXPECT_TRUE(std::filesystem::is_socket(deep + "/s"));
    EXPECT_TRUE(connect_unix(deep + "/s", SOCK_STREAM));
    EXPECT_EQ(error_of(listen_unix(folder + "/" + std::string(kUnixPathBytesMax, 'n'), {})), ENAMETOOLONG);
}

TEST_F(UnixSocket, AnAbstractNameHasOneHolderAtATime) {
    Descriptor holder = claim_abstract_name(folder);
    ASSERT_TRUE(holder);
    EXPECT_EQ(error_of(claim_abstract_name(folder)), EADDRINUSE);
    holder.reset();
    EXPECT_TRUE(claim_abstract_name(folder));
}

TEST_F(UnixSocket, DescriptorsTravelWithTheirMessage) {
    const Descriptor listener = listen_unix(folder + "/s", {.type = SOCK_SEQPACKET});
    const Descriptor sender = connect_unix(folder + "/s", SOCK_SEQPACKET);
    const Descriptor receiver(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    const Descriptor event(eventfd(7, EFD_CLOEXEC));
    const std::array<std::byte, 3> message{};
    std::array<std::byte, 8> buffer{};
    EXPECT_EQ(receive_with_descriptors(receiver, buffer).bytes, -1);
    EXPECT_FALSE(send_with_descriptors(sender, message, std::array{event.get(), event.get(), event.get()}));
    ASSERT_TRUE(send_with_descriptors(sender, message, std::array{event.get(), event.get()}));
    ASSERT_TRUE(send_with_descriptors(sender, message, {}));

    const UnixMessage first = receive_with_descriptors(receiver, buffer);
    EXPECT_EQ(first.bytes, 3);
    EXPECT_FALSE(first.lost_descriptors);
    ASSERT_EQ(first.descriptors.size(), 2U);
    EXPECT_EQ(fcntl(first.descriptors[1].get(), F_GETFD), FD_CLOEXEC);
    eventfd_t value = 0;
    EXPECT_EQ(eventfd_read(first.descriptors[1].get(), &value), 0);
    EXPECT_EQ(value, 7U);
    const UnixMessage second = receive_with_descriptors(receiver, buffer);
    EXPECT_EQ(second.bytes, 3);
    EXPECT_TRUE(second.descriptors.empty());
}

}  // namespace
}  // namespace bowline::os
