#include "engine/config/permissions.hpp"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "engine/config/change.hpp"

namespace bowline::engine {
namespace {

using Rules = std::vector<TopicPermission>;

TEST(PermissionSetting, AFileAndTheTextFormGiveTheSameRules) {
    const Result<Config> file = Config::parse(
        "\xEF\xBB\xBF[[permission]]\r\ntopics = 'orders'\r\npublish = ['gateway']\r\nSubscribe = ['risk', 's-*']\r\n"
        "[[permission]]\r\ntopics = '>'\r\npublish = ['*']\r\nsubscribe = []\r\n",
        "a.toml");
    ASSERT_TRUE(file) << file.error().message;
    EXPECT_EQ(file->permissions, (Rules{{"orders", {"gateway"}, {"risk", "s-*"}}, {">", {"*"}, {}}}));
    Config text;
    EXPECT_TRUE(text.set("Permission", " orders  subscribe=risk,s-* publish=gateway"));
    EXPECT_TRUE(text.set("permission", "> publish=* subscribe="));
    EXPECT_EQ(text.permissions, file->permissions);
}

TEST(PermissionSetting, ServicesAreTheSameInEveryFormAndAnEmptyListIsKept) {
    const Result<Config> file = Config::parse(
        "[[permission]]\ntopics = 'a'\npublish = []\nsubscribe = []\nServices = ['m@r1', '*@r2']\nsubmit = ['r*']\n"
        "[[permission]]\ntopics = 'b'\npublish = ['*']\nsubscribe = []\nservices = []\n",
        "a.toml");
    ASSERT_TRUE(file) << file.error().message;
    EXPECT_EQ(file->permissions,
              (Rules{{"a", {}, {}, {"r*", "service m@r1", "service *@r2"}}, {"b", {"*"}, {}, {"service none"}}}));
    EXPECT_FALSE(check_permissions(*file));
    Config text;
    for (const char* const rule :
         {"a publish= subscribe= submit=r* services=m@r1,*@r2", "b publish=* subscribe= services="}) {
        ASSERT_TRUE(text.set("permission", rule));
        EXPECT_EQ(permission_text(text.permissions.back()), rule);
    }
    EXPECT_EQ(text.permissions, file->permissions);
    EXPECT_FALSE(permissions_of(text.permissions).may_serve("r1", "b", "none"));
    EXPECT_FALSE(text.set("permission", "c publish= subscribe= services=none"));
    text.permissions = {{"a", {}, {}, {"service m"}}};
    EXPECT_TRUE(check_permissions(text));
}

TEST(PermissionSetting, AMistakeInAFileIsAnErrorWithItsLine) {
    const std::string first = "[[permission]]\ntopics = 'md.>'\npublish = []\nsubscribe = []\n[[permission]]\n";
    const std::vector<std::pair<std::string, std::string>> mistakes = {
        {"topics = 'md.*.x'\npublish = []\nsubscribe = []",
         "a.toml:5:1: [[permission]]: the rule for 'md.*.x' would never"},
        {"topics = 'x'\npublish = []", "a.toml:5:1: [[permission]] has no 'subscribe'"},
        {"publish = []\nsubscribe = []", "a.toml:5:1: [[permission]] has no 'topics'"},
        {"subscibe = []", "a.toml:6:1: key 'subscibe' of [[permission]]: unknown key; did you mean 'subscribe'?"},
        {"port = 1", "a.toml:6:1: key 'port' of [[permission]]: belongs to the node"},
        {"topics = 'orders*'", "a.toml:6:10: key 'topics' of [[permission]]: the pattern 'orders*' has * or >"},
        {"topics = ['a']", "a.toml:6:10: key 'topics' of [[permission]]: must be one name or pattern"},
        {"publish = ['>']", "a.toml:6:12: key 'publish' of [[permission]]: '>' stands for topics"},
        {"publish = 'a'", "a.toml:6:11: key 'publish' of [[permission]]: must be a list"},
        {"publish = ['a',\n1]", "a.toml:7:1: key 'publish' of [[permission]]: must be a list"},
        {"publish = ['*-a']", "a.toml:6:12: key 'publish' of [[permission]]: '*-a' has a * before its end"},
        {"publish = ['']", "a.toml:6:12: key 'publish' of [[permission]]: '' is not a node's name"},
        {"services = ['m']", "a.toml:6:13: key 'services' of [[permission]]: 'm' is not SERVICE@NODE"},
        {"services = ['m@']", "a.toml:6:13: key 'services' of [[permission]]: 'm@' is not SERVICE@NODE"},
        {"Publish = []\npublish = []", "a.toml:7:1: key 'publish' of [[permission]]: is also written"},
    };
    for (const auto& [rule, error] : mistakes) {
        const Result<Config> config = Config::parse(first + rule, "a.toml");
        ASSERT_FALSE(config) << rule;
        EXPECT_EQ(config.error().message.substr(0, error.size()), error);
    }
    for (const char* const text : {"permission = []", "[permission]\ntopics = 'a'", "[[permissions]]\ntopics = 'a'"}) {
        EXPECT_FALSE(Config::parse(text, "a.toml")) << text;
    }
}

TEST(PermissionSetting, AMistakeInTextOrInTheStructIsAnError) {
    Config config;
    config.name = "a";
    config.device = "host";
    for (const char* const text : {"", "x", "x publish=a", "x publish=a, subscribe=", "x publish=a read=b",
                                   "x publish=a publish=b subscribe=", "x..y publish= subscribe="}) {
        EXPECT_FALSE(config.set("permission", text)) << text;
    }
    EXPECT_TRUE(config.permissions.empty());
    config.permissions = {{">", {}, {}}, {"x", {}, {}}};
    EXPECT_TRUE(config.validate().error().message.starts_with("permission 2: the rule for 'x' would never apply"));
    config.permissions = {{"x", {"a b"}, {}}};
    EXPECT_TRUE(config.validate().error().message.starts_with("permission 1: 'a b' is not a node's name"));
    config.permissions.clear();
    for (std::size_t rule = 0; rule < protocol::topics::kPermissionRulesMax; ++rule) {
        config.permissions.push_back({std::to_string(rule), {}, {}});
    }
    EXPECT_FALSE(config.set("permission", "x publish= subscribe="));
}

TEST(PermissionSetting, AReloadListsTheChangedRulesAndKeepsThoseOfTheProgram) {
    const TopicPermission old{"a", {"x"}, {}};
    const TopicPermission changed{"a", {"x"}, {"y", "z"}};
    const TopicPermission added{"b", {}, {}};
    Config running;
    Config wanted;
    running.permissions = {old};
    wanted.permissions = {changed};
    const std::vector<ConfigChange> changes = compare_configs(running, wanted);
    ASSERT_EQ(changes.size(), 2U);
    EXPECT_EQ(changes[1].what, "permission 'a publish=x subscribe=y,z' is new");
    EXPECT_FALSE(changes[1].needs_restart);

    Rules fresh = {changed};
    EXPECT_FALSE(keep_permissions({old}, {old, added}, fresh));
    EXPECT_EQ(fresh, (Rules{changed, added}));
    EXPECT_TRUE(keep_permissions({old}, {added}, fresh));
    EXPECT_EQ(fresh, Rules{added});
}

}  // namespace
}  // namespace bowline::engine
