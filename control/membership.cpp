#include "control/membership.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "dataplane/no_room.hpp"
#include "protocol/mutant.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Time;

namespace {

/// A decision visits every entry, so thousands of peers that come up one by one must not cause one each.
constexpr Duration kPausePerEntry = Duration::us(50);

/// A member with a slot for this node answers well within this time.
constexpr Duration kAnswerWithin = Duration::s(1);

bool same_place(const MemberEntry& a, const MemberEntry& b) { return a.address() == b.address() && a.mac == b.mac; }

}  // namespace

Membership::Membership(Controller& controller, std::span<const PeerSpec> configured, Duration linger, SlotOf slot_of,
                       LogSink log)
    : controller_(controller), linger_(linger), slot_of_(std::move(slot_of)), log_(std::move(log)) {
    controller.expect_discovery();
    const LocalNode& local = controller.local();
    fixed_names_.emplace(local.name.view());
    for (const Subnet& subnet : local.address.subnets) {
        fixed_holders_.emplace(wire::UdpAddress{subnet.ip, local.udp_port}, local.name.view());
    }
    if (local.advertised) fixed_holders_.emplace(*local.advertised, local.name.view());
    for (const PeerSpec& peer : configured) {
        fixed_names_.emplace(peer.name.view());
        fixed_holders_.emplace(peer.address(local.udp_port), peer.name.view());
    }
}

void Membership::set_entries(std::vector<MemberEntry> entries) {
    entries_ = std::move(entries);
    revoked_.clear();
    for (const MemberEntry& entry : entries_) {
        if (entry.is_revocation) revoked_.push_back(*entry.public_key);
    }
    std::erase_if(entries_, [](const MemberEntry& entry) { return entry.is_revocation; });
    // Both ends must choose the same family: IPv4 if both have it.
    for (MemberEntry& entry : entries_) {
        if (entry.ip6 && controller_.local().address.subnet_for(entry.ip) == nullptr) entry.ip = *entry.ip6;
    }
    std::ranges::stable_sort(entries_, std::greater(), &MemberEntry::modified);
    if (protocol::mutated("members_oldest_wins")) std::ranges::reverse(entries_);
    std::map<std::uint64_t, Superseded> unchanged;
    for (const MemberEntry& entry : entries_) {
        const auto old = superseded_.find(entry.incarnation);
        if (old != superseded_.end() && old->second.entry == entry) unchanged.insert(*old);
    }
    superseded_ = std::move(unchanged);
    due_at_ = Time();
}

/// Grows whenever a peer begins or ceases to answer, or restarts, and with other keys.
std::uint64_t Membership::controller_version() const {
    const Counters& counters = controller_.counters();
    return controller_.view().id + counters.get(Counter::associations) + counters.get(Counter::peers_forgotten) +
           controller_.trust_version();
}

Time Membership::next_deadline() const {
    if (controller_version() == version_seen_) return due_at_;
    return earlier(due_at_,
                   decided_at_ + kPausePerEntry * static_cast<std::int64_t>(entries_.size() + members_.size()));
}

/// Returns false if the name or the address is taken, or the key will not do.
bool Membership::add(const Member& member, Plan& plan) const {
    const MemberEntry& entry = member.entry;
    if (plan.members.contains(entry.name) || !objection_to_key(entry, plan).empty()) return false;
    if (!plan.holders.emplace(entry.address(), entry.name).second) return false;
    if (const std::optional<protocol::PublicKey> key = key_of(entry)) plan.key_holders.emplace(key->bytes, entry.name);
    plan.members.emplace(entry.name, member);
    return true;
}

void Membership::remove(const std::string& name, Plan& plan) const {
    const MemberEntry& entry = plan.members.at(name).entry;
    plan.holders.erase(entry.address());
    if (const std::optional<protocol::PublicKey> key = key_of(entry)) plan.key_holders.erase(key->bytes);
    plan.members.erase(name);
}

std::optional<protocol::PublicKey> Membership::key_of(const MemberEntry& entry) const {
    const KeyTrust* const trust = controller_.key_trust();
    return trust != nullptr ? trust->key_of(entry.name, entry.public_key) : std::nullopt;
}

std::string Membership::objection_to_key(const MemberEntry& entry, const Plan& plan) const {
    const KeyTrust* const trust = controller_.key_trust();
    if (trust == nullptr) return {};
    const std::optional<protocol::PublicKey> key = key_of(entry);
    if (!key) return trust->objection_to(entry.name, entry.public_key);
    const auto holder = plan.key_holders.find(key->bytes);
    if (holder == plan.key_holders.end() || protocol::mutated("members_share_key")) return {};
    return KeyTrust::shared_with(holder->second);
}

std::vector<PeerChange> Membership::decide(Time now) {
    decided_at_ = now;
    due_at_ = Time::never();
    controller_.revoke_keys(now, revoked_);
    version_seen_ = controller_version();

    Plan plan{.members = {}, .refusals = {}, .holders = fixed_holders_};
    for (const auto& [name, member] : members_) {
        if (controller_.answers(now, member.peer) && !protocol::mutated("members_obey_source")) {
            add({.entry = member.entry, .peer = member.peer}, plan);
        }
    }
    std::erase_if(superseded_, [now](const auto& old) { return old.second.until <= now; });
    for (const MemberEntry& entry : entries_) consider(now, entry, plan);
    for (const auto& [incarnation, old] : superseded_) due_at_ = earlier(due_at_, old.until);
    for (const auto& [name, member] : members_) {
        // A peer that is cut off from the store must survive a short silence. One that said goodbye need not, and one
        // that an operator has forgotten is still in view.
        const Time until =
            controller_.in_view(member.peer) ? Time::never() : controller_.changed_at(member.peer) + linger_;
        const bool may_return = controller_.associated(member.peer) || controller_.in_view(member.peer);
        if (may_return && now < until && !plan.shut_out.contains(name) &&
            add({.entry = member.entry, .peer = member.peer}, plan)) {
            due_at_ = earlier(due_at_, until);
        }
    }

    warn_of_full_members(now, plan);
    std::vector<PeerChange> changes = changes_for(plan);
    members_ = std::move(plan.members);
    refusals_ = std::move(plan.refusals);
    return changes;
}

bool Membership::lacks_room() const {
    return std::ranges::any_of(refusals_, [](const auto& refusal) { return refusal.second.reason == kNoRoom; });
}

/// A full member does not answer this node at all, so only its entry tells why.
void Membership::warn_of_full_members(Time now, Plan& plan) {
    for (auto& [name, member] : plan.members) {
        if (member.entry.full_at == 0 || !member.listed || controller_.associated(member.peer)) continue;
        const auto before = members_.find(name);
        const Time warn_at = (before == members_.end() ? now : controller_.changed_at(member.peer)) + kAnswerWithin;
        member.is_known_full = warn_at <= now;
        if (!member.is_known_full) {
            due_at_ = earlier(due_at_, warn_at);
        } else if (!before->second.is_known_full) {
            log(LogLevel::warning, dataplane::no_room_text("'" + name + "'", member.entry.full_at));
        }
    }
}

void Membership::consider(Time now, const MemberEntry& entry, Plan& plan) {
    if (fixed_names_.contains(entry.name) || plan.refusals.contains(entry.name)) return;
    if (const auto old = superseded_.find(entry.incarnation); old != superseded_.end() && old->second.entry == entry)
        return;
    if (const auto placed = plan.members.find(entry.name); placed != plan.members.end()) {
        Member& member = placed->second;
        if (!controller_.answers(now, member.peer)) return;
        if (entry.incarnation == controller_.handshake(member.peer).agreement().peer.incarnation) {
            member.listed = true;
            if (member.entry.public_key == entry.public_key) return;
            // The peer has replaced its key by a reload, and the new one is judged as a newcomer's is.
            Member renewed = member;
            renewed.entry.public_key = entry.public_key;
            remove(entry.name, plan);
            if (!add(renewed, plan)) refuse(now, entry, objection_to_key(entry, plan), plan);
        } else if (member.listed) {
            superseded_.emplace(entry.incarnation, Superseded{entry, now + linger_});
        }
        return;
    }
    std::string reason = objection_to(entry, plan);
    if (reason.empty()) {
        if (const dataplane::PeerIndex peer = slot_of_(entry.name); peer != dataplane::kNoPeer) {
            add({.entry = entry, .peer = peer, .listed = true}, plan);
            return;
        }
        reason = kNoRoom;
    }
    refuse(now, entry, reason, plan);
}

void Membership::refuse(Time now, const MemberEntry& entry, const std::string& reason, Plan& plan) const {
    if (!objection_to_key(entry, plan).empty()) plan.shut_out.insert(entry.name);
    const auto before = refusals_.find(entry.name);
    const bool is_new = before == refusals_.end() || before->second.reason != reason;
    if (is_new) log(LogLevel::warning, fmt::format("member '{}' is refused: {}", entry.name, reason));
    plan.refusals.emplace(entry.name, Refusal{entry, reason, is_new ? now : before->second.since});
}

std::string Membership::objection_to(const MemberEntry& entry, const Plan& plan) const {
    const LocalNode& local = controller_.local();
    if (!entry.readable || !wire::NodeName::make(entry.name)) return "its entry is unreadable; delete that key";
    if (const auto holder = plan.holders.find(entry.address()); holder != plan.holders.end()) {
        return fmt::format("its address {} belongs to '{}'", entry.address().to_string(local.udp_port), holder->second);
    }
    if (entry.ip.is_loopback() && local.routing != dataplane::Routing::kernel) {
        return fmt::format("its address {} is a loopback address; give it one of the network", entry.ip.to_string());
    }
    if (local.address.subnet_for(entry.ip) == nullptr) {
        return fmt::format("it has only an {} address, {}; add one of that family to `address`", entry.ip.family(),
                           entry.ip.to_string());
    }
    if (!local.address.next_hop(entry.ip, entry.mac.has_value())) {
        return fmt::format("its address {} is outside this node's network; set `gateway`", entry.ip.to_string());
    }
    return objection_to_key(entry, plan);
}

/// A move is a removal and an addition. If the association survived it, a packet from the old address would pass for an
/// answer from the new one, and the peer would be stuck at an address that it does not have.
std::vector<PeerChange> Membership::changes_for(const Plan& plan) const {
    std::vector<PeerChange> changes;
    for (const auto& [name, member] : members_) {
        const auto next = plan.members.find(name);
        const bool is_gone = next == plan.members.end();
        if (is_gone || (!same_place(next->second.entry, member.entry) && !protocol::mutated("members_move_in_use"))) {
            changes.push_back({.peer = member.peer, .spec = {}});
        }
        if (is_gone) {
            log(LogLevel::info, fmt::format("member '{}' is gone", name));
        } else if (next->second.listed != member.listed) {
            log(LogLevel::info,
                fmt::format("member '{}' is {}", name, member.listed ? "not listed, but stays" : "listed again"));
        }
    }
    for (const auto& [name, member] : plan.members) {
        const MemberEntry& entry = member.entry;
        const auto before = members_.find(name);
        const bool stays = before != members_.end() && same_place(before->second.entry, entry);
        if (stays && before->second.entry.public_key == entry.public_key) continue;
        changes.push_back(
            {.peer = member.peer,
             .spec = PeerSpec{*wire::NodeName::make(name), entry.ip, entry.mac, entry.public_key, entry.port}});
        log(LogLevel::info, fmt::format("member '{}' {} {}", name,
                                        before == members_.end() ? "is listed at"
                                        : stays                  ? "is listed with another key at"
                                                                 : "has moved to",
                                        entry.address().to_string(controller_.local().udp_port)));
    }
    return changes;
}

void Membership::log(LogLevel level, const std::string& text) const {
    if (log_) log_(level, text);
}

}  // namespace bowline::control
