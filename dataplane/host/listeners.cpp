#include "dataplane/host/listeners.hpp"

#include <algorithm>
#include <utility>

#include "protocol/wire/ipv6.hpp"
#include "protocol/wire/line_notice.hpp"
#include "protocol/wire/listeners.hpp"

namespace bowline::dataplane::host {

namespace wire = protocol::wire;

bool Listeners::on_multicast(std::uint32_t link, std::span<const std::byte> frame) {
    if (const std::optional<wire::Group> line = wire::read_line_notice(frame)) {
        if (on_line_) {
            on_line_(line->port);
        }
        set({line->ip, line->vlan, link, line->port, line->source}, true);
        return false;
    }
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {.ip_checksum = false, .udp_checksum = false});
    const std::optional<wire::ListenerReport> report = wire::read_report(parsed);
    if (!report) {
        return true;
    }
    const std::uint16_t vlan = parsed.vlan == 0 ? wire::kNoVlan : parsed.vlan;
    bool leaves_others = false;
    for (const wire::ListenerRecord& record : report->said()) {
        const bool leaves = record.kind == wire::ListenerRecord::Kind::left;
        if (record.group != wire::solicited_node_group(record.group)) {  // neighbour discovery reaches all anyway
            set({record.group, vlan, link}, !leaves);
        }
        leaves_others = leaves_others || (leaves && (withholds_leaves_ || !of(record.group, vlan).empty()));
    }
    return !leaves_others;
}

void Listeners::set(const Listener& listener, bool listens) {
    const auto at = std::ranges::lower_bound(listeners_, listener);
    const bool is_known = at != listeners_.end() && *at == listener;
    if (!listens) {
        const auto end =
            std::ranges::lower_bound(listeners_, Listener{listener.group, listener.vlan, listener.link + 1});
        has_changed_ = has_changed_ || at != end;
        listeners_.erase(at, end);
    } else if (!is_known && listeners_.size() < listeners_.capacity()) {
        listeners_.insert(at, listener);
        has_changed_ = true;
    }
}

void Listeners::remove(std::uint32_t link) {
    has_changed_ =
        std::erase_if(listeners_, [link](const Listener& one) { return one.link == link; }) != 0 || has_changed_;
}

std::span<const Listeners::Listener> Listeners::of(wire::IpAddress group, std::uint16_t vlan) const {
    return {std::ranges::lower_bound(listeners_, Listener{group, vlan, 0}),
            std::ranges::upper_bound(listeners_, Listener{group, vlan, UINT32_MAX})};
}

void Listeners::try_publish() {
    if (const std::unique_lock lock(mutex_, std::try_to_lock); lock) {
        published_.assign(listeners_.begin(), listeners_.end());
        has_changed_ = is_taken_ = false;
    }
}

std::optional<std::vector<Listeners::Listener>> Listeners::take_changed() {
    const std::lock_guard lock(mutex_);
    return std::exchange(is_taken_, true) ? std::nullopt : std::optional(published_);
}

std::vector<Listeners::Listener> without_reports_of_lines(std::span<const Listeners::Listener> listeners) {
    std::vector<Listeners::Listener> kept;
    for (auto it = listeners.begin(); it != listeners.end(); ++it) {
        const auto next = it + 1;
        if (it->port != 0 || next == listeners.end() || next->group != it->group || next->vlan != it->vlan ||
            next->link != it->link) {
            kept.push_back(*it);
        }
    }
    return kept;
}

}  // namespace bowline::dataplane::host
