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
    using udp::NetlinkQuery;
    NetlinkQuery query(RTM_GETLINK, sizeof(ifinfomsg));
    query.header<ifinfomsg>().ifi_index = static_cast<int>(if_nametoindex(interface.c_str()));
    if (!query.ask(udp::open_netlink())) {
        return {};
    }
    const auto index_in = [&](std::uint16_t type) {
        const nlattr* const number = query.attribute(type);
        return number != nullptr ? static_cast<int>(mnl_attr_get_u32(number)) : 0;
    };
    LinkFacts facts;
    facts.index = query.header<ifinfomsg>().ifi_index;
    facts.master = index_in(IFLA_MASTER);
    const nlattr* const info = query.attribute(IFLA_LINKINFO);
    if (const nlattr* const name = NetlinkQuery::attribute_in(info, IFLA_INFO_KIND)) {
        facts.kind = mnl_attr_get_str(name);
    }
    const nlattr* const of_vlan = facts.kind == "vlan" ? NetlinkQuery::attribute_in(info, IFLA_INFO_DATA) : nullptr;
    if (const nlattr* const id = NetlinkQuery::attribute_in(of_vlan, IFLA_VLAN_ID)) {
        facts.vlan = mnl_attr_get_u16(id);
        facts.lower = index_in(IFLA_LINK);
    }
    const nlattr* const attached = NetlinkQuery::attribute_in(query.attribute(IFLA_XDP), IFLA_XDP_ATTACHED);
    facts.has_xdp_program = attached != nullptr && mnl_attr_get_u8(attached) != XDP_ATTACHED_NONE;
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
