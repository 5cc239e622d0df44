// The texts of rejected sends with their advice, wakers, and holding during a stop.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/engine/free_port.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::tests {
namespace {

class Everyday : public testing::Test {
protected:
    static constexpr std::chrono::seconds kLong{60};

    Engine start(const std::string& name, Config config = {}) const {
        config.name = name;
        config.device = config.peers.empty() ? "host:" + folder_.path() : "udp";
        config.control_socket = "none";
        config.log_level = "error";
        config.peers_max = 2;
        config.set_idle_sleep(std::chrono::microseconds(200));
        config.set_suspect_after(kLong);
        config.set_give_up(2 * kLong);
        Result<Engine> started = Engine::start(config);
        EXPECT_TRUE(started) << started.error().message;
        return *std::move(started);
    }
    static void discard(const Message& /*message*/) {}
    static void turn(Engine& engine) {
        engine.wait_for(std::chrono::milliseconds(1));
        engine.poll(discard);
    }
    template <typename Handle>
    static std::string try_send(Handle&& handle, std::size_t size) {
        return handle.explain(handle.send(std::string(size, 'x')).status, size);
    }
    static void expect_text(const std::string& text, const char* part) {
        EXPECT_PRED_FORMAT2(testing::IsSubstring, part, text);
    }

private:
    tools::ScratchFolder folder_;
};

TEST_F(Everyday, APeerNamesTheLimitThatApplies) {
    Engine a = start("a", {.message_max = 400'000});
    Engine b = start("b", {.message_max = 300'000});
    Peer peer = *a.peer("b");
    while (!peer.status().up) {
        turn(a);
        turn(b);
    }
    expect_text(try_send(peer, 400'001), "400001 bytes for peer 'b' exceeds message_max, which is 400000:");
    expect_text(try_send(peer, 300'001), "that peer's message_max, which is 300000:");
    SendStatus why = SendStatus::accepted;
    const std::size_t size = peer.claim_max() + 1;
    EXPECT_FALSE(peer.try_claim(size, &why));
    expect_text(peer.explain(why, size), "exceeds claim_max");
    expect_text(try_send(peer, size), "accepted");
    expect_text(try_send(*a.open_sender(peer, 4096), 1025), "queue, which is 1024:");
    Sender sender = *a.open_sender(peer, 8192);
    std::thread([&] {
        expect_text(try_send(peer, 1), "wrong thread: peer 'b'");
        expect_text(try_send(sender, 1025), "accepted");
    }).join();
    b.stop(discard, {});
    while (peer.status().up) {
        turn(a);
    }
    expect_text(try_send(peer, 1), "excluded: peer 'b'");
    a.stop(discard, {});
    expect_text(try_send(peer, 1), "closed: peer 'b'");
    a = start("a");
    expect_text(try_send(sender, 1), "closed: peer 'b'");
    expect_text(try_send(Peer(), 1), "this handle is empty");
}

TEST_F(Everyday, ATopicNamesTheOptionThatHelps) {
    Engine a = start("a");
    Publisher topic = *a.publish("md", {.history_bytes = 65'536, .keys_max = 1, .keyed_message_max = 1});
    expect_text(try_send(topic, 1009), "1008 without a key: split it, or raise the topic's option history_bytes");
    EXPECT_TRUE(topic.explain(SendStatus::too_large, std::size_t{1} << 24U).ends_with("split it"));
    std::optional<TopicClaim> claim = topic.try_claim(1);
    EXPECT_TRUE(topic.send_keyed(1, "x"));
    expect_text(topic.explain(claim->commit().status, 1), "claim again");
    expect_text(topic.explain(topic.send_keyed(1, "xx").status, 2), "keyed_message_max, which is 1:");
    expect_text(topic.explain(topic.send_keyed(2, "x").status, 1), "keys_max, which is 1,");
    ASSERT_TRUE(topic.close());
    for (bool is_closed = false; !is_closed && a.wait();) {
        a.poll(discard, [&](const Event& event) { is_closed = is_closed || event.kind == Event::Kind::topic_closed; });
    }
    expect_text(try_send(topic, 1), "closed: topic 'md' takes no more messages");
    topic = *a.publish("md", {.history_bytes = 131'072, .keys_max = 2, .keyed_message_max = 2});
    EXPECT_TRUE(topic.send(std::string(1009, 'x')) && topic.send_keyed(1, "xx") && topic.send_keyed(2, "x"));
    expect_text(try_send(Publisher(), 1), "this handle is empty");
}

TEST_F(Everyday, AWakerWorksFromAThreadAndASignalAndOutlivesItsEngine) {
    static Waker waker;
    waker.wake();
    {
        Engine a = start("a", {.mode = Config::Mode::dedicated});
        PeerGroup group = *a.open_group(std::vector<std::string_view>{"b"});
        const auto expect_wake = [](auto& polled) {
            while (polled.wait_for(std::chrono::milliseconds(10))) {
                polled.poll(discard);
            }
            const std::jthread other([&] { polled.open_waker()->wake(); });
            EXPECT_TRUE(polled.wait_for(kLong));
        };
        expect_wake(a);
        expect_wake(group);
        EXPECT_FALSE(a.stop_requested());
        a.poll(discard);
        waker = *group.open_waker();
        const auto before = std::signal(SIGUSR2, [](int /*signal*/) { waker.request_stop(); });
        std::raise(SIGUSR2);
        std::signal(SIGUSR2, before);
        EXPECT_TRUE(a.wait_for(kLong) && a.stop_requested());
    }
    waker.request_stop();
    waker = {};
}

TEST_F(Everyday, AMessageThatIsHeldDuringTheStopOutlivesItsPacket) {
    const auto of_a = free_port();
    auto of_b = free_port();
    while (of_b == of_a) {
        of_b = free_port();
    }
    const auto on_udp = [](auto own, const char* other, auto others) {
        Config config;
        config.address = "127.0.0.1";
        config.port = own;
        config.peers.push_back({other, "127.0.0.1:" + std::to_string(others)});
        return config;
    };
    Engine a = start("a", on_udp(of_a, "b", of_b));
    Engine b = start("b", on_udp(of_b, "a", of_a));
    ASSERT_TRUE(a.peer("b")->send("order"));
    while (a.peer("b")->status().acknowledged == 0) {
        turn(a);
        b.poll(discard, 0);
    }
    std::optional<HeldMessage> held;
    b.stop([&](const Message& message) { held = message.hold(); }, {});
    ASSERT_TRUE(held);
    EXPECT_TRUE(std::ranges::equal(held->bytes(), Piece("order").bytes));
}

}  // namespace
}  // namespace bowline::tests
