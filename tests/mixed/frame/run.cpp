#include "tests/mixed/frame/run.hpp"

#include <algorithm>
#include <iostream>
#include <utility>

#include "tests/mixed/features/list.hpp"
#include "tests/mixed/frame/configuration.hpp"
#include "tests/mixed/frame/feature.hpp"

namespace bowline::mixed {

Run::Run(Plan plan, RunOptions options) : plan_(std::move(plan)), options_(options) {}
Run::~Run() = default;

Outcome Run::execute() {
    testing::World world({.seed = plan_.seed});  // it ends before the features, which its programs use
    world_ = &world;
    try {
        set_up();
        while (!outcome_.failure && !is_done()) {
            advance();
        }
        for (const std::unique_ptr<Feature>& feature : features_) {
            if (!outcome_.failure) {
                feature->check_end();
            }
        }
    } catch (const std::exception& error) {
        fail({Rule::runs, "", "a call fails, or a message is damaged", error.what()});
    }
    outcome_.trace_hash = world.trace_hash();
    return outcome_;
}

void Run::set_up() {
    world_->set_link("*", "*", {.delay = plan_.link_delay});
    for (const FeatureKind& kind : feature_kinds()) {
        if (plan_.has(kind.name)) {
            features_.push_back(kind.make(*this));
            ++features_.back()->counter("seeds");
        }
    }
    connect(nodes_);
    for (const auto& [name, node] : nodes_) {
        if (!node.starts_with_world) {
            begin({.kind = Fault::Kind::absence, .node = name});
        }
    }
    injector_.start_due_nodes();
    for (const auto& [name, fault] : plan_.faults) {
        if (nodes_.contains(fault.node) && (fault.other.empty() || nodes_.contains(fault.other))) {
            ++counter(text("faults: ", Fault::name_of(fault.kind)));
            at(fault.begin, [this, planned = fault] { begin(planned); });
        }
    }
}

/// Runs the world until the next action or the next check.
void Run::advance() {
    constexpr Duration kCheckEvery = 20ms;
    const Time next_action = actions_.empty() ? kNever : actions_.begin()->first;
    world_->run_for(std::clamp(next_action - now(), Duration(), kCheckEvery));
    while (!actions_.empty() && actions_.begin()->first <= now()) {
        actions_.extract(actions_.begin()).mapped()();
    }
    if (now() >= next_check_) {
        next_check_ = now() + kCheckEvery;
        injector_.start_due_nodes();  // a program may have ended its own process
        for (const std::unique_ptr<Feature>& feature : features_) {
            for (Flow& flow : feature->flows) {
                flow.check();
            }
        }
    }
}

bool Run::is_done() const {
    const auto is_feature_done = [](const std::unique_ptr<Feature>& feature) {
        return feature->is_done() &&
               std::all_of(feature->flows.begin(), feature->flows.end(), [](const Flow& it) { return it.is_idle(); });
    };
    return now() >= kRunEnds ||
           (now() >= kTrafficEnds + kHeartbeat && std::all_of(features_.begin(), features_.end(), is_feature_done));
}

Feature* Run::feature(std::string_view name) const {
    for (const std::unique_ptr<Feature>& feature : features_) {
        if (feature->name == name) {
            return feature.get();
        }
    }
    return nullptr;
}

Node& Run::node(const std::string& name) {
    if (const auto known = nodes_.find(name); known != nodes_.end()) {
        return known->second;
    }
    Node& added = nodes_[name];
    added.config = initial_config(plan_, name);
    added.config.log_level = "info";
    added.config.on_log = [this, name](Config::LogLevel, std::string_view line) { trace(text(name, " logs: ", line)); };
    return added;
}

bool Run::separates(const Fault& fault, const std::string& one, const std::string& another) const {
    if (fault.kind != Fault::Kind::etcd_cut || (fault.node != one && fault.node != another)) {
        return fault.hinders(one, another);
    }
    // Two nodes that have lost each other need etcd to meet again.
    return plan_.has_etcd() && faults().any_during(fault.begin - kRecovery, fault.end,
                                                   [&](const Fault& other) { return other.hinders(one, another); });
}

void Run::at(Time time, std::function<void()> action) { actions_.emplace(time, std::move(action)); }

void Run::fail(const Failure& failure) {
    if (outcome_.failure || has_crashed()) {
        return;
    }
    trace("FAILURE: " + failure.cause);
    outcome_.failure = failure;
    outcome_.failure->details += text(", at ", now());
}

void Run::trace(const std::string& line) const {
    if (options_.traces) {
        std::cout << text(now(), "  ", line) << std::endl;
    }
}

}  // namespace bowline::mixed
