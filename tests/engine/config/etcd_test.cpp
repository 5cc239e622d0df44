#include "engine/config/etcd.hpp"

#include <utility>

#include <gtest/gtest.h>

#include "engine/config/change.hpp"
#include "engine/members/roster.hpp"

namespace bowline::engine {
namespace {

Config with_etcd() {
    return *Config::parse(
        "name = 'a'\ndevice = 'null'\naddress = '10.0.0.1/24'\nviews = 'etcd'\ncluster = 'desk'\n"
        "etcd = ['http://127.0.0.1:2379/', 'https://[::1]:2379']\n",
        "a.toml");
}

TEST(EtcdKeys, EndpointsAreAnArrayOrSeparatedByCommas) {
    Config config = with_etcd();
    EXPECT_TRUE(config.validate());
    EXPECT_EQ(etcd_endpoints(config), (std::vector<std::string>{"http://127.0.0.1:2379", "https://[::1]:2379"}));
    ASSERT_TRUE(config.set("etcd", "http://a:1, http://b:2"));
    EXPECT_EQ(config.etcd, (std::vector<std::string>{"http://a:1", "http://b:2"}));
    EXPECT_FALSE(Config::parse("etcd = [1]", "a.toml"));
    for (const char* wrong : {"a:1", "ftp://a:1", "http://", "http://a", "http://:1", "http://a:0", "http://a:65536",
                              "http://a:1/v3", "http://[]:1", ","}) {
        EXPECT_FALSE(config.set("etcd", wrong)) << wrong;
    }
}

TEST(EtcdKeys, APasswordIsNeitherTakenNorQuoted) {
    for (const char* key : {"etcd", "etcd_password"}) {
        const Result<void> done = with_etcd().set(key, "http://me:sesame,x@a:1");
        ASSERT_FALSE(done);
        EXPECT_EQ(done.error().message.find("sesame"), std::string::npos);
    }
}

TEST(EtcdKeys, MustFitTogether) {
    const std::pair<const char*, const char*> changes[] = {{"views", "static"},    {"etcd", ""},
                                                           {"cluster", ""},        {"etcd_password_file", "p"},
                                                           {"etcd_key_file", "k"}, {"etcd_ca_file", "ca"}};
    for (const auto& [key, value] : changes) {
        Config config = with_etcd();
        ASSERT_TRUE(config.set(key, value));
        EXPECT_FALSE(config.validate()) << key;
    }
}

TEST(EtcdKeys, ANewPeerTableNeedsARestart) {
    Config wanted = with_etcd();
    ASSERT_TRUE(wanted.set("peer", "b=10.0.0.2"));
    EXPECT_TRUE(compare_configs(with_etcd(), wanted).at(0).needs_restart);
    EXPECT_TRUE(merge_configs(with_etcd(), wanted).peers.empty());
}

TEST(EtcdKeys, AnExpectedPeerTakesOneOfPeersMax) {
    Config config = with_etcd();
    config.peers_max = 1;
    Roster roster(config);
    ASSERT_TRUE(roster.find_or_expect("b"));
    EXPECT_FALSE(roster.is_configured(0));
    EXPECT_EQ(roster.reserve("b"), 0);
    EXPECT_TRUE(roster.find_or_expect("c").error().message.starts_with("no room for peer 'c'"));
}

}  // namespace
}  // namespace bowline::engine
