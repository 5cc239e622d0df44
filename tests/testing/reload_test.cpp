// Reloads on whole engines, whose tables have peer slots that no name has ever used.
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "programs.hpp"

namespace bowline::testing {
namespace {

/// A node of every role, all with the same permissions.
struct Reloading : ::testing::Test {
    Reloading() {
        for (const char* const name : {"r1", "r2"}) {
            start(with_journal(node(name), {"orders=r1,r2", "fills=r1,r2"}), record);
        }
        reader = start(node("reader"), reader_of(">"));
        prices = *start(node("feed"), record).engine().publish("prices");
        gateway = start(node("gateway"), record);
        orders = *gateway.engine().publish("orders", {.submit = true});
        fills = *start(node("matcher"), record).engine().publish("fills", {.submit = true, .service = "matcher"});
    }

    Node<Recorded> start(Config config, const std::function<Recorded(Engine&)>& make) {
        config.permissions = rules;
        return nodes.emplace_back(config, world.start(config, make)).second;
    }

    void reload_all() {
        for (auto& [config, running] : nodes) {
            config.permissions = rules;
            const auto changes = running.engine().reload(config);
            ASSERT_TRUE(changes) << config.name << ": " << changes.error().message;
            EXPECT_FALSE(changes->empty()) << config.name;
        }
    }

    void expect_traffic() {
        world.run_for(1s);
        ASSERT_TRUE(fills.set_cause(++rounds));
        for (Publisher* const topic : {&prices, &orders, &fills}) {
            sent.push_back(std::to_string(sent.size()));
            ASSERT_TRUE(topic->send(sent.back()).accepted());
            ASSERT_TRUE(world.run_until([&] { return reader->texts == sent; }, 1s)) << world.report();
        }
    }

    std::vector<TopicPermission> rules = {
        {.topics = "orders", .publish = {"r1", "r2"}, .subscribe = {"*"}, .submit = {"gateway"}},
        {.topics = "fills", .publish = {"r1", "r2"}, .subscribe = {"*"}, .submit = {"matcher"}},
        {.topics = "prices", .publish = {"feed"}, .subscribe = {"reader"}}};
    World world;
    std::vector<std::pair<Config, Node<Recorded>>> nodes;
    Node<Recorded> reader;
    Node<Recorded> gateway;
    Publisher prices;
    Publisher orders;
    Publisher fills;
    std::vector<std::string> sent;
    std::uint64_t rounds = 0;
};

TEST_F(Reloading, EveryRoleGoesOnAfterEachChangeOfPermissions) {
    const std::vector<TopicPermission> first = rules;
    rules.back().subscribe.emplace_back("risk");
    reload_all();  // before any two nodes have met
    expect_traffic();
    rules.front().replicate = {"*"};
    reload_all();
    expect_traffic();
    rules.clear();
    reload_all();
    expect_traffic();
    rules = first;
    reload_all();
    expect_traffic();
}

TEST_F(Reloading, ASubmitterIsToldOfALostPermissionAndGoesOnWhenItIsBack) {
    expect_traffic();
    rules.front().submit.clear();
    reload_all();
    EXPECT_TRUE(world.run_until([&] { return gateway->find(Kind::publication_denied) != nullptr; }, 1s));
    rules.front().submit = {"gateway"};
    reload_all();
    expect_traffic();
}

}  // namespace
}  // namespace bowline::testing
