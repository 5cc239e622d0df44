// The helper program `bowline-bench`, which does the work of `bowline bench`.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include "bench/command/cpu_watch.hpp"
#include "bench/command/ends.hpp"
#include "bench/command/journal.hpp"
#include "bench/command/machine.hpp"
#include "bench/command/options.hpp"
#include "bench/command/programs.hpp"
#include "bench/command/progress.hpp"
#include "bench/command/report.hpp"
#include "bench/command/runner.hpp"
#include "bench/command/side_by_side.hpp"
#include "bench/command/traffic.hpp"
#include "bench/command/trial.hpp"
#include "bench/command/trial_node.hpp"
#include "bench/command/trial_trader.hpp"
#include "bench/command/two_hosts.hpp"
#include "bench/command/wires.hpp"
#include "os/cpus.hpp"
#include "protocol/letter_case.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/helper_program.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/cpu.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/process/temporary_folder.hpp"
#include "tools/version/built_with.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
using Medium = BenchCase::Medium;

Result<std::pair<int, int>> choose_cpus(const BenchOptions& options) {
    const std::vector<int> allowed = os::allowed_cpus();
    if (options.cpus.empty()) {
        if (allowed.size() < 2 && !options.between_hosts()) {
            return usage_error("two CPUs are needed, one for each end to poll on; this process may use only one");
        }
        return two_cpus(allowed);
    }
    for (const int cpu : options.cpus) {
        if (Result<void> usable = check_cpu(cpu); !usable) {
            return usable.error();
        }
    }
    if (options.cpus.size() != 2 || options.cpus[0] == options.cpus[1]) {
        return usage_error("--cpus: must be two different CPUs, such as 0,1");
    }
    return std::pair(options.cpus[0], options.cpus[1]);
}

/// What this machine can measure; `warnings` explains the rest.
struct Ground {
    BenchExtent extent;
    std::optional<Wires> wires;
};

/// Adds the media that need wires, as far as they can be laid, and names their namespaces in `setup`.
void lay_wires(const BenchOptions& options, BenchSetup& setup, Ground& ground, std::vector<std::string>& warnings) {
    const bool wants_veth = kBuiltWithDpdk && options.wants(Medium::veth);
    const bool wants_af_xdp = kBuiltWithDpdk && options.wants(Medium::af_xdp);
    const bool wants_bridge = kBuiltWithDpdk && options.wants(Medium::bridge);
    if (options.memif_only ||
        !(wants_veth || wants_af_xdp || wants_bridge || options.wants_goodput() || ground.extent.with_udp)) {
        return;
    }
    Result<Wires> made = geteuid() == 0 ? Wires::make(setup.folder)
                                        : system_error("they need root for network namespaces and packet sockets");
    if (!made) {
        warnings.push_back("left out: veth, af_xdp and loss: " + made.error().message);
        return;
    }
    ground.wires.emplace(std::move(*made));
    setup.namespaces = ground.wires->name();
    ground.extent.with_veth = wants_veth;
    if (wants_af_xdp) {
        const Result<std::string> tried =
            output_of(trial_command(Medium::af_xdp, setup), setup.folder, std::chrono::minutes(1));
        ground.extent.with_af_xdp = static_cast<bool>(tried);
        if (!tried) {
            warnings.push_back("left out: af_xdp: " + tried.error().message);
        }
    }
    if (wants_bridge || options.wants_goodput()) {
        const Result<void> bridged = ground.wires->add_bridge();
        ground.extent.with_bridge = bridged && wants_bridge;
        ground.extent.with_goodput = bridged && options.wants_goodput();
        if (!bridged) {
            warnings.push_back("left out: loss: " + bridged.error().message);
        }
    }
}

/// The drivers of both ends are separate packages of DPDK's, which may be missing.
bool try_virtio(BenchSetup setup, std::vector<std::string>& warnings) {
    setup.time_ms = 20;
    const Result<Json> tried =
        Ends(setup).start([](const BenchSetup& own) { return raw_commands({.medium = Medium::virtio}, own); }, false);
    if (!tried) {
        warnings.push_back("left out: virtio: " + tried.error().message);
    }
    return static_cast<bool>(tried);
}

Ground prepare_ground(const BenchOptions& options, BenchSetup& setup, std::vector<std::string>& warnings) {
    Ground ground;
    ground.extent.quick = options.quick;
    if (options.between_hosts()) {
        ground.extent.with_memif = false;
        ground.extent.with_device = true;
        ground.extent.device_is_udp = setup.device.is_udp;
        ground.extent.mtu = setup.device.mtu;
        return ground;
    }
    const auto can_compare = [&](Medium medium, const std::string& path, const char* program) {
        if (options.uses(medium) && path.empty()) {
            warnings.push_back(fmt::format("left out: {}: the program '{}' was not found", name_of(medium), program));
        }
        return options.uses(medium) && !path.empty();
    };
    ground.extent.with_host = can_compare(Medium::host, setup.log, "peer-log");
    ground.extent.with_udp = can_compare(Medium::udp, setup.socket, "peer-socket");
    ground.extent.with_memif = kBuiltWithDpdk && options.uses(Medium::memif);
    if (setup.topics.empty() &&
        (options.wants(Medium::host) || options.wants(Medium::memif) || options.wants(Medium::virtio))) {
        warnings.emplace_back("left out: topics: the program 'peer-topics' was not found");
    }
    ground.extent.with_virtio = kBuiltWithDpdk && options.uses(Medium::virtio) && try_virtio(setup, warnings);
    if (!kBuiltWithDpdk && options.wants_dpdk()) {
        warnings.emplace_back("left out: virtio, veth, af_xdp, loss and memif: this command was built without DPDK");
    }
    lay_wires(options, setup, ground, warnings);
    if (ground.extent.with_udp && !ground.wires) {
        warnings.emplace_back("udp was measured over loopback instead of veth");
        if (options.wants_cold_start()) {
            warnings.emplace_back("left out: multicast on udp: it needs the veth pair");
        }
    }
    return ground;
}

std::vector<BenchSeries> series_of(const BenchOptions& options, const BenchExtent& extent,
                                   const std::vector<BenchPeer>& peers) {
    std::vector<BenchSeries> series;
    for (const BenchCase& bench_case : bench_cases(extent)) {
        if (!options.wants(bench_case.medium)) {
            continue;
        }
        BenchSeries one;
        one.bench_case = bench_case;
        for (const BenchPeer& peer : peers) {
            if (peer.takes_part_in(bench_case)) {
                one.peers.push_back({peer, ""});
            }
        }
        series.push_back(std::move(one));
    }
    return series;
}

/// Measures worker cost by peer count, without a device. On failure, adds a warning and returns null.
Json measure_scale(const BenchPrograms& programs, const BenchSetup& setup, bool quick,
                   std::vector<std::string>& warnings) {
    if (programs.scale.empty()) {
        warnings.emplace_back("left out: active peers: the program 'scale' was not found");
        return nullptr;
    }
    CommandLine command = {"taskset", "-c", std::to_string(setup.cpus[0]), programs.scale};
    if (quick) {
        command.insert(command.end(), {"1", "64", "1024"});
    }
    const Result<std::string> printed = output_of(command, setup.folder, std::chrono::minutes(2));
    if (!printed) {
        warnings.push_back("left out: active peers: " + printed.error().message);
        return nullptr;
    }
    Json scale = Json::parse(*printed, nullptr, false);
    return scale.is_object() ? scale : Json();
}

/// `measure` is measure_journal() or measure_durable(), and `part` is where its result belongs in the context. On
/// failure, adds a warning.
void measure_disk(decltype(measure_journal)& measure, Json BenchContext::*part, const BenchOptions& options,
                  const BenchPrograms& programs, const BenchSetup& setup, BenchProgress& progress) {
    BenchContext& context = progress.context();
    const TemporaryFolder folder("bowline-bench", options.journal_folder);
    if (programs.journal.empty() || folder.path().empty()) {
        context.warnings.emplace_back(programs.journal.empty()
                                          ? "left out: journal: the program 'journal-bench' was not found"
                                          : "left out: journal: cannot create a directory for it");
        return;
    }
    const auto on_case = [&](const std::string& next, const Json& so_far) {
        context.*part = so_far;
        static_cast<void>(progress.keep());  // the last attempt reports a failure
        progress.begin(next);
    };
    context.*part = measure({.program = programs.journal,
                             .folder = folder.path(),
                             .cpus = {setup.cpus[0], setup.cpus[1]},
                             .pairs = options.pairs,
                             .time_ms = setup.time_ms,
                             .quick = options.quick,
                             .on_case = on_case},
                            context.warnings);
}

/// Adds the cases of the side-by-side suites to `series`, as far as they are wanted.
void add_side_by_side(const BenchOptions& options, const BenchPrograms& programs, const BenchExtent& extent,
                      const BenchSetup& setup, std::vector<std::string>& warnings, std::vector<BenchSeries>& series) {
    using Suite = BenchCase::Suite;
    const auto can_run = [&](const char* parts, const std::string& path, const char* program) {
        if (path.empty()) {
            warnings.push_back(fmt::format("left out: {}: the program '{}' was not found", parts, program));
        } else if (setup.journal_folder.empty()) {
            warnings.push_back(fmt::format("left out: {}: cannot create a directory for the journals", parts));
        }
        return !path.empty() && !setup.journal_folder.empty();
    };
    const bool compares = (options.wants_cold_start() || options.wants_comparison() || options.wants_goodput()) &&
                          can_run("cold start, comparison and goodput", setup.engine, "peer-bowline");
    const bool trades = options.wants_tick_to_trade() && can_run("tick to trade", setup.trade, "peer-trade");
    for (const auto& [suite, wanted] : {std::pair(Suite::cold_start, compares && options.wants_cold_start()),
                                        {Suite::comparison, compares && options.wants_comparison()},
                                        {Suite::goodput, compares},
                                        {Suite::tick_to_trade, trades}}) {
        if (wanted) {
            const std::vector<BenchSeries> more = side_by_side_series(suite, extent, setup, programs.compared);
            series.insert(series.end(), more.begin(), more.end());
        }
    }
    if (options.wants_traffic() && can_run("traffic", setup.engine, "peer-bowline") &&
        can_run("traffic", setup.trade, "peer-trade")) {
        std::vector<BenchPeer> others = options.no_peers ? std::vector<BenchPeer>() : programs.peers;
        others.insert(others.end(), programs.compared.begin(), programs.compared.end());
        const std::vector<BenchSeries> more = traffic_series(extent, setup, others, warnings);
        series.insert(series.end(), more.begin(), more.end());
    }
}

/// Sets up the case's packet loss, subscribers' addresses or extra peers.
Result<void> prepare_case(const BenchCase& bench_case, Ground& ground, const BenchSetup& setup) {
    if (bench_case.medium == Medium::bridge) {
        return ground.wires->set_loss(bench_case.loss_percent);
    }
    if (bench_case.subscribers > 1 && bench_case.medium == Medium::udp && ground.wires) {
        return ground.wires->add_subscribers(bench_case.subscribers);
    }
    for (int end = 0; end < 2 && bench_case.peers > 1; ++end) {
        const std::string path = crowded_config_path(setup.config_folder, end, bench_case.peers);
        if (access(path.c_str(), R_OK) != 0) {
            std::ofstream(path) << crowded_config(end, bench_case.peers);
        }
    }
    return {};
}

/// Measures the cases that have two ends, one after the other.
Result<void> measure_cases(const BenchOptions& options, const BenchPrograms& programs, BenchSetup setup,
                           BenchProgress& progress) {
    BenchContext& context = progress.context();
    const TemporaryFolder journals("bowline-bench", options.journal_folder);
    setup.journal_folder = journals.path();
    Ground ground = prepare_ground(options, setup, context.warnings);
    std::vector<BenchSeries> planned =
        series_of(options, ground.extent, options.no_peers ? std::vector<BenchPeer>() : programs.peers);
    add_side_by_side(options, programs, ground.extent, setup, context.warnings, planned);
    // A quick run that asks for more pairs gets more samples of the other transports.
    const BenchBudget budget = {options.pairs, options.quick ? std::max<std::size_t>(options.pairs / 3, 1) : 3};
    for (std::size_t i = 0; i < planned.size() && !stop_requested(); ++i) {
        BenchSeries& one = planned[i];
        progress.begin(fmt::format("case {} of {}, {}", i + 1, planned.size(), one.bench_case.name()));
        setup.time_ms =
            one.bench_case.suite == BenchCase::Suite::cold_start ? context.cold_start_ms : context.sample_ms;
        Result<void> measured;
        if (const Result<void> ready = prepare_case(one.bench_case, ground, setup); ready || stop_requested()) {
            measured = run_case(one, setup, budget, [&](const std::string& step) { progress.note(step); });
        } else {
            one.failure = ready.error().message;
        }
        const Result<void> kept = measured || !one.pairs.empty() ? progress.add(std::move(one)) : Result<void>();
        if (!measured || !kept) {
            return measured ? kept : measured;
        }
    }
    return {};
}

/// The parts that have a measuring program of their own.
void measure_the_rest(const BenchOptions& options, const BenchPrograms& programs, const BenchSetup& setup,
                      BenchProgress& progress) {
    if (options.only.empty() && !stop_requested()) {
        progress.begin("active peers");
        progress.context().scale = measure_scale(programs, setup, options.quick, progress.context().warnings);
    }
    if (options.wants_journal() && !stop_requested()) {
        measure_disk(measure_journal, &BenchContext::journal, options, programs, setup, progress);
    }
    if (options.wants_durable() && !stop_requested()) {
        measure_disk(measure_durable, &BenchContext::durable, options, programs, setup, progress);
    }
}

Result<void> measure(const BenchOptions& options, const BenchPrograms& programs, const BenchSetup& setup) {
    if (!can_write_report(options.output)) {
        return usage_error(fmt::format("--output '{}': must be a directory that this user may create or write to",
                                       protocol::printable(options.output)));
    }
    BenchProgress progress(options.output, setup.device.cpu);
    progress.begin("finding out what this machine can measure");
    BenchContext& context = progress.context();
    context.when = fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(std::time(nullptr)));
    context.quick = options.quick;
    context.sample_ms = setup.time_ms;
    context.cold_start_ms = options.time < Duration::ms(1) ? 1'000 : setup.time_ms;
    const std::vector<int> cpus =
        options.between_hosts() ? std::vector<int>{setup.device.cpu} : std::vector<int>{setup.cpus[0], setup.cpus[1]};
    context.warnings = machine_warnings(cpus);
    context.machine = machine_facts(cpus);

    const CpuWatch watch(cpus);
    Result<void> measured = measure_cases(options, programs, setup, progress);
    const std::vector<BenchSeries>& series = progress.series();
    for (std::string& warning : series.empty() ? std::vector<std::string>() : watch.warnings()) {
        context.warnings.push_back(std::move(warning));
    }
    if (measured) {
        measure_the_rest(options, programs, setup, progress);
    }
    if (stop_requested()) {
        measured = system_error("interrupted before the end of the measurement");
    }
    if (!progress.has_figures() && (!measured || series.empty())) {
        return measured ? system_error("nothing to measure; " + context.warnings.back()) : measured;
    }
    if (Result<void> written = progress.finish(static_cast<bool>(measured)); !written || !measured) {
        return written ? measured : written;
    }
    const auto nothing = std::find_if(series.begin(), series.end(), [](const auto& one) { return one.pairs.empty(); });
    return nothing == series.end() ? Result<void>()
                                   : system_error(fmt::format("{}: nothing could be measured: {}",
                                                              nothing->bench_case.name(), nothing->failure));
}

Result<void> check_only(const BenchOptions& options) {
    constexpr std::array kMedia = {Medium::host, Medium::udp,    Medium::memif, Medium::virtio,
                                   Medium::veth, Medium::af_xdp, Medium::bridge};
    for (const std::string& name : options.only) {
        const std::string word = protocol::lower_case(name);
        if (word != "journal" && word != "durable" && word != "cold-start" && word != "comparison" &&
            word != "goodput" && word != "tick-to-trade" && word != "traffic" && word != "af_packet" &&
            std::ranges::none_of(kMedia, [&](Medium medium) { return word == name_of(medium); })) {
            return usage_error(
                fmt::format("--only '{}': must be host, udp, memif, virtio, veth, af_xdp, bridge, journal, durable, "
                            "cold-start, comparison, goodput, tick-to-trade or traffic",
                            name));
        }
    }
    if (!options.journal_folder.empty() && TemporaryFolder("bowline-bench", options.journal_folder).path().empty()) {
        return usage_error(fmt::format("--journal-folder '{}': must be a directory that this user may write to",
                                       protocol::printable(options.journal_folder)));
    }
    if (!options.compare.empty() && (options.between_hosts() || !options.wants_side_by_side())) {
        return usage_error(
            "--compare applies to goodput, traffic, the cold start and the comparison, which run on one machine; with "
            "--only, name goodput, traffic, cold-start or comparison");
    }
    if (!options.only.empty() && options.memif_only) {
        return usage_error("--only and --memif-only both choose the media: give one of them");
    }
    return options.only.empty() || !options.between_hosts()
               ? Result<void>()
               : usage_error(
                     "--only chooses among the media of one machine; "
                     "--device, --config, -o and the other options of a node apply only between two hosts");
}

Result<void> check_trial(const BenchOptions& options) {
    const CommonOptions& common = options.common;
    if (common.device.empty() && common.config_file.empty() && common.overrides.empty()) {
        return usage_error("--trial needs --device, --address and --peer; `bowline bench --help` has an example");
    }
    if (std::error_code absent; std::filesystem::is_other(common.config_file, absent)) {
        return usage_error("--config: must be a regular file, because each step of the trial reads it again");
    }
    return options.wait < Duration::ms(1) ? usage_error("--wait: must be at least 1ms") : check_only(options);
}

Result<void> start_trial(const BenchOptions& options, const BenchSetup& setup) {
    const Result<Config> config = with_default_name(options.common, options.responder).config();
    if (!config) {
        return config.error();
    }
    return run_trial({.device = setup.device,
                      .config = *config,
                      .is_responder = options.responder,
                      .bowline = command_path(),
                      .scratch = setup.folder,
                      .output = options.output,
                      .time = options.time.ns() != 0 ? options.time : Duration::s(5)});
}

Result<void> run(const BenchOptions& options) {
    if (Result<void> checked = options.trial ? check_trial(options) : check_only(options); !checked) {
        return checked;
    }
    const Result<std::pair<int, int>> cpus = choose_cpus(options);
    if (!cpus) {
        return cpus.error();
    }
    const TemporaryFolder folder("bowline-bench");
    if (folder.path().empty()) {
        return system_error("cannot create a temporary directory (check TMPDIR)");
    }
    BenchSetup setup;
    setup.folder = setup.config_folder = folder.path();
    setup.cpus[0] = cpus->first;
    setup.cpus[1] = cpus->second;
    setup.time_ms = options.time.ns() / 1'000'000;
    if (setup.time_ms == 0) {
        setup.time_ms = options.quick ? 100 : 500;
    }
    if (options.between_hosts()) {
        // The two hosts may be namespaces on one machine, so each uses a different CPU.
        Result<BenchDevice> device = bench_device(with_default_name(options.common, options.responder),
                                                  options.responder ? cpus->second : cpus->first);
        if (!device) {
            return device.error();
        }
        setup.device = std::move(*device);
        setup.device.wait_ms = options.wait.ns() / 1'000'000;
    }
    if (options.trial) {
        return start_trial(options, setup);
    }
    const bool needs_limit = options.between_hosts() ? !setup.device.is_udp : kBuiltWithDpdk && options.wants_dpdk();
    const Result<BenchPrograms> programs = find_programs(options.limit, needs_limit, options.compare);
    if (!programs) {
        return programs.error();
    }
    if (setup.device.is_udp && programs->socket.empty()) {
        return usage_error(
            "`udp` is compared with the program 'peer-socket', which is installed with this command "
            "and was not found");
    }
    setup.bowline = programs->bowline;
    setup.limit = programs->limit;
    setup.log = programs->log;
    setup.socket = programs->socket;
    setup.topics = programs->topics;
    setup.engine = programs->engine;
    setup.trade = programs->trade;
    return options.responder ? respond(setup.device, *programs, folder.path()) : measure(options, *programs, setup);
}

void add(Command& root, Run& chosen) {
    add_command<BenchOptions>(root, chosen, "bench", "", bind_bench, run);
    add_trial_node(root, chosen);
    add_trial_trader(root, chosen);
}

}  // namespace

}  // namespace bowline::tools

int main(int argc, char** argv) { return bowline::tools::run_helper_program("bench", bowline::tools::add, argc, argv); }
