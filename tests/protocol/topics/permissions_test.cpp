#include "protocol/topics/permissions.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/topics/names.hpp"

namespace bowline::protocol::topics {
namespace {

/// Every sequence of one to `most` of the parts.
std::vector<std::string> dotted_words(const std::vector<std::string>& parts, int most) {
    std::vector<std::string> all = parts;
    for (std::size_t begin = 0; --most > 0;) {
        for (const std::size_t end = all.size(); begin != end; ++begin) {
            for (const std::string& part : parts) {
                all.push_back(all[begin] + '.' + part);
            }
        }
    }
    std::erase_if(all, [](const std::string& word) { return fault_of_pattern(word) != nullptr; });
    return all;
}

TEST(Permissions, CoveringAndOverlappingAgreeWithMatching) {
    const std::vector<std::string> names = dotted_words({"a", "b", "c"}, 3);
    const std::vector<std::string> patterns = dotted_words({"a", "b", "*", ">"}, 2);
    for (const std::string& one : patterns) {
        for (const std::string& other : patterns) {
            const auto is_in_both = [&](const std::string& name) { return matches(one, name) && matches(other, name); };
            const auto is_left_out = [&](const std::string& name) {
                return matches(other, name) && !matches(one, name);
            };
            EXPECT_EQ(overlaps(one, other), std::ranges::any_of(names, is_in_both)) << one << ' ' << other;
            EXPECT_EQ(covers(one, other), std::ranges::none_of(names, is_left_out)) << one << ' ' << other;
        }
    }
}

// Guards R29.
TEST(Permissions, TheFirstMatchingRuleDecidesAndOtherTopicsAreClosed) {
    const Permissions rules({{"md.secret", {"feed"}, {"risk", "strategy-*"}}, {"md.>", {"feed"}, {"*"}}});
    for (const Permissions& asked : {rules, rules.for_topic("md.secret")}) {
        EXPECT_TRUE(asked.may_subscribe("risk", "md.secret") && asked.may_subscribe("strategy-7", "md.secret"));
        EXPECT_FALSE(asked.may_subscribe("risk2", "md.secret") || asked.may_subscribe("strategy", "md.secret"));
        EXPECT_FALSE(asked.may_publish("risk", "md.secret") || asked.is_public("md.secret"));
    }
    EXPECT_TRUE(rules.is_public("md.x") && rules.for_topic("md.x").is_public("md.x"));
    EXPECT_FALSE(rules.may_publish("feed", "orders") || rules.for_topic("orders").may_publish("feed", "orders"));
    EXPECT_TRUE(Permissions().may_publish("anybody", "orders") && Permissions().is_public("orders"));
}

TEST(Permissions, AServiceNeedsTheRightToSubmitAndToItsName) {
    using List = std::vector<std::string>;
    const Permissions rules({{"reports", {"r1"}, {}, {"r2", "gateway"}, {"r3"}, List{"matcher@r*", "risk-*@gateway"}},
                             {"orders", {"*"}, {}, {}, {}, List()},
                             {"*", {}, {}, {"gateway"}}});
    EXPECT_TRUE(rules.may_serve("r1", "reports", "matcher") && rules.may_serve("r2", "reports", "matcher"));
    EXPECT_TRUE(rules.may_serve("gateway", "reports", "risk-eu"));
    EXPECT_FALSE(rules.may_serve("gateway", "reports", "matcher") || rules.may_serve("r3", "reports", "matcher"));
    EXPECT_FALSE(rules.may_serve("r1", "reports", "matcher2") || rules.may_serve("r1", "reports", "risk-eu"));
    EXPECT_FALSE(rules.may_serve("gateway", "orders", "matcher"));
    EXPECT_TRUE(rules.may_serve("gateway", "other", "matcher") && Permissions().may_serve("any", "other", "matcher"));
    EXPECT_FALSE(rules.may_serve("r1", "other", "matcher") || rules.may_serve("gateway", "no.rule", "matcher"));
}

TEST(Permissions, APatternIsDeniedOnlyIfNoneOfItsTopicsIsAllowed) {
    const Permissions rules({{"orders.>", {}, {"risk"}}, {"*.x", {}, {"*"}}});
    EXPECT_TRUE(rules.may_subscribe("intern", ">") && rules.may_subscribe("intern", "md.*"));
    EXPECT_FALSE(rules.may_subscribe("intern", "orders.*") || rules.may_subscribe("intern", "*"));
}

}  // namespace
}  // namespace bowline::protocol::topics
