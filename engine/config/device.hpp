#pragma once

#include "bowline/config.hpp"

/// What follows from the key `device`. Text that is no device is of no kind: the start says what is wrong with it. Any
/// thread.
namespace bowline::engine {

/// Whether the engine has no device but shared memory.
bool has_host_device(const Config& config);
/// Whether the engine runs on the kernel's sockets.
bool has_udp_device(const Config& config);
/// Whether the device's packets may cross a wire.
bool has_wire(const Config& config);
/// Whether the node is on `host` and has no address, so that it and its peers find each other by their names.
bool is_found_by_name(const Config& config);
/// `views`, with `auto` decided.
Config::Views views_of(const Config& config);
/// `congestion`, with `auto` decided.
Config::Congestion congestion_of(const Config& config);

}  // namespace bowline::engine
