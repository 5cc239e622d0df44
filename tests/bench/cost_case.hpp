#pragma once

// For the programs that count the rows of costs.json. They all take the arguments FOLDER CASE...
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bowline/engine.hpp"
#include "bowline/topic.hpp"
#include "tests/bench/still_clock.hpp"

namespace bowline::tests {

inline constexpr auto kIgnore = [](const Message& /*message*/) {};

inline void require(bool is_met, std::string_view otherwise) {
    if (!is_met) {
        std::fprintf(stderr, "%s\n", std::string(otherwise).c_str());
        std::_Exit(1);
    }
}

template <typename Value>
Value take(Result<Value> result) {
    if (!result) {
        require(false, result.error().message);
    }
    return *std::move(result);
}

/// A set-up, named by its features, as in `topic+vlan+live=100`.
class Case {
public:
    Case(const std::string& name, const std::string& folder) : name_(name), folder_(folder) {
        mkdir(folder.c_str(), S_IRWXU);
        std::istringstream words(name);
        for (std::string word; std::getline(words, word, '+');) {
            const std::size_t at = word.find('=');
            features_[word.substr(0, at)] = at == std::string::npos ? 1 : std::stoul(word.substr(at + 1));
        }
    }

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] std::string path(const std::string& file) const { return folder_ + "/" + file; }
    [[nodiscard]] bool has(const std::string& feature) const { return number(feature) != 0; }
    [[nodiscard]] std::size_t number(const std::string& feature, std::size_t otherwise = 0) const {
        asked_.insert(feature);
        return features_.contains(feature) ? features_.at(feature) : otherwise;
    }
    /// A misspelt feature would seem to cost nothing.
    void require_all_known() const {
        for (const auto& feature : features_) {
            require(asked_.contains(feature.first), name_ + ": there is no feature '" + feature.first + "'");
        }
    }

    /// Applies the features that are the same on every device.
    void configure(Config& config) const {
        config.control_socket = "none";
        config.set_heartbeat(std::chrono::minutes(1));  // so the control threads give the workers nothing to do
        config.set_suspect_after(std::chrono::minutes(2));
        if (has("expire")) {
            config.set_expire_after(std::chrono::seconds(30));
        }
        for (std::size_t left = number("rules"); left != 0; --left) {  // only the last one matches
            config.permissions.push_back({.topics = left == 1 ? ">" : "md" + std::to_string(left) + ".>",
                                          .publish = {"a", "b", "r1", "r2", "r3"},
                                          .subscribe = {"*"},
                                          .submit = {"gateway*"}});
        }
    }

private:
    std::string name_;
    std::string folder_;
    std::map<std::string, std::size_t> features_;
    mutable std::set<std::string> asked_;
};

inline std::vector<Publisher> publish_many(Engine& engine, const std::string& prefix, std::size_t count) {
    std::vector<Publisher> topics;
    for (std::size_t i = 0; i < count; ++i) {
        topics.push_back(take(engine.publish(prefix + std::to_string(i), {.history_bytes = 1U << 16U, .keys_max = 0})));
    }
    return topics;
}

/// Repeats `step` until it returns true, and lets other threads and processes run in between.
template <typename Step>
void await(const char* what, std::uint64_t step_ns, const Step& step) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
    while (!step()) {
        require(std::chrono::steady_clock::now() < deadline, std::string("timed out waiting for ") + what);
        usleep(1000);  // Valgrind runs one thread at a time, and might never leave one that spins
        now_ns += step_ns;
    }
}

/// Runs out the timers of the set-up. Those that follow then fall alike in every run, however long that has taken.
template <typename Poll>
void settle(const Poll& poll) {
    constexpr std::uint64_t kPeriodNs = 1U << 27U;
    for (int period = 0; period < 4; ++period) {
        now_ns = period == 0 ? now_ns.load() : (now_ns / kPeriodNs + 1) * kPeriodNs;
        for (int i = 0; i < 40; ++i, now_ns += 50'000) {
            poll();
            usleep(200);
        }
    }
}

/// Gives each case a forked process, which starts faster than a new Valgrind. `count` ends it with finish().
template <typename Count>
int fork_cases(const std::string& folder, std::span<char*> names, const Count& count) {
    for (std::size_t i = 0; i < names.size(); ++i) {
        const pid_t child = fork();
        if (child == 0) {
            count(Case(names[i], folder + "/" + std::to_string(i)));
        }
        if (int status = 1; child <= 0 || waitpid(child, &status, 0) != child || status != 0) {
            return 1;
        }
    }
    return 0;
}

/// Does not stop the engines, which would wait for a clock that stands still.
[[noreturn]] inline void finish(const Case& counted, bool is_sound) {
    counted.require_all_known();
    require(is_sound, counted.name() + ": a message has not arrived");
    std::_Exit(0);
}

}  // namespace bowline::tests
