#include "engine/members/roster.hpp"

#include <algorithm>

#include "control/made_up_address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/peer.hpp"
#include "engine/errors.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;

namespace {

/// Slots added to the initial peer count when `peers_max = 0`.
constexpr std::size_t kSparePeers = 16;
constexpr std::size_t kSparePeersWithEtcd = 128;
constexpr std::size_t kSparePeersOnHost = 256;

bool discovers(Config::Views views) { return views == Config::Views::etcd || views == Config::Views::host; }

}  // namespace

std::size_t places_for_peers(const Config& config) {
    const std::size_t at_start = config.peers.size();
    const Config::Views views = views_of(config);
    const std::size_t spare = views == Config::Views::etcd   ? kSparePeersWithEtcd
                              : views == Config::Views::host ? kSparePeersOnHost
                                                             : kSparePeers;
    return config.peers_max != 0 ? std::max<std::size_t>(config.peers_max, at_start)
                                 : std::max(at_start, std::min(at_start + spare, kPeersMax));
}

std::size_t expected_peers(const Config& config) {
    return discovers(views_of(config)) ? places_for_peers(config) : config.peers.size();
}

Roster::Roster(const Config& config)
    : own_name_(config.name),
      own_port_(config.port),
      views_(views_of(config)),
      is_found_by_name_(is_found_by_name(config)),
      places_(places_for_peers(config)),
      ports_(places_.size()),
      configured_(places_.size()),
      index_(2 * places_.size() + 1),
      expected_(places_.size()) {
    std::size_t count = 0;
    for (const PeerConfig& peer : config.peers) {
        places_[count].name = peer.name;
        configure(static_cast<PeerIndex>(count), peer_spec(peer));
        expected_[count] = true;
        add_to_index(count++);
    }
    size_ = count;
}

std::optional<PeerIndex> Roster::reserve(std::string_view name) {
    const std::lock_guard lock(mutex_);
    if (const std::optional<PeerIndex> known = number_of(name); known || size() == capacity()) {
        return known;
    }
    const auto number = static_cast<PeerIndex>(size());
    places_[number].name = name;
    size_.store(number + std::size_t{1}, std::memory_order_release);
    add_to_index(number);
    return number;
}

void Roster::configure(PeerIndex peer, const control::PeerSpec& spec) {
    const std::lock_guard lock(mutex_);
    places_[peer].ip = spec.ip;
    ports_[peer] = spec.address(own_port_).port;
    if (spec.host_name.empty()) {
        host_names_.erase(peer);
    } else {
        host_names_[peer] = spec.host_name;
    }
    configured_[peer].store(true, std::memory_order_release);
}

/// Apart from what is configured, since control may resolve a name before or after the owner has noted it.
void Roster::set_resolved(PeerIndex peer, protocol::wire::IpAddress ip) {
    const std::lock_guard lock(mutex_);
    resolved_[peer] = ip;
}

std::optional<PeerIndex> Roster::put(const control::PeerSpec& spec) {
    const std::optional<PeerIndex> number = reserve(spec.name.view());
    if (number) {
        configure(*number, spec);
    }
    return number;
}

bool Roster::remove_unless_expected(PeerIndex peer) {
    const std::lock_guard lock(mutex_);
    if (!expected_[peer]) {
        remove(peer);
    }
    return !expected_[peer];
}

protocol::wire::IpAddress Roster::ip(std::size_t peer) const {
    if (is_found_by_name_) {
        return control::made_up_address(static_cast<PeerIndex>(peer));
    }
    const std::lock_guard lock(mutex_);
    return host_names_.contains(peer) && resolved_.contains(peer) ? resolved_.at(peer) : places_[peer].ip;
}

std::uint16_t Roster::telling_port(std::size_t peer) const {
    const std::lock_guard lock(mutex_);
    const bool ports_differ =
        std::ranges::any_of(ports_, [&](std::uint16_t port) { return port != 0 && port != own_port_; });
    return ports_differ ? ports_[peer] : std::uint16_t{0};
}

std::string Roster::address(std::size_t peer) const {
    if (is_found_by_name_) {
        return {};
    }
    const protocol::wire::IpAddress known = ip(peer);
    const std::lock_guard lock(mutex_);
    const std::uint16_t port = ports_[peer] != 0 ? ports_[peer] : own_port_;  // 0: reserved only
    if (const auto host = host_names_.find(peer); host != host_names_.end() && known.is_unspecified()) {
        return port == own_port_ ? host->second : host->second + ':' + std::to_string(port);
    }
    return protocol::wire::UdpAddress{known, port}.to_string(own_port_);
}

void Roster::add_to_index(std::size_t peer) {
    std::size_t at = std::hash<std::string_view>()(places_[peer].name) % index_.size();
    while (index_[at].load(std::memory_order_relaxed) != 0) {
        at = (at + 1) % index_.size();
    }
    index_[at].store(static_cast<std::uint16_t>(peer + 1), std::memory_order_release);
}

std::optional<PeerIndex> Roster::number_of(std::string_view name) const {
    std::size_t at = std::hash<std::string_view>()(name) % index_.size();
    while (const std::uint32_t entry = index_[at].load(std::memory_order_acquire)) {
        if (places_[entry - 1].name == name) {
            return static_cast<PeerIndex>(entry - 1);
        }
        at = (at + 1) % index_.size();
    }
    return std::nullopt;
}

std::string Roster::known_names(std::string_view name) const {
    constexpr std::size_t most = 16;  // keeps the list readable with thousands of peers
    std::vector<std::string_view> names;
    std::string list;
    for (std::size_t i = 0; i < size(); ++i) {
        if (is_configured(i)) {
            names.emplace_back(places_[i].name);
            if (names.size() <= most) {
                list += (list.empty() ? "" : ", ") + places_[i].name;
            }
        }
    }
    if (names.empty()) {
        return views_ == Config::Views::etcd   ? "; none has been found in etcd"
               : views_ == Config::Views::host ? "; no other process without an address is in the host group"
               : is_found_by_name_ ? "; there are none: add --peer NAME or a [[peer]] table, or set views = \"host\""
                                   : "; there are none: add --peer NAME=ADDRESS or a [[peer]] table";
    }
    const auto meant = closest(name, names);
    return std::string(meant ? " (did you mean '" + std::string(*meant) + "'?)" : "") + "; known peers: " + list +
           (names.size() > most ? " and " + std::to_string(names.size() - most) + " more" : "");
}

Result<PeerIndex> Roster::find(std::string_view name) const {
    if (const std::optional<PeerIndex> number = number_of(name); number && is_configured(*number)) {
        return *number;
    }
    return usage_error(name == own_name_
                           ? "'" + std::string(name) + "' is this node itself: name a peer"
                           : "no peer '" + protocol::excerpt(name) + "' is configured" + known_names(name));
}

Result<PeerIndex> Roster::find_or_expect(std::string_view name) {
    if (!discovers(views_) || name == own_name_ || !is_legal_name(name)) {
        return find(name);
    }
    if (const std::optional<PeerIndex> number = reserve(name)) {
        const std::lock_guard lock(mutex_);
        if (views_ == Config::Views::host && !expected_[*number]) {
            expected_[*number] = true;
            configured_[*number].store(true, std::memory_order_release);
            expectations_.fetch_add(1, std::memory_order_release);
        }
        return *number;
    }
    return usage_error("no room for peer '" + std::string(name) + "': this engine has " + std::to_string(capacity()) +
                       " peer slots; raise 'peers_max' and restart");
}

Result<std::vector<PeerIndex>> Roster::find_view(std::span<const std::string_view> names) const {
    if (views_ != Config::Views::external) {
        return usage_error(std::string(views_ == Config::Views::etcd   ? "views = etcd"
                                       : views_ == Config::Views::host ? "views = host"
                                                                       : "views = static") +
                           ": the view consists of the peers that respond and cannot be replaced; set "
                           "views = \"external\" to install views" +
                           (views_ == Config::Views::etcd ? ", and leave out 'etcd'" : ""));
    }
    std::vector<PeerIndex> peers;
    std::vector<bool> taken(capacity());
    bool self_taken = false;
    for (const std::string_view name : names) {
        const bool is_self = name == own_name_;
        const Result<PeerIndex> index = is_self ? Result<PeerIndex>(dataplane::kNoPeer) : find(name);
        BOWLINE_TRY(index);
        if (is_self ? self_taken : taken[*index]) {
            return usage_error("'" + std::string(name) + "' is named twice in the view");
        }
        if (is_self) {
            self_taken = true;
        } else {
            taken[*index] = true;
            peers.push_back(*index);
        }
    }
    return peers;
}

}  // namespace bowline::engine
