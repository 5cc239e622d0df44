#include "engine/members/roster.hpp"

#include <algorithm>

#include "control/made_up_address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/keys.hpp"
#include "engine/config/peer.hpp"
#include "engine/errors.hpp"
#include "os/memory_limit.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;

namespace {

/// Slots added to the initial peer count when `peers_max = 0`.
constexpr std::size_t kSparePeers = 16;
constexpr std::size_t kSparePeersWithEtcd = 128;
constexpr std::size_t kSparePeersOnHost = 256;

bool is_discovery(Config::Views views) { return views == Config::Views::etcd || views == Config::Views::host; }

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
    return is_discovery(views_of(config)) ? places_for_peers(config) : config.peers.size();
}

Roster::Roster(const Config& config)
    : own_name_(config.name),
      own_port_(config.port),
      views_(views_of(config)),
      is_found_by_name_(is_found_by_name(config)),
      slots_(places_for_peers(config)),
      ips_(capacity()),
      ports_(capacity()),
      configured_(capacity()),
      expected_(capacity()) {
    for (const PeerConfig& peer : config.peers) {
        expected_[*put(peer_spec(peer))] = Expected::by_configuration;
    }
    static_cast<void>(slots_.take_bound());  // the controller begins with these
}

bool Roster::discovers() const { return is_discovery(views_); }

void Roster::set_configured(PeerIndex peer, bool is_configured) {
    if (configured_[peer].exchange(is_configured) != is_configured) {
        is_configured ? ++configured_count_ : --configured_count_;
    }
}

void Roster::configure(PeerIndex peer, const control::PeerSpec& spec) {
    const std::lock_guard lock(mutex_);
    ips_[peer] = spec.ip;
    ports_[peer] = spec.address(own_port_).port;
    if (spec.host_name.empty()) {
        host_names_.erase(peer);
    } else {
        host_names_[peer] = spec.host_name;
    }
    set_configured(peer, true);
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

void Roster::remove(PeerIndex peer) { static_cast<void>(remove_unless_expected(peer, Expected::by_configuration)); }

Roster::Expected Roster::expected(PeerIndex peer) const {
    const std::lock_guard lock(mutex_);
    return expected_[peer];
}

bool Roster::remove_unless_expected(PeerIndex peer, Expected most) {
    const std::lock_guard lock(mutex_);
    if (expected_[peer] > most) {
        return false;
    }
    expected_[peer] = Expected::no;
    resolved_.erase(peer);
    set_configured(peer, false);
    return true;
}

Result<void> Roster::expect_configured(std::span<const PeerConfig> peers) {
    const auto kept = slots_.keep_slots();
    std::vector<PeerIndex> numbers;
    for (const PeerConfig& peer : peers) {
        const Result<PeerIndex> number = find_or_expect(peer.name);
        BOWLINE_TRY(number);
        numbers.push_back(*number);
    }
    const std::lock_guard lock(mutex_);
    std::ranges::replace(expected_, Expected::by_configuration, Expected::by_program);
    for (const PeerIndex number : numbers) {
        expected_[number] = Expected::by_configuration;
    }
    return {};
}

protocol::wire::IpAddress Roster::ip(std::size_t peer) const {
    if (is_found_by_name_) {
        return control::made_up_address(static_cast<PeerIndex>(peer));
    }
    const std::lock_guard lock(mutex_);
    return host_names_.contains(peer) && resolved_.contains(peer) ? resolved_.at(peer) : ips_[peer];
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

std::string Roster::known_names(std::string_view name) const {
    constexpr std::size_t most = 16;  // keeps the list readable with thousands of peers
    std::vector<std::string_view> names;
    std::string list;
    for (std::size_t i = 0; i < size(); ++i) {
        if (is_configured(i)) {
            names.emplace_back(this->name(i));
            if (names.size() <= most) {
                list += (list.empty() ? "" : ", ") + this->name(i);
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
    if (!discovers() || name == own_name_ || !is_legal_name(name)) {
        return find(name);
    }
    const auto kept = slots_.keep_slots();
    const std::optional<PeerIndex> number = reserve(name);
    if (!number) {
        return no_room_for(name);
    }
    const std::lock_guard lock(mutex_);
    if (views_ == Config::Views::host && expected_[*number] == Expected::no) {
        expected_[*number] = Expected::by_program;
        set_configured(*number, true);
        expectations_.fetch_add(1, std::memory_order_release);
    }
    return *number;
}

Error Roster::no_room_for(std::string_view name) const {
    const std::string refusal = "no room for peer '" + std::string(name) + "': ";
    if (slots_.free_count() != 0) {
        return {Error::Kind::system,
                refusal + "there is no address space for its messages: lower message_max or " + os::kRaiseMemoryLimit};
    }
    return usage_error(refusal + "this engine has " + std::to_string(capacity()) +
                       " peer slots; poll and try again when a peer has left, or raise 'peers_max' and restart");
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
