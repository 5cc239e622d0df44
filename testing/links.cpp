#include "testing/links.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "engine/config/ingest.hpp"
#include "engine/errors.hpp"
#include "protocol/joined.hpp"
#include "protocol/printable.hpp"

namespace bowline::simulated {

namespace wire = protocol::wire;

Links::Links(Scheduler& scheduler) : network_(scheduler.network()), slow_links_(scheduler, addresses_) {
    for (NodeId node = 0; node != kNodesMax + 2; ++node) {
        network_.attach(node, *this);
        network_.stations().set(node, {.udp = node > kDatagrams ? sim::Station::Udp::on : sim::Station::Udp::off});
    }
}

Result<NodeId> Links::add_node(const std::string& name) {
    const bool is_new = addresses_.find(name) == addresses_.size();
    Result<NodeId> id = addresses_.add(name);
    if (id && is_new) {
        update_links_of(*id);
    }
    return id;
}

Result<NodeId> Links::add_engine(const std::string& name, const std::string& node) {
    Result<NodeId> id = addresses_.add(name);
    BOWLINE_TRY(id);
    BOWLINE_TRY(addresses_.place(*id, node));
    update_links_of(*id);
    return id;
}

void Links::remove_engine(NodeId engine) {
    network_.attach(engine, *this);
    addresses_.release(engine);
}

Result<void> Links::check(const Names& names) const {
    for (const std::string& name : names) {
        BOWLINE_TRY(addresses_.check(name));
    }
    return {};
}

Result<void> Links::check_effect(const Fault& fault) const {
    if (fault.is(BOWLINE_FAULT_ETCD_CUT) && std::ranges::count(fault.nodes, "datagrams") != 0) {
        return engine::usage_error("the fault ETCD_CUT cannot name 'datagrams', which does not use etcd: name a node");
    }
    const bool is_one_way = fault.is(BOWLINE_FAULT_ONE_WAY_CUT | BOWLINE_FAULT_SLOW_LINK);
    if (fault.is(BOWLINE_FAULT_PARTITION) || fault.others.empty() || addresses_.may_carry(fault.nodes, fault.others) ||
        (!is_one_way && addresses_.may_carry(fault.others, fault.nodes))) {
        return {};
    }
    return engine::usage_error(fmt::format(
        "no link carries packets from {} to {}, so the fault would do nothing: name another node in 'others'",
        protocol::joined(fault.nodes, ", "), protocol::joined(fault.others, ", ")));
}

void Links::set(const Setting& setting) {
    std::erase_if(settings_, [&](const Setting& old) {
        return old.from == setting.from && old.to == setting.to && old.fault == setting.fault;
    });
    settings_.push_back(setting);
    update_links_between(setting.from, setting.to);
}

void Links::clear() {
    faults_.clear();
    slow_links_.clear();
    settings_.clear();
    update_links_between({}, {});
}

void Links::add_fault(FaultId id, const Fault& fault, bool is_setting) {
    if (fault.is(BOWLINE_FAULT_SLOW_LINK)) {
        slow_links_.add(id, fault);
    } else if (is_setting && fault.is(BOWLINE_FAULT_LOSS)) {
        set({fault.nodes, fault.others, fault.share, {}, {}, id});
        set({fault.others, fault.nodes, fault.share, {}, {}, id});
    } else if (is_setting && fault.is(BOWLINE_FAULT_DELAY)) {
        set({fault.nodes, fault.others, {}, fault.time, fault.time / 4, id});
        set({fault.others, fault.nodes, {}, fault.time, fault.time / 4, id});
    } else {
        faults_.emplace(id, fault);
        update_links_between(fault.nodes, fault.others);
    }
}

void Links::remove_fault(FaultId id) {
    slow_links_.remove(id);
    if (std::erase_if(settings_, [id](const Setting& it) { return it.fault == id; }) != 0) {
        update_links_between({}, {});
    }
    if (const auto removed = faults_.extract(id)) {
        update_links_between(removed.mapped().nodes, removed.mapped().others);
    }
}

bool Links::affects(const Fault& fault, NodeId from, NodeId to) const {
    const bool is_way_to_etcd = from == kEtcd || to == kEtcd;
    if (!fault.is(BOWLINE_FAULT_PARTITION) && is_way_to_etcd != fault.is(BOWLINE_FAULT_ETCD_CUT)) {
        return false;
    }
    return addresses_.leads(from, to, fault.nodes, fault.others) ||
           (!fault.is(BOWLINE_FAULT_ONE_WAY_CUT) && addresses_.leads(from, to, fault.others, fault.nodes));
}

sim::Link Links::link_between(NodeId from, NodeId to) const {
    sim::Link link;
    link.reorder_by = {};
    for (const Setting& setting : settings_) {
        if (addresses_.leads(from, to, setting.from, setting.to)) {
            link.loss = setting.loss ? ppm_of(*setting.loss) : link.loss;
            link.delay = setting.delay.value_or(link.delay);
            link.jitter = setting.jitter.value_or(link.jitter);
        }
    }
    for (const auto& [id, fault] : faults_) {
        if (!affects(fault, from, to)) {
            continue;
        }
        if (fault.is(BOWLINE_FAULT_LOSS)) {
            link.loss = std::max(link.loss, ppm_of(fault.share));
        } else if (fault.is(BOWLINE_FAULT_DELAY) && fault.share != 0) {
            link.reorder = std::max(link.reorder, ppm_of(fault.share));
            link.reorder_by = std::max(link.reorder_by, fault.time);
        } else if (fault.is(BOWLINE_FAULT_DELAY)) {
            link.delay = std::max(link.delay, fault.time);
            link.jitter = std::max(link.jitter, fault.time / 4);
        } else {
            link.cut = true;
        }
    }
    return link;
}

void Links::update_both_ways(NodeId one, NodeId other) {
    network_.link(one, other) = link_between(one, other);
    network_.link(other, one) = link_between(other, one);
}

void Links::update_links_of(NodeId node) {
    for (NodeId other = 0; other != addresses_.size(); ++other) {
        update_both_ways(node, other);
    }
}

void Links::update_links_between(const Names& these, const Names& those) {
    for (NodeId from = 0; from != addresses_.size(); ++from) {
        for (NodeId to = 0; to != addresses_.size(); ++to) {
            if (addresses_.leads(from, to, these, those)) {
                update_both_ways(from, to);
            }
        }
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
    transmit(kDatagrams, sim::make_datagram({sim::Network::mac_of(kDatagrams), wire::multicast_mac(ip),
                                             sim::Network::ip_of(kDatagrams), ip, port, port},
                                            payload, true));
    return {};
}

}  // namespace bowline::simulated
