// More names than peer slots, on running engines.
// Guards R47.
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "tests/engine/members/named_nodes.hpp"

namespace bowline::tests {
namespace {

class ReusedSlots : public WithoutAddresses {
protected:
    [[nodiscard]] Config server_config(std::uint16_t slots) const {
        Config config = named("server");
        config.peers_max = slots;
        return config;
    }
    /// A node of this name exchanges one message with the server, and stops. Returns the server's handle for it.
    Peer visit(NamedNode& server, const std::string& name) {
        NamedNode& guest = start(name);
        server.heard.clear();
        EXPECT_TRUE(guest.engine->peer("server")->send("from " + name));
        EXPECT_TRUE(until([&] { return !server.heard.empty(); }));
        EXPECT_EQ(server.heard[name], std::vector{"from " + name});
        Peer peer = *server.engine->peer(name);
        const SendResult sent = peer.send("to " + name);
        EXPECT_TRUE(until([&] { return peer.status().handled == sent.number; }));
        EXPECT_EQ(guest.heard["server"], std::vector{"to " + name});
        stop(guest);
        EXPECT_TRUE(until([&] { return !server.up.contains(name); }));
        return peer;
    }
    static std::uint64_t counter(const NamedNode& node, const std::string& name) {
        const std::vector<Counter> counters = node.engine->counters();
        return std::ranges::find(counters, name, &Counter::name)->value;
    }
};

TEST_P(ReusedSlots, AHandleKeepsItsNameAndItsNumbers) {
    NamedNode& server = start(server_config(2));
    std::vector<Peer> handles(7);
    for (std::size_t i = 0; i < handles.size(); ++i) {
        handles[i] = visit(server, "job-" + std::to_string(i));
    }
    start("resident");
    ASSERT_TRUE(until([&] { return server.up == NameSet{"resident"}; }));
    for (std::size_t i = 0; i < handles.size(); ++i) {
        Peer& peer = handles[i];
        EXPECT_EQ(peer.name(), "job-" + std::to_string(i));
        EXPECT_EQ(peer.send("stale").status, SendStatus::excluded);
        SendStatus why = SendStatus::accepted;
        EXPECT_FALSE(peer.try_claim(8, &why));
        EXPECT_EQ(why, SendStatus::excluded);
        EXPECT_FALSE(peer.status().up);
        EXPECT_EQ(peer.status().sent, 1U);
        EXPECT_EQ(peer.status().handled, 1U);
        EXPECT_EQ(peer.status().delivered, 1U);
        EXPECT_TRUE(peer.rotate());
    }
    std::thread([&] { EXPECT_EQ(handles[0].send("x").status, SendStatus::wrong_thread); }).join();
    EXPECT_GE(counter(server, "data_packets_admitted"), 7U) << "the node's sums include former peers";

    EXPECT_EQ(visit(server, "job-0"), handles[0]);
    EXPECT_EQ(handles[0].status().sent, 2U);
    server.engine->stop();
    EXPECT_EQ(handles[1].send("late").status, SendStatus::closed);
    EXPECT_EQ(handles[1].name(), "job-1");
}

TEST_P(ReusedSlots, AnOpenSenderKeepsItsPeersSlot) {
    NamedNode& server = start(server_config(1));
    const Peer first = visit(server, "first");
    std::optional<Sender> sender = *server.engine->open_sender(first);
    NamedNode& second = start("second");
    ASSERT_TRUE(until([&] { return server.has_said("no room for peer 'second'"); }));
    sender.reset();
    ASSERT_TRUE(until([&] { return server.up == NameSet{"second"}; }));
    EXPECT_EQ(*server.engine->peer("first"), first);
    EXPECT_NE(server.engine->open_sender(first).error().message.find("no room for peer 'first'"), std::string::npos);

    stop(second);
    ASSERT_TRUE(until([&] { return counter(server, "peer_slots_freed") == 2; }));
    sender = *server.engine->open_sender(first);
    NamedNode& again = start("first");
    ASSERT_TRUE(until([&] { return static_cast<bool>(sender->send("queued")); }));
    ASSERT_TRUE(until([&] { return again.heard["server"] == std::vector<std::string>{"queued"}; }));
}

TEST_P(ReusedSlots, AProcessThatAReloadTakesBackGoesOnWithItsStreams) {
    Config config = server_config(1);
    config.views = Config::Views::static_;
    NamedNode& server = start(config);
    const std::map<std::string, NamedNode*> others = {{"b", &start("b")}, {"c", &start("c")}};
    for (std::uint64_t turn = 0; turn < 6; ++turn) {
        const std::string name = turn % 2 == 0 ? "b" : "c";
        NamedNode& other = *others.at(name);
        config.peers = {{.name = name}};
        ASSERT_TRUE(until([&] { return server.engine->reload(config).has_value(); }));
        ASSERT_TRUE(until([&] { return server.up == NameSet{name} && other.up.contains("server"); }));
        Peer there = *server.engine->peer(name);
        Peer here = *other.engine->peer("server");
        const std::uint64_t number = turn / 2 + 1;
        EXPECT_EQ(there.send(name).number, number);
        EXPECT_EQ(here.send(name).number, number);
        ASSERT_TRUE(until([&] { return there.status().handled == number && here.status().handled == number; }));
        EXPECT_EQ(there.status().delivered, number);
        EXPECT_EQ(server.heard[name], std::vector(number, name));
        EXPECT_EQ(other.heard["server"], std::vector(number, name));
        config.peers.clear();
        ASSERT_TRUE(server.engine->reload(config));
        ASSERT_TRUE(until([&] { return !other.up.contains("server"); }));
    }
}

INSTANTIATE_TEST_SUITE_P(Modes, ReusedSlots, testing::Values(Config::Mode::inline_, Config::Mode::dedicated));

}  // namespace
}  // namespace bowline::tests
