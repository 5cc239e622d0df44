#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "protocol/security/key_message.hpp"
#include "protocol/security/session.hpp"

namespace bowline::fuzz {

/// Holds the keys of a simulated node, so that an input gets past tags and MACs, as a trusted peer gone wrong does.
class Insider {
public:
    /// It speaks as the node `own` to the node `other`.
    Insider(protocol::Security level, const std::string& own, const std::string& other);

    /// For the node's key log.
    void learn(const protocol::SessionKeys& keys) { sending_[keys.remote.id] = keys.sending; }
    /// Decrypts the envelope, if any, in a genuine UDP payload. The trailer stays.
    void open(std::span<std::byte> payload);
    /// Signs the key message and protects the envelope, as far as `payload` has them, with the key that opened last.
    void protect(std::span<std::byte> payload) const;

private:
    protocol::Security level_;
    protocol::PairMac mac_;
    std::map<std::uint32_t, protocol::KeyBytes> sending_;  ///< by the receiver's id of the session
    protocol::KeyBytes key_{};
};

}  // namespace bowline::fuzz
