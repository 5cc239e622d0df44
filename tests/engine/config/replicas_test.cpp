#include "engine/config/replicas.hpp"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

/// The error, or nothing.
std::string fault_of_replicas(const std::string& keys) {
    const Result<Config> config = Config::parse("name = 'r1'\n" + keys, "a.toml");
    const Result<void> valid = config ? config->validate() : config.error();
    return valid ? "" : valid.error().message;
}

TEST(ReplicaKeys, AFileAndTheCommandLineGiveTheSameLists) {
    const std::vector<std::string> lists = {"orders=r1,r2,r3", "fills=r2,r3"};
    Config config;
    ASSERT_TRUE(config.set("replicas", "orders = r1, r2,r3, fills=r2,r3,"));
    EXPECT_EQ(config.replicas, lists);
    const Result<Config> parsed = Config::parse(
        "name = 'r1'\ndevice = 'host'\njournal = 'j'\nreplicas = ['orders=r1, r2, r3', 'fills=r2,r3']", "a.toml");
    ASSERT_TRUE(parsed) << parsed.error().message;
    EXPECT_EQ(parsed->replicas, lists);
    EXPECT_EQ(own_replica_lists(*parsed).size(), 1U);
}

TEST(ReplicaKeys, SayWhatIsWrong) {
    const std::string host = "device = 'host'\njournal = 'j'\n";
    const std::pair<std::string, const char*> faults[] = {
        {host + "replicas = ['r1,r2']", "must be a topic and its replicas"},
        {host + "replicas = ['orders=r1']", "2 to 5 replicas, not 1"},
        {host + "replicas = ['orders=r1,r2,r3,r4,r5,r6']", "2 to 5 replicas, not 6"},
        {host + "replicas = ['orders=r1,r1']", "'r1' is there twice"},
        {host + "replicas = ['orders=r1 r2']", "put commas between the names"},
        {host + "replicas = ['orders.*=r1,r2']", "the topic's name"},
        {host + "replicas = ['orders=r1,r2', 'orders=r2,r3']", "listed twice"},
        {host + "replicas = ['orders=r1,r2']\nin_sync_min = 3", "has only 2 replicas"},
        {host + "replicas = ['a=r1,r2']\nreplica_groups = ['desk=a']", "two or more topics"},
        {host + "replicas = ['a=r1,r2']\nreplica_groups = ['desk=a,b']", "'b' is not a replicated topic"},
        {host + "replicas = ['a=r1,r2', 'b=r1,r3']\nreplica_groups = ['desk=a,b']", "have different replicas"},
        {host + "replicas = ['a=r1,r2', 'b=r1,r2']\nreplica_groups = ['x=a,b', 'y=b,a']", "'b' is there twice"},
        {host + "replicas = ['a=r1,r2', 'b=r1,r2', 'c=r1,r2']\nreplica_groups = ['c=a,b']", "give the group another"},
        {host + "replicas = ['orders=r1,r2']\njournal_retain_since_snapshot = ['ordres']", "matches no topic"},
        {"device = 'host'\nreplicas = ['orders=r1,r2']", "set 'journal'"},
        {"device = 'udp'\njournal = 'j'\nreplicas = ['orders=r1,r2']", "etcd decides who leads"}};
    for (const auto& [keys, words] : faults) {
        EXPECT_NE(fault_of_replicas(keys).find(words), std::string::npos) << keys << ": " << fault_of_replicas(keys);
    }
    EXPECT_EQ(fault_of_replicas("device = 'host'\nreplicas = ['orders=r2,r3']"), "");
}

TEST(ReplicaKeys, OnlyTheNodesOwnTopicsCountTowardsTheLimit) {
    std::string keys = "device = 'host'\njournal = 'j'\nreplicas = [";
    for (int topic = 0; topic != 600; ++topic) {
        keys += "'t" + std::to_string(topic) + (topic < 256 ? "=r1,r2'," : "=r2,r3',");
    }
    EXPECT_EQ(fault_of_replicas(keys + "]"), "");
    EXPECT_NE(fault_of_replicas(keys + "'more=r1,r2']").find("at most 256"), std::string::npos);
}

}  // namespace
}  // namespace bowline::engine
