#include "tools/key/key_revoke.hpp"

#include <optional>
#include <set>
#include <string>

#include <fmt/format.h>

#include "engine/config/etcd.hpp"
#include "engine/config/keys.hpp"
#include "engine/etcd/credentials.hpp"
#include "engine/etcd/endpoints.hpp"
#include "engine/etcd/gateway.hpp"
#include "protocol/security/primitives.hpp"
#include "tools/cli/errors.hpp"
#include "tools/cli/options.hpp"

namespace bowline::tools {

namespace {

struct RevokeOptions {
    CommonOptions common;
    std::string whom;
};

/// The key that `whom` spells, or all that etcd and the configuration have for that name.
std::set<protocol::KeyBytes> keys_meant_by(const std::string& whom, const Config& config,
                                           const engine::etcd::Gateway::Listing& listing) {
    if (const std::optional<protocol::PublicKey> key = protocol::parse_public_key(whom)) {
        return {key->bytes};
    }
    std::set<protocol::KeyBytes> keys;
    if (config.public_keys.contains(whom)) {
        keys.insert(protocol::parse_public_key(config.public_keys.at(whom))->bytes);
    }
    for (const control::EntryChange& change : listing.entries) {
        if (change.entry->is_node() && change.entry->name == whom && change.entry->public_key) {
            keys.insert(change.entry->public_key->bytes);
        }
    }
    return keys;
}

Result<void> revoke_through(engine::etcd::Gateway& gateway, const Config& config, const std::string& whom) {
    const Result<engine::etcd::Gateway::Listing> listing = gateway.list();
    if (!listing) {
        return listing.error();
    }
    const std::set<protocol::KeyBytes> keys = keys_meant_by(whom, config, *listing);
    if (keys.empty()) {
        return usage_error("no key is listed for '" + whom +
                           "'; give the public key instead, which `bowline ctl peers` shows on its peers");
    }
    for (const protocol::KeyBytes& key : keys) {
        const control::MemberEntry revocation{
            .name = {}, .public_key = protocol::PublicKey{key}, .is_revocation = true};
        if (Result<void> put = gateway.put(revocation, 0); !put) {
            return put;
        }
        fmt::print("revoked {}\n", protocol::to_hex(key));
    }
    return {};
}

Result<void> run_revoke(const RevokeOptions& options) {
    if (!protocol::parse_public_key(options.whom) && !engine::is_legal_name(options.whom)) {
        return usage_error("MEMBER must be a node's name, or the 64 hexadecimal digits of its public key");
    }
    const Result<Config> config = options.common.config();
    if (!config) {
        return config.error();
    }
    if (config->views != Config::Views::etcd || !config->public_keys_file.empty()) {
        return usage_error(
            "this node takes no keys from etcd; remove the key from each node's configuration or 'public_keys_file', "
            "and reload them");
    }
    if (Result<void> built = engine::etcd::Http::check_built(); !built) {
        return built;
    }
    if (Result<void> readable = engine::etcd::check_credentials(*config); !readable) {
        return readable;
    }
    engine::etcd::Http http(*config);
    engine::etcd::Gateway gateway(*config, http);
    engine::etcd::Endpoints endpoints(engine::etcd_endpoints(*config));
    if (endpoints.size() > 1) {
        for (const std::string& warning : endpoints.update(gateway.ask_clusters(endpoints.all()))) {
            fmt::print(stderr, "warning: {}\n", warning);
        }
    }
    // An endpoint that has not said where it belongs may be a stray member too.
    const auto& clusters = endpoints.clusters();
    std::optional<Error> failure;
    for (const std::string& endpoint : clusters.empty() ? endpoints.all() : clusters.front().endpoints) {
        gateway.use(endpoint);
        const Result<void> revoked = revoke_through(gateway, *config, options.whom);
        if (revoked) {
            if (endpoints.size() > 1 && !endpoints.has_majority()) {
                fmt::print(stderr,
                           "warning: too few endpoints confirm that {} belongs to the nodes' etcd cluster; run this "
                           "command again when the others are back\n",
                           endpoint);
            }
            return {};
        }
        // What an endpoint has answered says more than another's silence.
        if (!failure || failure->kind != Error::Kind::configuration) {
            failure = Error{revoked.error().kind, "etcd at " + endpoint + ": " + revoked.error().message};
        }
    }
    return *failure;
}

void bind_revoke(Command& command, RevokeOptions& options) {
    command.add_option("MEMBER", options.whom, "the name of a node that is registered in etcd, or a public key")
        .required();
    bind_common(command, options.common);
    command.footer("Run this command with the configuration of any node of the cluster. A revocation is permanent.");
}

}  // namespace

void add_key_revoke(Command& key, Run& chosen) {
    add_command<RevokeOptions>(key, chosen, "revoke",
                               "revoke a public key in a cluster that takes its public keys from etcd", bind_revoke,
                               run_revoke);
}

}  // namespace bowline::tools
