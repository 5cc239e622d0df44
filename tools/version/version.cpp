#include <string>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "dataplane/dpdk/eal/eal.hpp"
#include "tools/cli/command.hpp"
#include "tools/cli/options.hpp"
#include "tools/version/build_facts.hpp"
#include "tools/version/built_with.hpp"

namespace bowline::tools {

namespace {

struct VersionOptions {
    bool json = false;
};

nlohmann::ordered_json facts() {
    nlohmann::ordered_json facts = build_facts();
    if constexpr (kBuiltWithDpdk) {
        facts["dpdk_built"] = dataplane::dpdk::dpdk_version_built();
        facts["dpdk_found"] = dataplane::dpdk::dpdk_version_found();
    }
    facts["with_dpdk"] = kBuiltWithDpdk;
    facts["with_etcd"] = kBuiltWithEtcd;
    facts["with_metrics"] = kBuiltWithMetrics;
    return facts;
}

// The first line is for scripts; the rest is for bug reports.
std::string version_text() {
    const nlohmann::ordered_json known = facts();
    const auto fact = [&](const char* name) { return known.at(name).get<std::string>(); };
    std::string text = fmt::format("bowline {}\ncommit {}, {} build by {} for {}\n", fact("version"), fact("commit"),
                                   fact("build_type"), fact("compiler"), fact("instruction_set"));
    text += kBuiltWithDpdk ? fmt::format("DPDK {}, built with {}", fact("dpdk_found"), fact("dpdk_built"))
                           : "without DPDK: the devices are udp and host";
    text += kBuiltWithEtcd ? "" : "\nwithout etcd";
    text += kBuiltWithMetrics ? "" : "\nwithout metrics";
    return text;
}

Result<void> run(const VersionOptions& options) {
    fmt::print("{}\n", options.json ? facts().dump() : version_text());
    return {};
}

void bind(Command& command, VersionOptions& options) { bind_json(command, options.json); }

}  // namespace

void add_version(Command& root, Run& chosen) {
    root.set_version_flag("--version", version_text, "print the version and exit");
    add_command<VersionOptions>(root, chosen, "version", "print the version and details of the build", bind, run);
}

}  // namespace bowline::tools
