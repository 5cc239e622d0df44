#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "dataplane/pool_shares.hpp"
#include "engine/config/device.hpp"
#include "protocol/settings.hpp"

namespace bowline::engine {

/// The packets and memory that an engine needs, derived from its configuration.
struct Sizing {
    dataplane::PoolShares shares;
    std::uint32_t memory_mb = 0;           ///< memory that DPDK needs
    std::uint32_t ordinary_memory_mb = 0;  ///< memory needed without hugepages
    std::uint32_t backlog_pkts = 0;        ///< in a host group: what may wait for full rings, for each worker
    std::uint32_t host_pkts = 0;           ///< what that adds to the pool
    std::uint32_t rx_descriptors = 0;      ///< what is asked of the device, for each receive queue
    std::uint32_t ingest_pkts = 0;         ///< what the workers' inboxes for ingests add
    std::uint32_t topic_pkts = 0;          ///< for topics, in each direction
    bool topics_borrow = false;            ///< those come from the share for sending; the pool does not grow
    std::optional<std::string> warning;    ///< set if the configured window does not fit
    std::string burst_shortage;            ///< set if the ingests get less room than by default: why, and what to do

    [[nodiscard]] std::uint32_t all_pkts() const {
        return shares.pool_pkts + host_pkts + ingest_pkts + (topics_borrow ? 0 : 2 * topic_pkts);
    }
};

/// See PoolShares for how the packets are divided. The error names the keys.
/// `burst_pkts`: what an automatic `rx_descriptors` stands for; 0: as without ingests. See size_for_machine().
Result<Sizing> size_engine(const Config& config, std::uint32_t burst_pkts = 0);

/// The protocol's part of the configuration.
protocol::Settings protocol_settings(const Config& config, const Sizing& sizing);
/// Gives `fixed`, or `swift` with a `queue_delay`, what `congestion = auto` adds to them.
void make_congestion_automatic(protocol::Settings& settings);

}  // namespace bowline::engine
