#include "bench/command/options.hpp"

#include "tools/cli/helper_program.hpp"

namespace bowline::tools {

void bind_bench(Command& command, BenchOptions& options) {
    const Option trial =
        command.add_flag("--trial", options.trial,
                         "try the NICs of two hosts: check delivery, measure latency and rate, and write one report");
    command.add_flag("--quick", options.quick, "run only the main cases: about 2 minutes instead of about 25")
        .excludes(trial);
    command.add_option("--pairs", options.pairs, "valid raw/engine sample pairs per case")
        .excludes(trial)
        .range(1, 1'000)
        .type_name("N")
        .capture_default_str();
    add_duration(command, "--time", options.time,
                 "duration of a sample; 0s: 500 ms, 100 ms with --quick, 1 s from a cold start, 5 s with --trial");
    command.add_option("--output", options.output, "directory for report.json and index.html, or for nic-trial.json")
        .type_name("FOLDER")
        .capture_default_str();
    command.add_option("--cpus", options.cpus, "the CPUs of the two polling threads, such as 0,1")
        .delimiter(',')
        .type_name("N,N");
    command.add_option("--limit", options.limit, "the program that measures the raw device")
        .excludes(trial)
        .type_name("FILE");
    command
        .add_option("--journal-folder", options.journal_folder,
                    "directory in which to measure the journal; the default is TMPDIR")
        .excludes(trial)
        .type_name("FOLDER");
    command
        .add_option("--only", options.only,
                    "measure only these: host, udp, memif, virtio, veth or af_packet, af_xdp, bridge, journal, "
                    "durable, cold-start, comparison, goodput, tick-to-trade, traffic")
        .delimiter(',')
        .type_name("MEDIUM,...");
    command
        .add_option(
            "--compare", options.compare,
            "also measure this program, in cold-start, comparison, goodput and traffic; may be given several times")
        .excludes(trial)
        .one_each_time()
        .type_name("NAME=PROGRAM");
    command.add_flag("--memif-only", options.memif_only, "skip the cases that need root").excludes(trial);
    command.add_flag("--no-peers", options.no_peers, "skip the comparison with other transports").excludes(trial);
    command.add_flag("--responder", options.responder,
                     "with --device: answer another host's `bowline bench` until interrupted, or until the trial ends");
    add_duration(command, "--wait", options.wait, "between two hosts: how long to wait for the other host");
    bind_common(command, options.common);
    command.footer(
        "Measures the engine and the raw device alternately on host, udp, memif and virtio. As root, it also\n"
        "measures af_packet and af_xdp on a veth pair in its own network namespaces. It then compares the journal\n"
        "with plain file writes and reads, which needs 13 GiB of disk space, or about 1 GiB with --quick. The two\n"
        "CPUs that it uses should be otherwise idle. The report is written after each case, so an interrupted run\n"
        "keeps its results.\n\n"
        "Without --quick, it also measures latency from a cold start: at a fixed rate, from the first message on, for\n"
        "unicast and topics. `--only cold-start` measures only that, in about 3 minutes. Likewise, `--only durable`\n"
        "measures a round trip with journals and the commits of a replicated topic, in about one.\n"
        "`--only tick-to-trade` measures the time from an exchange's datagram to the order that answers it.\n"
        "`--only traffic` measures mixed sizes, several subscribers, rare orders and dedicated mode.\n\n"
        "Between two hosts, each with its device, address and peer:\n"
        "  bowline bench --responder --device pci:0000:3b:00.0 --address 10.0.0.2/24 --peer a=10.0.0.1\n"
        "  bowline bench             --device pci:0000:3b:00.0 --address 10.0.0.1/24 --peer b=10.0.0.2\n\n"
        "To find out first whether Bowline works on these NICs, add --trial to both commands.");
}

void add_bench(Command& root, Run& chosen) {
    add_helper_command<BenchOptions>(
        root, chosen, "bench", "measure latency and throughput against the raw device, and write a report", bind_bench);
}

}  // namespace bowline::tools
