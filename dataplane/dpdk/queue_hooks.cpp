#include "dataplane/dpdk/queue_hooks.hpp"

#include <algorithm>

#include <rte_ethdev.h>
#include <rte_malloc.h>

namespace bowline::dataplane::dpdk {

QueueHooks::~QueueHooks() {
    withdraw();
    for (const Added& added : added_) {
        if (added.removed) {
            rte_free(const_cast<rte_eth_rxtx_callback*>(added.callback));
        }
    }
}

void QueueHooks::withdraw() {
    for (Added& added : added_) {
        if (!added.removed) {
            added.removed = (added.receives ? rte_eth_remove_rx_callback(port_id_, added.queue, added.callback)
                                            : rte_eth_remove_tx_callback(port_id_, added.queue, added.callback)) == 0;
        }
    }
}

void QueueHooks::after_receiving(Rx hook, void* context) {
    for (std::uint16_t queue = 0; queue < queues_; ++queue) {
        added_.push_back({rte_eth_add_rx_callback(port_id_, queue, hook, context), queue, true});
    }
}

void QueueHooks::before_sending(Tx hook, void* context) {
    for (std::uint16_t queue = 0; queue < queues_; ++queue) {
        added_.push_back({rte_eth_add_tx_callback(port_id_, queue, hook, context), queue, false});
    }
}

bool QueueHooks::complete() const { return std::ranges::count(added_, nullptr, &Added::callback) == 0; }

}  // namespace bowline::dataplane::dpdk
