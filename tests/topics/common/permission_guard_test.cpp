#include "topics/common/permission_guard.hpp"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

class PermissionGuardTest : public PartsTest {
public:
    /// Reports a refusal of "md" that concerns the peer, and returns the line in the log.
    std::string line_for(Item::Kind kind, PeerIndex decider, bool is_replicated = false, const char* list = "publish") {
        std::string line;
        guard.hooks.log = [&line](protocol::LogLevel /*level*/, std::string_view text) { line += text; };
        guard.report({.peer = kRemote, .kind = kind}, "md", decider, is_replicated, list);
        guard.hooks.log = nullptr;
        return line;
    }

    PermissionGuard& guard = node.guard;
};

// Guards R29.
TEST_F(PermissionGuardTest, BlamesThePublisherBeforeTheSubscriber) {
    EXPECT_EQ(guard.judge(kRemote, kSelf, "md", false), Denial::none);
    const Permissions before = guard.replace_rules(Permissions({{"md", {"self"}, {"self"}, {}, {"peer"}}}));
    EXPECT_EQ(guard.judge(kSelf, kSelf, "md", false), Denial::none);
    EXPECT_EQ(guard.judge(kSelf, kRemote, "md", false), Denial::subscriber);
    EXPECT_EQ(guard.judge(kRemote, kRemote, "md", false), Denial::publisher);
    EXPECT_EQ(guard.judge(kRemote, kSelf, "md", true), Denial::none);
    EXPECT_EQ(guard.judge(kSelf, kSelf, "other", false), Denial::publisher);
    EXPECT_EQ(guard.judge(before, kRemote, kRemote, "md", false), Denial::none);
}

// Guards R29.
TEST_F(PermissionGuardTest, NotifiesOnlyAPeerThatKnowsTheFrame) {
    guard.set_known_to(kRemote, true);
    guard.notify(kSelf, WithdrawnFrame{});
    EXPECT_EQ(sent(), Sent{});
    guard.set_known_to(kSelf, true);
    guard.notify(kSelf, WithdrawnFrame{.topic = 3});
    EXPECT_EQ(sent(), Sent{FrameKind::permission});
    EXPECT_EQ(notice_in(last_frame.header), protocol::topics::PermissionNotice::withdrawn);
    EXPECT_EQ(last<WithdrawnFrame>().topic, 3U);
}

TEST_F(PermissionGuardTest, TellsAndCountsEachKindEvenWithoutALog) {
    const Kinds kinds{Item::Kind::subscription_denied, Item::Kind::publication_denied, Item::Kind::publication_denied};
    for (const Item::Kind kind : kinds) {
        guard.report({.kind = kind}, "md", kSelf);
    }
    EXPECT_EQ(told(), kinds);
    EXPECT_EQ(guard.denials(Item::Kind::subscription_denied), 1U);
    EXPECT_EQ(guard.denials(Item::Kind::publisher_denied) + guard.denials(Item::Kind::subscriber_denied), 0U);
    EXPECT_EQ(guard.denials(Item::Kind::publication_denied), 2U);
}

TEST_F(PermissionGuardTest, TheLogSaysWhichNameToAddToWhichListOnWhichNode) {
    EXPECT_EQ(line_for(Item::Kind::subscription_denied, kRemote),
              "permission denied: this node may not subscribe to 'md'. To allow it, add 'self' to `subscribe` in the "
              "[[permission]] for that topic on 'peer'");
    EXPECT_EQ(line_for(Item::Kind::publisher_denied, kSelf, false, "replicate"),
              "permission denied: 'peer' may not publish 'md'. To allow it, add 'peer' to `replicate` in the "
              "[[permission]] for that topic on this node");
    EXPECT_TRUE(line_for(Item::Kind::subscriber_denied, kSelf).starts_with("permission denied: 'peer' may not subs"));
    EXPECT_TRUE(line_for(Item::Kind::publication_denied, kRemote, true)
                    .starts_with("'peer' refuses the ordinary topic 'md' of this node"));
}

}  // namespace
}  // namespace bowline::topics::test
