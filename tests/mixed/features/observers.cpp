// A distant node observes the replicated topics, and its program reads the orders from its own copy. No commit waits
// for it, and it never leads (docs/operate/SECOND_SITE.md).
#include "tests/mixed/features/replicas.hpp"

namespace bowline::mixed {
namespace {

class ObserversFeature : public Feature {
public:
    explicit ObserversFeature(Run& its_run) : Feature(its_run, "observers") {
        Node& node = run.node(kName);
        replicas_.set.configure(node.config);
        node.config.replica_priority = Config::ReplicaPriority::observer;
        node.add_role<ReplicatedReader>(reading_);
        const Duration distance = random.pick({run.plan().link_delay, Duration(7ms)});
        run.at(Time(), [this, distance] {
            run.world().set_link(kName, "*", {.delay = distance});
            run.world().set_link("*", kName, {.delay = distance});
        });
        if (random.percent(50)) {
            const Time leaves = random.between(kFaultsBegin, kFaultsEnd - 1s);
            const Fault absence{.kind = Fault::Kind::absence, .node = kName, .end = leaves + random.between(1ms, 1s)};
            run.at(leaves, [this, absence] { run.begin(absence); });
            ++counter("restarts of an observer");
        }
    }

    [[nodiscard]] bool is_done() const override { return reading_.is_done(); }

    void check_end() override {
        reading_.check_end();
        const ReplicaView view =
            replicas_.set.ask(kName, {{"command", "replicas"}}).topics.at(replicas_.orders.log.topic);
        if (view.leader == kName || view.in_sync.contains(kName)) {
            fail(Rule::delivery, "an observer counts as a replica", view.leader);
        }
    }

private:
    static constexpr const char* kName = "far";

    ReplicasFeature& replicas_ = ReplicasFeature::of(run);
    ReplicatedReading reading_{replicas_.orders.log, kName};
};

}  // namespace

std::unique_ptr<Feature> make_observers(Run& run) { return std::make_unique<ObserversFeature>(run); }

}  // namespace bowline::mixed
