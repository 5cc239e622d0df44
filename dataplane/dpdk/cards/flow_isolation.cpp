#include "dataplane/dpdk/cards/flow_isolation.hpp"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <memory>

#include <ifaddrs.h>
#include <netinet/in.h>
#include <rte_mbuf.h>

#include "dataplane/device/device_check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::string master_of(const std::string& interface) {
    std::error_code ignored;
    return std::filesystem::read_symlink("/sys/class/net/" + interface + "/master", ignored).filename().string();
}

/// On Azure, broadcasts reach only the NetVSC above the virtual function, which has the same MAC address.
std::string where_broadcasts_arrive(const std::string& interface) {
    const std::string master = master_of(interface);
    return !master.empty() && interface_state(master).mac == interface_state(interface).mac ? master : interface;
}

bool is_routable(const sockaddr* address) {
    return address != nullptr && (address->sa_family == AF_INET ||
                                  (address->sa_family == AF_INET6 &&
                                   !IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr)));
}

std::uint16_t append_copies(std::uint16_t /*port*/, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count,
                            std::uint16_t room, void* context) {
    SpscRing<rte_mbuf*>& copies = *static_cast<SpscRing<rte_mbuf*>*>(context);
    for (rte_mbuf** copy = nullptr; queue == 0 && count < room && (copy = copies.front()) != nullptr; copies.pop()) {
        packets[count++] = *copy;
    }
    return count;
}

}  // namespace

FlowIsolation::FlowIsolation(std::uint16_t port_id, const std::string& interface, rte_mempool* pool)
    : port_id_(port_id), pool_(pool), socket_(where_broadcasts_arrive(interface)) {}

FlowIsolation::~FlowIsolation() {
    while (rte_mbuf** const copy = copies_.front()) {
        rte_pktmbuf_free(*copy);
        copies_.pop();
    }
}

Result<void> FlowIsolation::start(const DeviceOptions& options, QueueHooks& hooks) {
    rules_.emplace(port_id_, options.queue_pairs);
    if (!socket_.listen() || !socket_.join(options)) {
        return Error{Error::Kind::system,
                     std::string("cannot listen for ARP on the kernel's interface (") + std::strerror(errno) +
                         "): run as root, or with CAP_NET_RAW; the devices udp and host need no privilege"};
    }
    hooks.after_receiving(append_copies, &copies_);
    return take(options.endpoints);
}

Result<void> FlowIsolation::take(std::span<const UdpEndpoint> endpoints) {
    const Result<void> taken = rules_->replace(endpoints);
    return taken ? taken
                 : Error{Error::Kind::system, taken.error().message + ": use its interface with af_xdp: or af_packet:"};
}

void FlowIsolation::pass_copies() {
    while (rte_mbuf* const m = rte_pktmbuf_alloc(pool_)) {
        const std::size_t bytes = socket_.receive({rte_pktmbuf_mtod(m, std::uint8_t*), rte_pktmbuf_tailroom(m)});
        m->pkt_len = m->data_len = static_cast<std::uint16_t>(bytes);
        if (bytes == 0 || !copies_.try_push(m)) {
            return rte_pktmbuf_free(m);
        }
    }
}

std::string interface_in_use(const std::string& interface) {
    ifaddrs* list = nullptr;
    if (getifaddrs(&list) != 0) {
        return interface;  // it may well be
    }
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owned(list, freeifaddrs);
    const MacBytes mac = interface_state(interface).mac;
    const std::string master = master_of(interface);
    for (const ifaddrs* at = list; at != nullptr; at = at->ifa_next) {
        if (is_routable(at->ifa_addr) && (at->ifa_name == master || interface_state(at->ifa_name).mac == mac)) {
            return at->ifa_name;
        }
    }
    return {};
}

}  // namespace bowline::dataplane::dpdk
