#include "topics/subscribe/leader_watch.hpp"

#include <optional>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

class LeaderWatchTest : public PartsTest {
public:
    /// Returns what it tells after that time.
    Kinds after(Duration time, std::optional<PeerIndex> leader) {
        watch.update(now = now + time, leader, {"orders", 4, kSelf, node.items, sink, node.name_of});
        return told();
    }

    std::string logged;
    protocol::LogSink sink = [this](protocol::LogLevel /*level*/, std::string_view text) { logged = text; };
    LeaderWatch watch;
};

// Guards R39.
TEST_F(LeaderWatchTest, TellsOnceThatThereIsNoLeaderAndOnceThatThereIsOne) {
    EXPECT_FALSE(watch.has_leader());
    EXPECT_EQ(after({}, std::nullopt), Kinds{});
    EXPECT_EQ(watch.deadline(), now + LeaderWatch::kFirstPatience);
    EXPECT_EQ(after(LeaderWatch::kFirstPatience - Duration::ns(1), std::nullopt), Kinds{});
    EXPECT_EQ(after(Duration::ns(1), std::nullopt), Kinds{Item::Kind::leader_down});
    EXPECT_TRUE(logged.starts_with("topic 'orders' has no leader")) << logged;
    EXPECT_TRUE(watch.has_told_of_none() && watch.deadline().is_never());
    EXPECT_EQ(after(Duration::s(60), std::nullopt), Kinds{});

    EXPECT_EQ(after({}, kRemote), Kinds{Item::Kind::leader_up});
    EXPECT_EQ(last_item.peer, kRemote);
    EXPECT_EQ(last_item.label, 4U);
    EXPECT_EQ(logged, "topic 'orders' has a leader now: 'peer'");
    EXPECT_EQ(after({}, kSelf), Kinds{});
    EXPECT_TRUE(watch.has_leader() && !watch.has_told_of_none());
}

// Guards R39.
TEST_F(LeaderWatchTest, EachFailoverHasTheShorterPatienceAnew) {
    sink = nullptr;
    EXPECT_EQ(after({}, kRemote), Kinds{});
    EXPECT_EQ(after(Duration::s(60), std::nullopt), Kinds{});
    EXPECT_FALSE(watch.has_leader());
    EXPECT_EQ(after(LeaderWatch::kPatience / 2, kSelf), Kinds{});
    EXPECT_TRUE(watch.deadline().is_never());
    EXPECT_EQ(after({}, std::nullopt), Kinds{});
    EXPECT_EQ(after(LeaderWatch::kPatience / 2, std::nullopt), Kinds{});
    EXPECT_EQ(after(LeaderWatch::kPatience / 2, std::nullopt), Kinds{Item::Kind::leader_down});
    EXPECT_EQ(after({}, kRemote), Kinds{Item::Kind::leader_up});
}

}  // namespace
}  // namespace bowline::topics::test
