#pragma once

#include <functional>
#include <vector>

// DPDK keeps its sockets to itself. These functions find them in the kernel's list of the process's descriptors.

namespace bowline::os {

/// Empty without /proc.
std::vector<int> open_descriptors();
/// Those of them that `matches` accepts.
std::vector<int> find_descriptors(const std::function<bool(int fd)>& matches);

/// An integer option at SOL_SOCKET; -1 if `fd` is not a socket.
int socket_option(int fd, int option);

}  // namespace bowline::os
