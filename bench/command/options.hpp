#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "bench/command/matrix.hpp"
#include "protocol/letter_case.hpp"
#include "tools/cli/options.hpp"

namespace bowline::tools {

/// The command line of `bowline bench`. Both `bowline` and the helper program `bowline-bench` parse it.
struct BenchOptions {
    using Medium = BenchCase::Medium;

    bool quick = false;
    std::size_t pairs = 5;
    Duration time;  ///< per sample; 0: depends on --quick
    std::string output = "bench-report";
    std::string limit;           ///< empty: default location
    std::string journal_folder;  ///< empty: TMPDIR
    std::vector<int> cpus;
    std::vector<std::string> only;     ///< names of media and of other parts; empty: all
    std::vector<std::string> compare;  ///< each NAME=PROGRAM
    bool memif_only = false;
    bool no_peers = false;
    bool responder = false;
    bool trial = false;
    Duration wait = Duration::s(60);
    CommonOptions common;  ///< --device: two hosts

    [[nodiscard]] bool between_hosts() const {
        return trial || responder || !common.device.empty() || !common.config_file.empty() || !common.name.empty() ||
               !common.address.empty() || !common.peers.empty() || !common.overrides.empty() || common.cpu;
    }
    [[nodiscard]] bool names(std::string_view part) const { return protocol::find_word(only, part) != only.end(); }
    /// Whether the medium's own cases are measured.
    [[nodiscard]] bool wants(Medium medium) const {
        return only.empty() || names(name_of(medium)) || (medium == Medium::veth && names("af_packet"));
    }
    [[nodiscard]] bool wants_cold_start() const {
        return only.empty() ? !quick && !memif_only && !between_hosts() : names("cold-start");
    }
    [[nodiscard]] bool wants_comparison() const { return only.empty() ? !compare.empty() : names("comparison"); }
    [[nodiscard]] bool wants_goodput() const {
        return only.empty() ? !compare.empty() && !memif_only : names("goodput");
    }
    [[nodiscard]] bool wants_tick_to_trade() const {
        return only.empty() ? !quick && !memif_only && !between_hosts() : names("tick-to-trade");
    }
    [[nodiscard]] bool wants_traffic() const {
        return only.empty() ? !quick && !memif_only && !between_hosts() : names("traffic");
    }
    /// Whether a part is wanted in which other products can be measured.
    [[nodiscard]] bool wants_side_by_side() const {
        return wants_cold_start() || wants_comparison() || wants_goodput() || wants_traffic();
    }
    /// Whether anything is measured on the medium.
    [[nodiscard]] bool uses(Medium medium) const {
        const bool is_compared = medium == Medium::host || medium == Medium::udp;
        return wants(medium) || (wants_comparison() && is_compared) ||
               (wants_tick_to_trade() && (medium == Medium::memif || medium == Medium::virtio)) ||
               ((wants_cold_start() || wants_traffic()) && (is_compared || medium == Medium::memif));
    }
    [[nodiscard]] bool wants_journal() const {
        return only.empty() ? !memif_only && !between_hosts() : names("journal");
    }
    [[nodiscard]] bool wants_durable() const {
        return only.empty() ? !quick && !memif_only && !between_hosts() : names("durable");
    }
    [[nodiscard]] bool wants_dpdk() const {
        return uses(Medium::memif) || wants(Medium::virtio) || wants(Medium::veth) || wants(Medium::af_xdp) ||
               wants(Medium::bridge);
    }
};

void bind_bench(Command& command, BenchOptions& options);

}  // namespace bowline::tools
