#include "control/link/multicast_listener.hpp"

#include <algorithm>

#include "protocol/wire/group.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using protocol::Duration;
using protocol::Time;
using wire::ListenerRecord;
using wire::ListenerReport;
using wire::ListenerVersion;

namespace {

constexpr std::uint32_t kUnsolicitedReportMs = 1'000;
constexpr Duration kQueryResponseInterval = Duration::s(10);

}  // namespace

void MulticastListener::set_groups(Time now, std::span<const wire::IpAddress> groups,
                                   std::span<const Channel> channels) {
    for (auto& [channel, entry] : groups_) {
        const bool is_wanted = channel.second.is_unspecified() ? std::ranges::binary_search(groups, channel.first)
                                                               : std::ranges::binary_search(channels, channel);
        if (entry.is_joined && !is_wanted) entry = {.change_at = now};
    }
    const auto join = [&](const Channel& channel) {
        if (std::exchange(groups_[channel].is_joined, true)) return;
        // A group's sources are reported together, so they keep the same times.
        for (auto it = groups_.lower_bound({channel.first, wire::IpAddress::from_words({})});
             it != groups_.end() && it->first.first == channel.first; ++it) {
            if (it->second.is_joined) it->second = {.is_joined = true, .change_at = now};
        }
    };
    for (const wire::IpAddress group : groups) {
        // Every host listens to these, and none says so.
        if (group != wire::kAllSystems && group != wire::kAllNodes) join({group, {}});
    }
    std::ranges::for_each(channels, join);
    find_deadline();
}

void MulticastListener::join_again(Time now) {
    for (auto& [group, entry] : groups_) entry = {.is_joined = entry.is_joined, .change_at = now};
    find_deadline();
}

// A query about certain sources is answered for the whole group, which says as much and more.
bool MulticastListener::on_query(Time now, const wire::ListenerQuery& query) {
    follow_querier(now, query);
    // The current version answers for all groups together, and the older ones for each at a time of its own.
    const bool is_together = version(now) == ListenerVersion::current;
    const Time together_at = now + delay_within(query.max_delay_ms);
    bool is_ours = false;
    for (auto& [channel, entry] : groups_) {
        if (!entry.is_joined || (!query.group.is_unspecified() && query.group != channel.first)) continue;
        is_ours = true;
        entry.answer_at = earlier(entry.answer_at, is_together ? together_at : now + delay_within(query.max_delay_ms));
    }
    find_deadline();
    return is_ours;
}

bool MulticastListener::on_others_report(Time now, wire::IpAddress group) {
    const auto found = groups_.find({group, {}});
    if (found == groups_.end() || !found->second.is_joined) return false;
    // A current querier, or the switches before it, may keep track of each host.
    if (version(now) != ListenerVersion::current) found->second.answer_at = Time::never();
    find_deadline();
    return true;
}

ListenerVersion MulticastListener::version(Time now) const {
    if (igmp_1_until_ && now < *igmp_1_until_) return ListenerVersion::igmp_1;
    return older_until_ && now < *older_until_ ? ListenerVersion::older : ListenerVersion::current;
}

/// What is pending stays so when the version changes: the querier may not have understood the join.
void MulticastListener::follow_querier(Time now, const wire::ListenerQuery& query) {
    if (query.robustness != 0) robustness_ = query.robustness;
    if (query.interval_s != 0) query_interval_s_ = query.interval_s;
    const Time until = now + Duration::s(std::int64_t{robustness_} * query_interval_s_) + kQueryResponseInterval;
    if (query.version == ListenerVersion::igmp_1) igmp_1_until_ = until;
    if (query.version == ListenerVersion::older) older_until_ = until;
}

/// Random, so that the hosts of a link do not speak together. The least delay bounds the rate of answers, and the
/// second half is left to a thread that is late.
Duration MulticastListener::delay_within(std::uint32_t most_ms) {
    return Duration::ms(1 + static_cast<std::int64_t>(random_.below(std::max(most_ms / 2U, 1U))));
}

std::optional<ListenerReport> MulticastListener::poll(Time now) {
    if (now < deadline_) return std::nullopt;
    std::optional<ListenerReport> report = poll_joined(now);
    if (!report) report = poll_leave(now);
    find_deadline();
    return report;
}

std::optional<ListenerReport> MulticastListener::poll_joined(Time now) {
    ListenerReport report{.version = version(now)};
    const std::size_t most = report.version == ListenerVersion::current ? ListenerReport::kRecordsMax : 1;
    const Duration repeat_after = delay_within(kUnsolicitedReportMs);
    std::size_t room_used = 0;
    for (auto& [channel, entry] : groups_) {
        const auto& [group, source] = channel;
        const bool joins = entry.change_at <= now;
        if (!entry.is_joined || (!joins && now < entry.answer_at)) continue;
        const ListenerRecord* const last = report.count != 0 ? &report.records[report.count - 1] : nullptr;
        const auto kind = joins ? ListenerRecord::Kind::joined : ListenerRecord::Kind::listening;
        const bool continues = last != nullptr && last->group == group && last->kind == kind;
        if (last != nullptr && !continues && room_used + room_for(channel) > ListenerReport::kRecordsMax) break;
        if (!continues || !last->source.is_unspecified()) {  // or all sources have been asked for already
            room_used += source.is_unspecified() || continues ? 1U : 2U;
            if (room_used > ListenerReport::kRecordsMax) break;
            report.records[report.count++] = {group, kind, source};
        }
        if (joins) {
            // A solicited-node group is one host's, so there is no crowd to keep apart.
            const bool is_alone = group == wire::solicited_node_group(group);
            entry.change_at = ++entry.changes_told >= robustness_
                                  ? Time::never()
                                  : now + (is_alone ? Duration::ms(kUnsolicitedReportMs / 2) : repeat_after);
        }
        if (entry.answer_at <= now) entry.answer_at = Time::never();
        if (report.count == most) break;
    }
    return report.count != 0 ? std::optional(report) : std::nullopt;
}

/// In a report, for this channel and the later ones of its group.
std::size_t MulticastListener::room_for(const Channel& channel) const {
    std::size_t room = 1;
    for (auto it = groups_.find(channel); it != groups_.end() && it->first.first == channel.first; ++it) ++room;
    return channel.second.is_unspecified() ? 1 : room;
}

/// The older versions let a host leave in silence if another has reported last. `bowline share` needs to hear it.
std::optional<ListenerReport> MulticastListener::poll_leave(Time now) {
    const ListenerVersion spoken = version(now);
    const auto is_due = [now](const auto& group) { return !group.second.is_joined && group.second.change_at <= now; };
    if (spoken == ListenerVersion::igmp_1) std::erase_if(groups_, is_due);
    const auto due = std::ranges::find_if(groups_, is_due);
    if (due == groups_.end()) return std::nullopt;
    const ListenerReport report = ListenerReport::of({due->first.first, ListenerRecord::Kind::left}, spoken);
    if (spoken == ListenerVersion::current && ++due->second.changes_told < robustness_) {
        due->second.change_at = now + delay_within(kUnsolicitedReportMs);
    } else {
        groups_.erase(due);
    }
    return report;
}

void MulticastListener::find_deadline() {
    deadline_ = Time::never();
    for (const auto& [group, entry] : groups_)
        deadline_ = earlier(deadline_, earlier(entry.change_at, entry.answer_at));
}

}  // namespace bowline::control
