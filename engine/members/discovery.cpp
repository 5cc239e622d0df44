#include "engine/members/discovery.hpp"

#include <algorithm>
#include <utility>

#include "dataplane/no_room.hpp"
#include "engine/config/paths.hpp"
#include "engine/config/peer.hpp"
#include "engine/etcd/session.hpp"
#include "engine/members/host_group.hpp"
#include "engine/members/reserved_names.hpp"
#include "engine/simulation/simulated_machine.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;
using protocol::Time;

namespace {

/// To the log, and to `bowline ctl events` whatever the log level.
control::LogSink log_of(const Discovery::Parts& parts) {
    return [&records = parts.records, log = parts.log](control::LogLevel level, const std::string& text) {
        if (level != control::LogLevel::debug) {
            records.note_membership(text);
        }
        log(level, text);
    };
}

control::MemberEntry entry_of(const control::LocalNode& local) {
    if (local.advertised) {
        return {.name = std::string(local.name.view()),
                .incarnation = local.incarnation,
                .ip = local.advertised->ip,
                .port = local.advertised->port};
    }
    return {.name = std::string(local.name.view()),
            .incarnation = local.incarnation,
            .ip = local.address.subnets.front().ip,
            .ip6 = local.address.subnets.size() > 1 ? local.address.ipv6() : std::nullopt,
            .port = local.udp_port};
}

etcd::Session::Hooks hooks_of(const Discovery::Parts& parts, const std::atomic<bool>& lacks_room) {
    etcd::Session::Hooks hooks;
    hooks.log = log_of(parts);
    // Any request wakes the control thread. If there is no room for one, it is awake already.
    hooks.has_entries = [&thread = parts.control] { static_cast<void>(thread.post({})); };
    if (parts.config.etcd_publish_mac == Config::PublishMac::on) {
        hooks.own_mac = [&transport = parts.transport] { return protocol::wire::MacAddress{transport.link().mac}; };
    }
    hooks.full_at = [&lacks_room, slots = parts.roster.capacity()] {
        return static_cast<std::uint16_t>(lacks_room ? slots : 0);
    };
    return hooks;
}

std::unique_ptr<MemberStore> open_member_store(const Discovery::Parts& parts, const std::atomic<bool>& lacks_room) {
    const control::MemberEntry self = entry_of(parts.controller.local());
    const etcd::Session::Hooks hooks = hooks_of(parts, lacks_room);
    if (parts.machine != nullptr) {
        return parts.machine->open_member_store(parts.config, self, hooks.has_entries);
    }
    return std::make_unique<etcd::Session>(with_files_in(starting_directory(), parts.config), self, parts.clock, hooks);
}

}  // namespace

Discovery::Discovery(const Parts& parts)
    : roster_(parts.roster),
      controller_(parts.controller),
      membership_(
          controller_, peer_specs(parts.config), protocol::Duration::ns(parts.config.etcd_lease_ns),
          [this](const std::string& name) { return slot_of(name); }, log_of(parts)),
      session_(open_member_store(parts, lacks_room_)) {}

Result<void> Discovery::join(const std::optional<protocol::PublicKey>& key) {
    if (key) {
        session_->publish_key(*key);
    }
    return session_->start();
}

PeerIndex Discovery::slot_of(const std::string& name) {
    const auto kept = roster_.slots().keep_slots();
    const PeerIndex slot = roster_.reserve(name).value_or(dataplane::kNoPeer);
    learn_reserved_names(roster_, controller_);
    return slot;
}

Time Discovery::tend(Time now) {
    if (std::optional<std::vector<control::MemberEntry>> entries = session_->take_entries()) {
        membership_.set_entries(*std::move(entries));
    }
    if (membership_.next_deadline() <= now) {
        const std::vector<control::PeerChange> changes = membership_.decide(now);
        for (const control::PeerChange& change : changes) {
            change.spec ? roster_.configure(change.peer, *change.spec) : roster_.remove(change.peer);
        }
        controller_.change_peers(now, changes);
        count(now);
    }
    return membership_.next_deadline();
}

void Discovery::count(Time now) {
    std::uint64_t listed = 0;
    std::uint64_t answering = 0;
    for (const auto& [name, member] : membership_.members()) {
        listed += member.listed ? 1U : 0U;
        answering += controller_.answers(now, member.peer) ? 1U : 0U;
    }
    listed_ = listed;
    answering_ = answering;
    lacks_room_ = membership_.lacks_room();
    refused_ = membership_.refusals().size();
    using Peers = control::Registration::Peers;
    session_->set_peers(answering > 0 ? Peers::some_answer : listed > 0 ? Peers::all_silent : Peers::none);
}

void Discovery::add_counters(const Discovery* discovery, std::vector<Counter>& counters) {
    const bool exists = discovery != nullptr;
    const etcd::Status status = exists ? discovery->session_->status() : etcd::Status();
    counters.insert(counters.end(), {
                                        {"members_listed", exists ? discovery->listed_.load() : 0},
                                        {"members_answering", exists ? discovery->answering_.load() : 0},
                                        {"members_refused", exists ? discovery->refused_.load() : 0},
                                        {"members_conflict", status.conflict.empty() ? 0U : 1U},
                                        {"etcd_connected", status.connected ? 1U : 0U},
                                        {"etcd_revision", status.revision},
                                        {"etcd_failures", status.failures},
                                        {"etcd_listings", status.listings},
                                        {"etcd_stale_answers", status.stale_answers},
                                        {"etcd_resets", status.resets},
                                        {"etcd_leases", status.leases},
                                    });
}

std::vector<MemberStatus> members_of(const Roster& roster, const control::Controller& controller,
                                     const Discovery* discovery, const HostGroup* host, Time now,
                                     std::int64_t wall_offset_ns) {
    const control::Membership* const found = discovery != nullptr ? &discovery->membership() : nullptr;
    std::vector<MemberStatus> members;
    for (PeerIndex peer = 0; peer < std::min(roster.size(), controller.peer_count()); ++peer) {
        if (!roster.is_configured(peer)) {
            continue;
        }
        MemberStatus& member = members.emplace_back();
        member.name = roster.name(peer);
        member.address = roster.address(peer);
        member.source = roster.follows_folder() ? "host" : "config";
        member.listed = !roster.follows_folder() || controller.is_on_host(peer);
        member.answers = controller.answers(now, peer);
        member.since_ns = controller.changed_at(peer).ns() + wall_offset_ns;
        if (found != nullptr && found->members().contains(member.name)) {
            const control::Membership::Member& known = found->members().at(member.name);
            member.source = "etcd";
            member.listed = known.listed;
            member.incarnation = known.entry.incarnation;
            if (known.is_known_full && !member.answers) {
                member.refusal = dataplane::no_room_text("it", known.entry.full_at);
            }
        }
        if (member.answers) {
            member.incarnation = controller.handshake(peer).agreement().peer.incarnation;
        }
    }
    if (found != nullptr) {
        for (const auto& [name, refusal] : found->refusals()) {
            members.push_back({.name = name,
                               .address = refusal.entry.readable
                                              ? refusal.entry.address().to_string(controller.local().udp_port)
                                              : "",
                               .source = "etcd",
                               .refusal = refusal.reason,
                               .incarnation = refusal.entry.incarnation,
                               .since_ns = refusal.since.ns() + wall_offset_ns,
                               .listed = true});
        }
    }
    if (host != nullptr) {
        for (const auto& [name, waited] : host->refused()) {
            members.push_back({.name = name,
                               .address = "",
                               .source = "host",
                               .refusal = control::Membership::kNoRoom,
                               .since_ns = now.ns() - waited.count() + wall_offset_ns,
                               .listed = true});
        }
        for (const auto& [name, refuser] : host->refusers()) {
            auto member = std::ranges::find(members, name, &MemberStatus::name);
            if (member == members.end()) {
                member = members.insert(
                    member,
                    {.name = name, .source = "host", .since_ns = now.ns() - refuser.waited.count() + wall_offset_ns});
            }
            member->listed = true;
            member->refusal = dataplane::no_room_text("it", refuser.slots);
        }
    }
    std::ranges::stable_sort(members, {}, &MemberStatus::name);
    return members;
}

}  // namespace bowline::engine
