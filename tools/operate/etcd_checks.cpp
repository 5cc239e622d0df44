#include "tools/operate/etcd_checks.hpp"

#include <cstdlib>
#include <ctime>
#include <set>

#include <fmt/format.h>

#include "engine/config/address.hpp"
#include "engine/config/etcd.hpp"
#include "engine/etcd/credentials.hpp"
#include "engine/etcd/gateway.hpp"
#include "engine/roster.hpp"
#include "tools/stop_flag.hpp"

namespace bowline::tools {

namespace {

using engine::etcd::Gateway;
using Verdict = Finding::Verdict;

constexpr std::int64_t kSkewMaxSeconds = 5;  // HTTP dates have whole seconds, and the request takes time
constexpr std::int64_t kRenewDaysAhead = 14;

/// Good if `is_good`; otherwise `verdict`, with its remedy.
Finding judged(const char* check, bool is_good, Verdict verdict, const std::string& reason, const std::string& mend) {
    return {check, is_good ? Verdict::good : verdict, reason, is_good ? "" : mend};
}

void check_server(const Config& config, const std::string& endpoint, const Gateway& gateway, Findings& findings) {
    const std::int64_t now = std::time(nullptr);
    if (gateway.certificate_end()) {
        const std::int64_t days = (*gateway.certificate_end() - now) / 86'400;
        findings.push_back(judged("etcd certificate", days >= kRenewDaysAhead, Verdict::slows,
                                  fmt::format("{} is trusted; days left: {}", endpoint, days),
                                  "renew etcd's certificate"));
    } else if (endpoint.starts_with("http:") && !config.etcd_user.empty()) {
        findings.push_back({"etcd certificate", Verdict::slows,
                            endpoint + " has no TLS, so the password travels in the clear", "use https://"});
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
    std::set<std::string> names;
    for (const PeerConfig& peer : config.peers) {
        names.insert(peer.name);
    }
    for (const control::MemberEntry& entry : entries) {
        const bool has_our_address = own.has(entry.ip) || (entry.ip6 && own.has(*entry.ip6));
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
            if (entry.port != config.port) {
                findings.push_back({"etcd members", Verdict::unreachable,
                                    fmt::format("'{}' uses port {}", entry.name, entry.port),
                                    "give all nodes the same `port`"});
            }
        } else if (!runs || entry.name != config.name || !has_our_address) {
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

}  // namespace

Findings check_etcd(const Config& config, bool runs) {
    if (const Result<void> readable = engine::etcd::check_credentials(config); !readable) {
        return {{"etcd credentials", runs ? Verdict::unreachable : Verdict::stops, readable.error().message, ""}};
    }
    Findings findings;
    control::MemberList list;
    bool is_refused = false;
    std::vector<std::string> answering;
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
            findings.push_back({"etcd endpoint", Verdict::unreachable, endpoint + ": " + listing.error().message, ""});
            continue;
        }
        findings.push_back({"etcd endpoint", Verdict::good, endpoint + " answers", ""});
        check_server(config, endpoint, gateway, findings);
        list.replace(listing->version, listing->entries);
        answering.push_back(endpoint);
    }
    // A second round, because only an answer that is older than an earlier one proves a lag.
    engine::etcd::Http http(config);
    Gateway gateway(config, http);
    for (const std::string& endpoint : answering) {
        gateway.use(endpoint);
        const Result<Gateway::Listing> listing = gateway.list();
        findings.push_back(judged("etcd revision", listing && !list.is_behind(listing->version), Verdict::unreachable,
                                  listing ? fmt::format("{} is at revision {}, term {}", endpoint,
                                                        listing->version.revision, listing->version.term)
                                          : endpoint + ": " + listing.error().message,
                                  "it lags or belongs to another etcd cluster: etcdctl endpoint status"));
    }
    if (!answering.empty()) {
        check_members(config, runs, list.entries(), findings);
    } else if (is_refused && !runs) {
        findings.push_back({"etcd credentials", Verdict::stops, "they work with no endpoint", ""});
    }
    return findings;
}

}  // namespace bowline::tools
