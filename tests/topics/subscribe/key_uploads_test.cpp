#include "topics/subscribe/key_uploads.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using KeyUploadsTest = SubscriberPartsTest;

TEST_F(KeyUploadsTest, AnOpenWaitsUntilThePublisherHasTheKeys) {
    shared.open_mailbox(kRemote);
    node.outbox.set_hello(kRemote, protocol::topics::kHelloSymbols);
    id = side.subscribe(now, {.pattern = "md", .positions = {}, .keys = {{1, 2}}});
    side.publishers.on_offer(now, kRemote, OfferFrame{.epoch = 7, .name = "md"});
    Feed& feed = side.feeds.at(1);
    EXPECT_TRUE(side.uploads.is_waiting(feed));
    EXPECT_EQ(shared.mailbox(kRemote)->commands.pushed(), 0U);
    std::vector<Feed*> ready;
    side.uploads.serve([&ready](Feed& it) { ready.push_back(&it); });
    EXPECT_EQ(ready, std::vector{&feed});
    EXPECT_EQ(shared.mailbox(kRemote)->commands.pushed(), 1U);
    EXPECT_TRUE(side.uploads.prepare_open(feed));
    side.cancel(id);
    side.uploads.serve([](Feed& /*feed*/) { ADD_FAILURE(); });
    EXPECT_TRUE(side.uploads.is_idle());
}

}  // namespace
}  // namespace bowline::topics::test
