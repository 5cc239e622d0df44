#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "os/cpus.hpp"
#include "tests/await.hpp"
#include "tests/engine/free_port.hpp"

namespace bowline {
namespace {

Config lone_udp_node() {
    Config config{.name = "a", .device = "udp", .address = "127.0.0.1", .port = tests::free_port()};
    config.control_socket = "none";
    return config;
}

TEST(PrefaultSetting, RefusesAtOnceWhatTheMachineCannotHold) {
    Config config = lone_udp_node();
    config.prefault = Config::Prefault::on;
    config.message_max = 1U << 30U;
    config.packet_pool = 8192;
    for (int peer = 0; peer < 1000; ++peer) {
        config.peers.push_back({"p" + std::to_string(peer), "127.0.0.1:" + std::to_string(1000 + peer)});
    }
    const Result<Engine> engine = Engine::start(config);
    ASSERT_FALSE(engine);
    EXPECT_TRUE(engine.error().message.starts_with("'prefault' needs at least 2050048 MiB")) << engine.error().message;
    EXPECT_NE(engine.error().message.find("lower 'message_max'"), std::string::npos);
}

/// The line of /proc that lists the CPUs of the thread with that name; empty if there is no such thread.
std::string cpus_of_thread(const std::string& name) {
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
        std::ifstream status(task.path() / "status");
        std::string line;
        for (bool is_it = std::getline(status, line) && line == "Name:\t" + name;
             is_it && std::getline(status, line);) {
            if (line.starts_with("Cpus_allowed_list")) {
                return line;
            }
        }
    }
    return "";
}

TEST(PageThread, DoesNotShareTheCoreThatTheOwnerTookAfterTheStart) {
    const std::vector<int> cpus = os::allowed_cpus();
    std::string own_name;
    std::getline(std::ifstream("/proc/thread-self/comm"), own_name);
    const std::string at_start = cpus_of_thread(own_name);
    Result<Engine> engine = Engine::start(lone_udp_node());
    ASSERT_TRUE(engine);
    ASSERT_TRUE(os::confine_this_thread(std::vector{cpus.back()}));
    EXPECT_TRUE(engine->publish("t"));
    os::confine_this_thread(cpus);
    EXPECT_TRUE(tests::await_true([&] { return cpus_of_thread("bowline-pages") == at_start; }));
    engine->stop();
    EXPECT_TRUE(tests::await_true([] { return cpus_of_thread("bowline-pages").empty(); }));
}

}  // namespace
}  // namespace bowline
