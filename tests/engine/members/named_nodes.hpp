// Running engines without addresses, in one process.
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <iterator>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::tests {

using NameSet = std::set<std::string>;

/// An engine, and all that it has been told.
class NamedNode {
public:
    explicit NamedNode(Config config) {
        config.on_log = [this](Config::LogLevel /*level*/, std::string_view line) {
            const std::lock_guard lock(mutex_);
            log_.append(line).append("\n");
        };
        Result<Engine> started = Engine::start(config);
        if (!started) {
            throw std::runtime_error(started.error().message);
        }
        engine.emplace(*std::move(started));
    }

    void on_message(const Message& message) { heard[std::string(message.peer().name())].emplace_back(message.text()); }
    void on_event(const Event& event) {
        if (event.kind == Event::Kind::peer_up) {
            up.emplace(event.peer.name());
        } else if (event.kind == Event::Kind::peer_down) {
            up.erase(std::string(event.peer.name()));
        }
    }
    [[nodiscard]] NameSet peers() const {
        NameSet names;
        for (const Peer peer : engine->peers()) {
            names.emplace(peer.name());
        }
        return names;
    }
    [[nodiscard]] std::string log() const {
        const std::lock_guard lock(mutex_);
        return log_;
    }
    [[nodiscard]] bool has_said(std::string_view words) const { return log().find(words) != std::string::npos; }

private:
    mutable std::mutex mutex_;
    std::string log_;

public:
    NameSet up;
    std::map<std::string, std::vector<std::string>> heard;
    std::optional<Engine> engine;  ///< last, since it logs until it is gone
};

class WithoutAddresses : public testing::TestWithParam<Config::Mode> {
protected:
    [[nodiscard]] Config named(const std::string& name) const {
        Config config;
        config.name = name;
        config.device = "host:" + folder_.path();
        config.control_socket = "none";
        config.mode = GetParam();
        config.set_idle_sleep(std::chrono::microseconds(500));
        config.set_suspect_after(std::chrono::minutes(1));
        config.peers_max = 8;
        return config;
    }
    NamedNode& start(const Config& config) { return nodes_.emplace_back(config); }
    NamedNode& start(const std::string& name) { return start(named(name)); }
    void stop(const NamedNode& node) {
        nodes_.remove_if([&](const NamedNode& other) { return &other == &node; });
    }
    /// Polls all nodes until `is_done`.
    [[nodiscard]] bool until(const std::function<bool()>& is_done) {
        const auto latest = std::chrono::steady_clock::now() + std::chrono::seconds(30);
        while (!is_done()) {
            if (std::chrono::steady_clock::now() > latest) {
                return false;
            }
            for (NamedNode& node : nodes_) {
                node.engine->poll(node);
            }
            std::this_thread::sleep_for(std::chrono::microseconds(200));
        }
        return true;
    }
    static std::ptrdiff_t entries_of(const std::string& folder) {
        return std::distance(std::filesystem::directory_iterator(folder), std::filesystem::directory_iterator());
    }

    tools::ScratchFolder folder_;
    std::list<NamedNode> nodes_;
};

}  // namespace bowline::tests
