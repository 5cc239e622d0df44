// Engine::reload_file(), on another thread as `bowline ctl reload` calls it. tests/e2e/guest/embedded.sh has the
// command.
#include <filesystem>
#include <fstream>
#include <future>
#include <stdexcept>

#include <sys/stat.h>

#include "tests/engine/promise/fixture.hpp"

namespace bowline::tests {
namespace {

class Reloading : public Promise {
protected:
    static constexpr const char* kPeerB = "[[peer]]\nname = 'b'\naddress = '10.0.0.2'\n";

    void write_file(const std::string& rest) const {
        std::ofstream(folder / "a.toml") << "name = 'a'\naddress = '10.0.0.1/24'\nsuspect_after = '30s'\n" << rest;
    }
    void load(const std::string& rest) {
        write_file(rest);
        const std::filesystem::path home = std::filesystem::current_path();
        std::filesystem::current_path(folder.path());
        config = *Config::load("a.toml");
        std::filesystem::current_path(home);
        config.device = "host:" + folder.path();
        config.control_socket = "none";
        config.mode = GetParam();
        config.set_idle_sleep(std::chrono::microseconds(200));
    }
    void start_alone() { engine.emplace(*Engine::start(config)); }
    /// The changes, one on each line, or the error.
    std::string reload() {
        const auto changes = std::async(std::launch::async, [&] { return engine->reload_file(); }).get();
        if (!changes) {
            return changes.error().message;
        }
        std::string text;
        for (const ConfigChange& change : *changes) {
            text += change.what + (change.needs_restart ? " (restart)\n" : "\n");
        }
        return text;
    }
};

TEST_P(Reloading, FindsTheFileFromAnotherDirectoryWhileNobodyPolls) {
    load("");
    start_alone();
    EXPECT_EQ(reload(), "");
    write_file(std::string("log_level = 'error'\nwindow = 64\n") + kPeerB);
    EXPECT_EQ(reload(), "log_level: warning -> error\nwindow: 1024 -> 64 (restart)\npeer 'b' at 10.0.0.2 is new\n");
    b = *engine->peer("b");
    meet();
    send(3);
    EXPECT_EQ(ask("read", 3), "1..3");
}

TEST_P(Reloading, KeepsWhatTheProgramHasSetOnTop) {
    const std::string peer_c = "[[peer]]\nname = 'c'\naddress = '10.0.0.3'\n";
    load(kPeerB + peer_c);
    ASSERT_TRUE(config.set("log_level", "warning"));  // as it was
    config.window = 64;
    config.peers = {{"b", "10.0.0.9"}, {"d", "10.0.0.4"}};
    start_alone();
    write_file("log_level = 'debug'\nwindow = 128\n" + peer_c + "[[peer]]\nname = 'e'\naddress = '10.0.0.5'\n");
    EXPECT_EQ(reload(), "peer 'e' at 10.0.0.5 is new\n");
    write_file("");
    EXPECT_EQ(reload(), "peer 'e' is gone\n");

    config.peers.push_back({"f", "10.0.0.6"});
    config.origin = nullptr;
    ASSERT_TRUE(engine->reload(config));
    EXPECT_EQ(reload(), "");
    EXPECT_EQ(engine->peers().size(), 3U);
}

TEST_P(Reloading, AFileThatHasBecomeBadChangesNothing) {
    load(kPeerB);
    start_alone();
    const std::string path = std::filesystem::canonical(folder / "a.toml");
    write_file("log_level = 'loud'\n");
    EXPECT_TRUE(reload().starts_with(path + ":4:13: key 'log_level'")) << reload();
    std::ofstream(path).close();
    EXPECT_TRUE(reload().starts_with(path + ": ")) << reload();
    std::filesystem::remove(path);
    EXPECT_EQ(reload(), path + ": cannot read the configuration: No such file or directory");
    ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
    EXPECT_EQ(reload(), path + " is not a regular file and cannot be read again; restart to apply changes");
    EXPECT_EQ(engine->peers().size(), 1U);
}

TEST_P(Reloading, NeedsAFile) {
    start_engine();
    EXPECT_TRUE(reload().starts_with("this program has no file to read again")) << reload();
}

TEST_P(Reloading, DoesNotWaitForAHandlerAndIsRefusedOnceThatHasStopped) {
    load(kPeerB);
    start();
    fill_ring(3);
    const auto handler = [&](const Message& /*message*/) {
        write_file(std::string("log_level = 'error'\n") + kPeerB);
        EXPECT_EQ(reload(), "log_level: warning -> error\n");
        engine->stop(story);
        EXPECT_PRED_FORMAT2(testing::IsSubstring, "the engine is stopping or has stopped", reload());
        throw std::runtime_error("bad tick");
    };
    EXPECT_THROW(poll_message(handler), std::runtime_error);
    engine->stop(story);
    EXPECT_EQ(story.take(), "2..3");
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "the engine is stopping or has stopped", reload());
}

INSTANTIATE_TEST_SUITE_P(Modes, Reloading, testing::Values(Config::Mode::inline_, Config::Mode::dedicated),
                         name_of_mode);

}  // namespace
}  // namespace bowline::tests
