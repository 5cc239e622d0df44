#pragma once

#include "dataplane/dpdk/queue_hooks.hpp"

namespace bowline::dataplane::dpdk {

/// Calls the driver's tx_prepare. A packet whose offload it refuses gets its checksum in software.
void prepare_before_sending(QueueHooks& hooks);

/// For workers that count on an offload which the card has lost, as after a migration to another host.
void checksum_before_sending(QueueHooks& hooks);

/// Fills in the UDP checksums that a hypervisor has left unfinished. The worker would not mind, but the control thread,
/// a capture and whoever else sees only the bytes would take the packet for corrupt.
void finish_received_checksums(QueueHooks& hooks);

}  // namespace bowline::dataplane::dpdk
