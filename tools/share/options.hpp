#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/engine.hpp"
#include "bowline/result.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/host/group_name.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::tools {

/// The command line of `bowline share`.
struct ShareOptions {
    std::string device;
    std::string group{dataplane::host::kDefaultGroup};
    std::vector<std::string> settings;
    std::string hugepages = "auto";
    unsigned mtu = 1500;
    unsigned vlan = 0;
    unsigned queues = 1;
    unsigned multicast_port = protocol::wire::kGroupPort;
    std::optional<int> cpu;
    protocol::Duration sleep_after;  ///< how long to keep polling without a frame; 0: for ever
    bool json = false;
};

/// Prints a line of its log. A failed write is ignored: the members' traffic matters more.
void print_share_event(const ShareOptions& options, const char* event, const std::string& text,
                       const std::vector<Counter>& counters = {});

/// Each runs until a stop is requested, and reads the keys of `-o` in `config`. The first is only in builds with DPDK.
Result<void> share_device(const ShareOptions& options, const dataplane::DeviceSpec& spec, const Config& config);
Result<void> share_sockets(const ShareOptions& options, const dataplane::DeviceSpec& spec, const Config& config);

}  // namespace bowline::tools
