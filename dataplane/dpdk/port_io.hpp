#pragma once

namespace bowline::dataplane::dpdk {

/// A legacy virtio card under uio is driven with `in` and `out` instructions, and Linux allows those thread by thread.
/// This notes that the process has such a card, and allows them to the calling thread.
void require_port_io();

/// For every other thread that is about to call a driver. Does nothing before require_port_io().
void allow_port_io();

}  // namespace bowline::dataplane::dpdk
