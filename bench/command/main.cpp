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
#include "bench/command/journal.hpp"
#include "bench/command/machine.hpp"
#include "bench/command/options.hpp"
#include "bench/command/programs.hpp"
#include "bench/command/report.hpp"
#include "bench/command/runner.hpp"
#include "bench/command/sampler.hpp"
#include "bench/command/side_by_side.hpp"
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
    const Result<Sample> tried = take_sample(raw_commands({.medium = Medium::virtio}, setup), setup);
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

/// `measure` is measure_journal() or measure_durable(). On failure, adds a warning and returns null.
Json measure_disk(decltype(measure_journal)& measure, const BenchOptions& options, const BenchPrograms& programs,
                  const BenchSetup& setup, std::vector<std::string>& warnings) {
    const TemporaryFolder folder("bowline-bench", options.journal_folder);
    if (programs.journal.empty() || folder.path().empty()) {
        warnings.emplace_back(programs.journal.empty() ? "left out: journal: the program 'journal-bench' was not found"
                                                       : "left out: journal: cannot create a directory for it");
        return nullptr;
    }
    return measure({.program = programs.journal,
                    .folder = folder.path(),
                    .cpus = {setup.cpus[0], setup.cpus[1]},
                    .pairs = options.pairs,
                    .time_ms = setup.time_ms,
                    .quick = options.quick},
                   warnings);
}

/// Measures the side-by-side suites, as far as they are wanted, and adds their cases to `series`.
Result<void> measure_side_by_side(const BenchOptions& options, const BenchPrograms& programs, const BenchExtent& extent,
                                  BenchSetup setup, const Prepare& prepare, BenchContext& context,
                                  std::vector<BenchSeries>& series) {
    using Suite = BenchCase::Suite;
    const TemporaryFolder journals("bowline-bench", options.journal_folder);
    setup.journal_folder = journals.path();
    const auto can_run = [&](const char* parts, const std::string& path, const char* program) {
        if (path.empty()) {
            context.warnings.push_back(fmt::format("left out: {}: the program '{}' was not found", parts, program));
        } else if (journals.path().empty()) {
            context.warnings.push_back(fmt::format("left out: {}: cannot create a directory for the journals", parts));
        }
        return !path.empty() && !journals.path().empty();
    };
    const bool compares =
        options.wants_side_by_side() && can_run("cold start, comparison and goodput", setup.engine, "peer-bowline");
    const bool trades = options.wants_tick_to_trade() && can_run("tick to trade", setup.trade, "peer-trade");
    context.cold_start_ms = options.time < Duration::ms(1) ? 1'000 : context.sample_ms;
    Result<void> done;
    for (const auto& [suite, wanted] : {std::pair(Suite::cold_start, compares && options.wants_cold_start()),
                                        {Suite::comparison, compares && options.wants_comparison()},
                                        {Suite::goodput, compares},
                                        {Suite::tick_to_trade, trades}}) {
        if (done && wanted) {
            setup.time_ms = suite == Suite::cold_start ? context.cold_start_ms : context.sample_ms;
            std::vector<BenchSeries> more = side_by_side_series(suite, extent, setup, programs.compared);
            done = run_bench(more, setup, side_by_side_budget(more, setup, options.pairs), prepare);
            series.insert(series.end(), more.begin(), more.end());
        }
    }
    return done;
}

/// Sets up the case's packet loss or extra peers.
Result<void> prepare_case(const BenchCase& bench_case, Ground& ground, const BenchSetup& setup) {
    if (bench_case.medium == Medium::bridge) {
        return ground.wires->set_loss(bench_case.loss_percent);
    }
    for (int end = 0; end < 2 && bench_case.peers > 1; ++end) {
        const std::string path = crowded_config_path(setup.folder, end, bench_case.peers);
        if (access(path.c_str(), R_OK) != 0) {
            std::ofstream(path) << crowded_config(end, bench_case.peers);
        }
    }
    return {};
}

Result<void> print_and_write(const Json& report, const BenchOptions& options) {
    for (const Json* result : all_results(report)) {
        fmt::print("{}\n", case_line(*result));
    }
    for (const char* const part : {"journal", "durable"}) {
        for (const Json& one : report.at(part).is_object() ? report.at(part).at("cases") : Json::array()) {
            fmt::print("{}\n", journal_line(one));
        }
    }
    for (const Json& warning : report.at("warnings")) {
        fmt::print("warning: {}\n", protocol::printable(warning.get<std::string>()));
    }
    const Json& distance = report.at("core_distance");
    fmt::print("{} pairs discarded, {} samples repeated: the CPUs were moved or in use meanwhile\n",
               distance.at("discarded_pairs").get<std::size_t>(), distance.at("discarded_samples").get<std::size_t>());
    if (Result<void> written = write_report(report, options.output); !written) {
        return written;
    }
    fmt::print("{0}/report.json and {0}/index.html in {1:.0f} s\n", protocol::printable(options.output),
               report.at("seconds").get<double>());
    return {};
}

Result<void> measure(const BenchOptions& options, const BenchPrograms& programs, BenchSetup setup) {
    if (!can_write_report(options.output)) {
        return usage_error(fmt::format("--output '{}': must be a directory that this user may create or write to",
                                       protocol::printable(options.output)));
    }
    BenchContext context;
    context.when = fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(std::time(nullptr)));
    context.quick = options.quick;
    context.sample_ms = setup.time_ms;
    const std::vector<int> cpus =
        options.between_hosts() ? std::vector<int>{setup.device.cpu} : std::vector<int>{setup.cpus[0], setup.cpus[1]};
    context.warnings = machine_warnings(cpus);
    context.machine = machine_facts(cpus);

    Ground ground = prepare_ground(options, setup, context.warnings);
    if (ground.extent.with_udp || ground.extent.with_goodput) {
        const Result<std::uint16_t> port = free_udp_port();
        if (!port) {
            return port.error();
        }
        setup.udp_port = *port;
    }
    std::vector<BenchSeries> series =
        series_of(options, ground.extent, options.no_peers ? std::vector<BenchPeer>() : programs.peers);
    // A quick run that asks for more pairs gets the time for them, and more samples of the other transports.
    const std::size_t pairs = std::max<std::size_t>(options.pairs, 5);
    const BenchBudget budget = {options.pairs, options.quick ? pairs / 3 : 3,
                                options.quick ? std::chrono::seconds(20 * pairs) : std::chrono::minutes(16)};
    const CpuWatch watch(cpus);
    const auto begin = std::chrono::steady_clock::now();
    const Prepare prepare = [&](const BenchCase& bench_case) { return prepare_case(bench_case, ground, setup); };
    Result<void> measured = run_bench(series, setup, budget, prepare);
    if (measured) {
        measured = measure_side_by_side(options, programs, ground.extent, setup, prepare, context, series);
    }
    // Report partial results if the other host was lost, but not after an interrupt.
    const bool any = std::any_of(series.begin(), series.end(), [](const auto& one) { return !one.pairs.empty(); });
    if (!measured && (stop_requested() || !any)) {
        return measured;
    }
    for (std::string& warning : series.empty() ? std::vector<std::string>() : watch.warnings()) {
        context.warnings.push_back(std::move(warning));
    }
    if (options.only.empty()) {
        context.scale = measure_scale(programs, setup, options.quick, context.warnings);
    }
    if (options.wants_journal()) {
        context.journal = measure_disk(measure_journal, options, programs, setup, context.warnings);
    }
    if (options.wants_durable()) {
        context.durable = measure_disk(measure_durable, options, programs, setup, context.warnings);
    }
    if (stop_requested()) {
        return system_error("interrupted before the end of the measurement");
    }
    if (series.empty() && context.journal.is_null() && context.durable.is_null()) {
        return system_error("nothing to measure; " + context.warnings.back());
    }
    context.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();

    Json report = bench_report(series, context);
    if (const Json& device = report.at("device"); device.is_object()) {
        for (const std::string& warning : device_warnings(device.value("numa_node", -1), setup.device.cpu)) {
            report["warnings"].push_back(warning);
        }
    }
    if (Result<void> written = print_and_write(report, options); !written || !measured) {
        return written ? measured : written;
    }
    const auto nothing = std::find_if(series.begin(), series.end(), [](const auto& one) { return one.pairs.empty(); });
    return nothing == series.end()
               ? Result<void>()
               : system_error(fmt::format("{}: nothing could be measured{}{}", nothing->bench_case.name(),
                                          nothing->failure.empty() ? " in time" : ": ", nothing->failure));
}

Result<void> check_only(const BenchOptions& options) {
    constexpr std::array kMedia = {Medium::host, Medium::udp,    Medium::memif, Medium::virtio,
                                   Medium::veth, Medium::af_xdp, Medium::bridge};
    for (const std::string& name : options.only) {
        const std::string word = protocol::lower_case(name);
        if (word != "journal" && word != "durable" && word != "cold-start" && word != "comparison" &&
            word != "goodput" && word != "tick-to-trade" &&
            std::ranges::none_of(kMedia, [&](Medium medium) { return word == name_of(medium); })) {
            return usage_error(
                fmt::format("--only '{}': must be host, udp, memif, virtio, veth, af_xdp, bridge, journal, durable, "
                            "cold-start, comparison, goodput or tick-to-trade",
                            name));
        }
    }
    if (!options.journal_folder.empty() && TemporaryFolder("bowline-bench", options.journal_folder).path().empty()) {
        return usage_error(fmt::format("--journal-folder '{}': must be a directory that this user may write to",
                                       protocol::printable(options.journal_folder)));
    }
    if (!options.compare.empty() && (options.between_hosts() || !options.wants_side_by_side())) {
        return usage_error(
            "--compare applies to goodput, the cold start and the comparison, which run on one machine; with "
            "--only, name goodput, cold-start or comparison");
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
    setup.folder = folder.path();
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
    return options.responder ? respond(setup.device, *programs, folder.path())
                             : measure(options, *programs, std::move(setup));
}

void add(Command& root, Run& chosen) {
    add_command<BenchOptions>(root, chosen, "bench", "", bind_bench, run);
    add_trial_node(root, chosen);
    add_trial_trader(root, chosen);
}

}  // namespace

}  // namespace bowline::tools

int main(int argc, char** argv) { return bowline::tools::run_helper_program("bench", bowline::tools::add, argc, argv); }
