#include "tests/mixed/frame/configuration.hpp"

#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

Config initial_config(const Plan& plan, const std::string& name) {
    Config config{.name = name, .device = "udp"};
    config.set_heartbeat(kHeartbeat);
    config.set_suspect_after(kSuspectAfter);
    config.set_failover_after(kFailoverAfter);
    config.set_rto_max(kRtoMax);
    config.message_max = 512U << 10U;
    config.held_max = 0;
    config.rx_descriptors = 256;
    config.replica_keys_max = 64;
    config.journal = "journal";
    config.journal_topics = {"none"};  // an empty list would store all topics
    config.journal_segment_bytes = 64U << 10U;
    for (const auto& [key, value] : plan.settings) {
        must(config.set(key, value));
    }
    if (config.views == Config::Views::etcd) {
        config.etcd = {"http://etcd:2379"};
        config.cluster = "mixed";
        config.set_etcd_lease(kEtcdLease);
        config.set_etcd_timeout(kEtcdTimeout);
    }
    return config;
}

void connect(std::map<std::string, Node>& nodes) {
    std::vector<PeerConfig> all;
    for (auto& [name, node] : nodes) {
        node.config.address = text("10.0.0.", all.size() + 1);
        all.push_back({name, node.config.address});
    }
    for (auto& [name, node] : nodes) {
        node.config.peers_max = static_cast<std::uint16_t>(static_cast<int>(nodes.size()) - 1 + node.spare_slots);
        for (const PeerConfig& peer : all) {
            if (node.config.views != Config::Views::etcd && peer.name != name) {
                node.config.peers.push_back(peer);
            }
        }
    }
}

}  // namespace bowline::mixed
