#include "dataplane/device/link_facts.hpp"

#include <memory>

#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include "dataplane/device/ethtool.hpp"
#include "dataplane/udp/netlink.hpp"
#include "dataplane/udp/routing_table.hpp"

namespace bowline::dataplane {

LinkFacts LinkFacts::of(const std::string& interface) {
    udp::NetlinkQuery query(RTM_GETLINK, sizeof(ifinfomsg));
    query.header<ifinfomsg>().ifi_index = static_cast<int>(if_nametoindex(interface.c_str()));
    if (!query.ask(udp::open_netlink())) {
        return {};
    }
    LinkFacts facts;
    facts.index = query.header<ifinfomsg>().ifi_index;
    facts.master = query.attribute(IFLA_MASTER).as<int>();
    const udp::NetlinkValue info = query.attribute(IFLA_LINKINFO);
    facts.kind = info.attribute(IFLA_INFO_KIND).text();
    if (facts.kind == "vlan") {
        facts.vlan = info.attribute(IFLA_INFO_DATA).attribute(IFLA_VLAN_ID).as<std::uint16_t>();
        facts.lower = query.attribute(IFLA_LINK).as<int>();
    }
    facts.has_xdp_program =
        query.attribute(IFLA_XDP).attribute(IFLA_XDP_ATTACHED).as<std::uint8_t>() != XDP_ATTACHED_NONE;
    return facts;
}

std::vector<LinkFacts> LinkFacts::all() {
    const std::unique_ptr<struct if_nameindex, decltype(&if_freenameindex)> names(if_nameindex(), if_freenameindex);
    std::vector<LinkFacts> links;
    for (const auto* name = names.get(); name != nullptr && name->if_index != 0; ++name) {
        links.push_back(of(name->if_name));
    }
    return links;
}

std::string why_xdp_is_deaf(const std::string& interface) {
    const LinkFacts facts = LinkFacts::of(interface);
    const bool is_bond = facts.kind == "bond";
    if (!is_bond && ethtool::driver(interface) != "hv_netvsc") {
        return {};
    }
    std::vector<std::string> members;
    for (const LinkFacts& link : LinkFacts::all()) {
        if (link.master == facts.index) {
            members.push_back(udp::interface_name(link.index));
        }
    }
    const std::string remedy = ", where af_xdp would receive nothing: use udp or af_packet:" + interface;
    if (!is_bond) {
        return members.empty() ? "" : "'" + interface + "' is a NetVSC with a virtual function" + remedy;
    }
    members.resize(2, "IFACE");
    return "'" + interface + "' is a bond of the kernel" + remedy +
           ", or take its members out of it and use bond:af_xdp:" + members[0] + "+af_xdp:" + members[1];
}

}  // namespace bowline::dataplane
