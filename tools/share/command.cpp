#include "tools/cli/command.hpp"

#include <cstdio>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "bowline/config.hpp"
#include "dataplane/host/greeting.hpp"
#include "dataplane/host/group_folder.hpp"
#include "dataplane/host/group_name.hpp"
#include "engine/observe/json_line.hpp"
#include "os/wall_clock.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"
#include "tools/output/json_object.hpp"
#include "tools/process/cpu.hpp"
#include "tools/share/options.hpp"
#include "tools/version/built_with.hpp"

namespace bowline::tools {

namespace host = dataplane::host;

void print_share_event(const ShareOptions& options, const char* event, const std::string& text,
                       const std::vector<Counter>& counters) {
    const std::string time = engine::json_time(os::unix_time_ns());
    JsonObject json = {{"event", event}, {"time", time}, {"text", protocol::printable(text)}};
    std::string line = fmt::format("{} {}: {}", time, event, protocol::printable(text));
    for (const Counter& counter : counters) {
        json.add({counter.name.c_str(), counter.value});
        line += fmt::format(" {}={}", counter.name, counter.value);
    }
    std::FILE* const to = !options.json && std::string_view(event) == "warning" ? stderr : stdout;
    std::fprintf(to, "%s\n", (options.json ? json.as_event() : line).c_str());
    std::fflush(to);
}

namespace {

/// The keys that its errors and warnings advise, read as a node reads them.
Result<Config> memory_settings(const ShareOptions& options) {
    Config config;
    std::vector<std::string> settings = options.settings;
    settings.insert(settings.begin(), "hugepages=" + options.hugepages);
    for (const std::string& setting : settings) {
        const std::size_t equals = setting.find('=');
        const std::string key = protocol::lower_case(setting.substr(0, equals));
        if (equals == std::string::npos || (key != "hugepages" && key != "memory" && key != "rx_descriptors")) {
            return usage_error(
                fmt::format("-o '{}': expected hugepages=VALUE, memory=SIZE or rx_descriptors=N", setting));
        }
        if (const Result<void> set = config.set(key, setting.substr(equals + 1)); !set) {
            return set.error();
        }
    }
    return config;
}

/// Everything that can be refused before the device is touched.
Result<dataplane::DeviceSpec> check_share(const ShareOptions& options) {
    if (!host::is_group(options.group)) {
        return usage_error(fmt::format("--host '{}': expected {}", options.group, host::kGroupForms));
    }
    Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(options.device);
    if (spec && spec->kind == dataplane::DeviceKind::host) {
        return usage_error(
            "--device names the device to share, such as udp or af_packet:eth1; the group goes after --host");
    }
    if (spec && spec->kind == dataplane::DeviceKind::udp && (options.vlan != 0 || options.queues != 1)) {
        return usage_error("--vlan and --queues do not apply to udp, where the kernel tags and sorts: leave them out");
    }
    if (Result<void> usable = spec && options.cpu ? check_cpu(*options.cpu) : Result<void>(); !usable) {
        return usable.error();
    }
    const host::GroupFolder folder(options.group);
    if (spec) {
        const Result<host::GroupFolder::Listener> trial = folder.listen(host::kShareSocket);
        if (!trial) {
            return trial.error();
        }
        folder.leave(*trial);
    }
    return spec;
}

Result<void> share(const ShareOptions& options) {
    const Result<dataplane::DeviceSpec> spec = check_share(options);
    const Result<Config> config = spec ? memory_settings(options) : spec.error();
    if (!config) {
        return config.error();
    }
    if (spec->kind == dataplane::DeviceKind::udp) {
        return share_sockets(options, *spec, *config);
    }
    if constexpr (kBuiltWithDpdk) {
        return share_device(options, *spec, *config);
    } else {
        return usage_error(fmt::format(
            "device '{}' needs DPDK, and this Bowline was built without it (-Ddpdk=disabled): use --device udp",
            options.device));
    }
}

Result<void> run(const ShareOptions& options) {
    const Result<void> done = share(options);
    return done ? done : Error{done.error().kind, protocol::printable(done.error().message)};
}

void bind(Command& command, ShareOptions& options) {
    command.add_option("--device", options.device, "the device to share (see `bowline devices`)")
        .type_name("DEVICE")
        .required();
    command.add_option("--host", options.group, "the host group, as in its members' `device = \"host:GROUP\"`")
        .type_name("GROUP")
        .capture_default_str();
    command.add_option("--mtu", options.mtu, "the maximum IP packet size; must be at least every member's `mtu`")
        .type_name("BYTES")
        .range(576U, 9216U)
        .capture_default_str();
    command.add_option("--vlan", options.vlan, "the members' `vlan` setting, for a NIC that filters by VLAN")
        .type_name("ID")
        .range(0U, 4094U);
    command
        .add_option("--queues", options.queues,
                    "number of receive queues; a NIC with flow rules gives each member one until they run out")
        .type_name("N")
        .range(1U, 16U)
        .capture_default_str();
    command.add_option("--multicast-port", options.multicast_port, "the members' `multicast_port` setting")
        .type_name("PORT")
        .range(1U, 65535U)
        .capture_default_str();
    command.add_option("--hugepages", options.hugepages, "auto, on or off, like a node's `hugepages` setting")
        .type_name("WHEN")
        .capture_default_str();
    command
        .add_option("-o", options.settings,
                    "change the setting `hugepages`, `memory` or `rx_descriptors`, as for a node")
        .type_name("KEY=VALUE")
        .one_each_time();
    command.add_option("--cpu", options.cpu, "CPU to pin the polling thread to").type_name("N");
    add_duration(command, "--sleep-after", options.sleep_after,
                 "sleep when no frame has arrived for this long; 0s: always poll");
    bind_json(command, options.json);
    command.footer(
        "Each member of the host group appears on the network with its own IP address and the device's MAC\n"
        "address. On udp, a member's address must be one of this machine's addresses. The command runs until\n"
        "SIGINT or SIGTERM. It keeps no state for the members' streams, so you can start, kill and restart it at\n"
        "any time.");
}

}  // namespace

void add_share(Command& root, Run& chosen) {
    add_command<ShareOptions>(root, chosen, "share", "let the processes of this machine use one device", bind, run);
}

}  // namespace bowline::tools
