#pragma once

#include <cstdint>

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace bowline::tests {

/// A UDP port that nobody has on any address at this moment.
inline std::uint16_t free_port() {
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    socklen_t size = sizeof address;
    auto* const generic = static_cast<sockaddr*>(static_cast<void*>(&address));
    EXPECT_TRUE(bind(fd, generic, size) == 0 && getsockname(fd, generic, &size) == 0);
    close(fd);
    return ntohs(address.sin_port);
}

}  // namespace bowline::tests
