#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "bowline/config.hpp"
#include "control/peer_change.hpp"

namespace bowline::engine {

// What a configured peer may be. Any thread.

/// A key of a [[peer]] table.
struct PeerField {
    std::string_view name;
    std::string PeerConfig::*field;
    bool required;
    bool (*legal)(std::string_view text);
    std::string_view shape;  ///< the expected format, in words
};

/// name, address, mac: in the same order as `NAME=ADDRESS,MAC`.
std::span<const PeerField> peer_fields();

/// Whether a peer of this node must have the field. Where nodes are found by name, that is all a peer has.
bool is_required(const PeerField& field, const Config& config);

/// `must be an address such as '10.0.0.2', not 'x'`.
std::string must_be(const PeerField& field, std::string_view text);

/// Parses `NAME=ADDRESS[,MAC]`, and with `by_name` also `NAME`. The caller adds the location to an error.
Result<PeerConfig> parse_peer(std::string_view text, bool by_name = false);

/// For the controller. The configuration must be valid.
control::PeerSpec peer_spec(const PeerConfig& peer);
std::vector<control::PeerSpec> peer_specs(const Config& config);

/// Slots on the wire have 16 bits, and each peer takes two.
inline constexpr std::size_t kPeersMax = 0x7FFF;

/// The error for a list of more than kPeersMax.
std::string too_many_peers();

/// Checks each peer that joins a growing list, in constant time.
class PeerListCheck {
public:
    PeerListCheck() = default;
    /// Also knows that a peer without a port has `own_port`.
    explicit PeerListCheck(std::uint16_t own_port) : own_port_(own_port) {}

    /// Why `added` cannot follow `peers`: its name or address is taken, or the list is full. `peers` must begin with
    /// the peers of the previous call.
    std::optional<std::string> refusal(std::span<const PeerConfig> peers, const PeerConfig& added);

private:
    std::unordered_set<std::size_t> hashes_;  ///< of names and addresses
    std::size_t hashed_ = 0;                  ///< number of peers hashed
    std::uint16_t own_port_ = 0;
};

/// Appends `added`, or says why not, as PeerListCheck does. Consecutive calls for one list take constant time each. If
/// the caller edits a long list in place between them, a duplicate may be left for Config::validate() to find.
std::optional<std::string> append_peer(std::vector<PeerConfig>& peers, PeerConfig added);

}  // namespace bowline::engine
