#include "sim/multicast/multicast_end.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "protocol/check.hpp"

namespace bowline::sim {

namespace wire = protocol::wire;

std::optional<dataplane::multicast::Setup> MulticastEnd::setup(const control::Controller& controller,
                                                               std::size_t window_pkts) {
    if (config_.a == MulticastConfig::A::off || !dataplane::multicast::is_allowed_with(controller.security())) {
        return std::nullopt;
    }
    const wire::IpAddress own_ip = controller.local().address.subnets.front().ip;
    dataplane::multicast::Setup made{.lines = {},
                                     .cluster = "simulated",
                                     .source = controller.local().incarnation,
                                     .port = wire::kGroupPort,
                                     .own_port = controller.local().udp_port,
                                     .rate = config_.rate,
                                     .packet_bytes = controller.local().max_packet,
                                     .window_pkts = window_pkts,
                                     .join = {},
                                     .leave = {}};
    made.join = [this](const wire::Group& group) {
        groups_.insert(group);
        has_changed_ = true;
    };
    made.leave = [this](const wire::Group& group) {
        BOWLINE_CHECK(groups_.contains(group));
        groups_.erase(groups_.find(group));
        has_changed_ = true;
    };
    MulticastConfig config = config_;
    if (config.b == MulticastConfig::B::vlan && network_.stations().of(node_).has_kernel()) {
        config.b = MulticastConfig::B::on;
    }
    const unsigned bits = own_ip.bits() - static_cast<unsigned>(std::countr_zero(config.groups));
    for (std::size_t line = 0; line < (config.b == MulticastConfig::B::off ? 1U : 2U); ++line) {
        const bool is_tagged = line == 1 && config.b == MulticastConfig::B::vlan;
        made.lines.push_back(
            {{config.prefix(line, own_ip.is_v6()), bits}, own_ip, is_tagged ? MulticastConfig::kVlanB : wire::kNoVlan});
    }
    return made;
}

void MulticastEnd::tend(Time local, control::Controller& controller) {
    if (!std::exchange(has_changed_, false)) {
        return;
    }
    std::vector<wire::Group> groups;
    std::ranges::unique_copy(groups_, std::back_inserter(groups));
    controller.link().set_groups(local, groups);
    if (network_.stations().of(node_).has_kernel()) {
        network_.groups().set(node_, groups);
    }
}

void MulticastEnd::end() {
    groups_.clear();
    has_changed_ = false;
    network_.groups().set(node_, {});
}

}  // namespace bowline::sim
