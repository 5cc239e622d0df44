#include "dataplane/bond/monitor.hpp"

#include <algorithm>
#include <iterator>
#include <optional>

#include "protocol/mutant.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::dataplane::bond {

namespace wire = protocol::wire;

namespace {

constexpr std::size_t kClaimsMax = 128;
constexpr std::size_t kTargetsAtOnce = 3;

static_assert(wire::kDiscoveryFrameMax <= sizeof(Frame::bytes));

}  // namespace

Monitor::Monitor(const Settings& settings, std::uint16_t vlan)
    : choice_(settings), vlan_(vlan), presumed_home_(settings.primary.value_or(0)), patience_(settings.missed_max) {
    for (const wire::IpAddress ip : settings.targets) {
        targets_.push_back({.ip = ip, .is_given = true, .is_neighbour = false});
    }
}

void Monitor::follow_links(protocol::Time now, std::array<Link, kMembers> links) {
    macs_ = {links[0].mac, links[1].mac};
    choice_.follow_links(now, {links[0].is_up, links[1].is_up});
    const Member active = choice_.active();
    for (Member member = 0; member < kMembers; ++member) {
        const bool is_usable = links[member].is_up && choice_.path(member) != Path::down;
        // A kernel that shares our address may have given neighbours the backup's MAC address.
        if (std::exchange(was_usable_[member], is_usable) && !is_usable && member != active) {
            announce();
        }
    }
    if (choice_.path(other(active)) == Path::up) {
        is_proved_home_ = {true, true};
    }
}

void Monitor::begin_round(protocol::Time now, std::array<bool, kMembers> is_overrun) {
    if (macs_[0] == macs_[1]) {
        return;  // the backup's beacons would draw the node's traffic there
    }
    const std::optional<Choice::Question> question = choice_.begin_round(now, is_overrun);
    for (Member member = 0; member < kMembers; ++member) {
        if (choice_.is_spared(member)) {
            continue;
        }
        frames_.push_back({.member = member, .length = wire::kEthernetFrameMin});
        wire::encode_ethernet(macs_[other(member)], macs_[member], claims_.empty() ? vlan_ : claims_.front().vlan,
                              kEtherTypeBeacon, frames_.back().bytes.data());
    }
    if (!choice_.is_surveying()) {
        drop_survey();
    } else if (!is_overrun[0] && !is_overrun[1]) {
        continue_survey(now);
    }
    if (question && !targets_.empty()) {
        ask(*question);
    }
}

void Monitor::ask(const Choice::Question& question) {
    const Member through = question.through;
    if (!question.is_repeated) {
        return ask(through, targets_.front(), targets_.front().mac);
    }
    // A wide question begins with the one that was heard last, and the others take turns.
    const std::size_t first = question.is_wide ? 1 : 0;
    const std::size_t count = std::min(targets_.size(), question.is_wide ? kTargetsAtOnce : 1);
    for (std::size_t i = 0; i < count; ++i) {
        const std::size_t at = i < first ? 0 : first + turns_[through]++ % (targets_.size() - first);
        ask(through, targets_[at], wire::MacAddress::broadcast());
    }
}

void Monitor::continue_survey(protocol::Time now) {
    const Member active = choice_.active();
    if (!survey_) {
        survey_.emplace(targets_, active, patience_);
    }
    for (const auto& [through, target] : survey_->begin_round()) {
        ask(through, target, through == active ? wire::MacAddress::broadcast() : target.mac);
    }
    if (const std::optional<Member> winner = survey_->winner()) {
        choice_.end_survey(now, *winner);
        drop_survey();
    }
}

void Monitor::drop_survey() {
    if (survey_ && survey_->has_drawn_traffic_to(other(choice_.active()))) {
        announce();
    }
    survey_.reset();
}

void Monitor::announce() {
    const Member active = choice_.active();
    for (const Claim& claim : claims_) {
        send(active, wire::make_arp_announcement(macs_[active], claim.ip), wire::MacAddress::broadcast(), claim.vlan);
        frames_.back().is_from_node = true;
    }
}

void Monitor::ask(Member through, const Target& target, wire::MacAddress to) {
    auto claim = std::ranges::find(claims_, target.asker, &Claim::ip);
    if (claim == claims_.end()) {
        claim = std::ranges::find(claims_, target.ip.is_v6(), [](const Claim& it) { return it.ip.is_v6(); });
    }
    if (claim != claims_.end()) {
        wire::Arp request = wire::make_arp_request(macs_[through], claim->ip, target.ip);
        request.target_mac = macs_[other(through)];
        send(through, request, to, claim->vlan);
    }
}

void Monitor::send(Member through, const wire::Arp& arp, wire::MacAddress to, std::uint16_t vlan) {
    frames_.push_back({.member = through});
    Frame& frame = frames_.back();
    frame.length = static_cast<std::uint16_t>(wire::encode_resolution(arp, to, vlan, frame.bytes.data()));
}

void Monitor::on_frame(const Frame& frame) {
    wire::ParsedFrame parsed = wire::parse_frame(frame.view(), {});
    parsed.vlan = parsed.vlan == 0 ? wire::kNoVlan : parsed.vlan;
    const std::optional<wire::Arp> arp = wire::parse_arp(parsed);
    if (!arp || arp->sender_mac.is_multicast()) {
        return;
    }
    if (!frame.is_from_node && parsed.src_mac == macs_[other(frame.member)]) {
        is_proved_home_ = {true, true};
        choice_.note_one_network();
    } else if (!arp->sender_ip.is_unspecified()) {
        frame.is_from_node ? on_sent(*arp, parsed.vlan) : on_received(frame.member, *arp, parsed);
    }
}

void Monitor::on_sent(const wire::Arp& arp, std::uint16_t vlan) {
    if (std::ranges::count(claims_, arp.sender_ip, &Claim::ip) == 0 && claims_.size() < kClaimsMax) {
        claims_.push_back({arp.sender_ip, vlan});
    }
    if (arp.operation != wire::ArpOperation::request || arp.target_ip == arp.sender_ip) {
        return;
    }
    if (const auto known = std::ranges::find(targets_, arp.target_ip, &Target::ip); known != targets_.end()) {
        known->is_neighbour = true;
        return;
    }
    make_room_for_target();
    targets_.push_back({.ip = arp.target_ip, .asker = arp.sender_ip});
}

void Monitor::note_heard(const Target& target) {
    auto known = std::ranges::find(targets_, target.ip, &Target::ip);
    if (known == targets_.end()) {
        make_room_for_target();
        known = targets_.insert(targets_.end(), target);
    }
    known->asker = target.asker;
    known->mac = target.mac;
    std::rotate(targets_.begin(), known, std::next(known));
}

/// The neighbour that was heard longest ago gives way. A given target never does.
void Monitor::make_room_for_target() {
    const auto is_learned = [](const Target& it) { return !it.is_given; };
    if (static_cast<std::size_t>(std::ranges::count_if(targets_, is_learned)) == kTargetsMax) {
        targets_.erase(std::prev(std::find_if(targets_.rbegin(), targets_.rend(), is_learned).base()));
    }
}

void Monitor::on_received(Member at, const wire::Arp& arp, const wire::ParsedFrame& frame) {
    const auto claim = std::ranges::find(claims_, arp.target_ip, &Claim::ip);
    if (claim == claims_.end() || claim->vlan != frame.vlan ||
        std::ranges::count(claims_, arp.sender_ip, &Claim::ip) != 0) {
        return;
    }
    const bool is_request = arp.operation == wire::ArpOperation::request;
    if (is_request) {
        choice_.on_request(at);
    }
    // Two bonds that have lost the same switch would otherwise wait for each other.
    if (is_request && at != choice_.active() && choice_.seeks_way_out() && choice_.path(at) != Path::down &&
        !protocol::mutated("bond_backup_never_answers")) {
        send(at, wire::make_arp_reply(arp, macs_[at]), arp.sender_mac, claim->vlan);
    }
    note_heard({.ip = arp.sender_ip, .asker = claim->ip, .mac = arp.sender_mac});
    if (!is_request && frame.dst_mac == macs_[at]) {
        is_proved_home_[at] = true;
        choice_.on_answer(at);
        if (survey_) {
            survey_->on_answer(at, arp.sender_ip);
        }
    }
}

void Monitor::release(wire::IpAddress ip) {
    std::erase_if(claims_, [&](const Claim& claim) { return claim.ip == ip; });
}

bool Monitor::is_at_home(Member member) const {
    return is_proved_home_[member] || (!is_proved_home_[other(member)] && member == presumed_home_);
}

}  // namespace bowline::dataplane::bond
