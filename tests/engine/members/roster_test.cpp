#include "engine/members/roster.hpp"

#include <map>
#include <optional>

#include <gtest/gtest.h>

#include "engine/config/peer.hpp"
#include "protocol/random.hpp"

namespace bowline::engine {
namespace {

Config config() {
    Config config;
    config.name = "a";
    config.views = Config::Views::external;
    config.peers = {{"bee", "10.0.0.2", ""}, {"cat", "10.0.0.3", ""}, {"dog", "10.0.0.4", ""}};
    return config;
}

using Names = std::vector<std::string_view>;
using Peers = std::vector<dataplane::PeerIndex>;

std::string error_of(const Config& config, const Names& names) {
    const auto peers = Roster(config).find_view(names);
    EXPECT_FALSE(peers);
    return peers ? "" : peers.error().message;
}

TEST(Roster, AViewKeepsItsOrderAndLeavesOutTheNodeItself) {
    const auto view = Roster(config()).find_view(Names{"dog", "a", "bee"});
    ASSERT_TRUE(view) << view.error().message;
    EXPECT_EQ(*view, (Peers{2, 0}));
    const auto alone = Roster(config()).find_view(Names{});
    ASSERT_TRUE(alone);
    EXPECT_TRUE(alone->empty());
}

TEST(Roster, AnUnusedSlotHasAnEmptyNameThatNobodyFinds) {
    const Roster roster(config());
    ASSERT_GT(roster.capacity(), roster.size());
    for (std::size_t slot = roster.size(); slot < roster.capacity(); ++slot) {
        EXPECT_EQ(roster.name(slot), "");
    }
    EXPECT_FALSE(roster.number_of(""));
}

TEST(Roster, ErrorsNameTheOffenderAndWhatThereIs) {
    EXPECT_EQ(error_of(config(), {"bee", "catt"}),
              "no peer 'catt' is configured (did you mean 'cat'?); known peers: bee, cat, dog");
    EXPECT_EQ(error_of(config(), {"bee", "zebra"}), "no peer 'zebra' is configured; known peers: bee, cat, dog");
    Config large = config();
    large.peers.clear();
    for (int i = 1; i <= 18; ++i) {
        large.peers.push_back(
            {.name = "peer" + std::to_string(i), .address = "10.0.0." + std::to_string(i), .mac = {}});
    }
    EXPECT_NE(error_of(large, {"zebra"}).find("peer15, peer16 and 2 more"), std::string::npos) << "of thousands, a few";
    EXPECT_EQ(error_of(config(), {"bee", "cat", "bee"}), "'bee' is named twice in the view");
    EXPECT_EQ(error_of(config(), {"a", "a"}), "'a' is named twice in the view");
    Config fixed = config();
    fixed.views = Config::Views::static_;
    EXPECT_NE(error_of(fixed, {"bee"}).find("set views = \"external\""), std::string::npos);
}

TEST(Roster, KnowsThatTheNodeIsNoPeerOfItself) {
    const auto cat = Roster(config()).find("cat");
    ASSERT_TRUE(cat);
    EXPECT_EQ(*cat, 1);
    const auto self = Roster(config()).find("a");
    ASSERT_FALSE(self);
    EXPECT_EQ(self.error().message, "'a' is this node itself: name a peer");
}

TEST(Roster, ARemovedPeerKeepsItsNumberUntilItsSlotIsFreed) {
    Config few = config();
    few.peers_max = 4;
    Roster roster(few);
    EXPECT_EQ(roster.capacity(), 4U);
    EXPECT_EQ(roster.put(peer_spec({"eel", "10.0.0.5", ""})), 3);
    EXPECT_EQ(roster.put(peer_spec({"fox", "10.0.0.6", ""})), std::nullopt) << "all are taken";
    roster.remove(1);
    EXPECT_FALSE(roster.find("cat"));
    EXPECT_EQ(*roster.find("eel"), 3);
    EXPECT_EQ(roster.put(peer_spec({"fox", "10.0.0.6", ""})), std::nullopt) << "and stay taken";
    EXPECT_EQ(roster.put(peer_spec({"cat", "10.0.0.7", ""})), 1);
    EXPECT_EQ(roster.ip(1).to_string(), "10.0.0.7");
    EXPECT_TRUE(roster.find("cat"));
}

TEST(SlotTable, FindsExactlyTheNamesThatHaveASlot) {
    SlotTable table(9);
    std::map<std::string, dataplane::PeerIndex> bound;
    protocol::Random random(1);
    for (int step = 0; step < 3000; ++step) {
        const std::string name = std::to_string(random.below(30));
        if (const auto known = bound.find(name); known != bound.end()) {
            table.begin_leaving(known->second, {});
            const bool returns = random.below(4) == 0 && table.bind(name) == known->second;
            const auto vacate = [&](const PeerName& leaver) { return !table.bind(leaver.text); };
            ASSERT_EQ(table.try_free(known->second, protocol::Time(), vacate), !returns);
            if (!returns) {
                bound.erase(known);
                ASSERT_EQ(table.find(name), std::nullopt);
            }
        } else if (const std::optional<dataplane::PeerIndex> slot = table.bind(name)) {
            bound[name] = *slot;
            ASSERT_EQ(table.take_bound(), std::vector{*slot});
        } else {
            ASSERT_EQ(bound.size(), 9U);
        }
        for (const auto& [text, slot] : bound) {
            ASSERT_EQ(table.find(text), slot);
        }
        ASSERT_EQ(table.free_count(), 9 - bound.size());
    }
}

TEST(Roster, HasRoomForMoreUnlessToldOtherwise) {
    Config many = config();
    EXPECT_EQ(Roster(many).capacity(), 3U + 16U);
    many.peers.resize(32'760);
    EXPECT_EQ(places_for_peers(many), 32'767U);
}

TEST(Roster, ShowsAPortThatIsNotOursAndAHostNameUntilItIsResolved) {
    Roster roster(Config{.peers = {{"b", "10.0.0.2:7727"}, {"c", "[::1]:7728"}, {"d", "web:7728"}}});
    EXPECT_EQ(roster.address(0), "10.0.0.2");
    EXPECT_EQ(roster.address(1), "[::1]:7728");
    EXPECT_EQ(roster.address(2), "web:7728");
    roster.set_resolved(2, *protocol::wire::IpAddress::parse("10.0.0.4"));
    EXPECT_EQ(roster.address(2), "10.0.0.4:7728");
    roster.put(peer_spec({"d", "10.0.0.5"}));
    EXPECT_EQ(roster.address(2), "10.0.0.5");
}

}  // namespace
}  // namespace bowline::engine
