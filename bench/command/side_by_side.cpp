#include "bench/command/side_by_side.hpp"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "bench/command/distribution.hpp"
#include "protocol/printable.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/helper_program.hpp"

namespace bowline::tools {

namespace {

std::vector<BenchPeer> own_variants(const BenchCase& bench_case, const BenchSetup& setup) {
    if (bench_case.suite == BenchCase::Suite::tick_to_trade) {
        return {{.name = "desk",
                 .program = setup.trade,
                 .options = {"--desk", setup.journal_folder},
                 .is_bowline = true,
                 .against = kRawName}};
    }
    std::vector<BenchPeer> variants;
    const auto add = [&](const char* name, CommandLine options, const char* against = kUnicastName) {
        variants.push_back({.name = name,
                            .program = setup.engine,
                            .options = std::move(options),
                            .is_bowline = true,
                            .against = against});
    };
    add("topic", {"--topic"});
    if (bench_case.suite != BenchCase::Suite::cold_start) {
        return variants;
    }
    add("topic, journal", {"--topic", "--journal", setup.journal_folder});
    if (bench_case.medium == BenchCase::Medium::host) {
        constexpr const char* kPrefaulted = "unicast, prefault";
        add(kPrefaulted, {"--prefault"});
        add("topic, prefault", {"--topic", "--prefault"}, kPrefaulted);
        add("topic, journal, prefault", {"--topic", "--journal", setup.journal_folder, "--prefault"}, kPrefaulted);
    } else if (bench_case.medium == BenchCase::Medium::memif || !setup.namespaces.empty()) {
        // Outside our own namespaces, a route for multicast could lead the packets into the user's network.
        add("topic, multicast", {"--topic", "--multicast", "239.9.0.0/24"});
    }
    return variants;
}

}  // namespace

Result<std::vector<BenchPeer>> compared_programs(const std::vector<std::string>& values) {
    constexpr std::size_t kNameBytesMost = 60;
    std::vector<BenchPeer> programs;
    for (const std::string& value : values) {
        const auto wrong = [&](const char* why) {
            return usage_error(fmt::format("--compare '{}': {}", protocol::printable(value), why));
        };
        const std::size_t equals = value.find('=');
        const std::string name = value.substr(0, equals);
        const std::string stem = file_stem(name);
        if (equals == std::string::npos || stem.empty() || name.size() > kNameBytesMost ||
            !protocol::is_printable(name)) {
            return wrong("must be NAME=PROGRAM, with a name of up to 60 bytes that includes one of a-z or 0-9");
        }
        const std::string first_word = stem.substr(0, stem.find('-'));
        if (first_word == "raw" || first_word == "unicast" || first_word == "topic" ||
            std::ranges::any_of(programs, [&](const BenchPeer& other) { return file_stem(other.name) == stem; })) {
            return wrong("the name must differ from the others, and must not begin with raw, unicast or topic");
        }
        std::error_code ignored;
        const std::string path = std::filesystem::absolute(value.substr(equals + 1), ignored).string();
        if (!is_program(path)) {
            return wrong("there is no program at that path");
        }
        programs.push_back({.name = name, .program = path, .options = {}, .against = kUnicastName});
    }
    return programs;
}

std::vector<BenchSeries> side_by_side_series(BenchCase::Suite suite, const BenchExtent& extent, const BenchSetup& setup,
                                             const std::vector<BenchPeer>& compared) {
    std::vector<BenchSeries> series;
    for (const BenchCase& bench_case : side_by_side_cases(suite, extent)) {
        std::vector<BenchPeer> peers = own_variants(bench_case, setup);
        if (bench_case.medium != BenchCase::Medium::memif && bench_case.medium != BenchCase::Medium::virtio) {
            peers.insert(peers.end(), compared.begin(), compared.end());
        }
        BenchSeries& one = series.emplace_back();
        one.bench_case = bench_case;
        for (BenchPeer& peer : peers) {
            one.peers.push_back({std::move(peer), ""});
        }
    }
    return series;
}

}  // namespace bowline::tools
