#include "dataplane/dpdk/kernel/fanout.hpp"

#include <cerrno>
#include <string>
#include <utility>

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/descriptor.hpp"
#include "os/threads.hpp"
#include "os/unix_socket.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr int kPidsTried = 1024;

/// A packet socket on the interface, or none.
os::Descriptor open_probe(int ifindex) {
    os::Descriptor probe(socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0));
    sockaddr_ll address{};
    address.sll_family = AF_PACKET;
    address.sll_protocol = htons(ETH_P_802_EX1);
    address.sll_ifindex = ifindex;
    const bool is_bound = probe && bind(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
    return is_bound ? std::move(probe) : os::Descriptor();
}

/// The probe's protocol matches no real fanout's, so it can join only a fanout that does not exist yet.
bool fanout_exists(int probe, int id) {
    return setsockopt(probe, SOL_PACKET, PACKET_FANOUT, &id, sizeof(id)) != 0 && errno == EINVAL;
}

}  // namespace

Result<void> with_own_fanout(const InterfaceState& interface, const std::function<void()>& create) {
    // Older kernels refuse every fanout on an interface that is down, so a probe there would tell nothing.
    os::Descriptor probe = interface.up ? open_probe(interface.index) : os::Descriptor();
    bool done = false;
    const auto try_this_pid = [&] {
        const int id = (getpid() ^ interface.index) & 0xFFFF;
        // Keeps nodes that start together apart. Abstract names belong to the network namespace, as fanouts do.
        const os::Descriptor lock = os::claim_abstract_name("bowline-fanout-" + std::to_string(id));
        const bool contested = !lock && errno == EADDRINUSE;
        if (!contested && !fanout_exists(probe.get(), id)) {
            probe.reset();
            create();
            done = true;
        }
    };
    try_this_pid();
    for (int tried = 1; !done; ++tried) {
        if (tried == kPidsTried || !os::run_under_another_pid(try_this_pid)) {
            return Error{Error::Kind::system,
                         "another process has the packet fanout group that DPDK derives from this process's id: start "
                         "the node again"};
        }
    }
    return {};
}

}  // namespace bowline::dataplane::dpdk
