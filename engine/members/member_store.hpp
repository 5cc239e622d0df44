#pragma once

#include <optional>
#include <vector>

#include "bowline/result.hpp"
#include "control/member_entry.hpp"
#include "control/registration.hpp"
#include "engine/etcd/status.hpp"

namespace bowline::engine {

/// Keeps this node's entry where the others find it, and follows theirs.
///
/// Thread: owner for start() and stop(); any for the rest.
class MemberStore {
public:
    virtual ~MemberStore() = default;

    /// Returns once the node has joined, or the store has proved unreachable. Errors: refused credentials; a rival; a
    /// revoked key.
    virtual Result<void> start() = 0;
    /// Puts the node's public key into its entry. If first called before start(), later calls take a second at most.
    virtual void publish_key(const protocol::PublicKey& key) = 0;
    /// Removes the entry if the store answers promptly.
    virtual void stop() = 0;

    /// The entries, if they have changed since the last call.
    [[nodiscard]] virtual std::optional<std::vector<control::MemberEntry>> take_entries() = 0;
    virtual void set_peers(control::Registration::Peers peers) = 0;
    [[nodiscard]] virtual etcd::Status status() const = 0;
};

}  // namespace bowline::engine
