#include "dataplane/dpdk/kernel/kernel_copies.hpp"

#include <cerrno>
#include <cstring>

#include <rte_mbuf.h>

#include "dataplane/device/kernel_listeners.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::uint16_t append_copies(std::uint16_t /*port*/, std::uint16_t queue, rte_mbuf** packets, std::uint16_t count,
                            std::uint16_t room, void* context) {
    SpscRing<rte_mbuf*>& copies = *static_cast<SpscRing<rte_mbuf*>*>(context);
    for (rte_mbuf** copy = nullptr; queue == 0 && count < room && (copy = copies.front()) != nullptr; copies.pop()) {
        packets[count++] = *copy;
    }
    return count;
}

}  // namespace

KernelCopies::~KernelCopies() {
    while (rte_mbuf** const copy = copies_.front()) {
        rte_pktmbuf_free(*copy);
        copies_.pop();
    }
}

Result<void> KernelCopies::start(const DeviceOptions& options, QueueHooks& hooks) {
    if (!socket_.listen() || !socket_.join(options)) {
        const int error = errno;
        const char* const remedy = error == EPERM || error == EACCES
                                       ? "run as root, or with CAP_NET_RAW; the devices udp and host need no privilege"
                                   : error == EMFILE ? "raise the limit (ulimit -n)"
                                   : error == ENODEV ? "check that it exists (ip link)"
                                                     : "the devices udp and host need no packet socket";
        return Error{Error::Kind::system, std::string("cannot listen for ARP on the kernel's interface (") +
                                              std::strerror(error) + "): " + remedy};
    }
    hooks.after_receiving(append_copies, &copies_);
    return {};
}

std::vector<protocol::wire::Group> KernelCopies::admit(const std::vector<protocol::wire::Group>& groups,
                                                       std::vector<std::string>& warnings) {
    constexpr std::chrono::seconds kNotice{1};
    constexpr std::chrono::seconds kLookEvery{5};
    const auto now = std::chrono::steady_clock::now();
    KernelListeners kernel(socket_.interface());
    decltype(take_at_) take_at;
    std::vector<protocol::wire::Group> admitted;
    std::vector<protocol::wire::Group> contested;
    for (const protocol::wire::Group& group : groups) {
        auto& at = take_at[group] = now;
        if (kernel.is_received(group, socket_.has_joined(group.ip, kernel.index_for(group)))) {
            contested.push_back(group);
            at = take_at_.try_emplace(group, now + kNotice).first->second;
        }
        if (at <= now) {
            admitted.push_back(group);
        }
    }
    if (!contested.empty()) {
        warnings.push_back(takes_from_others(contested) + ": " + how_to_share_feeds(socket_.interface()));
    }
    take_at_.swap(take_at);
    look_at_ = now + (admitted.size() == groups.size() ? kLookEvery : kNotice);
    return admitted;
}

void KernelCopies::pass() {
    while (rte_mbuf* const m = rte_pktmbuf_alloc(pool_)) {
        const std::size_t bytes = socket_.receive({rte_pktmbuf_mtod(m, std::uint8_t*), rte_pktmbuf_tailroom(m)});
        m->pkt_len = m->data_len = static_cast<std::uint16_t>(bytes);
        if (bytes == 0 || !copies_.try_push(m)) {
            return rte_pktmbuf_free(m);
        }
    }
}

}  // namespace bowline::dataplane::dpdk
