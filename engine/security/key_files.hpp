#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "control/keyring.hpp"

// Keys on disk. Any thread. No error quotes what a file holds.
namespace bowline::engine {

/// The protocol::Entropy of real keys: the kernel's generator. Works once any function below has succeeded.
void system_entropy(std::span<std::byte> bytes);

/// Writes a new secret key that only its owner can read. Never overwrites a file.
[[nodiscard]] Result<protocol::PublicKey> create_key_file(const std::string& path);
/// Refuses a file that others can read.
[[nodiscard]] Result<protocol::PrivateKey> read_key_file(const std::string& path);

/// Reads all keys of a valid configuration with security on. Every configured peer must have one of its own, unless it
/// is among the `running` ones: refusing that reload would leave a revoked key in force.
[[nodiscard]] Result<control::Keyring> load_keyring(const Config& config, const std::vector<PeerConfig>& running = {});
/// What a reload reports about keys.
[[nodiscard]] std::vector<ConfigChange> compare_keyrings(const Config& config, const control::Keyring& running,
                                                         const control::Keyring& wanted);

}  // namespace bowline::engine
