#include "engine/members/resolver.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

/// Names that begin with "slow" are answered only after release().
class ResolverTest : public testing::Test {
protected:
    ~ResolverTest() override { release(); }

    void release() { gate_.reset(); }
    std::vector<std::string> await(std::size_t count) {
        std::vector<std::string> names;
        while (names.size() < count) {
            wakes_.wait(seen_);
            seen_ = wakes_;
            for (const control::Resolution& answer : resolver_->take_answers()) {
                names.push_back(answer.host_name);
            }
        }
        return names;
    }

    std::unique_ptr<std::promise<void>> gate_ = std::make_unique<std::promise<void>>();
    std::shared_ptr<std::atomic<int>> calls_ = std::make_shared<std::atomic<int>>();
    std::atomic<int> wakes_{0};
    int seen_ = 0;
    std::unique_ptr<Resolver> resolver_ = std::make_unique<Resolver>(
        [gate = gate_->get_future().share(), calls = calls_](const std::string& name) {
            ++*calls;
            if (name.starts_with("slow")) {
                std::shared_future<void>(gate).wait();
            }
            return control::Resolution{.host_name = name, .addresses = {}, .failure = "unknown"};
        },
        [this] {
            ++wakes_;
            wakes_.notify_all();
        });
};

TEST_F(ResolverTest, ALookupThatHangsHoldsUpNeitherAnotherNorTheEnd) {
    resolver_->look_up("slow");
    resolver_->look_up("quick");
    EXPECT_EQ(await(1), std::vector<std::string>{"quick"});
    const std::weak_ptr<std::atomic<int>> in_resolve = calls_;
    calls_.reset();
    resolver_.reset();
    EXPECT_FALSE(in_resolve.expired()) << "the lookup is still under way";
    release();
    while (!in_resolve.expired()) {
        std::this_thread::yield();
    }
    EXPECT_EQ(wakes_, 1) << "nobody is left to wake";
}

TEST_F(ResolverTest, OneLookupServesAllWhoAskMeanwhile) {
    resolver_->look_up("slow");
    resolver_->look_up("slow");
    release();
    EXPECT_EQ(await(1).size(), 1U);
    EXPECT_EQ(*calls_, 1);
    resolver_->look_up("slow");
    EXPECT_EQ(await(1).size(), 1U);
    EXPECT_EQ(*calls_, 2);
}

TEST_F(ResolverTest, MoreNamesThanThreadsAreAllAnswered) {
    constexpr std::size_t names = 3 * Resolver::kThreadsMax;
    for (std::size_t i = 0; i < names; ++i) {
        resolver_->look_up("slow" + std::to_string(i));
    }
    EXPECT_LE(static_cast<std::size_t>(*calls_), Resolver::kThreadsMax);
    release();
    EXPECT_EQ(await(names).size(), names);
}

TEST(SystemResolver, KnowsLocalhost) {
    const control::Resolution local = resolve_by_system("localhost");
    EXPECT_EQ(local.failure, "");
    EXPECT_FALSE(local.addresses.empty());
    EXPECT_TRUE(std::ranges::all_of(local.addresses, &protocol::wire::IpAddress::is_loopback));
}

}  // namespace
}  // namespace bowline::engine
