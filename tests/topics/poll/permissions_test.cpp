// What a node with rules says to a peer that only the test speaks for.
#include "protocol/topics/permissions.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_manager.hpp"
#include "topics/poll/manager.hpp"

namespace bowline::topics {
namespace {

/// It publishes "own", which the peer may read at first.
class NodeWithRules : public testing::Test {
protected:
    using Kind = protocol::topics::FrameKind;
    using Kinds = std::vector<Kind>;

    void SetUp() override {
        permit({"peer"});
        node.publish(false);
        node.poll();
    }
    void permit(std::vector<std::string> readers) {
        node.manager.set_permissions(protocol::topics::Permissions({{"own", {"self"}, std::move(readers)}}));
    }
    /// The frames that the node sends in answer.
    template <typename Typed>
    Kinds answer_to(const Typed& frame) {
        node.sent_kinds.clear();
        node.receive(frame);
        node.poll();
        return node.sent_kinds;
    }
    Kinds state_pattern(std::uint64_t subscription, std::string_view pattern) {
        return answer_to(PatternFrame{.subscription = subscription, .pattern = pattern});
    }

    test::LoneManager node;
};

// Guards R29.
TEST_F(NodeWithRules, AReleasedPeerIsRefusedWithFramesThatItKnows) {
    EXPECT_EQ(answer_to(HelloFrame{}), Kinds{Kind::offer});
    EXPECT_EQ(answer_to(OpenFrame{.serial = 1}), Kinds{Kind::start});
    permit({});
    EXPECT_EQ(answer_to(ProgressFrame{.serial = 1}), Kinds{Kind::offer});
    EXPECT_EQ(answer_to(OpenFrame{.serial = 1, .from = 1}), Kinds{Kind::refuse});
    EXPECT_EQ(node.manager.context().guard.denials(Item::Kind::subscriber_denied), 1U);
}

// Guards R29.
TEST_F(NodeWithRules, AnOpenWithoutAnOfferIsRefusedAndNeverEarnsTheName) {
    permit({});
    EXPECT_EQ(answer_to(HelloFrame{}), Kinds{});
    EXPECT_EQ(answer_to(OpenFrame{.serial = 1}), Kinds{Kind::refuse});
    EXPECT_EQ(answer_to(OpenFrame{.serial = 2}), Kinds{Kind::refuse});
    EXPECT_EQ(node.manager.context().guard.denials(Item::Kind::subscriber_denied), 1U);
    node.associate(1);
    node.poll();
    EXPECT_EQ(answer_to(HelloFrame{}), Kinds{});
    auto& publishing = node.manager.publishing();
    EXPECT_FALSE(publishing.offers.may_subscribe(0, *publishing.table.find("own")));
}

TEST_F(NodeWithRules, TheAnswerToAPatternDoesNotShowWhetherATopicExists) {
    const protocol::topics::PermissionRule only_self{"*", {"self"}, {}};
    node.manager.set_permissions(protocol::topics::Permissions(std::vector{only_self}));
    EXPECT_EQ(answer_to(HelloFrame{.features = protocol::topics::kHelloPermissions}), Kinds{Kind::permission});
    EXPECT_EQ(state_pattern(1, "own"), Kinds{Kind::permission});
    EXPECT_EQ(state_pattern(2, "absent"), Kinds{Kind::permission});
    EXPECT_EQ(node.manager.mailboxes().malformed(), 0U);
    EXPECT_EQ(state_pattern(3, "no pattern"), Kinds{});
    EXPECT_EQ(node.manager.mailboxes().malformed(), 1U);
}

}  // namespace
}  // namespace bowline::topics
