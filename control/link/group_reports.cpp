#include "control/link/group_reports.hpp"

#include <algorithm>

#include "control/control_frame.hpp"
#include "protocol/wire/ipv6.hpp"
#include "protocol/wire/line_notice.hpp"
#include "protocol/wire/listeners.hpp"
#include "protocol/wire/member_mark.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using protocol::Time;

void GroupReports::set_groups(Time now, std::span<const wire::Group> groups) {
    if (stopping_) return;
    groups_.assign(groups.begin(), groups.end());
    tell_listeners(now);
}

void GroupReports::join(Time now, bool has_addresses) {
    has_link_ = true;
    has_addresses_ = has_addresses;
    tell_listeners(now);
    for (auto& [segment, listener] : listeners_) listener.join_again(now);
}

void GroupReports::begin_stop(Time now) {
    set_groups(now, {});
    stopping_ = true;
}

void GroupReports::tell_listeners(Time now) {
    if (!has_link_) return;
    std::map<Segment, std::vector<wire::IpAddress>> wanted;
    // A querier's version is worth knowing before the first join.
    for (const Subnet& subnet : own_.subnets) {
        std::vector<wire::IpAddress>& groups = wanted[{vlan_, subnet.ip.is_v6()}];
        if (subnet.ip.is_v6()) groups.push_back(wire::solicited_node_group(subnet.ip));
    }
    std::map<Segment, std::vector<MulticastListener::Channel>> channels;
    notices_.clear();
    for (const wire::Group& group : groups_) {
        if (!has_addresses_ || own_.subnet_for(group.ip) == nullptr) continue;
        if (group.tells_share) notices_.push_back(group);
        if (!group.ip.is_multicast()) continue;
        const Segment segment{group.vlan, group.ip.is_v6(), group.member, group.reporter};
        std::vector<wire::IpAddress>& groups = wanted[segment];
        group.source.is_unspecified() ? groups.push_back(group.ip)
                                      : void(channels[segment].emplace_back(group.ip, group.source));
    }
    for (const auto& [segment, groups] : wanted) listeners_.try_emplace(segment, protocol::Random(random_.next()));
    for (auto& [segment, listener] : listeners_) {
        std::vector<wire::IpAddress>& groups = wanted[segment];
        std::ranges::sort(groups);
        std::ranges::sort(channels[segment]);
        listener.set_groups(now, groups, channels[segment]);
    }
}

void GroupReports::on_frame(Time now, const wire::ParsedFrame& frame) {
    const std::uint16_t vlan = frame.vlan == 0 ? wire::kNoVlan : frame.vlan;  // such a tag carries only a priority
    bool is_our_vlan = vlan == vlan_;
    bool is_ours = false;
    for (auto& [segment, listener] : listeners_) {
        if (segment.vlan != vlan || segment.is_v6 != frame.dst_ip.is_v6()) continue;
        is_our_vlan = true;
        if (frame.kind == wire::FrameClass::listener_query) {
            // Each member's network has its own querier, which may speak another version.
            const std::optional<wire::MemberMark> mark = wire::MemberMark::of(frame.src_mac);
            if (mark && segment.member.value_or(mark->member) != mark->member) continue;
            is_ours = listener.on_query(now, wire::parse_listener_query(frame)) || is_ours;
        } else if (frame.src_mac == own_.mac) {
            return counters_.add(Counter::own_frame);
        } else if (const std::optional<wire::ListenerReport> report = wire::read_report(frame)) {
            is_ours = listener.on_others_report(now, report->records.front().group) || is_ours;
        }
    }
    if (!is_ours) counters_.add(is_our_vlan ? Counter::not_for_us : Counter::wrong_vlan);
}

std::optional<dataplane::ControlFrame> GroupReports::poll(Time now) {
    if (!notices_.empty()) {
        dataplane::ControlFrame frame;
        frame.length =
            static_cast<std::uint16_t>(wire::encode_line_notice(notices_.back(), own_.mac, frame.bytes.data()));
        notices_.pop_back();
        return frame;
    }
    for (auto& [segment, listener] : listeners_) {
        if (const std::optional<wire::ListenerReport> report = listener.poll(now)) {
            counters_.add(segment.is_v6 ? Counter::mld_reports_sent : Counter::igmp_reports_sent);
            const wire::IpAddress from =
                segment.reporter ? wire::IpAddress(*segment.reporter) : own_.source_for(report->records.front().group);
            dataplane::ControlFrame frame = make_listener_frame(*report, own_.mac, from, segment.vlan);
            if (segment.member) {
                wire::MemberMark{*segment.member, segment.reporter.has_value()}.mac().store(frame.bytes.data() + 6);
            }
            return frame;
        }
    }
    return std::nullopt;
}

Time GroupReports::next_deadline() const {
    Time next = notices_.empty() ? Time::never() : Time();
    for (const auto& [segment, listener] : listeners_) next = earlier(next, listener.next_deadline());
    return next;
}

}  // namespace bowline::control
