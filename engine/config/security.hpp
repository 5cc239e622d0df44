#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "bowline/config.hpp"
#include "protocol/security/session.hpp"

// The configuration keys about security, as far as they can be judged without reading a file. Any thread. No message
// quotes a value, which may be a secret in the wrong place.
namespace bowline::engine {

/// How a secret key's file begins, so that it is never mistaken for a public key.
inline constexpr std::string_view kSecretKeyPrefix = "BOWLINE-SECRET-KEY-";

/// Resolves `auto`.
[[nodiscard]] protocol::Security security_of(const Config& config);

// Each returns what is wrong, or nullopt.
[[nodiscard]] std::optional<std::string> check_public_key(std::string_view text);
/// `text` is NAME=KEY.
[[nodiscard]] std::optional<std::string> set_public_key(Config& config, std::string_view text);
[[nodiscard]] std::optional<std::string> check_security_keys(const Config& config);

}  // namespace bowline::engine
