#include "testing/links.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "engine/config/ingest.hpp"
#include "engine/config/keys.hpp"
#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"

namespace bowline::simulated {

namespace wire = protocol::wire;

Links::Links(sim::Network& network) : network_(network) {
    for (NodeId node = 0; node != kNodesMax + 2; ++node) {
        network_.attach(node, *this);
        network_.stations().set(node, {.udp = node > kDatagrams ? sim::Station::Udp::on : sim::Station::Udp::off});
    }
}

Result<NodeId> Links::add_node(const std::string& name) {
    if (name.empty()) {
        return engine::usage_error(
            "key 'name' is missing: set it to the node's name, which also selects its [[node]] table");
    }
    const auto id = static_cast<NodeId>(std::ranges::find(names_, name) - names_.begin());
    if (!engine::is_legal_name(name) || id <= kDatagrams || name == "*") {
        return engine::usage_error(
            fmt::format("'{}' cannot name a node of a world: use 1 to 63 printable characters without space, other "
                        "than 'etcd', 'datagrams' and '*'",
                        protocol::excerpt(name)));
    }
    if (id == kNodesMax + 2) {
        return engine::usage_error(fmt::format(
            "no room for '{}': a world has at most {} nodes, including peers that are only configured; leave some out",
            name, kNodesMax));
    }
    if (id == names_.size()) {
        names_.push_back(name);
        apply_all();
    }
    return id;
}

Result<NodeId> Links::find(const std::string& name) const {
    if (const auto found = std::ranges::find(names_, name); found != names_.end()) {
        return static_cast<NodeId>(found - names_.begin());
    }
    if (name == "*") {
        return kAny;
    }
    return engine::usage_error(fmt::format("this world has no '{}': start that node first, or use one of *, {}",
                                           protocol::excerpt(name), protocol::joined(names_, ", ")));
}

void Links::add(const Rule& rule) {
    std::erase_if(rules_, [&](const Rule& old) {
        return old.from == rule.from && old.to == rule.to && old.cuts == rule.cuts && old.fault == rule.fault;
    });
    apply(rules_.emplace_back(rule));
}

void Links::add_both_ways(Rule rule) {
    add(rule);
    std::swap(rule.from, rule.to);
    add(rule);
}

void Links::remove(std::optional<std::uint64_t> fault) {
    std::erase_if(rules_, [&](const Rule& rule) { return !fault || rule.fault == *fault; });
    apply_all();
}

void Links::apply(const Rule& rule) {
    const auto end_of = [this](NodeId node) { return node == kAny ? names_.size() : node + std::size_t{1}; };
    for (NodeId from = rule.from == kAny ? 0 : rule.from; from != end_of(rule.from); ++from) {
        for (NodeId to = rule.to == kAny ? 0 : rule.to; to != end_of(rule.to); ++to) {
            sim::Link& link = network_.link(from, to);
            link.cut = link.cut || rule.cuts;
            link.loss = rule.loss.value_or(link.loss);
            link.delay = rule.delay.value_or(link.delay);
            link.jitter = rule.jitter.value_or(link.jitter);
        }
    }
}

void Links::apply_all() {
    for (NodeId from = 0; from != names_.size(); ++from) {
        for (NodeId to = 0; to != names_.size(); ++to) {
            network_.link(from, to) = {};
        }
    }
    for (const Rule& rule : rules_) {
        apply(rule);
    }
}

wire::UdpAddress Links::add_line(const std::string& line) {
    constexpr std::uint32_t kMadeUpGroups = 0xEFFE'0001;
    const dataplane::ingest::Line parsed = *engine::parse_line(line);
    wire::UdpAddress group{parsed.ip, parsed.port};
    // Lines may differ only in their VLAN, source or interface.
    if (!group.ip.is_multicast() || group.ip.is_v6() ||
        std::ranges::any_of(lines_, [&](const auto& other) { return other.second == group; })) {
        group.ip = wire::Ipv4Address{kMadeUpGroups + static_cast<std::uint32_t>(lines_.size())};
    }
    return lines_.try_emplace(parsed.to_string(), group).first->second;
}

Result<void> Links::send_datagram(const std::string& line, std::span<const std::byte> payload) {
    constexpr std::size_t kBytesMax = kMtuMax - wire::ip_udp_bytes(false);
    const Result<dataplane::ingest::Line> parsed = engine::parse_line(line);
    const auto found = parsed ? lines_.find(parsed->to_string()) : lines_.end();
    if (found == lines_.end()) {
        return engine::usage_error(
            fmt::format("no ingest of this world has the line '{}': start its node first, and write the line as its "
                        "configuration does",
                        protocol::excerpt(line)));
    }
    if (payload.size() > kBytesMax) {
        return engine::usage_error(
            fmt::format("a datagram has at most {} bytes in a world, not {}: divide it", kBytesMax, payload.size()));
    }
    const auto [ip, port] = found->second;
    network_.transmit(kDatagrams, sim::make_datagram({sim::Network::mac_of(kDatagrams), wire::multicast_mac(ip),
                                                      sim::Network::ip_of(kDatagrams), ip, port, port},
                                                     payload, true));
    return {};
}

}  // namespace bowline::simulated
