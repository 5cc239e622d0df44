#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/device_list.hpp"
#include "dataplane/device/hugepage_info.hpp"
#include "dataplane/device/kernel_listeners.hpp"
#include "dataplane/host/group_name.hpp"
#include "dataplane/transport.hpp"
#include "dataplane/udp/routing_table.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/ingest_lines.hpp"
#include "engine/config/multicast.hpp"
#include "engine/config/security.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/lifecycle/trial_start.hpp"
#include "engine/operate/ctl_socket.hpp"
#include "engine/security/key_files.hpp"
#include "engine/transport/factory.hpp"
#include "engine/transport/kernel_paths.hpp"
#include "engine/transport/machine_sizing.hpp"
#include "os/cgroup.hpp"
#include "os/cpus.hpp"
#include "os/wall_clock.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/settings_text.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/options.hpp"
#include "tools/operate/alerts.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/operate/cloud_checks.hpp"
#include "tools/operate/diagnosis.hpp"
#include "tools/operate/driver_checks.hpp"
#include "tools/operate/etcd_checks.hpp"
#include "tools/operate/host_checks.hpp"
#include "tools/operate/journal_checks.hpp"
#include "tools/operate/machine_checks.hpp"
#include "tools/operate/multicast_check.hpp"
#include "tools/operate/node_client.hpp"
#include "tools/operate/peer_probe.hpp"
#include "tools/operate/stale_files.hpp"
#include "tools/operate/udp_checks.hpp"
#include "tools/output/shell_word.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/cpu.hpp"
#include "tools/session/session.hpp"
#include "tools/version/built_with.hpp"

namespace bowline::tools {

namespace {

using dataplane::DeviceKind;
using dataplane::DeviceListing;
using dataplane::DeviceSpec;

struct DoctorOptions {
    CommonOptions common;
    Duration wait = Duration::s(1);
    bool reclaim = false;
};

bool on_interface(DeviceKind kind) {
    return kind == DeviceKind::af_packet || kind == DeviceKind::af_xdp || kind == DeviceKind::pcap;
}

bool uses_dpdk(DeviceKind kind) { return kind != DeviceKind::host && kind != DeviceKind::udp; }

// DPDK's memory requirement: the engine's estimate, but at least what EAL needs to start.
std::uint64_t memory_mb(const engine::Sizing& sizing) { return std::max(sizing.memory_mb, 64U); }

/// The polling CPU: the first worker's in dedicated mode, the --cpu option in inline mode.
std::optional<int> polling_cpu(const Config& config, const DoctorOptions& options) {
    if (config.mode == Config::Mode::dedicated) {
        const std::vector<int> cpus = engine::parse_cpu_list(config.cpus).value_or(std::vector<int>());
        const int cpu = cpus.empty() ? config.cpu : cpus.front();
        return cpu >= 0 ? std::optional(cpu) : std::nullopt;
    }
    return options.common.cpu;
}

Finding look_at_cores(const Config& config, const DoctorOptions& options) {
    std::vector<int> allowed = os::allowed_cpus();
    const std::optional<int> own = options.common.cpu;
    if (own && !check_cpu(*own)) {
        return check_cores("", own, allowed);
    }
    if (own && config.mode == Config::Mode::inline_) {
        allowed.push_back(*own);  // --cpu can name an isolated CPU, which is outside the initial affinity mask
    }
    const std::optional<int> cpu = polling_cpu(config, options);
    Finding finding = check_cores("", cpu, allowed);
    if (!cpu && config.workers > 1) {
        finding.mend = fmt::format("-o cpus=LIST, with one CPU for each of the {} workers", config.workers);
    }
    return finding;
}

/// Says nothing if it is not known where the node polls, unless the setting would stop the start.
void look_at_background_cpus(const Config& config, const DoctorOptions& options, Diagnosis& diagnosis) {
    std::vector<int> polling;
    if (config.mode == Config::Mode::dedicated) {
        polling = engine::parse_cpu_list(config.cpus).value_or(std::vector<int>());
        polling.push_back(config.cpu);
    }
    polling.push_back(options.common.cpu.value_or(-1));
    std::erase(polling, -1);
    const std::vector<int> background = os::usable_cpus(engine::background_cpus_of(config));
    if (!polling.empty() || background.empty()) {
        diagnosis.add(check_background_cpus("", polling, background, os::allowed_cpus()));
    }
}

Finding look_for_stale_files(bool remove) {
    std::vector<std::string> left;
    std::vector<std::string> removed;
    for (const StaleFile& file : find_stale_files(StalePlaces::of_machine())) {
        (remove && reclaim(file) ? removed : left).push_back(file.path);
    }
    Finding finding = check_stale_files(left);
    const auto is_anothers = [](const std::string& path) {
        struct stat status {};
        return lstat(path.c_str(), &status) == 0 && status.st_uid != geteuid();
    };
    if (geteuid() != 0 && std::ranges::any_of(left, is_anothers)) {
        finding.mend = "sudo " + finding.mend;
    }
    for (const std::string& path : removed) {
        finding.reason += "; removed " + path;
    }
    return finding;
}

/// `runs`: the node is running, so it already has its resources.
void look_at_machine(const Config& config, const DoctorOptions& options, const DeviceSpec& spec, bool runs,
                     Diagnosis& diagnosis) {
    const Result<engine::Sizing> sizing = engine::size_for_machine(config);
    if (!sizing) {
        diagnosis.add({"memory", Verdict::stops, sizing.error().message, ""});
        return;
    }
    if (spec.kind == DeviceKind::udp && !config.ingests.empty()) {
        for (const auto& [key, what, advice] : engine::unjoinable_lines(config)) {
            diagnosis.add({std::string(key), Verdict::slows, what, advice});
        }
    }
    if (!runs && !sizing->burst_shortage.empty()) {
        diagnosis.add({"ingest", Verdict::slows, sizing->burst_shortage, ""});
    }
    const std::uint64_t needed = runs ? 0 : memory_mb(*sizing);
    if (uses_dpdk(spec.kind)) {
        diagnosis.add(check_hugepages(config.hugepages, needed, dataplane::hugepage_bytes_available("/sys") >> 20U,
                                      dataplane::hugepage_bytes_taken() >> 20U));
    }
    diagnosis.add(look_for_stale_files(options.reclaim));
    if (rlimit limit{}; spec.kind != DeviceKind::udp && getrlimit(RLIMIT_MEMLOCK, &limit) == 0) {
        const bool pins_memory = spec.needs_pci() || spec.first_port().uses_xdp();
        diagnosis.add(check_memlock(limit.rlim_cur, needed, pins_memory, may_lock_memory("")));
    }
    if (spec.kind == DeviceKind::udp) {
        diagnosis.add(check_sockets(config, sizing->shares.window_pkts));
    }
    const std::optional<int> cpu = polling_cpu(config, options);
    diagnosis.add(look_at_cores(config, options));
    look_at_background_cpus(config, options, diagnosis);
    if (const std::optional<os::CpuQuota> quota = os::cgroup_cpu_quota()) {
        diagnosis.add(check_cpu_quota(*quota, os::allowed_cpus().size()));
    }
    diagnosis.add(check_governor("", cpu));
    diagnosis.add(check_clock_source(""));
    if (spec.kind != DeviceKind::udp) {  // the clouds' advice is about taking a card from the kernel
        diagnosis.add(check_cloud("", spec.first_port().kind == DeviceKind::pci ? spec.first_port().target : ""));
    }
}

/// Returns the kernel interface with this IPv4 address, or an empty string.
std::string kernel_holder(engine::IpAddress address) {
    for (const dataplane::udp::InterfaceAddress& held : dataplane::udp::interface_addresses()) {
        if (held.ip == address) {
            return held.interface;
        }
    }
    return {};
}

/// What can be said of the device before it is opened. `link_lost`: a running node has that alert.
void look_at_device(const Config& config, const DoctorOptions& options, const DeviceSpec& spec, bool link_lost,
                    Diagnosis& diagnosis) {
    const std::vector<DeviceListing> listings = dataplane::list_devices();
    const auto listed = std::find_if(listings.begin(), listings.end(), [&](const DeviceListing& listing) {
        return listing.device == (on_interface(spec.kind) ? "af_packet:" : "pci:") + spec.target;
    });
    if (on_interface(spec.kind)) {
        const dataplane::InterfaceState state = dataplane::interface_state(spec.target);
        const InterfaceFacts facts = {spec.target, state.exists, state.up, state.running, state.mtu};
        const Finding link = check_link(facts);
        if (!link_lost || link.verdict != Verdict::good) {
            diagnosis.add(link);
        }
        if (!state.exists) {
            return;
        }
        diagnosis.add(check_interface_mtu(facts, dataplane::choose_mtu(config.device, config.mtu)));
        for (const control::Subnet& subnet : engine::parse_subnets(config.address)) {
            if (spec.kind != DeviceKind::af_xdp) {  // which takes its packets before the kernel sees them
                diagnosis.add(check_own_address(subnet.ip.to_string(), kernel_holder(subnet.ip)));
                diagnosis.add(subnet.ip.is_v6() ? check_ipv6_forwarding("", subnet.ip)
                                                : check_forwarding("", spec.target));
            }
        }
    }
    if (const Result<void> usable = dataplane::check_device(spec, 0); !usable) {
        // Every other error has its own remedy.
        const std::string& why = usable.error().message;
        const bool lacks_privilege = why.contains("CAP_") && !why.contains("withholds");
        const bool is_unbound = listed != listings.end() && spec.on_pci() && !listed->usable;
        const std::string mend = lacks_privilege ? dataplane::setcap_command(spec.kind)
                                 : is_unbound    ? listed->note
                                                 : "";
        diagnosis.add({"privilege and driver", Verdict::stops, usable.error().message, mend});
    } else {
        diagnosis.add({"privilege and driver", Verdict::good,
                       listed != listings.end() ? "driver " + listed->driver : "no problems found", ""});
    }
    diagnosis.add(check_numa("", listed != listings.end() ? listed->numa_node : -1, polling_cpu(config, options)));
}

/// On af_xdp and on a card that the kernel keeps, a datagram goes either to the node or to the kernel.
void look_at_other_listeners(const Config& config, const DeviceSpec& port, bool runs, Diagnosis& diagnosis) {
    const std::string interface = port.copies_packets() ? "" : dataplane::kernel_interface_of(port);
    if (interface.empty()) {
        return;
    }
    dataplane::KernelListeners kernel(interface);
    std::vector<protocol::wire::Group> taken;
    for (const dataplane::ingest::Line& line : engine::live_lines(config)) {
        const std::uint16_t vlan = line.vlan.value_or(config.vlan);
        const protocol::wire::Group group{line.ip, line.port, vlan != 0 ? vlan : protocol::wire::kNoVlan};
        if (kernel.is_received(group, runs && kernel.has_address_for(group))) {
            taken.push_back(group);
        }
    }
    if (!taken.empty()) {
        diagnosis.add({"other programs", Verdict::slows, "the node " + dataplane::takes_from_others(taken),
                       dataplane::how_to_share_feeds(interface)});
    }
}

/// Opens the device as an engine would, with the one queue that the probe polls.
Result<engine::OpenedTransport> open_device(Config config, const DeviceSpec& spec, Diagnosis& diagnosis) {
    const Result<engine::Sizing> sizing = engine::size_for_machine(config);
    config.workers = 1;
    config.telemetry = Config::Telemetry::off;
    config.log_level = "error";
    Result<engine::OpenedTransport> opened =
        engine::open_transport(config, *sizing, [](control::LogLevel, const std::string&) {});
    if (!opened) {
        diagnosis.add({"start", Verdict::stops, opened.error().message, ""});
    } else if (spec.kind == DeviceKind::udp) {
        diagnosis.add({"start", Verdict::good, fmt::format("UDP port {} is free", config.port), ""});
        for (const std::string& warning : opened->transport->info().warnings) {
            diagnosis.add({"offloads", Verdict::slows, warning, ""});
        }
    } else if constexpr (kBuiltWithDpdk) {
        diagnosis.add(check_driver(config, *opened->transport));
    }
    return opened;
}

bool wait_for_link(const dataplane::Transport& device, Duration patience) {
    const engine::Clock clock;
    const protocol::Time end = clock.now() + patience;
    while (!device.link().up) {
        if (clock.now() >= end || stop_requested()) {
            return false;
        }
        usleep(1000);
    }
    return true;
}

/// A card negotiates anew whenever it is started, which takes up to nine seconds.
bool wait_for_card(const dataplane::Transport& device, const DoctorOptions& options, Diagnosis& diagnosis) {
    if (wait_for_link(device, Duration::s(1))) {
        return true;
    }
    const Duration patience = std::max(options.wait, Duration::s(10));
    const std::string time = protocol::format_duration(patience);
    say("waiting up to {} for the card to negotiate its link\n", time);
    if (wait_for_link(device, patience)) {
        return true;
    }
    diagnosis.add(
        {"link", Verdict::unreachable, "the card has no link after " + time + ": check the cable and the switch", ""});
    return false;
}

void look_at_peers(const Config& config, const DoctorOptions& options, const DeviceSpec& spec, Diagnosis& diagnosis) {
    const Result<engine::OpenedTransport> opened = open_device(config, spec, diagnosis);
    if (!opened) {
        return;
    }
    dataplane::Transport& device = *opened->transport;
    if (spec.needs_pci() && !wait_for_card(device, options, diagnosis)) {
        return;
    }
    if (!wait_for_link(device, options.wait)) {
        if (!on_interface(spec.first_port().kind) && spec.kind != DeviceKind::udp) {  // those have a finding already
            diagnosis.add({"link", Verdict::unreachable,
                           fmt::format("no process is connected to {}: start the peer's process", config.device), ""});
        }
        return;
    }
    Config usable = config;
    usable.mtu = device.info().mtu;
    PeerProbe probe(usable, device, options.wait, [&](const Finding& finding) { diagnosis.show(finding); });
    diagnosis.keep(probe.run());
}

constexpr std::chrono::seconds kNodePatience{10};

Result<nlohmann::ordered_json> ask(const std::string& socket, const char* command) {
    return ask_command(socket, command, kNodePatience);
}

/// Returns the control socket of this configuration's node, if it is running.
std::optional<engine::LiveSocket> find_running(const Config& config) {
    if (config.control_socket != "auto" && config.control_socket != "none") {
        const Result<nlohmann::ordered_json> answer = ask(config.control_socket, "view");
        return answer && answer->value("node", config.name) == config.name
                   ? std::optional(engine::LiveSocket{config.control_socket, config.name})
                   : std::nullopt;
    }
    for (engine::LiveSocket& node : engine::find_sockets(engine::control_folders())) {
        if (node.node == config.name) {
            return std::move(node);
        }
    }
    return std::nullopt;
}

/// The probe of the peers shows whether the nodes of the other sources answer.
void look_at_configured_sources(const Config& config, Diagnosis& diagnosis) {
    for (const IngestConfig& ingest : engine::own_ingests(config)) {
        for (const engine::SourceName& source : engine::sources_of(ingest)) {
            if (!engine::may_meet(config, source)) {
                diagnosis.add({fmt::format("source {}@{}", source.topic, source.node), Verdict::unreachable,
                               fmt::format("'{}' is neither this node nor a configured peer", source.node),
                               "write the source as TOPIC@NODE, or add that peer"});
            }
        }
    }
}

/// `answer`: that of a running node to `ingests`.
void look_at_running_sources(const nlohmann::ordered_json& answer, Diagnosis& diagnosis) {
    for (const nlohmann::ordered_json& ingest : list(answer, "ingests")) {
        for (const nlohmann::ordered_json& line : list(ingest, "lines")) {
            if (cell(line, "source") != "yes") {
                continue;
            }
            const std::string check = "source " + cell(line, "line");
            if (cell(line, "down") == "yes") {
                diagnosis.add({check, Verdict::unreachable, "its topic is not being read",
                               "check that its node runs, is a peer of this one, has an ingest for that topic and "
                               "permits this node to read it"});
            } else {
                diagnosis.add({check, Verdict::good, "its topic is being read", ""});
            }
        }
    }
}

/// A running node owns the device and knows its peers' state, so query it.
void ask_running_node(const engine::LiveSocket& node, Diagnosis& diagnosis) {
    diagnosis.add(
        {"node", Verdict::good, fmt::format("'{}' is running; queried through {}", node.node, node.path), ""});
    const Result<NodeSample> first = sample_node(node.path, kNodePatience);
    if (first) {
        std::this_thread::sleep_until(first->time + kAlertSpan);
    }
    const Result<NodeSample> second = first ? sample_node(node.path, kNodePatience) : first;
    if (!second) {
        return diagnosis.add({"node", Verdict::slows, second.error().message, "", "BowlineNodeDown"});
    }
    Findings alerts = find_alerts(*first, *second);
    const std::string events = fmt::format("bowline ctl --socket {} events", shell_word(node.path));
    for (const nlohmann::ordered_json& peer : list(section(second->answers, "peers"), "peers")) {
        const std::string check = "peer " + cell(peer, "name");
        if (const auto alert = std::ranges::find(alerts, check, &Finding::check); alert != alerts.end()) {
            alert->mend = events;
        } else if (cell(peer, "stalled") != "-") {
            diagnosis.add({check, Verdict::slows, "up, stalled: " + cell(peer, "stalled"), events});
        } else {
            diagnosis.add({check, Verdict::good, "up", ""});
        }
    }
    look_at_running_sources(section(second->answers, "ingests"), diagnosis);
    diagnosis.add(alerts);
}

/// Whether the node says that its link is down. An interface of the right name proves nothing: it may be a new one.
bool has_lost_link(const engine::LiveSocket& node) {
    const Result<nlohmann::ordered_json> answer = ask(node.path, "counters");
    return answer && answer->value("counters", nlohmann::ordered_json::object()).value("device_link_up", 1) == 0;
}

/// Empty if the node does not answer, as one of an older version does not.
nlohmann::ordered_json topics_of(const engine::LiveSocket& node) {
    const Result<nlohmann::ordered_json> answer = ask(node.path, "topics");
    return answer ? *answer : nlohmann::ordered_json::object();
}

Finding look_at_keys(const Config& config) {
    const Result<control::Keyring> keyring = engine::load_keyring(config);
    if (!keyring) {
        return {"keys", Verdict::stops, keyring.error().message, ""};
    }
    return {"keys", Verdict::good,
            fmt::format("{}; this node's public key is {}", word_of(engine::security_of(config)),
                        protocol::to_hex(keyring->own.public_key().bytes)),
            ""};
}

/// Finds the obstacles that have no check of their own, by running the engine's own code.
Finding look_at_start(Config config, const DeviceSpec& spec) {
    constexpr unsigned kThreadsOfNode = 2;  // `bowline node` has one for reloads, and one that warns of absent peers
    config.on_log = [](Config::LogLevel, std::string_view) {};
    if (uses_dpdk(spec.kind)) {
        config.telemetry = Config::Telemetry::off;  // open_device() has started DPDK without it
    }
    struct stat file {};
    const bool had_key_log = lstat(config.key_log.c_str(), &file) == 0;
    const std::string group = spec.kind == DeviceKind::host ? spec.target : config.host;
    const bool makes_folder = dataplane::host::is_group_path(group) && lstat(group.c_str(), &file) != 0;
    const Result<void> started = engine::try_start(config, kThreadsOfNode);
    if (makes_folder) {
        rmdir(group.c_str());
    }
    if (!had_key_log && lstat(config.key_log.c_str(), &file) == 0 && file.st_size == 0) {
        unlink(config.key_log.c_str());
    }
    return {"trial start", started ? Verdict::good : Verdict::stops,
            started ? "an engine gets its sockets, files, memory and threads" : started.error().message, ""};
}

void look_at_node(const Config& config, const DoctorOptions& options, const DeviceSpec& spec, Diagnosis& diagnosis) {
    const std::optional<engine::LiveSocket> running = find_running(config);
    if (const Result<void> possible = engine::check_transport_is_free(config); !possible && !running) {
        return diagnosis.add({"start", Verdict::stops, possible.error().message, ""});
    }
    look_at_machine(config, options, spec, running.has_value(), diagnosis);
    if (spec.kind != DeviceKind::udp) {
        const bool link_lost = running && has_lost_link(*running);
        for (const DeviceSpec& port : spec.ports()) {
            look_at_device(config, options, port, link_lost, diagnosis);
            look_at_other_listeners(config, port, running.has_value(), diagnosis);
        }
    }
    if (!kBuiltWithMetrics && config.metrics != "none" && !running) {
        diagnosis.add({"metrics", Verdict::stops, "this Bowline was built without them (-Dmetrics=disabled)",
                       "leave the key `metrics` out"});
    }
    if (engine::security_of(config) != protocol::Security::none) {
        diagnosis.add(look_at_keys(config));
    }
    if (config.views == Config::Views::etcd) {
        diagnosis.add(check_etcd(config, running.has_value()));
    }
    const nlohmann::ordered_json topics = running ? topics_of(*running) : nlohmann::ordered_json();
    if (!config.journal.empty()) {
        diagnosis.add(check_journal(config, topics));
    }
    if (!config.multicast.empty() && !engine::uses_multicast(config)) {
        diagnosis.add({"multicast", Verdict::slows, "with keys, topics stay unicast", ""});
    } else if (!config.multicast.empty() && running) {
        diagnosis.add(judge_multicast(topics));
    }
    Findings names;
    const Config resolved = resolve_peers(config, names);
    diagnosis.add(names);
    if (spec.kind == DeviceKind::udp) {
        diagnosis.add(check_udp_mtu(resolved, engine::mtu_of(config)));
    }
    for (const engine::MulticastWarning& warning : engine::multicast_warnings(resolved)) {
        diagnosis.add({warning.key, Verdict::slows, warning.problem, warning.remedy});
    }
    const bool is_host = spec.kind == DeviceKind::host;
    if (!running && (is_host || !config.host.empty())) {
        diagnosis.add(check_host_group(resolved, is_host ? spec.target : config.host));
    }
    if (!running) {
        look_at_configured_sources(config, diagnosis);
    }
    if (running) {
        ask_running_node(*running, diagnosis);
    } else if (!diagnosis.stops() && !is_host) {
        look_at_peers(without_neighbours(resolved, config.host), options, spec, diagnosis);
    }
    if (!running && !diagnosis.stops() && !stop_requested()) {
        diagnosis.add(look_at_start(config, spec));
    }
}

bool describes_node(const CommonOptions& options) {
    const auto is_of_node = [](const std::string& setting) {
        const std::string key = protocol::lower_case(setting.substr(0, setting.find('=')));
        return key == "name" || key == "device" || key == "address" || key == "peer";
    };
    return !options.config_file.empty() || !options.name.empty() || !options.device.empty() ||
           !options.address.empty() || !options.peers.empty() ||
           std::any_of(options.overrides.begin(), options.overrides.end(), is_of_node);
}

/// A node with one peer, to estimate memory by. Its device is never opened.
Result<Config> typical_config(CommonOptions options) {
    options.name = "a";
    options.device = kBuiltWithDpdk ? "null" : "udp";
    options.address = kBuiltWithDpdk ? "192.0.2.1/24" : "0.0.0.0";
    options.peers = {"b=192.0.2.2"};
    return options.config();
}

Result<void> run(const DoctorOptions& options) {
    const bool of_node = describes_node(options.common);
    Result<Config> config = of_node ? options.common.config() : typical_config(options.common);
    if (!config) {
        return config.error();
    }
    const Result<DeviceSpec> spec = dataplane::parse_device_spec(config->device);
    if (!spec) {
        return spec.error();
    }
    Diagnosis diagnosis(options.common.json, *config);
    if (of_node) {
        look_at_node(*config, options, *spec, diagnosis);
    } else {
        look_at_machine(*config, options, *spec, false, diagnosis);
        if (uses_dpdk(spec->kind)) {
            diagnosis.add(check_forwarding("", ""));
        }
        if (!config->journal.empty()) {
            diagnosis.add(check_journal(*config, nullptr));
        }
        if (!options.common.json) {
            fmt::print("Only the machine was checked. Add --config FILE to check a device and its peers.\n");
        }
    }
    if (stop_requested()) {
        return interrupted_error("before all checks had run");
    }
    diagnosis.finish();
    return diagnosis.stops() ? Result<void>(system_error("an engine would not start here")) : Result<void>();
}

void bind(Command& command, DoctorOptions& options) {
    bind_common(command, options.common);
    add_duration(command, "--wait", options.wait, "how long to wait for each reply from a peer");
    command.add_flag("--reclaim", options.reclaim, "remove files left by dead processes");
    bind_json(command, options.common.json);
    command.footer(
        "Without engine options, doctor checks only the machine. With them, it briefly opens the node's sockets and\n"
        "contacts the configured peers, but their applications do not notice. Exit code 0 means that an engine\n"
        "with this configuration is running or would start, whether or not its peers respond.");
}

}  // namespace

void add_doctor(Command& root, Run& chosen) {
    add_command<DoctorOptions>(root, chosen, "doctor",
                               "find what would stop or slow an engine on this machine, and how to fix it", bind, run);
}

}  // namespace bowline::tools
