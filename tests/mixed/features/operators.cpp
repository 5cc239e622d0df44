// An operator hands the orders over to another leader, has a replica check its journal, or adds a new replica and later
// replaces or removes it. Nothing may be lost, and a healthy set refuses none of that (docs/operate/REPLICAS.md).
#include "tests/mixed/features/replicas.hpp"

namespace bowline::mixed {
namespace {

class OperatorsFeature : public Feature {
public:
    explicit OperatorsFeature(Run& its_run) : Feature(its_run, "operators") {
        const bool changes_members =
            random.percent(70) && run.plan().replicas.size() == 3 && !run.plan().has("forced_leader");
        if (changes_members) {
            add_spare("spare1");
            add_spare("spare2");
        }
        for (const Time earliest : {kFaultsBegin, kFaultsBegin + 1300ms}) {
            run.at(earliest + random.between(0ms, 800ms),
                   [this, changes_members] { changes_members ? change_members() : maintain(); });
        }
    }

private:
    void add_spare(const std::string& spare) {
        Node& node = run.node(spare);
        node.starts_with_world = false;
        node.add_role<LeadershipWatcher>(set_);
        set_.configure(node.config, spare);
    }

    void maintain() {
        const std::string replica = random.pick(run.plan().replicas);
        if (replica == leader() || run.node(replica).config.replica_priority == Config::ReplicaPriority::low) {
            repairs_ += give(replica, {{"command", "repair"}}) ? 1U : 0U;
        } else if (set_.is_healthy(replica)) {
            hand_overs_ += give(leader(), {{"command", "hand-over"}, {"to", replica}}) ? 1U : 0U;
        }
    }

    void change_members() {
        if (!set_.has("spare1")) {
            if (give(leader(), {{"command", "add-replica"}, {"replica", "spare1"}})) {
                bring_in("spare1");
            }
        } else if (random.percent(50)) {
            if (give(leader(), {{"command", "remove-replica"}, {"replica", "spare1"}})) {
                retire("spare1");
            }
        } else if (give(leader(), {{"command", "replace-replica"}, {"old", "spare1"}, {"new", "spare2"}})) {
            bring_in("spare2");
            retire("spare1");
        }
    }

    void bring_in(const std::string& spare) {
        set_.members.insert(spare);
        run.start(spare);
        ++added_;
    }
    void retire(const std::string& spare) {
        set_.members.erase(spare);
        run.begin({.kind = Fault::Kind::absence, .node = spare});
        ++removed_;
    }

    /// Returns whether the command has taken effect.
    bool give(const std::string& node, std::map<std::string, std::string> request) {
        const Time last_fault = run.faults().last_end([this](const Fault& fault) {
            return set_.has(fault.node) && !fault.is_any_of({Fault::Kind::operation, Fault::Kind::absence});
        });
        if (node.empty() || !set_.is_healthy(node)) {
            return false;
        }
        request["topic"] = topic_;
        Fault& operation = run.begin({.kind = Fault::Kind::operation, .node = node});
        const Time asked = run.now();
        const auto [refusal, views] = set_.ask(node, request);
        run.end(operation);
        if (!refusal.empty() && asked >= recovered_at(last_fault)) {
            fail(Rule::runs, "a command is refused without a fault", refusal);
        }
        if (refusal.empty() && request.contains("to") && asked >= recovered_at(last_fault) &&
            views.at(topic_).leader != request["to"]) {
            fail(Rule::runs, "a hand-over gives another leader", views.at(topic_).leader);
        }
        return refusal.empty();
    }

    [[nodiscard]] std::string leader() const { return set_.leader_at(topic_, run.now()); }

    ReplicaSet& set_ = ReplicasFeature::of(run).set;
    std::string topic_ = set_.topics().front();
    std::uint64_t& hand_overs_ = counter("hand-overs");
    std::uint64_t& repairs_ = counter("checks of a journal");
    std::uint64_t& added_ = counter("replicas that were added");
    std::uint64_t& removed_ = counter("replicas that were removed");
};

}  // namespace

std::unique_ptr<Feature> make_operators(Run& run) { return std::make_unique<OperatorsFeature>(run); }

}  // namespace bowline::mixed
