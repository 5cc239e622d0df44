#include "tools/operate/etcd_checks.hpp"

#include <cstdlib>
#include <ctime>
#include <map>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "engine/config/address.hpp"
#include "engine/config/etcd.hpp"
#include "engine/config/security.hpp"
#include "engine/etcd/credentials.hpp"
#include "engine/etcd/endpoints.hpp"
#include "engine/etcd/gateway.hpp"
#include "engine/members/roster.hpp"
#include "engine/security/key_files.hpp"
#include "tools/process/stop_flag.hpp"

namespace bowline::tools {

namespace {

using engine::etcd::Gateway;

constexpr std::int64_t kSkewMaxSeconds = 5;  // HTTP dates have whole seconds, and the request takes time
constexpr std::int64_t kRenewDaysAhead = 14;

/// Good if `is_good`; otherwise `verdict`, with its remedy.
Finding judged(const char* check, bool is_good, Verdict verdict, const std::string& reason, const std::string& mend) {
    return {check, is_good ? Verdict::good : verdict, reason, is_good ? "" : mend};
}

void check_own_certificates(const Config& config, Findings& findings) {
    const std::int64_t now = std::time(nullptr);
    for (const engine::etcd::CertificateFile& file : engine::etcd::read_certificates(config)) {
        const std::int64_t left_s = file.validity.ends_s - now;
        findings.push_back(judged("etcd certificate", now < file.validity.renewal_due_s(),
                                  left_s < 0 ? Verdict::unreachable : Verdict::slows,
                                  left_s < 0 ? fmt::format("`{}` has expired", file.key)
                                             : fmt::format("`{}` is valid; days left: {}", file.key, left_s / 86'400),
                                  "renew " + file.path));
    }
}

void check_server(const Config& config, const std::string& endpoint, const Gateway& gateway, Findings& findings) {
    const std::int64_t now = std::time(nullptr);
    if (gateway.certificate()) {
        const std::int64_t days = (gateway.certificate()->ends_s - now) / 86'400;
        findings.push_back(judged("etcd certificate", days >= kRenewDaysAhead, Verdict::slows,
                                  fmt::format("{} is trusted; days left: {}", endpoint, days),
                                  "renew etcd's certificate"));
    } else if (endpoint.starts_with("http:") && !config.etcd_user.empty()) {
        findings.push_back({"etcd certificate", Verdict::slows,
                            endpoint + " has no TLS, so the password travels in the clear",
                            "give etcd a certificate with --cert-file, and use https://"});
    }
    if (gateway.server_time()) {
        const std::int64_t skew = std::abs(*gateway.server_time() - now);
        findings.push_back(judged("etcd clock", skew <= kSkewMaxSeconds, Verdict::slows,
                                  fmt::format("{} differs from this machine by {} s", endpoint, skew),
                                  "synchronize both clocks: certificates and etcd's leases depend on them"));
    }
}

void check_members(const Config& config, bool runs, const std::vector<control::MemberEntry>& entries,
                   Findings& findings) {
    const control::OwnAddress own = engine::own_address(config);
    const std::optional<engine::PeerAddress> advertised = engine::advertised_address(config);
    std::set<std::string> names;
    for (const PeerConfig& peer : config.peers) {
        names.insert(peer.name);
    }
    for (const control::MemberEntry& entry : entries) {
        if (entry.is_revocation) {
            continue;
        }
        const bool has_our_address =
            advertised ? entry.port == advertised->port && entry.has(advertised->ip)
                       : entry.port == config.port && (own.has(entry.ip) || (entry.ip6 && own.has(*entry.ip6)));
        if (!entry.readable) {
            findings.push_back(
                {"etcd members", Verdict::unreachable, entry.name + " is unreadable", "delete that key"});
        } else if (entry.name != config.name && !has_our_address) {
            names.insert(entry.name);
            if (!entry.ip6 && own.subnet_for(entry.ip) == nullptr) {
                findings.push_back({"etcd members", Verdict::unreachable,
                                    fmt::format("'{}' has only an {} address", entry.name, entry.ip.family()),
                                    "add one of that family to `address`"});
            }
        } else if (!runs || entry.name != config.name || !(has_our_address || (own.has_wildcard() && !advertised))) {
            findings.push_back(
                {"etcd members", Verdict::slows,
                 fmt::format("'{}' at {} has this node's name or address", entry.name, entry.ip.to_string()),
                 "unless that node has crashed, choose another `name` or `address`"});
        }
    }
    const std::size_t room = engine::places_for_peers(config);
    findings.push_back(
        judged("etcd members", names.size() <= room, Verdict::unreachable,
               fmt::format("peers in cluster '{}': {}, with room for {}", config.cluster, names.size(), room),
               "raise `peers_max`"));
}

/// Revoked keys and shared ones, this node's and the members'.
void check_listed_keys(const Config& config, bool runs, const std::vector<control::MemberEntry>& entries,
                       Findings& findings) {
    const Result<protocol::PrivateKey> own = engine::read_key_file(config.key);
    if (!own) {
        return;  // a finding of its own
    }
    std::set<protocol::KeyBytes> revoked;
    for (const control::MemberEntry& entry : entries) {
        if (entry.is_revocation) {
            revoked.insert(entry.public_key->bytes);
        }
    }
    const std::string mend = "make another with `bowline key new FILE` and set `key` to it";
    if (revoked.contains(own->public_key().bytes)) {
        findings.push_back({"etcd keys",
                            runs || !config.public_keys_file.empty() ? Verdict::unreachable : Verdict::stops,
                            "this node's key is revoked", mend});
    }
    std::map<protocol::KeyBytes, std::string> holders = {{own->public_key().bytes, config.name}};
    for (const control::MemberEntry& entry : entries) {
        if (!entry.is_node() || !entry.public_key || entry.name == config.name) {
            continue;
        }
        const std::string& holder = holders.try_emplace(entry.public_key->bytes, entry.name).first->second;
        if (revoked.contains(entry.public_key->bytes)) {
            findings.push_back({"etcd keys", Verdict::unreachable,
                                fmt::format("the key of '{}' is revoked", entry.name), "on that node, " + mend});
        } else if (holder != entry.name) {
            findings.push_back({"etcd keys", Verdict::unreachable,
                                fmt::format("'{}' and '{}' have the same key", holder, entry.name),
                                "on one of them, " + mend});
        }
    }
}

/// Reading is not enough for a node, and etcd goes on answering when it is out of space.
void check_access(const Config& config, bool runs, Gateway& gateway, Findings& findings) {
    const Result<void> written = gateway.try_put(control::MemberEntry{.name = config.name});
    findings.push_back(
        {"etcd entry",
         written ? Verdict::good
         : runs  ? Verdict::unreachable
                 : Verdict::stops,
         written ? "this node may write its entry" : "this node cannot register: " + written.error().message, ""});
    const bool takes_keys = engine::security_of(config) != protocol::Security::none && config.public_keys_file.empty();
    if (takes_keys && !gateway.reads_revocations()) {
        findings.push_back({"etcd keys", Verdict::slows, gateway.revocations_denied(), ""});
    }
}

/// This also finds a stray member that is the only one to answer.
void check_records_home(Gateway& gateway, Findings& findings) {
    const Result<Gateway::HomeNote> note = gateway.home_note();
    if (!note || !note->home || !note->has_records) {
        return;
    }
    if (const auto cluster = gateway.origin(); cluster && !cluster->continues(*note->home)) {
        findings.push_back({"etcd cluster", Verdict::unreachable,
                            gateway.endpoint() + " has replicas' records that were written in another etcd cluster",
                            "if all of etcd was restored, delete its keys below " + gateway.record_key("") + "; " +
                                engine::etcd::kAdviceOnStray});
    }
}

/// One by one, so that a slow member is heard too.
engine::etcd::Endpoints find_clusters(const std::vector<std::string>& answering, Gateway& gateway) {
    engine::etcd::Endpoints endpoints(answering);
    std::vector<Result<engine::etcd::ClusterId>> answers;
    for (const std::string& endpoint : endpoints.all()) {
        answers.push_back(gateway.ask_clusters({endpoint}).front());
    }
    endpoints.update(answers);
    return endpoints;
}

}  // namespace

Findings check_etcd(const Config& config, bool runs) {
    if (const Result<void> built = engine::etcd::Http::check_built(); !built) {
        return {{"etcd", runs ? Verdict::unreachable : Verdict::stops, built.error().message, ""}};
    }
    if (const Result<void> readable = engine::etcd::check_credentials(config); !readable) {
        return {{"etcd credentials", runs ? Verdict::unreachable : Verdict::stops, readable.error().message, ""}};
    }
    Findings findings;
    check_own_certificates(config, findings);
    control::MemberList list;
    bool is_refused = false;
    bool lacks_gateway = false;
    std::vector<std::string> answering;
    std::map<std::string, Gateway::Listing> listings;
    for (const std::string& endpoint : engine::etcd_endpoints(config)) {
        if (stop_requested()) {
            return findings;
        }
        engine::etcd::Http http(config);
        Gateway gateway(config, http);
        gateway.use(endpoint);
        const Result<Gateway::Listing> listing = gateway.list();
        if (!listing) {
            is_refused = is_refused || listing.error().kind == Error::Kind::configuration;
            lacks_gateway = lacks_gateway || listing.error().message.starts_with(engine::etcd::kAboutGateway);
            findings.push_back({"etcd endpoint", Verdict::unreachable, endpoint + ": " + listing.error().message, ""});
            continue;
        }
        findings.push_back({"etcd endpoint", Verdict::good, endpoint + " answers", ""});
        check_server(config, endpoint, gateway, findings);
        check_records_home(gateway, findings);
        listings[endpoint] = *listing;
        answering.push_back(endpoint);
    }
    engine::etcd::Http http(config);
    Gateway gateway(config, http);
    const engine::etcd::Endpoints endpoints = find_clusters(answering, gateway);
    for (const std::string& endpoint : endpoints.all()) {
        if (const std::string text = endpoints.disagreement(endpoint); !text.empty()) {
            findings.push_back({"etcd cluster", Verdict::unreachable, text, engine::etcd::kAdviceOnStray});
        }
        if (endpoints.is_stray(endpoint)) {
            std::erase(answering, endpoint);
        } else {
            list.replace(listings[endpoint].version, listings[endpoint].entries);
        }
    }
    // A second round, because only an answer that is older than an earlier one proves a lag.
    for (const std::string& endpoint : answering) {
        gateway.use(endpoint);
        const Result<Gateway::Listing> listing = gateway.list();
        if (&endpoint == &answering.front()) {
            check_access(config, runs, gateway, findings);
        }
        findings.push_back(judged("etcd revision", listing && !list.is_behind(listing->version), Verdict::unreachable,
                                  listing ? fmt::format("{} is at revision {}, term {}", endpoint,
                                                        listing->version.revision, listing->version.term)
                                          : endpoint + ": " + listing.error().message,
                                  "it lags or belongs to another etcd cluster: etcdctl endpoint status"));
    }
    if (!answering.empty()) {
        check_members(config, runs, list.entries(), findings);
        if (engine::security_of(config) != protocol::Security::none) {
            check_listed_keys(config, runs, list.entries(), findings);
        }
    } else if (is_refused && !runs) {
        findings.push_back({"etcd credentials", Verdict::stops, "they work with no endpoint", ""});
    } else if (lacks_gateway && !runs) {
        findings.push_back({"etcd gateway", Verdict::stops, "no endpoint has a JSON gateway that works", ""});
    }
    return findings;
}

}  // namespace bowline::tools
