#include "tools/operate/driver_checks.hpp"

#include <fmt/format.h>

#include "dataplane/dpdk/device.hpp"
#include "engine/config/ingest.hpp"

namespace bowline::tools {

Findings check_driver(const Config& config, const dataplane::Transport& transport) {
    const auto& device = dynamic_cast<const dataplane::dpdk::Device&>(transport);
    const dataplane::dpdk::DeviceInfo& info = device.info();
    const bool both = info.tx_checksum_offload && info.rx_checksum_offload;
    const bool is_missed =
        !both && device.spec().needs_pci() && config.tx_checksum_offload == Config::TxChecksumOffload::on;
    Findings findings = {{"start", Verdict::good, fmt::format("DPDK runs, and {} opens", info.driver), ""},
                         {"offloads", is_missed ? Verdict::slows : Verdict::good,
                          device.spec().shares_memory() ? "packets stay in memory: there are no checksums to compute"
                          : both                        ? "the device computes UDP checksums"
                                                        : "UDP checksums are computed in software",
                          ""}};
    const bool has_lines = !engine::live_lines(config).empty();
    if (has_lines || config.rx_descriptors != 0) {
        findings.push_back({"receive queue",
                            info.rx_descriptors < config.rx_descriptors ? Verdict::slows : Verdict::good,
                            fmt::format("has {} descriptors", info.rx_descriptors), ""});
    }
    if (!info.shared_interface.empty()) {
        findings.push_back({"isolation", Verdict::good,
                            fmt::format("only UDP port {} {} taken from interface '{}'", config.port,
                                        !has_lines ? "is" : "and the ingests' lines are", info.shared_interface),
                            ""});
    }
    return findings;
}

}  // namespace bowline::tools
