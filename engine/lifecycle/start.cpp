// Engine::start: makes the parts of an engine, in order.
#include <algorithm>
#include <bit>
#include <exception>
#include <functional>
#include <initializer_list>
#include <memory>
#include <new>
#include <span>
#include <utility>

#include <spdlog/spdlog.h>

#include "bowline/engine.hpp"
#include "dataplane/device/device_spec.hpp"
#include "engine/api/use_topics.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/nodes.hpp"
#include "engine/config/paths.hpp"
#include "engine/config/peer.hpp"
#include "engine/config/replicas.hpp"
#include "engine/config/security.hpp"
#include "engine/config/spelling.hpp"
#include "engine/errors.hpp"
#include "engine/etcd/credentials.hpp"
#include "engine/etcd/http.hpp"
#include "engine/journal/journal_threads.hpp"
#include "engine/lifecycle/address_check.hpp"
#include "engine/lifecycle/idle_memory.hpp"
#include "engine/lifecycle/node_setup.hpp"
#include "engine/lifecycle/simulated_controls.hpp"
#include "engine/lifecycle/start_ingests.hpp"
#include "engine/lifecycle/trial_start.hpp"
#include "engine/multicast/setup.hpp"
#include "engine/observe/log.hpp"
#include "engine/observe/telemetry.hpp"
#include "engine/operate/metrics_socket.hpp"
#include "engine/operate/serving.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"
#include "engine/transport/machine_sizing.hpp"
#include "os/limits.hpp"
#include "os/memory_limit.hpp"
#include "os/prefault.hpp"
#include "os/standard_descriptors.hpp"
#include "os/threads.hpp"
#include "protocol/printable.hpp"

namespace bowline {

namespace engine {
namespace {

using detail::EngineState;

/// Checks all it can before anything is acquired.
Result<void> check_start(const Config& config) {
    constexpr unsigned kDescriptorsLeast = 4;  // for what comes before the transport, which counts its own
    BOWLINE_TRY(config.validate());
    BOWLINE_TRY(os::open_standard_descriptors());
    if (std::string shortage = os::descriptor_shortage(kDescriptorsLeast); !shortage.empty()) {
        return Error{Error::Kind::system, std::move(shortage)};
    }
    if (config.views == Config::Views::etcd) {
        const Result<void> built = etcd::Http::check_built();
        BOWLINE_TRY(built ? etcd::check_credentials(config) : built);
    }
    const Result<void> is_free = check_transport_is_free(config);
    return is_free ? detail::mark_process() : is_free;
}

std::function<void()> stop_request_of(EngineState& state, const StartOptions& options) {
    return [&state, callback = options.on_stop_request] {
        state.stop_request.is_made = true;
        state.owner.alarm->ring();
        if (callback) {
            callback();
        }
    };
}

/// The steps of a start. It is a transaction: after a failure, the destructor of the state undoes whatever was done.
class Start {
public:
    /// `prefaulting` began before `state` was made.
    Start(EngineState& state, const StartOptions& options, const os::PrefaultScope& prefaulting)
        : state_(state), runtime_(*state.runtime), config_(state.config), options_(options), prefaulting_(prefaulting) {
        state_.logger = make_logger(config_);
        log_ = make_log_sink(state_.logger);
    }

    Result<void> run() {
        for (const std::string& warning : warnings_about_paths(config_)) {
            log_(control::LogLevel::warning, warning);
        }
        const Result<void> acquired = acquire();
        return acquired ? take({&Start::start_threads, &Start::start_replicas, &Start::answer_for_journal,
                                &Start::ingest, &Start::serve})
                        : acquired;
    }

    /// The steps that no peer notices.
    Result<void> acquire() {
        return take({&Start::read_secrets, &Start::listen, &Start::open_journal, &Start::size, &Start::open,
                     &Start::join_host_group, &Start::make_records, &Start::make_workers, &Start::plan_memory,
                     &Start::make_observers});
    }

private:
    Result<void> take(std::initializer_list<Result<void> (Start::*)()> steps) {
        const os::ThreadCpusScope background(config_.background_cpus.empty() ? std::span<const int>()
                                                                             : state_.background.cpus);
        for (const auto step : steps) {
            BOWLINE_TRY((this->*step)());
        }
        return {};
    }

    Result<void> read_secrets();
    Result<void> listen();
    Result<void> open_journal();
    Result<void> size();
    Result<void> open();
    Result<void> join_host_group();
    Result<void> make_records();
    Result<void> make_workers();
    Result<void> plan_memory();
    Result<void> make_observers();
    Result<void> start_threads();
    Result<void> serve();
    Result<void> start_replicas();
    Result<void> answer_for_journal();
    Result<void> ingest() { return start_ingests(state_, log_); }
    [[nodiscard]] std::string describe() const;

    EngineState& state_;
    Runtime& runtime_;
    const Config& config_;
    const StartOptions& options_;
    const os::PrefaultScope& prefaulting_;
    control::LogSink log_;
    std::function<void()> trim_ = [] {};  ///< see ControlParts
    std::function<void()> prefault_ = [] {};
};

Result<void> Start::read_secrets() {
    if (security_of(config_) == protocol::Security::none) {
        return {};
    }
    Result<Secrets> secrets = gather_secrets(config_, log_);
    BOWLINE_TRY(secrets);
    state_.secrets = *std::move(secrets);
    return {};
}

Result<void> Start::listen() {
    state_.services = std::make_unique<Services>(config_, options_, log_, state_.stop_request, *state_.owner.alarm);
    return state_.services->listen();
}

Result<void> Start::open_journal() {
    if (config_.journal.empty()) {
        return {};
    }
    Result<std::unique_ptr<JournalThreads>> opened =
        JournalThreads::open(state_.machine() != nullptr ? config_ : with_files_in(starting_directory(), config_),
                             state_.clock, *state_.owner.alarm, state_.background, log_);
    BOWLINE_TRY(opened);
    state_.journal = *std::move(opened);
    return {};
}

Result<void> Start::size() {
    BOWLINE_TRY(check_cpus(config_, log_));
    Result<Sizing> sizing = size_for_machine(config_);
    BOWLINE_TRY(sizing);
    state_.sizing = *sizing;
    if (sizing->warning) {
        log_(control::LogLevel::warning, *sizing->warning);
    }
    return {};
}

Result<void> Start::open() {
    route_driver_log(config_, make_driver_log_sink(*state_.logger, config_));
    Result<OpenedTransport> opened = state_.machine() != nullptr
                                         ? open_simulated_transport(config_, state_.sizing, *state_.machine())
                                         : open_transport(config_, state_.sizing, log_);
    BOWLINE_TRY(opened);
    runtime_.opened = *std::move(opened);
    state_.holds.open(runtime_.opened.pool);
    if (const std::uint32_t most = runtime_.transport().info().window_pkts_max; most != 0) {
        std::uint32_t& window = state_.sizing.shares.window_pkts;
        window = std::min(window, std::max(std::bit_floor(most), 2U));
    }
    if (config_.workers > 1) {
        steer_peers(config_, state_.channels.spread, runtime_.transport(), log_);
    }
    runtime_.node = worker_config(config_, state_.sizing, runtime_.opened);
    if (state_.machine() != nullptr && state_.machine()->has_automatic_congestion()) {
        make_congestion_automatic(runtime_.node.settings);
    }
    if (state_.machine() != nullptr) {
        runtime_.node.spares.are_awaited = state_.machine()->is_in_host_group();
    }
    return {};
}

Result<void> Start::join_host_group() {
    const bool has_device = !has_host_device(config_);
    if (has_device && config_.host.empty()) {
        return {};
    }
    Result<std::unique_ptr<HostGroup>> group = HostGroup::open(
        config_, state_.roster, state_.channels.spread,
        {.group = has_device ? config_.host : dataplane::parse_device_spec(config_.device)->target,
         .has_device = has_device,
         .packet_bytes_max = has_device ? runtime_.node.packet_bytes_max +
                                              protocol::wire::trailer_bytes(runtime_.node.settings.security)
                                        : runtime_.opened.payload_capacity,
         .log = log_});
    BOWLINE_TRY(group);
    runtime_.host = *std::move(group);
    return {};
}

Result<void> Start::make_records() {
    for (std::uint16_t i = 0; i < config_.workers; ++i) {
        state_.recorders.push_back(std::make_unique<dataplane::FlightRecorder>(
            state_.roster.capacity(), protocol::Duration::ns(config_.stall_after_ns)));
        if (!state_.recorders.back()->has_memory()) {
            return Error{Error::Kind::system, "no address space for the statistics of " +
                                                  std::to_string(state_.roster.capacity()) +
                                                  " peers: " + os::kRaiseMemoryLimit};
        }
    }
    state_.records = std::make_unique<Records>(state_.roster, state_.recorders, state_.clock);
    state_.records->format_dump(config_);
    return {};
}

Result<void> Start::make_workers() {
    runtime_.controller = make_controller(config_, runtime_.node, runtime_.transport().info(),
                                          state_.secrets ? &*state_.secrets : nullptr, state_.channels.activity, log_);
    state_.control = std::make_unique<ControlThread>(runtime_.controller->view(), state_.channels, state_.clock, log_,
                                                     state_.machine());
    Result<std::unique_ptr<Workers>> workers = runtime_.opened.make_workers({.config = config_,
                                                                             .sizing = state_.sizing,
                                                                             .node = runtime_.node,
                                                                             .transport = runtime_.transport(),
                                                                             .host = runtime_.host.get(),
                                                                             .channels = state_.channels,
                                                                             .control = *state_.control,
                                                                             .recorders = state_.recorders,
                                                                             .clock = state_.clock,
                                                                             .peers = state_.peers,
                                                                             .owners_batch = state_.owner.batch,
                                                                             .owners_alarm = *state_.owner.alarm});
    BOWLINE_TRY(workers);
    runtime_.workers = *std::move(workers);
    state_.owner.poller = &runtime_.workers->owners_poller();
    const auto reserve_buffers = [&poller = *state_.owner.poller](std::size_t slot) {
        return poller.stream_of(static_cast<dataplane::PeerIndex>(slot)).reserve_buffers();
    };
    state_.roster.slots().set_prepare(
        [reserve_buffers, error = no_address_space(config_), log = log_, has_failed = false](std::size_t slot) mutable {
            const bool is_ready = reserve_buffers(slot);
            if (!std::exchange(has_failed, !is_ready) && !is_ready) {
                log(control::LogLevel::warning, "a new peer is refused: " + error.message);
            }
            return is_ready;
        });
    bool has_buffers = reserve_buffers(state_.roster.capacity());
    for (std::size_t slot = 0; slot < state_.roster.size() && has_buffers; ++slot) {
        has_buffers = reserve_buffers(slot);
    }
    return has_buffers ? Result<void>() : no_address_space(config_);
}

Result<void> Start::plan_memory() {
    IdleMemory memory(state_.roster, *state_.owner.poller, runtime_.transport());
    if (config_.prefault == Config::Prefault::off) {
        trim_ = [memory] { memory.trim(); };
        return {};
    }
    BOWLINE_TRY(prefaulting_.result("lower 'peers_max' or 'packet_pool'"));
    BOWLINE_TRY(memory.prefault());
    os::touch_code();
    state_.control->poll_notices();
    prefault_ = [memory, log = log_]() mutable {
        if (const Result<void> done = memory.prefault(); !done) {
            log(control::LogLevel::warning,
                "long messages of a new peer may cause page faults: " + done.error().message);
        }
    };
    return {};
}

Result<void> Start::make_observers() {
    for (const std::string& warning : warnings_about_rules(config_)) {
        log_(control::LogLevel::warning, warning);
    }
    // Any request wakes the control thread. If there is no room for one, it is awake already.
    const auto wake = [&control = *state_.control] { static_cast<void>(control.post({})); };
    runtime_.host_names = std::make_unique<HostNames>(
        peer_specs(config_), HostNames::Parts{state_.roster, *runtime_.controller, resolve_by_system, wake, log_});
    if (config_.views == Config::Views::etcd) {
        runtime_.discovery = std::make_unique<Discovery>(
            Discovery::Parts{config_, state_.roster, *runtime_.controller, *state_.control, runtime_.transport(),
                             *state_.records, state_.clock, log_, state_.machine()});
    }
    const auto ask_owner = [&owner = state_.owner] {
        owner.batch.reasons.set(polling::Reason::slots);
        owner.alarm->ring();
    };
    runtime_.slot_reclaimer =
        std::make_unique<SlotReclaimer>(SlotReclaimer::Parts{state_.roster, *runtime_.controller, state_.channels,
                                                             runtime_.host.get(), runtime_.discovery.get(), ask_owner});
    runtime_.reporter = std::make_unique<Reporter>(Reporter{
        config_, state_.roster, state_.peers, state_.clock, *state_.records, runtime_.transport(), *runtime_.controller,
        *state_.control, *runtime_.workers, state_.topics, runtime_.host.get(), runtime_.discovery.get()});
    runtime_.crash_dump = std::make_unique<CrashDump>(*state_.records);
    state_.admin = std::make_unique<Admin>(config_, state_.roster, *state_.control, *state_.records, state_.capture,
                                           state_.topics, state_.holds);
    if (config_.telemetry == Config::Telemetry::on) {
        runtime_.telemetry = serve_telemetry(telemetry_commands(*state_.admin));
    }
    state_.capture.attach(
        [&transport = runtime_.transport(), host = runtime_.host.get()](dataplane::FrameTap* tap) {
            if (host != nullptr) {
                host->set_tap(tap);
            }
            return transport.set_tap(tap);
        },
        state_.roster);
    state_.description = describe();
    log_(control::LogLevel::info, state_.description);
    if (!config_.multicast.empty() && state_.secrets) {
        log_(
            control::LogLevel::warning,
            "'multicast' is not used: with keys topics stay unicast, since a group's key would let every reader forge");
    }
    return {};
}

std::string Start::describe() const {
    std::string text = config_.name + " on " + config_.device + " (";
    text += runtime_.opened.description.empty() ? "" : runtime_.opened.description + ", ";
    if (runtime_.host != nullptr) {
        text += "shared memory with the processes in " + protocol::printable(runtime_.host->folder()) + ", ";
    }
    text += "window " + std::to_string(state_.sizing.shares.window_pkts) + " packets";
    text += state_.secrets ? ", " + std::string(word_of(security_of(config_))) : "";
    return text + (config_.multicast.empty() ? "" : ", ") + describe_multicast(config_) + ")";
}

Result<void> Start::start_threads() {
    const Result<protocol::Duration> probe = address_probe_duration();
    BOWLINE_TRY(probe);
    {
        const os::ThreadCpusScope polling({});
        runtime_.workers->start();
    }
    bool is_behind_share = false;
    if (runtime_.host != nullptr) {
        runtime_.host->assign_peers(*runtime_.controller);
        is_behind_share = runtime_.host->start([&control = *state_.control] { control.wake(); });
    }
    if (probe->ns() > 0 && (is_behind_share || runtime_.transport().info().may_have_other_hosts)) {
        runtime_.controller->probe_address_first(*probe);
    }
    const Reporter& reporter = *runtime_.reporter;
    state_.control->start({.controller = *runtime_.controller,
                           .transport = runtime_.transport(),
                           .device = config_.device,
                           .channels = state_.channels,
                           .host = runtime_.host.get(),
                           .discovery = runtime_.discovery.get(),
                           .host_names = *runtime_.host_names,
                           .slots = *runtime_.slot_reclaimer,
                           .log = log_,
                           .make_report = std::bind_front(&Reporter::report, &reporter),
                           .peek = std::bind_front(&Reporter::peek, &reporter),
                           .trim = trim_,
                           .prefault = prefault_,
                           .watch_polls =
                               [&slot = state_.topics](protocol::Time now) {
                                   if (Topics* const topics = slot.get()) {
                                       topics->unpolled.watch(now);
                                   }
                               }},
                          stop_request_of(state_, options_));
    return await_address_probe(config_, *runtime_.controller, runtime_.transport(), *runtime_.workers, *probe);
}

Result<void> Start::serve() {
    if (runtime_.discovery != nullptr) {
        BOWLINE_TRY(runtime_.discovery->join(state_.secrets ? std::optional(state_.secrets->keyring.own.public_key())
                                                            : std::nullopt));
        // A round trip through the control thread, so that Engine::peers() has the first listing.
        static_cast<void>(state_.admin->view());
    }
    return state_.services->serve(*state_.admin, [&state = state_] { return detail::reload_for_operator(state); });
}

Result<void> Start::start_replicas() {
    if (own_replica_lists(config_).empty()) {
        if (!config_.replicas.empty() && !config_.journal.empty()) {
            log_(control::LogLevel::warning,
                 "the setting 'replicas' does not list '" + config_.name +
                     "', so this node keeps no replica; if it should, correct the list or its name");
        }
        return {};
    }
    const Result<Topics*> topics = detail::use_topics(state_);
    BOWLINE_TRY(topics);
    return (*topics)->replicas.start();
}

/// Its closed topics are served even if the program publishes nothing.
Result<void> Start::answer_for_journal() {
    if (state_.journal != nullptr && state_.journal->had_logs()) {
        BOWLINE_TRY(detail::use_topics(state_));
    }
    return {};
}

/// A forked child leaves its copy alone: the threads do not exist there, and device and packets are the parent's.
void delete_unless_inherited(const EngineState* state) {
    if (!detail::is_inherited()) {
        delete state;
    }
}

Result<Engine> build_simulated_engine(const Config& given, const StartOptions& options) {
    SimulatedMachine* const caller = callers_machine();
    if (caller == nullptr) {
        return Error{Error::Kind::misuse,
                     "this thread has a simulated world: start this engine as a node of the world, in a node's "
                     "program, or on another thread"};
    }
    BOWLINE_TRY(given.validate());
    const Result<SimulatedMachine*> placed = caller->place_engine(given.name);
    BOWLINE_TRY(placed);
    SimulatedMachine* const machine = *placed;
    const Result<Config> config = machine->adapt(given);
    BOWLINE_TRY(config);
    BOWLINE_TRY(detail::mark_process());
    const os::PrefaultScope prefaulting(false);
    // The program may keep the engine, and so its files, for longer than the machine lasts.
    std::shared_ptr<EngineState> state(
        new EngineState(*config, machine),
        [disk = machine->disk()](const EngineState* it) { delete_unless_inherited(it); });
    state->reloading.given = detail::Reloading(given).given;
    BOWLINE_TRY(Start(*state, options, prefaulting).run());
    BOWLINE_TRY(detail::make_waiter(*state));
    machine->on_started(controls_of(*state, stop_request_of(*state, options)));
    return detail::Access::handle(std::move(state));
}

/// May throw when a limit of the process is reached.
Result<Engine> build_engine(const Config& config, const StartOptions& options) {
    if (os::Simulation::of_this_thread() != nullptr) {
        return build_simulated_engine(config, options);
    }
    BOWLINE_TRY(check_start(config));
    const os::PrefaultScope prefaulting(config.prefault == Config::Prefault::on);
    std::shared_ptr<EngineState> state(new EngineState(config), delete_unless_inherited);
    BOWLINE_TRY(Start(*state, options, prefaulting).run());
    return detail::Access::handle(std::move(state));
}

/// Checks what the steps that a trial leaves out would need. Throws as os::start_thread() does.
Result<void> check_remaining_steps(const Config& config, unsigned own_threads) {
    BOWLINE_TRY(address_probe_duration());
    unsigned threads = own_threads + 1;  // the control thread
    threads += config.mode == Config::Mode::dedicated ? config.workers : 0U;
    for (const bool has_thread :
         {has_host_device(config) || !config.host.empty(), config.control_socket != "none",
          config.views == Config::Views::etcd, !config.journal.empty(), !own_replica_lists(config).empty()}) {
        threads += has_thread ? 1U : 0U;
    }
    for (const IngestConfig& ingest : own_ingests(config)) {
        BOWLINE_TRY(ingest.capture.empty() ? Result<void>() : check_capture(ingest));
    }
    threads += own_ingests(config).empty() ? 0U : 1U;
    if (config.metrics != "none") {
        threads += kMetricsThreads;
        if (std::string shortage = os::descriptor_shortage(kMetricsDescriptors); !shortage.empty()) {
            return Error{Error::Kind::system, std::move(shortage)};
        }
        BOWLINE_TRY(listen_for_metrics(config.metrics));
    }
    os::require_threads(threads);
    return {};
}

/// Runs `start` on behalf of the engine, and returns what it throws as an error.
template <typename Body>
auto within_limits(const Body& start) -> decltype(start()) {
    const os::EngineScope scope;
    try {
        return start();
    } catch (const std::bad_alloc&) {
        return os::no_memory();
    } catch (const std::exception& refusal) {
        return Error{Error::Kind::system, refusal.what()};
    }
}

}  // namespace

Result<void> try_start(const Config& config, unsigned own_threads) {
    return within_limits([&]() -> Result<void> {
        const Config whole = normalized(config);
        BOWLINE_TRY(check_start(whole));
        Config without_journal = whole;
        without_journal.journal.clear();
        const StartOptions options{.require_operator_sockets = true};
        const os::PrefaultScope prefaulting(whole.prefault == Config::Prefault::on);
        const auto state = std::make_shared<EngineState>(without_journal);
        const Result<void> acquired = Start(*state, options, prefaulting).acquire();
        return acquired ? check_remaining_steps(whole, own_threads) : acquired;
    });
}

std::string control_socket_of(const Engine& engine) { return detail::Access::state(engine).services->socket_path(); }

}  // namespace engine

Result<Engine> Engine::start(const Config& config) { return start_with(config, {}); }

Result<Engine> Engine::start_with(const Config& config, const StartOptions& options) {
    return engine::within_limits([&] { return engine::build_engine(engine::normalized(config), options); });
}

}  // namespace bowline
