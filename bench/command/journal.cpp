#include "bench/command/journal.hpp"

#include <chrono>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "bench/command/page_tables.hpp"
#include "bench/command/statistics.hpp"
#include "bowline/config.hpp"
#include "protocol/settings_text.hpp"
#include "tools/cli/errors.hpp"
#include "tools/output/progress.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

struct JournalCase {
    const char* name;
    const char* against;
    const char* unit;
    const char* kind;
    std::uint64_t size;
};
constexpr JournalCase kJournalCases[] = {
    {"journal rate 64 B", "bare writes and syncs", "/s", "rate", 64},
    {"journal rate 1KiB", "bare writes and syncs", "/s", "rate", 1024},
    {"journal send to synced 64 B", "one bare write and sync", "ns", "sync", 64},
    {"journal replay 64 B", "reading the files", "/s", "replay", 64},
    {"journal replay 1KiB", "reading the files", "/s", "replay", 1024},
    {"journal replay 64 B, within the node", "reading the files", "/s", "replay-own", 64},
    {"journal replay 1KiB, within the node", "reading the files", "/s", "replay-own", 1024},
};

struct DurableCase {
    const char* name;
    const char* against;
    const char* kind;
    bool is_on_udp = false;
};
constexpr DurableCase kDurableCases[] = {
    {"round trip with journals", "without journals", "trip"},
    {"commit in memory", "the same hops as unicast", "commit"},
    {"commit in memory on udp", "the same hops as unicast", "commit", true},
    {"synced commit", "the same hops as unicast", "commit-synced"},
};

struct DurableFigure {
    const char* name;
    const char* key;
    const char* unit;
};
constexpr DurableFigure kDurableFigures[] = {
    {"p50", "p50", "ns"},   {"p99", "p99", "ns"}, {"p99.9", "p99.9", "ns"}, {"background CPU time", "background", "ns"},
    {"rate", "rate", "/s"},
};

struct RestartFigure {
    const char* name;
    const char* key;
    const char* unit;
};
constexpr RestartFigure kRestartFigures[] = {
    {"start after a crash", "start_ns", "ns"},
    {"finding a number", "number_ns", "ns"},
    {"finding a time", "time_ns", "ns"},
    {"memory", "memory_bytes", "bytes"},
};

Result<Json> sample_journal(const JournalBench& bench, const char* kind, const std::string& folder, std::uint64_t first,
                            std::uint64_t second, const std::string& etcd = {}) {
    std::vector<std::string> command = {bench.program,
                                        kind,
                                        folder,
                                        std::to_string(bench.cpus[0]),
                                        std::to_string(bench.cpus[1]),
                                        std::to_string(first),
                                        std::to_string(second)};
    if (!etcd.empty()) {
        command.push_back(etcd);
    }
    const Result<std::string> printed = output_of(command, bench.folder, std::chrono::minutes(10));
    if (!printed) {
        return printed.error();
    }
    Json figures = Json::parse(*printed, nullptr, false);
    return figures.is_object() ? Result<Json>(std::move(figures)) : system_error(bench.program + " printed no figures");
}

Result<Json> sample_pairs(const JournalBench& bench, const char* kind, std::uint64_t size,
                          const std::string& etcd = {}) {
    const std::string folder = bench.folder + "/sample";
    Json pairs = Json::array();
    while (pairs.size() < bench.pairs) {
        Result<Json> pair = sample_journal(bench, kind, folder, size, static_cast<std::uint64_t>(bench.time_ms), etcd);
        std::error_code ignored;
        std::filesystem::remove_all(folder, ignored);
        if (!pair) {
            return pair;
        }
        pairs.push_back(*std::move(pair));
    }
    return pairs;
}

/// Replicas on `udp` keep their record in etcd, which takes no part in a commit. It gets a loopback address of its own.
Result<Json> sample_pairs_with_etcd(const JournalBench& bench, const char* kind, std::uint64_t size) {
    const std::string host = fmt::format("http://127.{}.{}.254", 64 + getpid() / 256 % 128, getpid() % 256);
    const std::string client = host + ":24679";
    const std::string peer = host + ":24680";
    const std::string files = bench.folder + "/etcd";
    Result<ChildProcess> etcd = ChildProcess::start(
        {"etcd", "--data-dir", files, "--listen-client-urls", client, "--advertise-client-urls", client,
         "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default=" + peer},
        files + ".out", files + ".err");
    // It elects itself meanwhile.
    if (!etcd || etcd->wait(std::chrono::seconds(1))) {
        return system_error("it needs the program etcd, which is not installed or does not start");
    }
    return sample_pairs(bench, kind, size, client);
}

Result<Json> measure_journal_case(const JournalBench& bench, const JournalCase& one) {
    const Result<Json> pairs = sample_pairs(bench, one.kind, one.size);
    return pairs ? Result<Json>(journal_case(one.name, one.against, one.unit, *pairs)) : pairs;
}

/// Each of `samples` has several figures for each side, and each figure becomes a case.
void add_durable_cases(const DurableCase& one, const Json& samples, Json& cases) {
    const auto pairs_of = [&](const char* key, bool adds_syncs) {
        Json pairs = Json::array();
        for (const Json& sample : samples) {
            const Json raw = sample.value("raw", Json::object());
            pairs.push_back({{"engine", sample.value("engine", Json::object()).value(key, 0.0)},
                             {"raw", raw.value(key, 0.0) + (adds_syncs ? raw.value("bare_syncs", 0.0) : 0.0)}});
        }
        return pairs;
    };
    const Json raw = samples.front().value("raw", Json::object());
    for (const DurableFigure& figure : kDurableFigures) {
        if (raw.contains(figure.key)) {
            cases.push_back(journal_case(fmt::format("{}, {}", one.name, figure.name), one.against, figure.unit,
                                         pairs_of(figure.key, false)));
        }
    }
    if (raw.value("bare_syncs", 0.0) > 0) {
        cases.push_back(journal_case(fmt::format("{}, p50 beside the disk", one.name),
                                     "those hops and three bare syncs at once", "ns", pairs_of("p50", true)));
    }
}

/// Each sample starts on what the one before has left, adds to it and dies.
Result<Json> measure_restarts(const JournalBench& bench) {
    const std::uint64_t segment = Config().journal_segment_bytes / (bench.quick ? 64 : 1);
    const std::uint64_t small = (std::uint64_t{1} << 30U) / (bench.quick ? 64 : 1);
    const std::array sizes = {small, 10 * small};
    const std::uint64_t needed = 11 * small + 2 * (bench.pairs + 4) * segment;
    std::error_code failed;
    if (std::filesystem::space(bench.folder, failed).available < needed + small) {
        return system_error(fmt::format("they need {} on the disk; give another with --journal-folder",
                                        human_bytes(static_cast<double>(needed + small))));
    }
    std::array<Json, 2> samples = {Json::array(), Json::array()};
    // The first round fills, and the second leaves both with the same tail to recover.
    for (std::size_t round = 0; round < bench.pairs + 2; ++round) {
        for (std::size_t i = 0; i < sizes.size(); ++i) {
            Result<Json> sample = sample_journal(bench, "crash", fmt::format("{}/{}", bench.folder, sizes.at(i)),
                                                 round == 0 ? sizes.at(i) : segment / 4, segment);
            if (!sample) {
                return sample;
            }
            if (round >= 2) {
                samples.at(i).push_back(*std::move(sample));
            }
        }
    }
    Json cases = Json::array();
    for (const RestartFigure& figure : kRestartFigures) {
        Json pairs = Json::array();
        for (std::size_t i = 0; i < bench.pairs; ++i) {
            pairs.push_back(
                {{"engine", samples[1][i].value(figure.key, 0.0)}, {"raw", samples[0][i].value(figure.key, 0.0)}});
        }
        cases.push_back(journal_case(fmt::format("journal of {}, {}", protocol::format_size(sizes[1]), figure.name),
                                     "a journal of " + protocol::format_size(sizes[0]), figure.unit, pairs));
    }
    return cases;
}

std::string file_system_of(const std::string& folder) {
    struct statfs facts {};
    switch (statfs(folder.c_str(), &facts) == 0 ? static_cast<std::uint32_t>(facts.f_type) : 0) {
        case EXT4_SUPER_MAGIC:
            return "ext4";
        case XFS_SUPER_MAGIC:
            return "XFS";
        case BTRFS_SUPER_MAGIC:
            return "Btrfs";
        case OVERLAYFS_SUPER_MAGIC:
            return "overlayfs";
        case TMPFS_MAGIC:
            return "tmpfs";
        default:
            return "another file system";
    }
}

Json part_of(const JournalBench& bench, const Json& cases) {
    return cases.empty() ? Json() : Json{{"file_system", file_system_of(bench.folder)}, {"cases", cases}};
}

void announce(const JournalBench& bench, const std::string& next, const Json& cases) {
    if (bench.on_case) {
        bench.on_case(next, part_of(bench, cases));
    }
}

}  // namespace

Json journal_case(const std::string& name, const std::string& against, const char* unit, const Json& pairs) {
    std::vector<double> engine;
    std::vector<double> raw;
    std::vector<double> ratios;
    for (const Json& pair : pairs) {
        engine.push_back(pair.value("engine", 0.0));
        raw.push_back(pair.value("raw", 0.0));
        if (raw.back() > 0) {
            ratios.push_back(engine.back() / raw.back());
        }
    }
    return {{"name", name},           {"against", against},          {"unit", unit},  {"engine", summary_of(engine)},
            {"raw", summary_of(raw)}, {"ratio", summary_of(ratios)}, {"pairs", pairs}};
}

std::string journal_figure(const Json& of_case, const char* side) {
    const double value = median(of_case.at(side));
    const Json& unit = of_case.at("unit");
    return unit == "ns" ? human_ns(value) : unit == "bytes" ? human_bytes(value) : human_count(value) + "/s";
}

std::string journal_line(const Json& of_case) {
    const Json& ratio = of_case.at("ratio");
    return fmt::format("{}: {}; {}: {}{}", of_case.at("name").get<std::string>(), journal_figure(of_case, "engine"),
                       of_case.at("against").get<std::string>(), journal_figure(of_case, "raw"),
                       ratio.is_null() ? ""
                                       : fmt::format("; {:.2f} x ({:.2f} to {:.2f})", median(ratio),
                                                     ratio.at("min").get<double>(), ratio.at("max").get<double>()));
}

Json measure_durable(const JournalBench& bench, std::vector<std::string>& warnings) {
    Json cases = Json::array();
    for (const DurableCase& one : kDurableCases) {
        announce(bench, one.name, cases);
        const Result<Json> samples =
            one.is_on_udp ? sample_pairs_with_etcd(bench, one.kind, 64) : sample_pairs(bench, one.kind, 64);
        if (samples) {
            add_durable_cases(one, *samples, cases);
        } else if (stop_requested()) {
            break;
        } else {
            warnings.push_back(fmt::format("left out: {}: {}", one.name, samples.error().message));
        }
    }
    return part_of(bench, cases);
}

Json measure_journal(const JournalBench& bench, std::vector<std::string>& warnings) {
    if (file_system_of(bench.folder) == "tmpfs") {
        warnings.emplace_back("the journal was measured in memory (tmpfs): give a disk with --journal-folder");
    }
    Json cases = Json::array();
    for (const JournalCase& one : kJournalCases) {
        announce(bench, one.name, cases);
        if (Result<Json> measured = measure_journal_case(bench, one)) {
            cases.push_back(*std::move(measured));
        } else if (stop_requested()) {
            return part_of(bench, cases);
        } else {
            warnings.push_back(fmt::format("left out: {}: {}", one.name, measured.error().message));
        }
    }
    announce(bench, "restarts of the journal", cases);
    if (const Result<Json> restarts = measure_restarts(bench)) {
        cases.insert(cases.end(), restarts->begin(), restarts->end());
    } else if (!stop_requested()) {
        warnings.push_back("left out: restarts of the journal: " + restarts.error().message);
    }
    return part_of(bench, cases);
}

}  // namespace bowline::tools
