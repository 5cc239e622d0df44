#include "tests/mixed/frame/plan.hpp"

#include <algorithm>

#include "tests/mixed/features/list.hpp"
#include "tests/mixed/frame/text.hpp"
#include "tests/mixed/oracle/times.hpp"

namespace bowline::mixed {
namespace {

void draw_features(Plan& plan) {
    for (std::uint64_t attempt = 0; plan.features.empty(); ++attempt) {
        for (const FeatureKind& kind : feature_kinds()) {
            if ((kind.needs.empty() || plan.has(kind.needs)) &&
                Random(plan.seed, text("has ", kind.name, attempt)).percent(kind.percent)) {
                plan.features.emplace_back(kind.name);
            }
        }
    }
}

void draw_nodes(Plan& plan) {
    plan.nodes = {"a", "b", "c"};
    const unsigned count = plan.has("replicas") ? Random(plan.seed, "nodes").pick({2U, 2U, 2U, 3U, 3U, 3U, 5U}) : 0;
    for (unsigned number = 1; number <= count; ++number) {
        plan.replicas.push_back(text("r", number));
        plan.nodes.push_back(plan.replicas.back());
    }
}

void draw_settings(Plan& plan) {
    const auto draw = [&](const std::string& key, std::initializer_list<const char*> values) {
        plan.settings[key] = Random(plan.seed, key).pick(values);
    };
    draw("views", {"etcd", plan.has("replicas") || plan.has("names") ? "etcd" : "static"});
    draw("congestion", {"auto", "auto", "auto", "swift", "fixed"});
    draw("window", {"16", "64", "128"});
    draw("send_queue", {"16", "64"});
    draw("mtu", {"1500", "1500", "1280"});
    draw("exclusion", {"retain", "retain", "discard"});
    draw("retain_time", {"300ms", "10s"});
    draw("give_up", {"800ms", "1min", "1min"});
    draw("on_undelivered", {"proceed", "proceed", "hold"});
    draw("conn_expiry", {"0", "0", "0", "300ms"});
    plan.link_delay = Random(plan.seed, "link delay").pick({10us, 10us, 100us, 400us});
}

Fault draw_fault(const Plan& plan, Random& random, Time begin, Duration length) {
    using Kind = Fault::Kind;
    Fault fault{.begin = begin, .end = std::min(begin + length, kFaultsEnd), .seed = random.next()};
    // These kinds have the most cases: a cut has two nodes, and the others depend on what they hit.
    const Kind frequent = length > kToldWithin
                              ? random.pick({Kind::one_way_cut, Kind::one_way_cut, Kind::loss})
                              : random.pick({Kind::crash, Kind::power_cut, Kind::stop, Kind::pause, Kind::loss});
    fault.kind = random.percent(length > kToldWithin ? 22 : 50)
                     ? frequent
                     : static_cast<Kind>(random.next() % static_cast<std::uint64_t>(Kind::operation));
    std::vector<std::string> nodes = random.shuffled(plan.nodes);
    if (!plan.replicas.empty() && random.percent(60)) {  // replicas have the most cases
        std::iter_swap(nodes.begin(), std::find(nodes.begin(), nodes.end(), random.pick(plan.replicas)));
    }
    fault.node = nodes[0];
    fault.other = fault.kind == Kind::one_way_cut ? nodes[1] : "";
    return fault;
}

/// No fault, or one that lasts, or several that may overlap.
void draw_faults(Plan& plan) {
    Random random(plan.seed, "faults");
    const auto add = [&](Time earliest, Time latest, Duration length) {
        const Fault fault = draw_fault(plan, random, random.between(earliest, latest), length);
        plan.faults.emplace(text("fault", plan.faults.size() + 1), fault);
        plan.busy_moments.insert({fault.begin, fault.end});
    };
    if (random.percent(10)) {
        return;
    }
    if (random.percent(55)) {
        add(kFaultsBegin, kFaultsBegin + 400ms, kFaultsEnd);
        if (random.percent(35)) {  // rule 2 applies again after it
            add(kFaultsBegin + 400ms, kFaultsBegin + 700ms, random.between(kFailoverAfter, 400ms));
            if (Fault& second = plan.faults.at("fault2"); !plan.replicas.empty() && random.percent(50)) {
                // The first leader's pause lets the member with the lasting fault take over.
                second = {.kind = Fault::Kind::pause,
                          .node = plan.replicas.front(),
                          .begin = second.begin,
                          .end = second.end};
            }
        }
        return;
    }
    for (std::uint64_t left = random.between(2, 7); left > 0; --left) {
        add(kFaultsBegin, kFaultsEnd - 500ms, random.between(1ms, random.pick({30ms, 500ms, 1500ms})));
    }
}

}  // namespace

Plan Plan::draw(std::uint64_t seed) {
    Plan plan{.seed = seed};
    draw_features(plan);
    draw_nodes(plan);
    draw_settings(plan);
    draw_faults(plan);
    return plan;
}

bool Plan::has(std::string_view feature) const {
    return std::find(features.begin(), features.end(), feature) != features.end();
}

std::vector<std::string> Plan::parts() const {
    std::vector<std::string> all = features;
    for (const auto& [name, fault] : faults) {
        all.push_back(name);
    }
    return all;
}

Plan Plan::without(const std::string& part) const {
    Plan rest = *this;
    rest.faults.erase(part);
    for (const FeatureKind& kind : feature_kinds()) {
        if (kind.name == part || (!kind.needs.empty() && !rest.has(kind.needs))) {
            std::erase(rest.features, kind.name);
        }
    }
    return rest;
}

std::string Plan::describe() const {
    std::string lines = "  features:";
    for (const std::string& feature : features) {
        lines += " " + feature;
    }
    lines += text("\n  replicas: ", replicas.size(), "\n  link delay: ", link_delay, "\n  settings:");
    for (const auto& [key, value] : settings) {
        lines += text(" ", key, "=", value);
    }
    for (const auto& [name, fault] : faults) {
        lines += text("\n  ", name, ": ", fault.describe());
    }
    return lines + "\n";
}

}  // namespace bowline::mixed
