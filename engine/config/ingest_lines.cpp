#include "engine/config/ingest_lines.hpp"

#include <algorithm>
#include <set>
#include <string_view>

#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/multicast.hpp"
#include "engine/config/permissions.hpp"
#include "protocol/printable.hpp"
#include "protocol/time.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::engine {

namespace {

constexpr std::size_t kRequestServersMax = 8;

std::optional<protocol::wire::UdpAddress> parse_request_server(std::string_view text) {
    const std::optional<PeerAddress> address = parse_peer_address(text);
    if (!address || !address->host.empty() || address->port == 0 ||
        !(is_unicast(address->ip) || address->ip.is_loopback())) {
        return std::nullopt;
    }
    return protocol::wire::UdpAddress{address->ip, address->port};
}

/// Only `udp` has a kernel that could choose a port. So each node has a block above Linux's ephemeral ports, by its own
/// address and port, and each of its ingests a port in that block.
std::uint16_t port_for_answers(const Config& config, const IngestConfig& ingest) {
    constexpr std::uint64_t kFirst = 61'000;
    constexpr std::uint64_t kBlock = 32;
    constexpr std::uint64_t kBlocks = 139;  // a prime, since nodes often have ports at round distances
    const std::vector<IngestConfig> ingests = own_ingests(config);
    std::set<std::uint16_t> taken = {config.port, multicast_port_of(config)};
    for (const IngestConfig& other : ingests) {
        for (const std::string& text : written_lines(other)) {
            taken.insert(parse_line(text)->port);
        }
    }
    std::uint64_t place = (own_address(config).subnets.front().ip.words()[3] * kBlock + config.port) * kBlock;
    std::uint16_t port = config.port;
    for (const IngestConfig& other : ingests) {
        while (!other.request_servers.empty() && !taken.insert(port).second) {
            port = static_cast<std::uint16_t>(kFirst + place++ % (kBlocks * kBlock));
        }
        if (other.topic == ingest.topic) {
            break;
        }
    }
    return port;
}

/// A unicast retransmission line that would take the server's datagrams, or else one that is made up.
dataplane::ingest::Line line_for_answers(const Config& config, const IngestConfig& ingest, IpAddress server) {
    for (const std::string& text : ingest.retransmission_lines) {
        if (dataplane::ingest::Line line = *parse_line(text); !line.ip.is_multicast() &&
                                                              line.ip.is_v6() == server.is_v6() &&
                                                              (line.source.is_unspecified() || line.source == server)) {
            return line;
        }
    }
    return {.ip = has_udp_device(config) ? server.unspecified() : own_address(config).source_for(server),
            .port = port_for_answers(config, ingest)};
}

}  // namespace

bool may_meet(const Config& config, const SourceName& source) {
    const bool finds_peers = !config.etcd.empty() || !config.host.empty() || has_host_device(config);
    return finds_peers || source.node == config.name ||
           std::ranges::count(config.peers, source.node, &PeerConfig::name) != 0;
}

std::vector<SourceName> sources_of(const IngestConfig& ingest) {
    std::vector<SourceName> sources;
    for (const std::string& text : ingest.lines) {
        if (const std::size_t at = text.rfind('@'); is_source(text)) {
            sources.push_back({text.substr(0, at), text.substr(at + 1)});
        }
    }
    return sources;
}

std::vector<std::string> written_lines(const IngestConfig& ingest) {
    std::vector<std::string> lines = ingest.lines;
    std::erase_if(lines, is_source);
    lines.insert(lines.end(), ingest.retransmission_lines.begin(), ingest.retransmission_lines.end());
    return lines;
}

IngestLines lines_of(const Config& config, const IngestConfig& ingest) {
    IngestLines lines;
    for (const std::string& text : written_lines(ingest)) {
        lines.all.push_back(*parse_line(text));
    }
    for (const std::string& text : ingest.capture.empty() ? ingest.request_servers : std::vector<std::string>()) {
        const protocol::wire::UdpAddress server = *parse_request_server(text);
        const dataplane::ingest::Line wanted = line_for_answers(config, ingest, server.ip);
        auto line = std::ranges::find_if(lines.all, [&](const dataplane::ingest::Line& it) {
            return it.ip == wanted.ip && it.port == wanted.port && it.vlan == wanted.vlan &&
                   (it.source.is_unspecified() || it.source == server.ip);
        });
        line = line != lines.all.end() ? line : lines.all.insert(line, wanted);
        line->source = server.ip;
        lines.servers.push_back({server, static_cast<std::uint16_t>(line - lines.all.begin())});
    }
    return lines;
}

std::vector<IpAddress> request_hosts(const Config& config) {
    std::set<IpAddress> hosts;
    for (const IngestConfig& ingest : own_ingests(config)) {
        for (const IngestLines::Server& server : lines_of(config, ingest).servers) {
            hosts.insert(server.address.ip);
        }
    }
    return {hosts.begin(), hosts.end()};
}

std::optional<IngestFault> fault_of_sources(const IngestConfig& ingest) {
    for (const auto& [topic, node] : sources_of(ingest)) {
        const std::string line = "'" + protocol::excerpt(topic + '@' + node) + "' ";
        const char* const fault = protocol::topics::fault_of_name(topic);
        if (fault != nullptr || !is_legal_name(node)) {
            return IngestFault{"lines", line + "is no source: " +
                                            (fault != nullptr ? std::string("its topic ") + fault
                                                              : "a node's name must follow the @") +
                                            "; write it as in itch@feed1"};
        }
        if (format_of(ingest).kind == dataplane::ingest::Format::Kind::none) {
            return IngestFault{"format",
                               "'none' recognizes no copies, so it cannot merge sources: give the feed's "
                               "format, or subscribe to the source's topic"};
        }
        if (!ingest.capture.empty()) {
            return IngestFault{"lines", line + "is a node's topic, which no capture has: leave out one of the two"};
        }
    }
    return std::nullopt;
}

std::optional<std::string> fault_of_sources_on_node(const Config& config, const IngestConfig& ingest) {
    const std::vector<IngestConfig> own = own_ingests(config);
    for (const auto& [topic, node] : sources_of(ingest)) {
        const std::string text = topic + '@' + node;
        const std::string source = "the source '" + text + "' ";
        std::ptrdiff_t uses = 0;
        for (const IngestConfig& other : own) {
            uses += std::ranges::count(other.lines, text);
        }
        if (uses > 1) {
            return source + "is given twice: a datagram goes to one line, so keep only one";
        }
        if (node == config.name && topic == ingest.topic) {
            return source + "is this ingest itself: give the merged topic another name";
        }
        if (!permissions_of(config.permissions).may_subscribe(config.name, topic)) {
            return source + "may not be read by this node; add '" + config.name +
                   "' to `subscribe` in the first [[permission]] that matches it, or add such a rule";
        }
    }
    return std::nullopt;
}

std::optional<IngestFault> fault_of_retransmissions(const IngestConfig& ingest) {
    using Kind = dataplane::ingest::Format::Kind;
    const bool asks = !ingest.request_servers.empty();
    if (asks && format_of(ingest).kind != Kind::moldudp64) {
        return IngestFault{"request_servers",
                           "is only for the format 'moldudp64': give other feeds 'retransmission_lines'"};
    }
    if (!ingest.retransmission_lines.empty() && format_of(ingest).kind == Kind::none) {
        return IngestFault{"retransmission_lines", "the format 'none' knows no holes: list them in 'lines'"};
    }
    if (ingest.request_servers.size() > kRequestServersMax) {
        return IngestFault{"request_servers", "must be at most " + std::to_string(kRequestServersMax) + " servers"};
    }
    std::set<protocol::wire::UdpAddress> servers;
    for (const std::string& text : ingest.request_servers) {
        if (const auto server = parse_request_server(text); !server || !servers.insert(*server).second) {
            return IngestFault{"request_servers",
                               "'" + protocol::excerpt(text) +
                                   (server ? "' is given twice: keep only one"
                                           : "' is no server: write its IP address and port, such as 10.0.0.9:26478")};
        }
    }
    if (asks ? ingest.request_rate == 0 || ingest.request_rate > 100'000
             : ingest.request_rate != IngestConfig().request_rate) {
        return IngestFault{"request_rate",
                           asks ? "must be 1 to 100000" : "is only for 'request_servers': leave it out"};
    }
    const std::int64_t wait_ns = ingest.retransmission_wait_ns;
    const bool waits = asks || !ingest.retransmission_lines.empty();
    if (!waits && wait_ns == IngestConfig().retransmission_wait_ns) {
        return std::nullopt;
    }
    if (!waits && sources_of(ingest).empty()) {
        return IngestFault{"retransmission_wait",
                           "is only for 'request_servers', 'retransmission_lines' or sources: leave it out"};
    }
    if (wait_ns <= ingest.wait_ns || wait_ns > protocol::Duration::s(10).ns()) {
        return IngestFault{"retransmission_wait", "must be longer than 'wait', which it includes, and at most 10s"};
    }
    return std::nullopt;
}

std::optional<std::string> fault_of_way_to_servers(const Config& config, const IngestConfig& ingest) {
    const IngestLines lines = lines_of(config, ingest);
    for (const auto& [address, line] : lines.servers) {
        const control::OwnAddress own = own_address(config);
        const std::string server = "the request server " + address.to_string(0);
        if (own.subnet_for(address.ip) == nullptr) {
            return server + " is " + address.ip.family() + ", but the node has no such 'address': add one";
        }
        if (has_udp_device(config)) {
            continue;
        }
        if (own.has(address.ip) || address.ip.is_loopback()) {
            return server + " has an address of this node, which only the device udp can reach";
        }
        if (!own.next_hop(address.ip, false)) {
            return server + " is outside the node's subnet: set 'gateway'";
        }
        if (lines.all[line].vlan.value_or(config.vlan) != config.vlan) {
            return server + " is asked on the node's own 'vlan': remove /vlan from the unicast retransmission line";
        }
    }
    return std::nullopt;
}

}  // namespace bowline::engine
