#pragma once

#include <string>

#include "dataplane/dpdk/device.hpp"

namespace bowline::dataplane::dpdk {

/// An open device's firmware version as reported by its driver; empty if there is none.
[[nodiscard]] std::string firmware_of(const Device& device);

}  // namespace bowline::dataplane::dpdk
