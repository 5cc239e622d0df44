#include "engine/config/peer.hpp"

#include <array>
#include <utility>

#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/keys.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

bool is_address(std::string_view text) { return parse_peer_address(text).has_value(); }

bool is_unicast_mac(std::string_view text) {
    const auto mac = protocol::wire::MacAddress::parse(text);
    return mac && !mac->is_multicast() && !mac->is_zero();
}

constexpr std::array<PeerField, 3> kPeerFields = {{
    {"name", &PeerConfig::name, true, is_legal_name, "1 to 63 printable ASCII characters without space"},
    {"address", &PeerConfig::address, true, is_address,
     "an address or a host name, with or without a port, such as '10.0.0.2', 'fd00::2', '[fd00::2]:7728' or "
     "'web:7728'"},
    {"mac", &PeerConfig::mac, false, is_unicast_mac, "the MAC address of a node such as '02:00:00:00:00:02'"},
}};

std::optional<std::string> clash(std::span<const PeerConfig> peers, const PeerConfig& added,
                                 std::uint16_t own_port = 0) {
    const std::string address = canonical_address(added.address, own_port);
    for (const PeerConfig& peer : peers) {
        if (peer.name == added.name) {
            return "peer '" + added.name + "' is configured twice";
        }
        if (!address.empty() && canonical_address(peer.address, own_port) == address) {
            return "peers '" + peer.name + "' and '" + added.name + "' have the same address " + added.address;
        }
    }
    return std::nullopt;
}

std::size_t name_hash(const PeerConfig& peer) { return std::hash<std::string>()(peer.name); }

// Inverted, because a peer may be named after an address.
std::size_t address_hash(const PeerConfig& peer, std::uint16_t own_port) {
    return ~std::hash<std::string>()(canonical_address(peer.address, own_port));
}

}  // namespace

std::span<const PeerField> peer_fields() { return kPeerFields; }

bool is_required(const PeerField& field, const Config& config) {
    return field.required && (field.field != &PeerConfig::address || !is_found_by_name(config));
}

std::string must_be(const PeerField& field, std::string_view text) {
    return "must be " + std::string(field.shape) + ", not '" + protocol::excerpt(text) + '\'';
}

Result<PeerConfig> parse_peer(std::string_view text, bool by_name) {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos && by_name) {
        if (!is_legal_name(text)) {
            return Error{Error::Kind::configuration, "name " + must_be(kPeerFields.front(), text)};
        }
        return PeerConfig{.name = std::string(text)};
    }
    if (equals == std::string_view::npos) {
        return Error{Error::Kind::configuration,
                     "must be NAME=ADDRESS or NAME=ADDRESS,MAC, not '" + protocol::excerpt(text) + '\''};
    }
    const std::size_t comma = text.find(',', equals);
    const bool has_mac = comma != std::string_view::npos;
    const std::array<std::string_view, 3> parts = {
        text.substr(0, equals),
        text.substr(equals + 1, has_mac ? comma - equals - 1 : std::string_view::npos),
        has_mac ? text.substr(comma + 1) : std::string_view(),
    };
    PeerConfig peer;
    for (std::size_t i = 0; i < kPeerFields.size(); ++i) {
        const PeerField& field = kPeerFields[i];
        if (!field.required && !has_mac) {
            continue;
        }
        if (!field.legal(parts[i])) {
            return Error{Error::Kind::configuration, std::string(field.name) + ' ' + must_be(field, parts[i])};
        }
        peer.*field.field = parts[i];
    }
    return peer;
}

control::PeerSpec peer_spec(const PeerConfig& peer) {
    PeerAddress address = parse_peer_address(peer.address).value_or(PeerAddress());
    return {.name = *protocol::wire::NodeName::make(peer.name),
            .ip = address.ip,
            .static_mac = protocol::wire::MacAddress::parse(peer.mac),
            .port = address.port,
            .host_name = std::move(address.host)};
}

std::vector<control::PeerSpec> peer_specs(const Config& config) {
    std::vector<control::PeerSpec> specs;
    specs.reserve(config.peers.size());
    for (const PeerConfig& peer : config.peers) {
        specs.push_back(peer_spec(peer));
    }
    return specs;
}

std::string too_many_peers() {
    return "too many peers: a node can have " + std::to_string(kPeersMax) + ", the limit of 'peers_max'";
}

std::optional<std::string> PeerListCheck::refusal(std::span<const PeerConfig> peers, const PeerConfig& added) {
    if (peers.size() >= kPeersMax) {
        return too_many_peers();
    }
    for (; hashed_ < peers.size(); ++hashed_) {
        hashes_.insert({name_hash(peers[hashed_]), address_hash(peers[hashed_], own_port_)});
    }
    const bool seen = hashes_.contains(name_hash(added)) ||
                      (!added.address.empty() && hashes_.contains(address_hash(added, own_port_)));
    return seen ? clash(peers, added, own_port_) : std::nullopt;
}

std::optional<std::string> append_peer(std::vector<PeerConfig>& peers, PeerConfig added) {
    // Config's layout is public and has no room for an index, so each thread keeps one for the list it last extended.
    struct Latest {
        const PeerConfig* end = nullptr;
        std::size_t size = 0;
        PeerListCheck check;
    };
    thread_local Latest latest;
    constexpr std::size_t kShortList = 256;
    const bool continues = latest.end == peers.data() + peers.size() && latest.size == peers.size();
    if (!continues) {
        latest = Latest();
    }
    const bool indexed = (continues && peers.size() >= kShortList) || peers.size() >= kPeersMax;
    if (std::optional<std::string> wrong = indexed ? latest.check.refusal(peers, added) : clash(peers, added)) {
        return wrong;
    }
    peers.push_back(std::move(added));
    latest.end = peers.data() + peers.size();
    latest.size = peers.size();
    return std::nullopt;
}

}  // namespace bowline::engine
