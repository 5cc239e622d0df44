#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace bowline::dataplane::test {

/// Passes the transport's calls to the kernel, but for those that a test wants refused. One at a time, for the thread
/// that made it.
struct FakeKernel {
    FakeKernel();
    ~FakeKernel();
    FakeKernel(const FakeKernel&) = delete;
    FakeKernel& operator=(const FakeKernel&) = delete;

    /// The errno for a message to this port with this many datagrams, or 0. The port is 0 on a connected socket.
    std::function<int(std::uint16_t port, std::size_t datagrams)> send_error;
    int receive_error = 0;                          ///< for the next call
    std::set<std::pair<int, int>> unknown_options;  ///< level and name
    std::optional<int> rmem_max;
    std::optional<int> waiting_bytes;  ///< in every send buffer
    bool has_ipv6 = true;
    bool has_batches = true;
    bool has_addresses = true;

    std::vector<std::string> calls;   ///< that have moved datagrams
    std::vector<std::size_t> trains;  ///< the number of datagrams in each message that was sent
    std::size_t empty_polls = 0;
};

}  // namespace bowline::dataplane::test
