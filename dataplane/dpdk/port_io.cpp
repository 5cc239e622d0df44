#include "dataplane/dpdk/port_io.hpp"

#include <atomic>

#include <rte_eal.h>

namespace bowline::dataplane::dpdk {
namespace {

std::atomic<bool> port_io_required{false};

}  // namespace

void require_port_io() {
    port_io_required = true;
    allow_port_io();
}

void allow_port_io() {
    if (port_io_required) {
        rte_eal_iopl_init();  // a process without the privilege would have failed to probe a card that needs it
    }
}

}  // namespace bowline::dataplane::dpdk
