#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/security/primitives.hpp"

namespace bowline::control {

/// A node's own key, and the public keys that its operator has named.
struct Keyring {
    /// The key that a peer must prove. `listed` is what the source of members says, if anything.
    [[nodiscard]] std::optional<protocol::PublicKey> key_of(std::string_view peer,
                                                            const std::optional<protocol::PublicKey>& listed) const {
        const auto named = peers.find(peer);
        if (named != peers.end()) return named->second;
        return trusts_source ? listed : std::nullopt;
    }

    protocol::PrivateKey own;
    std::map<std::string, protocol::PublicKey, std::less<>> peers{};
    bool trusts_source = false;
};

}  // namespace bowline::control
