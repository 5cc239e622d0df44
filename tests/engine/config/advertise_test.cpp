#include <initializer_list>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "bowline/config.hpp"

namespace bowline {
namespace {

/// The error of a node on `udp` with these lines, or "".
std::string advertise_error(const std::string& lines) {
    const Result<Config> config = Config::parse("name = 'a'\ndevice = 'udp'\n" + lines, "a.toml");
    const Result<void> valid = config ? config->validate() : config.error();
    return valid ? "" : valid.error().message;
}

constexpr const char* kWithEtcd = "views = 'etcd'\netcd = ['http://127.0.0.1:1']\ncluster = 'c'\n";

TEST(Advertise, TakesAnAddressOrAHostNameWithOrWithoutAPort) {
    for (const std::string value :
         {"10.0.0.5", "10.0.0.5:9001", "[fd00::5]:9001", "127.0.0.1:1", "desk", "desk:9001"}) {
        EXPECT_EQ(advertise_error("advertise = '" + value + "'"), "") << value;
    }
    for (const std::string value : {":9001", "0.0.0.0", "::", "239.0.0.1", "10.0.0.5/24", "10.0.0.5:0", "a b"}) {
        EXPECT_TRUE(advertise_error("advertise = '" + value + "'").starts_with("a.toml:3:13: key 'advertise': must be"))
            << value;
    }
}

TEST(Advertise, LetsANodeWithEtcdListenOnAWildcard) {
    EXPECT_NE(advertise_error(kWithEtcd).find("here or in 'advertise'"), std::string::npos);
    EXPECT_EQ(advertise_error(std::string(kWithEtcd) + "advertise = '10.0.0.5:9001'"), "");
}

TEST(Advertise, IsRefusedWhereItCannotWork) {
    const auto says = [](const std::string& lines, std::string_view words) {
        const std::string error = advertise_error(lines);
        EXPECT_TRUE(error.starts_with("key 'advertise': ") && error.find(words) != std::string::npos) << error;
    };
    says(std::string(kWithEtcd) + "advertise = 'desk:9001'", "give the IP address of 'desk'");
    says("address = '0.0.0.0'\nadvertise = 'fd00::5'", "which this node lacks");
    says("address = '10.0.0.1'\nhost = 'default'\nadvertise = '10.0.0.5'", "host group");
    says("advertise = '10.0.0.5:7727'\n[[peer]]\nname = 'b'\naddress = '10.0.0.5'", "peer 'b' has the same address");
    EXPECT_FALSE((Config{.name = "a", .device = "host", .advertise = "10.0.0.5"}.validate()));
}

}  // namespace
}  // namespace bowline
