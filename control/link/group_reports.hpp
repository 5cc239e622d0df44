#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "control/counters.hpp"
#include "control/link/multicast_listener.hpp"
#include "control/own_address.hpp"
#include "dataplane/control_messages.hpp"
#include "protocol/random.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::control {

/// All that a node says and hears about its multicast groups: a MulticastListener for each family on each VLAN. The
/// groups are those of set_groups(), and the solicited-node group of its IPv6 address. Behind `bowline share`, it also
/// sends the line notices.
///
/// Sans-IO; one thread.
class GroupReports {
public:
    /// `own` and `counters` must outlive this object.
    GroupReports(const OwnAddress& own, std::uint16_t vlan, protocol::Random random, Counters& counters)
        : own_(own), vlan_(vlan), random_(random), counters_(counters) {}

    /// Those of a family in which we have no address are ignored.
    void set_groups(protocol::Time now, std::span<const protocol::wire::Group> groups);
    /// On a link that is new to us, or may be. Until `has_addresses`, only the group in which they are probed is
    /// joined.
    void join(protocol::Time now, bool has_addresses);
    /// Leaves the groups of set_groups(), for good.
    void begin_stop(protocol::Time now);
    /// A query or a report, on any VLAN.
    void on_frame(protocol::Time now, const protocol::wire::ParsedFrame& frame);

    [[nodiscard]] std::optional<dataplane::ControlFrame> poll(protocol::Time now);
    [[nodiscard]] protocol::Time next_deadline() const;

private:
    struct Segment {
        std::uint16_t vlan = protocol::wire::kNoVlan;
        bool is_v6 = false;
        std::optional<std::uint8_t> member = {};  ///< as in Group, like the next
        std::optional<protocol::wire::Ipv4Address> reporter = {};

        auto operator<=>(const Segment&) const = default;
    };

    void tell_listeners(protocol::Time now);

    const OwnAddress& own_;
    std::uint16_t vlan_;
    protocol::Random random_;
    Counters& counters_;
    std::vector<protocol::wire::Group> groups_;
    std::vector<protocol::wire::Group> notices_;      ///< that `bowline share` is still to be sent
    std::map<Segment, MulticastListener> listeners_;  ///< they stay, and so remember their queriers
    bool has_link_ = false;
    bool has_addresses_ = false;
    bool stopping_ = false;
};

}  // namespace bowline::control
