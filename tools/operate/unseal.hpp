#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "bowline/result.hpp"
#include "protocol/security/primitives.hpp"

namespace bowline::tools {

/// Decrypts captured packets with a node's key log, since a Wireshark dissector in Lua has no cipher. One thread.
class Unsealer {
public:
    [[nodiscard]] static Result<Unsealer> from_key_log(const std::string& path);

    /// Rewrites, in place, a pcapng file that a node on this machine has written. Only its owner can read it
    /// afterwards.
    Result<void> unseal_file(const std::string& path);

    [[nodiscard]] std::uint64_t unsealed() const { return unsealed_; }
    /// Sealed packets that no key in the log opens.
    [[nodiscard]] std::uint64_t left_sealed() const { return sealed_ - unsealed_; }

private:
    bool unseal_frame(std::span<std::byte> frame);

    std::multimap<std::uint32_t, protocol::Secret> keys_;  ///< by session id, which two peers may share by chance
    std::uint64_t sealed_ = 0;
    std::uint64_t unsealed_ = 0;
};

}  // namespace bowline::tools
