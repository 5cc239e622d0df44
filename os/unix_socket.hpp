#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <sys/socket.h>
#include <sys/types.h>

#include "os/descriptor.hpp"

// Unix sockets. A function that makes one returns an empty Descriptor, with errno, on failure. `type` is SOCK_STREAM or
// SOCK_SEQPACKET. Any thread.

namespace bowline::os {

/// The longest path that a socket's address holds. The functions here reach a longer one through its folder and /proc,
/// but other programs may not.
inline constexpr std::size_t kUnixPathBytesMax = 107;

struct UnixListening {
    int type = SOCK_STREAM;
    int backlog = SOMAXCONN;
    bool blocks = false;
    /// The file has at most these rights from its first moment.
    std::optional<mode_t> mode = std::nullopt;
};

/// Makes a socket file, where there must be none yet, and listens on it.
[[nodiscard]] Descriptor listen_unix(const std::string& path, const UnixListening& how);

/// The result never blocks. Waits up to `patience` if the listener's backlog is full, and then fails with EAGAIN.
/// ECONNREFUSED: nobody listens at that file.
[[nodiscard]] Descriptor connect_unix(const std::string& path, int type, std::chrono::milliseconds patience = {});

/// Holds an abstract name, which is a lock on the network namespace that leaves no file. EADDRINUSE: another has it.
[[nodiscard]] Descriptor claim_abstract_name(const std::string& name);

/// The path of this end and of the other end; empty if it has none, or is no Unix socket.
[[nodiscard]] std::string local_path(int fd);
[[nodiscard]] std::string remote_path(int fd);

/// Who made the other end.
[[nodiscard]] std::optional<ucred> credentials_behind(const Descriptor& socket);

inline constexpr std::size_t kPassedDescriptorsMax = 2;

/// Sends one message with copies of up to kPassedDescriptorsMax descriptors. Never blocks. False, with errno, on
/// failure.
[[nodiscard]] bool send_with_descriptors(const Descriptor& socket, std::span<const std::byte> message,
                                         std::span<const int> descriptors);

struct UnixMessage {
    ssize_t bytes = -1;  ///< as recv() returns it, with errno
    std::vector<Descriptor> descriptors;
    bool lost_descriptors = false;  ///< too many were sent, or this process may open no more
};

/// Receives one message into `buffer`. Never blocks.
[[nodiscard]] UnixMessage receive_with_descriptors(const Descriptor& socket, std::span<std::byte> buffer);

}  // namespace bowline::os
