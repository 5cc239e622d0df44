#include "engine/members/host_group.hpp"

#include <cerrno>

#include <fmt/format.h>
#include <sys/epoll.h>

#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/security.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace host = dataplane::host;
using dataplane::PeerIndex;

HostGroup::HostGroup(const Config& config, Roster& roster, dataplane::Spread spread, Options options)
    : config_(config),
      roster_(roster),
      spread_(spread),
      options_(std::move(options)),
      folder_(options_.group),
      assigned_(spread.peers()) {}

Result<std::unique_ptr<HostGroup>> HostGroup::open(const Config& config, Roster& roster, dataplane::Spread spread,
                                                   Options options) {
    std::unique_ptr<HostGroup> group(new HostGroup(config, roster, spread, std::move(options)));
    const auto failure = [&](const std::string& why) {
        return Error{Error::Kind::system,
                     protocol::printable(fmt::format("host group '{}': {}", group->options_.group, why))};
    };
    if (group->wake_ups_ = os::Descriptor(epoll_create1(EPOLL_CLOEXEC)); !group->wake_ups_) {
        return failure(os::explain_errno(errno));
    }
    for (std::uint16_t worker = 0; worker < spread.workers(); ++worker) {
        Result<host::SharedBells> bells = host::SharedBells::make();
        if (!bells) {
            return failure(bells.error().message);
        }
        group->link_pollers_.push_back(
            std::make_unique<host::LinkPoller>(spread.peers() + 1U, bells->mapping.as<host::BellWord>()));
        if (config.arrival_times == Config::ArrivalTimes::on) {
            group->link_pollers_.back()->keep_arrival_times();
        }
        group->bells_.push_back(*std::move(bells));
    }
    host::Mesh::Options meshing;
    for (const control::Subnet& subnet : own_address(config).subnets) {
        meshing.own.address.at(meshing.own.address_count++) = subnet.ip;
    }
    meshing.own.port = config.port;
    meshing.own.packet_bytes_max = group->options_.packet_bytes_max;
    using Checksums = host::Greeting::Checksums;
    meshing.own.set_checksums(config.integrity == Config::Integrity::always ? Checksums::wanted : Checksums::known);
    if (security_of(config) == protocol::Security::none || config.host_security == Config::HostSecurity::none) {
        meshing.own.offer_log();
        group->offers_logs_ = true;
    }
    if (config.host_reads != Config::HostReads::auto_) {
        meshing.copies_records = config.host_reads == Config::HostReads::copy;
    } else if (config.arrival_times == Config::ArrivalTimes::on) {
        meshing.copies_records = true;  // a packet has room for the time, and a record has none
    }
    meshing.node = is_found_by_name(config) ? config.name : "";
    meshing.expects_strangers = config.views == Config::Views::etcd || roster.follows_folder();
    if (roster.follows_folder()) {
        group->members_.emplace(roster, protocol::Duration::ns(config.retain_time_ns));
        meshing.peers_max = spread.peers();
        meshing.assignment_for = std::bind_front(&HostGroup::assignment_for, group.get());
    }
    meshing.prefaults = config.prefault == Config::Prefault::on;
    meshing.on_change = [raw = group.get()] { raw->wake_(); };
    Result<std::unique_ptr<host::Mesh>> mesh = host::Mesh::open(group->folder_, meshing);
    if (!mesh) {
        return failure(mesh.error().message);
    }
    group->mesh_ = *std::move(mesh);
    return group;
}

bool HostGroup::start(std::function<void()> wake) {
    wake_ = std::move(wake);
    const bool wants_share = uplink() && !is_found_by_name(config_);
    for (std::uint16_t worker = 0; worker < spread_.workers() && wants_share; ++worker) {
        mesh_->assign(*uplink() + worker, {host::kShareSocket, &bells_[worker], *uplink(), worker});
    }
    mesh_->start();
    return wants_share && mesh_->await(*uplink(), std::chrono::milliseconds(500));
}

/// The mesh's thread.
std::optional<host::Mesh::Assignment> HostGroup::assignment_for(const std::string& node) {
    const std::optional<PeerIndex> peer = roster_.reserve(node);
    if (!peer) {
        wake_();  // a departed peer may have a slot to give up
    }
    return peer ? std::optional(host::Mesh::Assignment{host::socket_name(node), &bells_[spread_.owner(*peer)], *peer})
                : std::nullopt;
}

std::optional<std::uint32_t> HostGroup::uplink() const {
    return options_.has_device ? std::nullopt : std::optional<std::uint32_t>(spread_.peers());
}

void HostGroup::set_tap(dataplane::FrameTap* tap) {
    for (const std::unique_ptr<host::LinkPoller>& link_poller : link_pollers_) {
        link_poller->set_tap(tap);
    }
}

void HostGroup::add_counters(const HostGroup* group, std::vector<Counter>& counters) {
    counters.push_back({"host_links", group != nullptr ? group->links_.load() : 0});
    counters.push_back({"host_share_up", group != nullptr && group->share_up_ ? 1U : 0U});
    for (const host::NamedCount& named : host::kHostCounters) {
        std::uint64_t sum = 0;
        for (std::size_t i = 0; group != nullptr && i < group->link_pollers_.size(); ++i) {
            sum += (group->link_pollers_[i]->counters.*named.value).get();
        }
        counters.push_back({named.name, sum});
    }
}

void HostGroup::assign_peers(const control::Controller& controller) {
    if (std::exchange(peers_version_, controller.peers_version()) == controller.peers_version() || members_) {
        return;  // with `members_`, the mesh assigns the places itself
    }
    for (PeerIndex peer = 0; peer < controller.peer_count(); ++peer) {
        const protocol::wire::UdpAddress address = controller.address_of(peer).value_or(protocol::wire::UdpAddress());
        if (std::exchange(assigned_[peer], address) != address) {
            const bool is_reachable =
                !address.ip.is_unspecified() && controller.local().address.subnet_for(address.ip) != nullptr;
            const std::string name = controller.local().is_found_by_name
                                         ? host::socket_name(controller.handshake(peer).peer_name().view())
                                         : host::socket_name(address.ip, address.port);
            mesh_->assign(peer, {is_reachable ? name : "", &bells_[spread_.owner(peer)], peer});
        }
    }
}

bool HostGroup::is_waiting(const control::Controller& controller) const {
    return link_manager_.is_waiting() || peers_version_ != controller.peers_version();
}

bool HostGroup::tend(protocol::Time now, control::Controller& controller, const std::function<bool()>& is_caught_up) {
    if (mesh_->has_changes()) {
        const host::Mesh::Changes changes = mesh_->take_changes();
        link_manager_.want(changes.places);
        std::ranges::for_each(changes.news, [this](const std::string& line) { warn(line); });
    }
    const auto on_link_up = [&](std::uint32_t place, host::Connection& connection) -> host::LinkPoller& {
        epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.u32 = connection.link.id}};
        epoll_ctl(wake_ups_.get(), EPOLL_CTL_ADD, connection.socket.get(), &event);
        if (place >= spread_.peers()) {
            return on_uplink_up(static_cast<std::uint16_t>(place - spread_.peers()), connection);
        }
        const auto peer = static_cast<PeerIndex>(place);
        if (members_) {
            members_->on_link(now, controller, peer);
            assigned_[peer] = *controller.address_of(peer);
        }
        const control::HostLink link{assigned_[peer], static_cast<std::uint16_t>(connection.link.bytes_max())};
        connection.link.headers = protocol::wire::HeaderTemplate(controller.on_host_link(now, peer, link));
        ++links_;
        return link_poller(spread_.owner(peer));
    };
    const auto on_link_down = [&](std::uint32_t place, const host::Connection& /*connection*/) {
        if (place < spread_.peers()) {
            if (!is_caught_up() || !controller.takes_notice()) {
                return false;  // the peer's farewell may be among the notices
            }
            controller.on_host_link_lost(now, static_cast<PeerIndex>(place));
            --links_;
            if (members_) {
                members_->on_link_lost(static_cast<PeerIndex>(place));
            }
        } else if (place == spread_.peers()) {
            share_up_ = false;
            warn("`bowline share` has hung up: other machines are out of reach until it is back");
        }
        return true;
    };
    const bool has_posted = link_manager_.step(on_link_up, on_link_down);
    if (members_) {
        members_->tend(now, controller);
    }
    return has_posted;
}

host::LinkPoller& HostGroup::on_uplink_up(std::uint16_t worker, const host::Connection& connection) {
    if (worker == 0) {
        share_mac_ = connection.theirs.mac;
        share_up_ = true;
        options_.log(share_epoch_++ == 0 ? control::LogLevel::info : control::LogLevel::warning,
                     "`bowline share` connects this node to the network, as " + share_mac_->to_string());
        const std::size_t mtu =
            connection.theirs.packet_bytes_max - protocol::wire::kEthernetBytes - protocol::wire::kVlanBytes;
        if (const std::uint32_t ours = config_.mtu != 0 ? config_.mtu : 1500; mtu < ours) {
            warn(
                fmt::format("`bowline share` has an MTU of {}, so longer packets are lost: lower `mtu` from {} to that",
                            mtu, ours));
        }
    }
    return link_poller(worker);
}

void HostGroup::amend(dataplane::LinkStatus& link) const {
    link.epoch += 1 + share_epoch_;
    link.mac = share_mac_ ? share_mac_->bytes : link.mac;
}

void HostGroup::warn(const std::string& text) const {
    options_.log(control::LogLevel::warning,
                 protocol::printable(fmt::format("host group '{}': {}", options_.group, text)));
}

}  // namespace bowline::engine
