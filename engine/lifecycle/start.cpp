#include <algorithm>
#include <bit>
#include <cctype>
#include <charconv>
#include <exception>
#include <memory>
#include <new>

#include <sched.h>
#include <spdlog/spdlog.h>
#include <sys/random.h>
#include <unistd.h>

#include "bowline/engine.hpp"
#include "dataplane/device/device_check.hpp"
#include "dataplane/device/device_spec.hpp"
#include "engine/config/address.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/config/peer.hpp"
#include "engine/config/security.hpp"
#include "engine/etcd/credentials.hpp"
#include "engine/lifecycle/address_check.hpp"
#include "engine/members/host_group.hpp"
#include "engine/observe/capture_switch.hpp"
#include "engine/observe/log.hpp"
#include "engine/observe/telemetry.hpp"
#include "engine/security/key_files.hpp"
#include "engine/state.hpp"
#include "engine/transport/dpdk_options.hpp"
#include "os/limits.hpp"
#include "os/memory_limit.hpp"
#include "os/standard_descriptors.hpp"
#include "os/threads.hpp"
#include "protocol/printable.hpp"

namespace bowline {

namespace wire = protocol::wire;
using detail::EngineState;
using detail::PeerState;

namespace {

constexpr std::size_t kCommands = 1024;
constexpr std::size_t kFrameNotices = 1024;  // maximum frames queued for the control thread
constexpr std::size_t kInboxBytes = 1U << 18U;
constexpr unsigned kDescriptorsLeast = 4;  // for what comes before the device, which counts its own

std::uint64_t entropy() {
    std::uint64_t value = 0;
    if (getrandom(&value, sizeof value, 0) != sizeof value) {
        value = static_cast<std::uint64_t>(getpid()) ^ static_cast<std::uint64_t>(engine::Clock().now().ns());
    }
    return value;
}

/// Drawn from kernel entropy, so it differs on each start. Never 0, which means "none".
std::uint64_t new_incarnation() { return entropy() | 1U; }

/// A node name may contain characters that a directory name cannot.
std::string run_directory_name(std::string name) {
    std::ranges::replace_if(
        name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_' && c != '.'; }, '_');
    return name.front() == '.' ? "_" + name : name;
}

dataplane::dpdk::EalOptions eal_options(const Config& config, const engine::Sizing& sizing) {
    dataplane::dpdk::EalOptions options;
    options.hugepages = config.hugepages == Config::Hugepages::on ? dataplane::dpdk::EalOptions::Hugepages::on
                        : config.hugepages == Config::Hugepages::off || engine::has_host_device(config)
                            ? dataplane::dpdk::EalOptions::Hugepages::off
                            : dataplane::dpdk::EalOptions::Hugepages::automatic;
    options.memory_mb = sizing.memory_mb;
    options.ordinary_memory_mb = sizing.ordinary_memory_mb;
    options.telemetry = config.telemetry == Config::Telemetry::on;
    options.file_prefix = run_directory_name(config.name);
    using Level = dataplane::dpdk::EalOptions::LogLevel;
    options.log_level = config.log_level == "error"   ? Level::error
                        : config.log_level == "info"  ? Level::info
                        : config.log_level == "debug" ? Level::debug
                                                      : Level::warning;
    return options;
}

/// The CPU of each dedicated worker, in order; -1: any.
std::vector<int> worker_cpus(const Config& config) {
    std::vector<int> cpus = *engine::parse_cpu_list(config.cpus);
    cpus.resize(config.workers, config.cpu);
    return cpus;
}

Result<void> check_cpus(const Config& config, spdlog::logger& logger) {
    cpu_set_t allowed;
    CPU_ZERO(&allowed);
    sched_getaffinity(0, sizeof allowed, &allowed);
    const int count = CPU_COUNT(&allowed);
    for (const int cpu : worker_cpus(config)) {
        if (cpu >= CPU_SETSIZE || (cpu >= 0 && !CPU_ISSET(static_cast<std::size_t>(cpu), &allowed))) {
            return Error{Error::Kind::configuration,
                         (config.cpus.empty() ? "cpu = " + std::to_string(config.cpu)
                                              : "cpus = " + config.cpus + ": " + std::to_string(cpu)) +
                             ": this process may not run on that CPU; it has " + std::to_string(count) +
                             " (see `taskset -p $$`): name one of them, or leave it out"};
        }
    }
    if (config.workers > 1 && count <= config.workers) {
        logger.warn(
            "{} workers and the application have {} CPUs: spinning threads wait for each other's time slices, "
            "which last milliseconds",
            config.workers, count);
    }
    return {};
}

bool write_checksums(const Config& config, const dataplane::DeviceSpec& spec) {
    switch (config.integrity) {
        case Config::Integrity::always:
            return true;
        case Config::Integrity::never:
            return false;
        case Config::Integrity::auto_:
            return !spec.shares_memory();
    }
    return true;
}

std::string describe_state(const EngineState& state, const dataplane::dpdk::EalInfo& eal, bool checksums) {
    const dataplane::dpdk::DeviceInfo& info = state.device->info();
    const std::string group = state.host != nullptr ? "shared memory with the processes in " +
                                                          protocol::printable(state.host->folder()) + ", "
                                                    : "";
    const std::string security = state.secrets ? ", " + std::string(word_of(engine::security_of(state.config))) : "";
    const std::string window =
        "window " + std::to_string(state.sizing.shares.window_pkts) + " packets" + security + ")";
    if (engine::has_host_device(state.config)) {
        return state.config.name + " on " + state.config.device + " (" + group + window;
    }
    std::string text =
        state.config.name + " on " + state.config.device + " (" + info.driver + ", MTU " + std::to_string(info.mtu) +
        ", " + std::to_string(info.rx_descriptors) + "/" + std::to_string(info.tx_descriptors) + " descriptors, " +
        (eal.hugepages ? "hugepages" : "no hugepages") + ", " +
        (state.config.workers > 1 ? std::to_string(state.config.workers) + " workers, " : "") + "UDP checksums ";
    text += !checksums ? "skipped" : info.tx_checksum_offload ? "by the device" : "in software";
    text += info.rx_timestamps ? ", timestamps by the device" : "";
    text += info.shared_interface.empty() ? "" : ", shared with " + info.shared_interface;
    return text + ", " + group + window;
}

dataplane::WorkerConfig worker_config(const EngineState& state, const dataplane::DeviceSpec& spec,
                                      std::uint64_t incarnation, std::uint32_t payload_capacity) {
    const Config& config = state.config;
    const bool checksums = write_checksums(config, spec);
    dataplane::WorkerConfig out;
    out.settings = engine::protocol_settings(config, state.sizing);
    out.peers = static_cast<std::uint16_t>(state.roster.capacity());
    out.spare_peers = static_cast<std::uint16_t>(state.roster.capacity() - config.peers.size());
    out.workers = config.workers;
    out.incarnation = incarnation;
    for (const control::Subnet& subnet : engine::parse_subnets(config.address)) {
        out.add_address(subnet.ip);
    }
    out.udp_port = config.port;
    out.vlan = config.vlan == 0 ? wire::kNoVlan : config.vlan;
    out.write_checksums = checksums;
    out.verify_checksums = checksums;
    const std::uint32_t room = payload_capacity + wire::kHeaderBytes;
    // One size for all peers, since a peer may move to IPv6 with packets in its window.
    const std::uint32_t headers = wire::ip_udp_bytes(out.ip6.has_value());
    out.packet_bytes_max = static_cast<std::uint16_t>(std::min({state.device->info().mtu - headers, room, 65'507U}) -
                                                      wire::trailer_bytes(out.settings.security));
    // Messages to self use the reserve, so they do not reduce any peer's share.
    out.data_packets_max = state.sizing.shares.data_pkts_max + dataplane::kOwnPackets;
    out.received_packets_max = state.sizing.shares.received_pkts_max + dataplane::kOwnWindow;
    out.full_windows = config.active_peers;
    return out;
}

Error no_address_space(const Config& config) {
    return {Error::Kind::system,
            "no address space for messages of message_max = " + std::to_string(config.message_max) + " bytes from " +
                std::to_string(engine::places_for_peers(config)) +
                " peers: lower message_max or raise the limit (ulimit -v)"};
}

void make_controller(EngineState& state, const dataplane::WorkerConfig& worker, std::uint64_t incarnation,
                     control::LogSink log) {
    const Config& config = state.config;
    control::LocalNode local;
    local.name = *wire::NodeName::make(config.name);
    local.incarnation = incarnation;
    local.address = engine::own_address(config, wire::MacAddress{state.device->info().mac});
    local.udp_port = config.port;
    local.vlan = config.vlan == 0 ? wire::kNoVlan : config.vlan;
    local.max_packet = worker.packet_bytes_max;
    std::vector<control::PeerSpec> specs;
    for (const PeerConfig& peer : config.peers) {
        specs.push_back(engine::peer_spec(peer));
    }
    state.controller = std::make_unique<control::Controller>(worker.settings, local, specs, protocol::Random(entropy()),
                                                             state.activity, std::move(log));
    if (state.secrets) {
        const std::chrono::nanoseconds time_of_day = std::chrono::system_clock::now().time_since_epoch();
        state.controller->secure(state.secrets->keyring, engine::system_entropy,
                                 static_cast<std::uint64_t>(time_of_day.count()), state.secrets->key_log);
    }
}

/// Has the device steer each peer's packets to its worker, if supported. Otherwise workers hand them over.
void sort_by_worker(const EngineState& state, spdlog::logger& logger) {
    std::vector<dataplane::dpdk::FlowRule> rules;
    for (std::size_t i = 0; i < state.config.peers.size(); ++i) {
        const wire::IpAddress ip = state.roster.ip(i);
        dataplane::dpdk::FlowRule& rule = rules.emplace_back();
        rule.queue = state.spread.owner(static_cast<dataplane::PeerIndex>(i));
        if (ip.is_v6()) {
            ip.store(reinterpret_cast<std::byte*>(rule.src_ip6.emplace().data()));
        } else {
            rule.src_ip = ip.v4().value;
        }
    }
    const std::size_t taken = state.device->sort_by_sender(state.config.port, rules);
    logger.info("the device steers the packets of {} of {} peers to their worker's queue", taken, rules.size());
}

/// One per worker.
Result<void> make_recorders(EngineState& state) {
    for (std::uint16_t i = 0; i < state.config.workers; ++i) {
        state.recorders.push_back(std::make_unique<dataplane::FlightRecorder>(
            state.roster.capacity(), protocol::Duration::ns(state.config.stall_after_ns)));
        if (!state.recorders.back()->has_memory()) {
            return Error{Error::Kind::system, "no address space for the statistics of " +
                                                  std::to_string(state.roster.capacity()) +
                                                  " peers: raise the limit (ulimit -v)"};
        }
    }
    return {};
}

/// Each worker gets its own thread, device resources, and a share of the peers and send packets.
void make_dedicated_workers(EngineState& state, const dataplane::WorkerConfig& config) {
    state.ways = std::make_unique<dataplane::HandOver>(state.spread);
    const dataplane::PoolShares& shares = state.sizing.shares;
    const std::uint32_t all = std::max(static_cast<std::uint32_t>(engine::expected_peers(state.config)), 1U);
    for (std::uint16_t number = 0; number < config.workers; ++number) {
        dataplane::WorkerConfig own = config;
        own.number = number;
        const std::size_t peers = dataplane::count_own(own, all);
        // Plus one packet per peer slot, for the application to fill.
        own.data_packets_max = static_cast<std::uint32_t>(
            shares.data_pkts_max / all * peers + dataplane::count_own(own, own.peers) + dataplane::kOwnPackets);
        own.received_packets_max =
            static_cast<std::uint32_t>(shares.received_pkts_max / all * peers + dataplane::kOwnWindow);
        state.workers.push_back(std::make_unique<engine::DedicatedWorker>(*state.device, *state.ways, own,
                                                                          *state.links[number], state.activity,
                                                                          protocol::Random(entropy()), state.clock));
        state.workers.back()->worker().record_to(*state.recorders[number]);
        state.workers.back()->worker().guard_pauses(state.links[number]->vouched);
    }
}

Result<void> join_host_group(EngineState& state, const dataplane::WorkerConfig& worker) {
    const bool has_device = !engine::has_host_device(state.config);
    if (has_device && state.config.host.empty()) {
        return {};
    }
    Result<std::unique_ptr<engine::HostGroup>> group = engine::HostGroup::open(
        state.config, state.spread,
        {.group = has_device ? state.config.host : state.device->spec().target,
         .has_device = has_device,
         .packet_bytes_max = has_device ? worker.packet_bytes_max + wire::trailer_bytes(worker.settings.security)
                                        : state.port->payload_capacity(),
         .log = engine::make_log_sink(state.logger)});
    if (!group) {
        return group.error();
    }
    state.host = *std::move(group);
    for (std::uint16_t i = 0; i < state.config.workers; ++i) {
        engine::EnginePort& port = state.workers.empty() ? *state.port : state.workers[i]->port();
        port.join(state.host->board(i), state.host->uplink(), state.sizing.backlog_pkts);
    }
    return {};
}

/// Creates the owner's end of the rings to and from the workers.
void make_conversation(EngineState& state) {
    state.conversation = std::make_unique<detail::Conversation>(state.lines(), state.peers, EngineState::kBatchMost);
    for (PeerState* const peer : state.peers) {
        peer->conversation = state.conversation.get();
        state.workers_peer(peer->index).application = &state.conversation->bells;
    }
}

/// A forked child leaves its copy alone: the threads do not exist there, and device and packets are the parent's.
void delete_unless_inherited(const EngineState* state) {
    if (!detail::is_inherited()) {
        delete state;
    }
}

/// For errors that quote the user's device string.
Error escaped(const Error& error) { return {error.kind, protocol::printable(error.message)}; }

/// May throw when a limit of the process is reached.
Result<Engine> build_engine(const Config& config, const engine::Serving& serving) {
    if (Result<void> valid = config.validate(); !valid) {
        return valid.error();
    }
    if (Result<void> opened = os::open_standard_descriptors(); !opened) {
        return opened.error();
    }
    if (std::string shortage = os::descriptor_shortage(kDescriptorsLeast); !shortage.empty()) {
        return Error{Error::Kind::system, std::move(shortage)};
    }
    const bool uses_etcd = config.views == Config::Views::etcd;
    if (Result<void> readable = uses_etcd ? engine::etcd::check_credentials(config) : Result<void>(); !readable) {
        return readable.error();
    }
    if (Result<void> marked = detail::mark_process(); !marked) {
        return marked.error();
    }
    // Start-up is a transaction: on any failure below, the destructor of `state` rolls it back.
    std::shared_ptr<EngineState> state(new EngineState(config), delete_unless_inherited);
    if (!state->slot.take()) {
        return Error{Error::Kind::misuse,
                     "this process has an engine already: a process has one at a time. Stop that one first, or run the "
                     "second node in a process of its own"};
    }
    const std::shared_ptr<spdlog::logger> logger = engine::make_logger(config);
    state->logger = logger;
    if (engine::security_of(config) != protocol::Security::none) {
        Result<engine::Secrets> secrets = engine::gather_secrets(config, engine::make_log_sink(logger));
        if (!secrets) {
            return secrets.error();
        }
        state->secrets = *std::move(secrets);
    }
    state->services = std::make_unique<engine::Services>(*state, serving);
    if (Result<void> listening = state->services->listen(); !listening) {
        return listening.error();
    }
    if (Result<void> cpus = check_cpus(config, *logger); !cpus) {
        return cpus.error();
    }
    Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    if (!spec) {
        return escaped(spec.error());
    }
    Config sized = config;
    sized.mtu = dataplane::choose_mtu(config.device, config.mtu);
    Result<engine::Sizing> sizing = engine::size_engine(sized);
    if (!sizing) {
        return sizing.error();
    }
    state->sizing = *sizing;
    if (state->sizing.warning.has_value()) {
        logger->warn(*state->sizing.warning);
    }

    const dataplane::DeviceSpec specs[] = {*spec};
    Result<dataplane::dpdk::EalInfo> eal = dataplane::dpdk::start_eal(eal_options(config, state->sizing), specs);
    if (!eal) {
        return escaped(eal.error());
    }
    for (const std::string& warning : eal->warnings) {
        logger->warn(warning);
    }
    logger->info("EAL: {}", eal->line);

    state->fork_guard.emplace(*spec);
    const dataplane::dpdk::DeviceOptions options = engine::device_options(config, state->sizing);
    Result<std::unique_ptr<dataplane::dpdk::Device>> device = dataplane::dpdk::Device::open(*spec, options);
    if (!device) {
        return escaped(device.error());
    }
    state->device = std::move(*device);
    for (const std::string& warning : state->device->info().warnings) {
        logger->warn(warning);
    }

    if (config.workers > 1) {
        sort_by_worker(*state, *logger);
    }

    const std::uint64_t incarnation = new_incarnation();
    const auto places = static_cast<std::uint16_t>(state->roster.capacity());
    state->port = std::make_unique<engine::EnginePort>(*state->device);
    for (std::uint16_t i = 0; i < config.workers; ++i) {
        state->links.push_back(std::make_unique<engine::WorkerLink>(
            kCommands, std::bit_ceil(kFrameNotices + dataplane::kNoticesPerPeer * places)));
    }
    state->activity = std::vector<dataplane::PeerActivity>(places);
    state->now = state->clock.now();
    const dataplane::WorkerConfig wconfig = worker_config(*state, *spec, incarnation, state->port->payload_capacity());
    const bool is_dedicated = config.mode == Config::Mode::dedicated;
    if (Result<void> made = make_recorders(*state); !made) {
        return made.error();
    }
    if (is_dedicated) {
        make_dedicated_workers(*state, wconfig);
    } else {
        engine::WorkerLink& link = *state->links.front();
        state->worker = std::make_unique<detail::EngineWorker>(*state->port, wconfig, link.commands, link.notices,
                                                               state->activity, protocol::Random(entropy()), state->now,
                                                               dataplane::make_key_table(wconfig));
        state->inline_peers = &state->worker->peer(0);
        state->worker->record_to(*state->recorders.front());
        state->worker->guard_pauses(link.vouched);
    }
    if (Result<void> joined = join_host_group(*state, wconfig); !joined) {
        return joined.error();
    }
    // The last entry is this node.
    state->peer_storage = std::make_unique<PeerState[]>(places + std::size_t{1});
    state->peers.reserve(places + std::size_t{1});
    for (std::uint16_t i = 0; i <= places; ++i) {
        PeerState* const peer = &state->peer_storage[i];
        peer->engine = state.get();
        peer->thread.store(state->owner, std::memory_order_relaxed);
        peer->index = i;
        state->peers.push_back(peer);
        const dataplane::LargeBuffers& buffers = state->workers_peer(i).buffers;
        if (buffers.assembly.bytes().size() != config.message_max ||
            buffers.outgoing.bytes().size() != config.message_max) {
            return no_address_space(config);
        }
    }
    make_controller(*state, wconfig, incarnation, engine::make_log_sink(logger));
    state->figures = std::make_unique<dataplane::WorkerSnapshot>(state->peers.size());
    state->records = std::make_unique<engine::Records>(state->roster, state->recorders, state->clock);
    state->records->format_dump(state->config);
    state->crash_dump = std::make_unique<engine::CrashDump>(*state->records);
    state->watchdog = std::make_unique<engine::ProgressWatchdog>(state->activity);
    state->control = std::make_unique<engine::ControlThread>(
        *state->controller, *state->device, state->links, state->spread, state->clock, *state->figures,
        *state->watchdog, engine::make_log_sink(logger),
        [raw = state.get()](const dataplane::WorkerSnapshot* f) { return raw->make_report(f); });
    state->admin = std::make_unique<engine::Admin>(state->config, state->roster, *state->control, *state->records);
    if (uses_etcd) {
        state->discovery = std::make_unique<engine::Discovery>(*state);
        state->control->follow(*state->discovery);
    }
    if (config.telemetry == Config::Telemetry::on) {
        state->telemetry = std::make_unique<dataplane::dpdk::Telemetry>(engine::telemetry_commands(*state->admin));
    }
    engine::capture_switch().attach(
        [device = state->device.get(), host = state->host.get()](dataplane::FrameTap* tap) {
            if (host != nullptr) {
                host->set_tap(tap);
            }
            return device->set_tap(tap);
        },
        state->roster);
    state->description = describe_state(*state, *eal, wconfig.write_checksums);
    logger->info(state->description);

    if (is_dedicated) {
        for (const auto& worker : state->workers) {
            if (!worker->worker().open_inboxes(kInboxBytes)) {
                return no_address_space(config);
            }
        }
        make_conversation(*state);
        const std::vector<int> cpus = worker_cpus(config);
        for (std::size_t i = 0; i < cpus.size(); ++i) {
            state->workers[i]->start(*state->control, cpus[i], protocol::Duration::ns(config.idle_sleep_ns));
        }
    } else {
        state->control->serve_inline(*state->alarm, state->batch.worker_waits,
                                     [raw = state.get()] { return raw->peek_report(); });
        state->worker_thread = std::make_unique<dataplane::dpdk::WorkerThread>();
    }
    if (Result<void> checked = engine::start_control_and_check_address(*state); !checked) {
        return checked.error();
    }
    if (Result<void> joined = uses_etcd ? state->discovery->join() : Result<void>(); !joined) {
        return joined.error();
    }
    if (Result<void> served = state->services->serve(); !served) {
        return served.error();
    }
    return detail::Access::handle(std::move(state));
}

}  // namespace

Result<Engine> Engine::start(const Config& config) { return engine::start_engine(config, {}); }

Result<Engine> engine::start_engine(const Config& config, const Serving& serving) {
    const os::EngineScope scope;
    try {
        return build_engine(config, serving);
    } catch (const std::bad_alloc&) {
        return os::no_memory();
    } catch (const std::exception& refusal) {
        return Error{Error::Kind::system, refusal.what()};
    }
}

}  // namespace bowline
