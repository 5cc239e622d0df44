#pragma once

#include <cstdint>

namespace bowline::dataplane::dpdk {

/// A legacy virtio card under uio is driven with `in` and `out` instructions, and Linux allows those thread by thread.
/// If the port may be such a card, this notes it and allows them to the calling thread. To be called before anything
/// else, since even asking the driver for its name uses them.
void note_port_io(std::uint16_t port_id);

/// For every other thread that is about to call a driver. Does nothing in a process without such a card.
void allow_port_io();

}  // namespace bowline::dataplane::dpdk
