#include "engine/config/security.hpp"

#include "engine/config/keys.hpp"
#include "protocol/printable.hpp"
#include "protocol/security/primitives.hpp"

namespace bowline::engine {

protocol::Security security_of(const Config& config) {
    switch (config.security) {
        case Config::Security::auto_:
            return config.key.empty() ? protocol::Security::none : protocol::Security::sealed;
        case Config::Security::none:
            return protocol::Security::none;
        case Config::Security::authenticated:
            return protocol::Security::authenticated;
        case Config::Security::sealed:
            break;
    }
    return protocol::Security::sealed;
}

std::optional<std::string> check_public_key(std::string_view text) {
    if (protocol::parse_public_key(text)) {
        return std::nullopt;
    }
    return std::string("must be 64 hexadecimal digits, as `bowline key show FILE` prints them") +
           (text.starts_with(kSecretKeyPrefix) ? "; this is a secret key, which stays with its node" : "");
}

std::optional<std::string> set_public_key(Config& config, std::string_view text) {
    const std::size_t equals = text.rfind('=');
    if (equals == std::string_view::npos || !is_legal_name(text.substr(0, equals))) {
        return "must be NAME=KEY: a peer's name and its public key";
    }
    std::optional<std::string> wrong = check_public_key(text.substr(equals + 1));
    if (!wrong) {
        config.public_keys[std::string(text.substr(0, equals))] = text.substr(equals + 1);
    }
    return wrong;
}

std::optional<std::string> check_security_keys(const Config& config) {
    for (const auto& [name, key] : config.public_keys) {
        if (const std::optional<std::string> wrong = check_public_key(key)) {
            return "peer '" + protocol::excerpt(name) + "': its 'public_key' " + *wrong;
        }
    }
    const bool is_meant = config.security != Config::Security::auto_ || !config.public_keys.empty() ||
                          !config.public_keys_file.empty() || !config.key_log.empty();
    if (config.key.empty() && is_meant && config.security != Config::Security::none) {
        return "key 'key' is missing: security needs this node's own key; make one with `bowline key new FILE` and set "
               "key = \"FILE\", or set "
               "security = \"none\"";
    }
    return std::nullopt;
}

}  // namespace bowline::engine
