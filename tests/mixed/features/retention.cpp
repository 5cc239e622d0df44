// The replicas keep only the orders that their snapshots need. A replica that is far behind then has to fetch a
// snapshot, and a reader gets a gap. The service must still start anywhere ("Snapshots" in docs/learn/ORDER_FLOW.md).
#include "bowline/journal.hpp"
#include "tests/mixed/features/services.hpp"

namespace bowline::mixed {
namespace {

/// Looks at its replica's files when the traffic has ended.
class RetentionInspector : public Role {
public:
    RetentionInspector(Process& process, const ReplicatedLog& orders, std::uint64_t& removed)
        : process_(process), orders_(orders), removed_(removed) {}

    void step() override {
        Run& run = process_.run();
        if (run.now() < kTrafficEnds || std::exchange(has_looked_, true)) {
            return;
        }
        const JournalLog log =
            must(JournalReader::open("/" + run.node(process_.name()).config.journal, orders_.topic)).log();
        if (log.oldest > orders_.newest_snapshot + 1) {
            orders_.fail("retention removes messages that no snapshot covers",
                         text(process_.name(), " begins at ", log.oldest));
        }
        removed_ += log.oldest - 1;
    }

private:
    Process& process_;
    const ReplicatedLog& orders_;
    std::uint64_t& removed_;
    bool has_looked_ = false;
};

struct RetentionFeature : Feature {
    explicit RetentionFeature(Run& its_run) : Feature(its_run, "retention") {
        ReplicasFeature& replicas = ReplicasFeature::of(run);
        std::uint64_t& removed = counter("orders that were removed");
        if (run.plan().has("forced_leader")) {  // whose oracle needs a reader of all that is left
            return;
        }
        for (ServiceInput& input : ServicesFeature::of(run).inputs) {
            input.orders.log.has_retention = true;
            input.orders.large_percent = 100;
        }
        for (auto& [node_name, node] : run.nodes()) {
            if (node.config.replicas.empty()) {
                continue;
            }
            node.config.journal_retain_since_snapshot = replicas.set.topics();
            if (node.config.journal_topics.size() == 1) {  // retention would also apply to another feature's journal
                node.config.journal_retain_bytes = node.config.journal_segment_bytes;
                node.add_role<RetentionInspector>(replicas.orders.log, removed);
            }
        }
    }
};

}  // namespace

std::unique_ptr<Feature> make_retention(Run& run) { return std::make_unique<RetentionFeature>(run); }

}  // namespace bowline::mixed
