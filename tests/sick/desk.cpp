#include "tests/sick/desk.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace bowline::sick {

void Program::step() {
    engine.poll(*this, poll_limit);
    const Duration now = world.elapsed();
    for (; !uncommitted.empty() && orders->is_committed(uncommitted.front().number); uncommitted.pop_front()) {
        longest_wait = std::max(longest_wait, now - uncommitted.front().sent);
    }
    if (order_every != Duration() && next_order <= now) {
        next_order = now + order_every;
        if (const SendResult result = orders->send(std::string(order_bytes, 'x')); result.accepted()) {
            uncommitted.push_back({result.number, now});
        }
    }
    static_cast<void>(engine.wait(order_every != Duration() ? next_order - now : Duration(1s)));
}

std::size_t Program::count(Kind kind) const {
    return static_cast<std::size_t>(
        std::count_if(events.begin(), events.end(), [kind](const Seen& it) { return it.kind == kind; }));
}

Desk::Desk(std::size_t replicas, Adjust adjust, std::uint64_t seed)
    : world({.seed = seed}), adjust_(std::move(adjust)) {
    world.set_link("*", "*", {.delay = 50us});
    for (std::size_t number = 1; number <= replicas; ++number) {
        replicas_setting += (number == 1 ? "r" : ",r") + std::to_string(number);
    }
    for (std::size_t number = 1; number <= replicas; ++number) {
        start("r" + std::to_string(number));
    }
    Program& gateway = start("gateway");
    gateway.orders = *gateway.engine.publish("orders", {.submit = true});
    EXPECT_TRUE(world.run_until([&] { return gateway.count(Kind::submitter_ready) != 0; }, 5s));
    gateway.order_every = 10ms;
    gateway.step();
    longest_wait_in(200ms);
    EXPECT_EQ(leader("r1"), "r1");
    EXPECT_EQ(in_sync("r1").size(), replicas);
}

Config Desk::config_of(const std::string& name) {
    Config config{.name = name, .device = "udp"};
    config.address = "10.0.0." + std::to_string(hosts_.try_emplace(name, hosts_.size() + 1).first->second);
    config.views = Config::Views::etcd;
    config.etcd = {"http://etcd:2379"};
    config.cluster = "desk";
    config.peers_max = 12;
    config.journal = "journal";
    config.journal_topics = {"none"};
    config.replicas = {replicas_setting};
    config.log_level = "info";
    config.on_log = [this, name](Config::LogLevel /*level*/, std::string_view line) {
        logs[name].append(line) += '\n';
    };
    if (adjust_) {
        adjust_(config);
    }
    return config;
}

Program& Desk::start(const Config& config) {
    nodes_[config.name] = world.start(config, [this](Engine& engine) { return Program{world, engine}; });
    return (*this)[config.name];
}

double Desk::longest_wait_in(Duration time) {
    Program& gateway = (*this)["gateway"];
    gateway.longest_wait = {};
    world.run_for(time);
    const Duration oldest =
        gateway.uncommitted.empty() ? Duration() : world.elapsed() - gateway.uncommitted.front().sent;
    return std::chrono::duration<double, std::milli>(std::max(gateway.longest_wait, oldest)).count();
}

nlohmann::json Desk::ctl(const std::string& node, const nlohmann::json& request) {
    return nlohmann::json::parse(world.ctl(node, request.dump()));
}

Names Desk::those(const std::string& node, const char* column) {
    Names names;
    const nlohmann::json row = view(node);
    for (const nlohmann::json& replica : row.at("replicas")) {
        if (replica.at(column).get<bool>()) {
            names.insert(replica.at("name").get<std::string>());
        }
    }
    return names;
}

std::string Desk::leader(const std::string& node) {
    const nlohmann::json name = view(node).at("leader");
    return name.is_null() ? "" : name.get<std::string>();
}

std::size_t Desk::count_logged(const std::string& node, const std::string& words) const {
    std::size_t count = 0;
    std::istringstream lines(logs.contains(node) ? logs.at(node) : "");
    for (std::string line; std::getline(lines, line);) {
        count += line.find(words) != std::string::npos ? 1U : 0U;
    }
    return count;
}

double Desk::pause(const std::string& node, Duration time) {
    world.pause(node);
    const double wait = longest_wait_in(time);
    world.resume(node);
    return wait;
}

bool are_consecutive(const std::vector<std::uint64_t>& numbers, std::uint64_t first) {
    return std::all_of(numbers.begin(), numbers.end(), [&](std::uint64_t number) { return number == first++; });
}

}  // namespace bowline::sick
