#include "control/key_trust.hpp"

#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::control {

using protocol::PublicKey;

KeyTrust::KeyTrust(std::string own_name, Keyring ring) : own_name_(std::move(own_name)), ring_(std::move(ring)) {
    index_holders();
}

void KeyTrust::index_holders() {
    holders_ = {{ring_.own.public_key().bytes, own_name_}};
    for (const auto& [name, key] : ring_.peers) {
        holders_.emplace(key.bytes, name);
        withdrawn_names_.erase(name);
        withdrawn_keys_.erase(key.bytes);
    }
}

void KeyTrust::change(Keyring ring) {
    const bool hands_over = ring.trusts_source && !ring_.trusts_source;
    for (const auto& [name, key] : ring_.peers) {
        if (hands_over || ring.peers.contains(name) || protocol::mutated("members_withdrawn_listed")) continue;
        withdrawn_names_.insert(name);
        withdrawn_keys_.insert(key.bytes);
    }
    ring_ = std::move(ring);
    index_holders();
}

bool KeyTrust::revoke(std::span<const PublicKey> keys) {
    if (protocol::mutated("members_revoked_stays")) revoked_.clear();
    const std::size_t before = revoked_.size();
    for (const PublicKey& key : keys) {
        if (revoked_.size() < kRevokedMax) revoked_.insert(key.bytes);
    }
    return revoked_.size() != before;
}

std::optional<PublicKey> KeyTrust::key_of(std::string_view peer, const std::optional<PublicKey>& listed) const {
    return objection_to(peer, listed).empty() ? ring_.key_of(peer, listed) : std::nullopt;
}

std::string KeyTrust::objection_to(std::string_view peer, const std::optional<PublicKey>& listed) const {
    const std::optional<PublicKey> key = ring_.key_of(peer, listed);
    if (key && ring_.trusts_source && is_revoked(*key)) return "its key is revoked; it needs a new one";
    if (ring_.peers.contains(peer)) return {};
    if (withdrawn_names_.contains(peer) || (key && withdrawn_keys_.contains(key->bytes))) {
        return "a reload took its public key away; to let it back in, name its key here and reload";
    }
    const auto holder = key ? holders_.find(key->bytes) : holders_.end();
    return holder != holders_.end() ? shared_with(holder->second) : std::string();
}

std::string KeyTrust::shared_with(const std::string& holder) {
    return "it has the same key as '" + holder + "'; each node needs its own";
}

}  // namespace bowline::control
