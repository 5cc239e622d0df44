#include "tools/command.hpp"

#include <cstdio>
#include <optional>
#include <thread>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "bowline/config.hpp"
#include "dataplane/dpdk/eal/eal.hpp"
#include "dataplane/host/group_name.hpp"
#include "dataplane/pool_shares.hpp"
#include "engine/observe/json_line.hpp"
#include "os/threads.hpp"
#include "os/wall_clock.hpp"
#include "protocol/printable.hpp"
#include "tools/cpu.hpp"
#include "tools/errors.hpp"
#include "tools/options.hpp"
#include "tools/share/sharer.hpp"
#include "tools/stop_flag.hpp"

namespace bowline::tools {

namespace dpdk = dataplane::dpdk;
namespace host = dataplane::host;

namespace {

struct ShareOptions {
    std::string device;
    std::string group{host::kDefaultGroup};
    std::vector<std::string> settings;
    std::string hugepages = "auto";
    unsigned mtu = 1500;
    unsigned vlan = 0;
    unsigned queues = 1;
    std::optional<int> cpu;
    Duration sleep_after;
    bool json = false;
};

/// A failed write is ignored: the members' traffic matters more than this log.
void print_event(const ShareOptions& options, const char* event, const std::string& text,
                 const std::vector<Counter>& counters = {}) {
    const std::string time = engine::json_time(os::unix_time_ns());
    nlohmann::ordered_json json = {{"event", event}, {"time", time}, {"text", protocol::printable(text)}};
    std::string line = fmt::format("{} {}: {}", time, event, protocol::printable(text));
    for (const Counter& counter : counters) {
        json[counter.name] = counter.value;
        line += fmt::format(" {}={}", counter.name, counter.value);
    }
    std::FILE* const to = !options.json && std::string_view(event) == "warning" ? stderr : stdout;
    std::fprintf(to, "%s\n", (options.json ? json.dump() : line).c_str());
    std::fflush(to);
}

/// The keys that DPDK's errors advise, read as a node reads them.
Result<Config> memory_settings(const ShareOptions& options) {
    Config config;
    std::vector<std::string> settings = options.settings;
    settings.insert(settings.begin(), "hugepages=" + options.hugepages);
    for (const std::string& setting : settings) {
        const std::size_t equals = setting.find('=');
        const std::string key = setting.substr(0, equals);
        if (equals == std::string::npos || (key != "hugepages" && key != "memory")) {
            return usage_error(fmt::format("-o '{}': expected hugepages=VALUE or memory=SIZE", setting));
        }
        if (const Result<void> set = config.set(key, setting.substr(equals + 1)); !set) {
            return set.error();
        }
    }
    return config;
}

Result<std::unique_ptr<dpdk::Device>> open_shared_device(const ShareOptions& options,
                                                         const dataplane::DeviceSpec& spec) {
    const Result<Config> config = memory_settings(options);
    if (!config) {
        return config.error();
    }
    dpdk::DeviceOptions wanted;
    wanted.mtu = options.mtu;
    wanted.vlan = static_cast<std::uint16_t>(options.vlan);
    wanted.queue_pairs = static_cast<std::uint16_t>(options.queues);
    wanted.pool_packets = host::Forwarder<dpdk::DpdkPort>::kBacklogPackets + 2048;
    wanted.checksum_offload = false;  // the members compute them, which spreads the work
    wanted.all_multicast = true;
    const auto memory_mb = [&](bool hugepages) {
        // Drivers hold up to three rings a queue, and may round their buffers up to a power of two.
        const std::uint64_t packets = wanted.pool_packets + 3 * options.queues * wanted.rx_descriptors;
        const std::uint64_t bytes =
            dataplane::packet_memory_bytes(packets, std::bit_ceil(std::max(options.mtu, 1500U) + 256), hugepages);
        return static_cast<std::uint32_t>(bytes >> 20U) + 32;
    };
    dpdk::EalOptions eal;
    using Pages = dpdk::EalOptions::Hugepages;
    eal.hugepages = config->hugepages == Config::Hugepages::on    ? Pages::on
                    : config->hugepages == Config::Hugepages::off ? Pages::off
                                                                  : Pages::automatic;
    eal.memory_mb = config->memory_mb != 0 ? config->memory_mb : memory_mb(true);
    eal.ordinary_memory_mb = config->memory_mb != 0 ? config->memory_mb : memory_mb(false);
    const Result<dpdk::EalInfo> started = dpdk::start_eal(eal, {&spec, 1});
    Result<std::unique_ptr<dpdk::Device>> device = started ? dpdk::Device::open(spec, wanted) : started.error();
    if (device) {
        for (const std::vector<std::string>& warnings : {started->warnings, (*device)->info().warnings}) {
            std::ranges::for_each(warnings, [&](const std::string& line) { print_event(options, "warning", line); });
        }
    }
    return device;
}

/// Everything that can be refused before the device is touched.
Result<dataplane::DeviceSpec> check_share(const ShareOptions& options) {
    if (!host::is_group(options.group)) {
        return usage_error(fmt::format("--host '{}': expected {}", options.group, host::kGroupForms));
    }
    Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(options.device);
    if (spec && spec->kind == dataplane::DeviceKind::host) {
        return usage_error("--device names the device to share, such as af_packet:eth1; the group goes after --host");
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

Result<void> share_device(const ShareOptions& options) {
    const Result<dataplane::DeviceSpec> spec = check_share(options);
    const Result<std::unique_ptr<dpdk::Device>> device = spec ? open_shared_device(options, *spec) : spec.error();
    if (!device) {
        return device.error();
    }
    const host::GroupFolder folder(options.group);
    const Result<std::unique_ptr<Sharer>> sharer = Sharer::open(
        **device, folder, [&](const char* event, const std::string& text) { print_event(options, event, text); });
    if (!sharer) {
        return sharer.error();
    }
    print_event(options, "started",
                fmt::format("{} is shared with the processes in {}{}", options.device, folder.path(),
                            folder.is_private() ? ", which only this user can join" : ""));
    std::thread control = os::start_thread([&] { (*sharer)->control(); });
    const Result<void> pinned = options.cpu ? pin_this_thread(*options.cpu) : Result<void>();
    pinned ? (*sharer)->forward(options.sleep_after) : request_stop();
    control.join();
    print_event(options, "stopped", "frames", (*sharer)->counters());
    return pinned;
}

Result<void> run(const ShareOptions& options) {
    const Result<void> done = share_device(options);
    return done ? done : Error{done.error().kind, protocol::printable(done.error().message)};
}

void bind(Command& command, ShareOptions& options) {
    command.add_option("--device", options.device, "the device to share (see `bowline devices`)")
        .type_name("DEVICE")
        .required();
    command.add_option("--host", options.group, "the group, as in its members' `device = \"host:GROUP\"`")
        .type_name("GROUP")
        .capture_default_str();
    command.add_option("--mtu", options.mtu, "the largest IP packet; at least every member's `mtu`")
        .type_name("BYTES")
        .range(576U, 9216U)
        .capture_default_str();
    command.add_option("--vlan", options.vlan, "the members' `vlan`, for a card that filters by it")
        .type_name("ID")
        .range(0U, 4094U);
    command
        .add_option("--queues", options.queues,
                    "receive queues; a card with flow rules gives each member its own while they last")
        .type_name("N")
        .range(1U, 16U)
        .capture_default_str();
    command.add_option("--hugepages", options.hugepages, "auto, on or off, as a node's `hugepages`")
        .type_name("WHEN")
        .capture_default_str();
    command.add_option("-o", options.settings, "sets `hugepages` or `memory`, as for a node")
        .type_name("KEY=VALUE")
        .one_each_time();
    command.add_option("--cpu", options.cpu, "CPU to pin the polling thread to").type_name("N");
    add_duration(command, "--sleep-after", options.sleep_after,
                 "sleep once no frame has come for this long; 0s: always poll");
    bind_json(command, options.json);
    command.footer(
        "Each member appears on the network with its own IP address and the device's MAC address. Runs until\n"
        "SIGINT or SIGTERM. It keeps no stream, so it can be started, killed and started again at any time.");
}

}  // namespace

void add_share(Command& root, Run& chosen) {
    add_command<ShareOptions>(root, chosen, "share", "let the processes of this machine use one device", bind, run);
}

}  // namespace bowline::tools
