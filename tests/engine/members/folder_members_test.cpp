// Running engines without addresses: who becomes a peer, and who does not.
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/engine/members/named_nodes.hpp"

namespace bowline::tests {
namespace {

TEST_P(WithoutAddresses, EverybodyInTheFolderIsAPeerUntilItLeaves) {
    NamedNode& a = start("a");
    NamedNode& b = start("b");
    NamedNode& c = start("c");
    ASSERT_TRUE(until([&] { return a.up.size() + b.up.size() + c.up.size() == 6; }));
    EXPECT_EQ(a.peers(), (NameSet{"b", "c"}));
    const View view = a.engine->view();
    ASSERT_EQ(view.members.size(), 2U);
    EXPECT_EQ(view.members[0].address, "");
    const std::vector<MemberStatus> members = *a.engine->members();
    ASSERT_EQ(members.size(), 2U);
    EXPECT_EQ(members[0].source, "host");
    EXPECT_TRUE(members[0].listed);

    stop(c);
    ASSERT_TRUE(until([&] { return a.up == NameSet{"b"} && a.peers() == NameSet{"b"}; }));
    EXPECT_EQ(a.log(), "");
}

TEST_P(WithoutAddresses, MessagesWaitForAPeerThatHasNotStarted) {
    NamedNode& a = start("a");
    Peer later = *a.engine->peer("b");
    ASSERT_TRUE(later.send("early"));
    ASSERT_TRUE(a.engine->peer("never")->forget()) << "the control thread has yet to hear of it";
    EXPECT_EQ(a.peers(), (NameSet{"b", "never"}));
    EXPECT_FALSE(later.status().up);

    NamedNode& b = start("b");
    ASSERT_TRUE(until([&] { return b.heard["a"] == std::vector<std::string>{"early"} && later.status().up; }));
    stop(b);
    ASSERT_TRUE(until([&] { return a.up.empty(); }));
    EXPECT_EQ(later.send("to nobody").status, SendStatus::excluded);

    NamedNode& again = start("b");
    ASSERT_TRUE(until([&] { return later.status().up; }));
    ASSERT_TRUE(later.send("late"));
    ASSERT_TRUE(until([&] { return again.heard["a"] == std::vector<std::string>{"late"}; }));
}

TEST_P(WithoutAddresses, ANameHasOneHolder) {
    start("a/b");
    const Result<Engine> second = Engine::start(named("a/b"));
    ASSERT_FALSE(second);
    EXPECT_NE(second.error().message.find("already has the name 'a/b' in '" + folder_.path()), std::string::npos)
        << second.error().message;
}

TEST_P(WithoutAddresses, AnyNameWillDoInAFolderOfAnyLength) {
    const std::string deep = folder_.path() + "/" + std::string(150, 'd');
    const NameSet names = {"..", "../up", "share", "10.0.0.1@7727", "@{}%s\\", std::string(63, '/')};
    for (const std::string& name : names) {
        Config config = named(name);
        config.device = "host:" + deep;
        start(config);
    }
    ASSERT_TRUE(
        until([&] { return std::ranges::all_of(nodes_, [](const NamedNode& n) { return n.up.size() == 5; }); }));
    NameSet seen = nodes_.front().up;
    seen.insert(*names.begin());
    EXPECT_EQ(seen, names);
    EXPECT_EQ(entries_of(deep), 6);
    EXPECT_EQ(entries_of(folder_.path()), 1);
}

TEST_P(WithoutAddresses, ANameBeyondPeersMaxIsRefusedAndBothEndsSayWhy) {
    Config small = named("a");
    small.peers_max = 1;
    NamedNode& a = start(small);
    NamedNode& b = start("b");
    ASSERT_TRUE(until([&] { return a.up == NameSet{"b"}; }));
    NamedNode& c = start("c");
    ASSERT_TRUE(until([&] {
        return a.has_said("no room for peer 'c'") && c.has_said("'a' has no room for this node: all its 1 peer slots");
    }));
    ASSERT_TRUE(until([&] { return b.up == NameSet{"a", "c"} && c.up == NameSet{"b"}; }));
    EXPECT_EQ(a.peers(), NameSet{"b"});
    EXPECT_NE(a.engine->peer("c").error().message.find("raise 'peers_max'"), std::string::npos);
    EXPECT_NE(a.engine->members()->back().refusal.find("raise `peers_max`"), std::string::npos);
    EXPECT_EQ(c.engine->members()->front().name, "a");
    EXPECT_TRUE(c.engine->members()->front().refusal.starts_with("it has no room for this node: all its 1 peer"));

    stop(b);
    ASSERT_TRUE(until([&] { return a.up == NameSet{"c"} && c.up == NameSet{"a"}; }));
    EXPECT_EQ(c.engine->members()->front().refusal, "");
    EXPECT_EQ(a.engine->members()->back().refusal, "");
}

TEST_P(WithoutAddresses, NamesComeAndGoWithoutUsingAnythingUp) {
    Config small = named("server");
    small.peers_max = 2;
    NamedNode& server = start(small);
    const std::ptrdiff_t descriptors = entries_of("/proc/self/fd");
    for (int visit = 0; visit < 20; ++visit) {
        const std::string name = visit % 2 == 0 ? "even" : "odd";
        NamedNode& guest = start(name);
        ASSERT_TRUE(guest.engine->peer("server")->send(std::to_string(visit)));
        ASSERT_TRUE(
            until([&] { return !server.heard[name].empty() && guest.engine->peer("server")->status().handled == 1; }));
        EXPECT_EQ(std::exchange(server.heard[name], {}), std::vector{std::to_string(visit)});
        stop(guest);
    }
    ASSERT_TRUE(until([&] { return server.peers().empty() && entries_of("/proc/self/fd") <= descriptors; }));
    EXPECT_EQ(entries_of(folder_.path()), 1);
    EXPECT_EQ(server.log(), "");
}

TEST_P(WithoutAddresses, AStaticViewHasOnlyTheListedNamesUntilAReloadAddsOne) {
    Config closed = named("a");
    closed.views = Config::Views::static_;
    ASSERT_TRUE(closed.set("peer", "b"));
    NamedNode& a = start(closed);
    NamedNode& b = start("b");
    NamedNode& c = start("c");
    ASSERT_TRUE(until([&] { return a.up == NameSet{"b"} && b.up == NameSet{"a", "c"}; }));
    EXPECT_FALSE(a.engine->peer("c"));

    ASSERT_TRUE(closed.set("peer", "c"));
    const Result<std::vector<ConfigChange>> changes = a.engine->reload(closed);
    ASSERT_TRUE(changes);
    ASSERT_EQ(changes->size(), 1U);
    EXPECT_EQ(changes->front().what, "peer 'c' is new");
    ASSERT_TRUE(until([&] { return a.up == NameSet{"b", "c"} && c.up == NameSet{"a", "b"}; }));
    EXPECT_EQ(a.log() + c.log(), "");
}

TEST_P(WithoutAddresses, AReloadKeepsThoseWhoWereFound) {
    NamedNode& a = start("a");
    start("b");
    ASSERT_TRUE(until([&] { return a.up == NameSet{"b"}; }));
    Config wanted = named("a");
    wanted.peers = {{.name = "c"}, {.name = "b"}};
    ASSERT_TRUE(a.engine->reload(wanted));
    EXPECT_EQ(a.peers(), (NameSet{"b", "c"}));
    ASSERT_TRUE(a.engine->reload(named("a")));
    start("c");
    ASSERT_TRUE(until([&] { return a.up == NameSet{"b", "c"}; }));

    wanted.address = "10.0.0.1/24";
    wanted.peers.clear();
    const std::vector<ConfigChange> changes = *a.engine->reload(wanted);
    ASSERT_FALSE(changes.empty());
    EXPECT_TRUE(std::ranges::all_of(changes, &ConfigChange::needs_restart));
}

TEST_P(WithoutAddresses, NodesWithAddressesShareTheFolderUndisturbed) {
    const auto addressed = [&](const std::string& name, const std::string& address, const std::string& peer) {
        Config config = named(name);
        config.address = address;
        EXPECT_TRUE(config.set("peer", peer));
        return config;
    };
    // The same names, and the very addresses that the others make up.
    NamedNode& one = start(addressed("a", "198.18.0.1/15", "b=198.18.0.2"));
    NamedNode& a = start("a");
    NamedNode& two = start(addressed("b", "198.18.0.2/15", "a=198.18.0.1"));
    NamedNode& b = start("b");
    ASSERT_TRUE(one.engine->peer("b")->send("by address"));
    ASSERT_TRUE(a.engine->peer("b")->send("by name"));
    ASSERT_TRUE(until([&] { return !two.heard["a"].empty() && !b.heard["a"].empty(); }));
    EXPECT_EQ(two.heard["a"], std::vector<std::string>{"by address"});
    EXPECT_EQ(b.heard["a"], std::vector<std::string>{"by name"});
    EXPECT_EQ(one.log() + two.log() + a.log() + b.log(), "");
}

INSTANTIATE_TEST_SUITE_P(Modes, WithoutAddresses, testing::Values(Config::Mode::inline_, Config::Mode::dedicated));

}  // namespace
}  // namespace bowline::tests
