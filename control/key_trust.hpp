#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "control/keyring.hpp"

namespace bowline::control {

/// Which key proves a peer: the keyring and the source of members, less what has been taken back. A source can lose
/// its data and a peer writes its own entry, so what was taken back is remembered for the life of the process.
///
/// Owner: the control thread. Sans-IO.
class KeyTrust {
public:
    static constexpr std::size_t kRevokedMax = 65'536;

    KeyTrust(std::string own_name, Keyring ring);

    /// A name that loses its key is shut out, and so is that key, until a keyring names them again. Not so if the new
    /// keyring is the first to trust the source: that hands all names over to it.
    void change(Keyring ring);
    /// Takes the revocations that the source lists at present. True if one of them is new.
    bool revoke(std::span<const protocol::PublicKey> keys);

    /// The key that a peer must prove, if it may have any. `listed` is what the source says.
    [[nodiscard]] std::optional<protocol::PublicKey> key_of(std::string_view peer,
                                                            const std::optional<protocol::PublicKey>& listed) const;
    /// Why the peer is shut out, for its operator; empty if it is not, or merely has no key.
    [[nodiscard]] std::string objection_to(std::string_view peer,
                                           const std::optional<protocol::PublicKey>& listed) const;
    /// Whether the source has revoked it, which only counts if the keyring trusts the source.
    [[nodiscard]] bool is_revoked(const protocol::PublicKey& key) const { return revoked_.contains(key.bytes); }

    /// The objection to a peer whose key belongs to `holder`.
    [[nodiscard]] static std::string shared_with(const std::string& holder);

private:
    void index_holders();

    std::string own_name_;
    Keyring ring_;
    std::map<protocol::KeyBytes, std::string> holders_;  ///< of the keyring's keys, this node's included
    std::set<std::string, std::less<>> withdrawn_names_;
    std::set<protocol::KeyBytes> withdrawn_keys_;
    std::set<protocol::KeyBytes> revoked_;
};

}  // namespace bowline::control
