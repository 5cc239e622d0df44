#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "dataplane/ingest/line.hpp"
#include "engine/config/ingest.hpp"
#include "protocol/wire/address.hpp"

// The lines that an ingest has with its sources and its retransmissions. Pure; any thread.

namespace bowline::engine {

struct IngestLines {
    struct Server {
        protocol::wire::UdpAddress address;
        std::uint16_t line = 0;  ///< from which it is asked, and on which it answers
    };

    /// `lines` without the sources, and then those for retransmissions. On `udp`, that of a server may have a wildcard
    /// address.
    std::vector<dataplane::ingest::Line> all;
    std::vector<Server> servers;  ///< none with a capture
};

struct SourceName {
    std::string topic;
    std::string node;
};

/// False if the source is on a node that this one can never meet.
[[nodiscard]] bool may_meet(const Config& config, const SourceName& source);
/// Those of `lines` that are sources.
std::vector<SourceName> sources_of(const IngestConfig& ingest);
/// The other `lines`, and then `retransmission_lines`.
std::vector<std::string> written_lines(const IngestConfig& ingest);
/// For one of own_ingests(), if fault_of_ingest() has passed them all.
IngestLines lines_of(const Config& config, const IngestConfig& ingest);
/// The request servers that this node may ask.
std::vector<protocol::wire::IpAddress> request_hosts(const Config& config);

/// Checks the sources of an ingest whose format is valid.
std::optional<IngestFault> fault_of_sources(const IngestConfig& ingest);
/// Checks them against the node, and against its other ingests.
std::optional<std::string> fault_of_sources_on_node(const Config& config, const IngestConfig& ingest);
/// Checks the keys for retransmissions, apart from the lines, of an ingest whose format is valid.
std::optional<IngestFault> fault_of_retransmissions(const IngestConfig& ingest);
/// Whether the node has a way to the request servers.
std::optional<std::string> fault_of_way_to_servers(const Config& config, const IngestConfig& ingest);

}  // namespace bowline::engine
