#include "tests/network/experiment.hpp"

#include <algorithm>
#include <stdexcept>

namespace bowline::network {

namespace {

std::vector<std::string> numbered(const std::string& letter, std::size_t count) {
    std::vector<std::string> names;
    while (names.size() < count) {
        names.push_back(letter + std::to_string(names.size() + 1));
    }
    return names;
}

/// A world replaces the addresses, but they must be valid and distinct.
std::string address_of(const std::string& node) {
    return "10.0." + std::to_string(node[0] - 'a') + "." + node.substr(1);
}

}  // namespace

Experiment::Experiment(const Layout& layout)
    : layout_(layout),
      senders_(numbered("a", layout.service == Service::unicast ? layout.fan : 1)),
      others_(layout.service == Service::replicated
                  ? numbered("r", 3)
                  : numbered("b", layout.service == Service::unicast ? 1 : layout.fan)),
      world({.seed = layout.run.seed}) {
    set_loss(0);
    for (const std::vector<std::string>* const names : {&others_, &senders_}) {
        for (const std::string& name : *names) {
            start(name);
        }
    }
    slow_down_links();
    world.run_for(layout.service == Service::replicated ? 2s : 300ms + 10 * layout.round_trip);
    if (layout.service == Service::replicated) {
        EXPECT_EQ((*this)["a1"].topic.submitter_status().leader.name(), "r1");
    }
    set_loss(layout.loss);
}

Config Experiment::config_of(const std::string& name) const {
    Config config{.name = name, .device = layout_.run.device == Device::udp ? "udp" : "pci:0000:3b:00.0"};
    config.address = address_of(name) + "/16";
    std::map<std::string, std::string> settings = layout_.settings;
    if (layout_.service == Service::replicated) {
        settings.insert({{"views", "etcd"},
                         {"etcd", "http://etcd:2379"},
                         {"cluster", "desk"},
                         {"peers_max", "8"},
                         {"replicas", std::string(Program::kLive) + "=r1,r2,r3"}});
        config.journal = name.starts_with('r') ? "journal" : "";
    } else {
        for (const std::string& peer : name.starts_with('a') ? others_ : senders_) {
            config.peers.push_back({peer, address_of(peer)});
        }
    }
    if (layout_.has_rival && name == "a2") {
        settings.insert({{"congestion", "swift"}, {"swift_queue_delay", "1s"}, {"rto_min", "200ms"}});
    }
    if (layout_.service == Service::multicast) {
        config.multicast = "239.9.0.0/24";
    }
    if (layout_.has_archive && name == "a1") {
        config.journal = "journal";
        config.journal_topics = {Program::kArchive};
    }
    if (layout_.journaled_history != 0 && name == "a1") {
        config.journal = "journal";
    }
    for (const auto& [key, value] : settings) {
        if (const Result<void> done = config.set(key, value); !done) {
            throw std::invalid_argument(done.error().message);
        }
    }
    return config;
}

void Experiment::start(const std::string& name) {
    nodes_[name] = world.start(config_of(name), [this, name](Engine& engine) {
        Program program{world, engine, tally_, name, std::vector<std::byte>(layout_.message_bytes)};
        const bool is_replicated = layout_.service == Service::replicated;
        if (name.starts_with('a') && layout_.service == Service::unicast) {
            program.peer = *engine.peer("b1");
        } else if (name.starts_with('a')) {
            PublishOptions options{.submit = is_replicated};
            options.history_bytes = layout_.journaled_history != 0 ? layout_.journaled_history : options.history_bytes;
            program.topic = *engine.publish(Program::kLive, options);
            program.readers = static_cast<std::int64_t>(layout_.fan);
        }
        if (layout_.service != Service::unicast && name.starts_with(is_replicated ? 'a' : 'b')) {
            EXPECT_TRUE(engine.subscribe(Program::kLive));
        }
        if (layout_.has_archive && name == "a1") {
            program.archive = *engine.publish(Program::kArchive);
        }
        return program;
    });
}

void Experiment::slow_down_links() {
    for (const auto& [name, node] : nodes_) {
        world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                           .nodes = {name},
                           .bits_per_second = layout_.card,
                           .buffer_bytes = 1'000'000'000});
    }
    if (layout_.port == 0) {
        return;
    }
    for (const auto& [name, node] : nodes_) {
        world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                           .nodes = {"*"},
                           .others = {name},
                           .time = layout_.jitter,
                           .bits_per_second = layout_.port,
                           .buffer_bytes = layout_.buffer_bytes,
                           .burst_bytes = layout_.burst_bytes});
    }
}

void Experiment::send_at_rate(double rate) {
    for (const std::string& name : senders_) {
        Program& sender = (*this)[name];
        sender.floods = false;
        sender.rate = rate;
        sender.next_due = world.elapsed();
        sender.send();
    }
}

void Experiment::flood() {
    for (const std::string& name : senders_) {
        (*this)[name].floods = true;
        (*this)[name].send();
    }
}

void Experiment::send_burst(std::size_t count) {
    for (const std::string& name : senders_) {
        for (std::size_t i = 0; i < count; ++i) {
            (*this)[name].add_message(world.elapsed());
        }
        (*this)[name].send();
    }
}

void Experiment::fill_archive(std::size_t bytes) {
    Program& sender = (*this)["a1"];
    sender.to_archive = bytes / kLargeMessage;
    sender.send();
    run_until([&] { return sender.archive.status().synced == bytes / kLargeMessage; });
}

void Experiment::begin_replay() {
    EXPECT_TRUE((*this)["b1"].engine.subscribe(Program::kArchive, {.from = From::first}));
}

void Experiment::save_snapshot(std::size_t bytes) {
    Engine& engine = (*this)["r1"].engine;
    const Subscription live = *engine.subscribe(Program::kLive);
    world.run_for(10ms);
    send_burst(1);
    world.run_for(10ms + 4 * layout_.round_trip);
    EXPECT_TRUE(engine.save_snapshot(live.positions().at(0), std::vector<std::byte>(bytes)));
}

void Experiment::run_until(const std::function<bool()>& condition) { EXPECT_TRUE(world.run_until(condition, 10s)); }

void Experiment::cut_for(const std::string& from, const std::string& to, Duration time) {
    const std::uint64_t cut = world.begin_fault({.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = {from}, .others = {to}});
    world.run_for(time);
    world.end_fault(cut);
}

void Experiment::set_loss(double share) {
    world.set_link("*", "*", {.loss = share, .delay = layout_.round_trip / 2, .jitter = layout_.reordering});
}

void Experiment::set_round_trip(Duration round_trip) {
    layout_.round_trip = round_trip;
    set_loss(layout_.loss);
}

const Tally& Experiment::measure(Duration time) {
    begin_measuring();
    world.run_for(time);
    return finish();
}

const Tally& Experiment::finish() {
    send_at_rate(0);
    run_until([&] { return tally_.outstanding == 0; });
    return tally_;
}

double Experiment::goodput_in(Duration time) {
    begin_measuring();
    world.run_for(time);
    std::uint64_t messages = 0;
    for (const auto& [sender, count] : tally_.messages) {
        messages += count;
    }
    return static_cast<double>(messages * layout_.message_bytes * 8) / in_ms(time) / 1000;
}

std::uint64_t Experiment::counter(const std::string& node, const std::string& name) const {
    const std::vector<Counter> all = nodes_.at(node).engine().counters();
    const auto found = std::find_if(all.begin(), all.end(), [&](const Counter& it) { return it.name == name; });
    if (found == all.end()) {
        throw std::invalid_argument("an engine has no counter '" + name + "'");
    }
    return found->value;
}

}  // namespace bowline::network
