// Two readers store their positions, and each new process resumes from those that its machine has kept. Together, the
// processes of one name get each message once ("Resuming after a restart" in docs/learn/TOPICS.md).
#include "tests/mixed/roles/topics.hpp"

namespace bowline::mixed {
namespace {

struct PositionsFeature : TopicFeature {
    explicit PositionsFeature(Run& its_run);

    TopicLedger topics{*this, "executions", nodes[0], random.percent(70)};
    Timetable timetable{.pace = {random.split(), 120ms, 10},
                        .size_max = random.pick({200U, 990U}),
                        .day = random.percent(40) ? kNever : random.between(500ms, 2s),
                        .has_daily_names = random.percent(70)};
    /// A node's store has an index into this.
    std::deque<TopicReader::Checkpoint> checkpoints = {{}};
    std::uint64_t& resumed = counter("positions that were resumed from");
};

class ResumingReader : public TopicReader {
public:
    ResumingReader(Process& process, ReaderLedger& ledger, PositionsFeature& feature)
        : TopicReader(process, ledger, load(process, feature)), feature_(feature) {
        feature.resumed += ledger.readings().size();
        must(subscription_.hold_until_stored());
    }

    void step() override {
        if (feature_.run.now() >= store_at_) {
            store();
        }
        process_.wake_at(store_at_);
    }
    void on_stopped() override { store(); }

private:
    static const Checkpoint& load(Process& process, const PositionsFeature& feature) {
        const std::string index = feature.run.world().store(process.name()).read("checkpoint");
        return feature.checkpoints.at(index.empty() ? 0 : std::stoul(index));
    }

    void on_own_message(const Message& /*message*/) override { store_soon(); }
    void on_own_event(const Event& /*event*/) override { store_soon(); }
    void store_soon() { store_at_ = std::min(store_at_, feature_.run.now() + 20ms); }

    void store() {
        store_at_ = kNever;
        feature_.checkpoints.push_back({subscription_.positions(), ledger_.readings()});
        const testing::WorldStore disk = feature_.run.world().store(process_.name());
        // The sync of a slow disk would hold up the node's other roles.
        if (!disk.write("checkpoint", text(feature_.checkpoints.size() - 1)) ||
            feature_.run.faults().lasts(Fault::Kind::slow_disk, process_.name())) {
            return store_soon();
        }
        disk.sync();
        must(subscription_.mark_stored(feature_.checkpoints.back().positions));
    }

    PositionsFeature& feature_;
    Time store_at_ = kNever;
};

PositionsFeature::PositionsFeature(Run& its_run) : TopicFeature(its_run, "positions") {
    topics.options.deliver = topics.is_journaled && random.percent(30) ? Deliver::synced : Deliver::at_once;
    topics.options.hold_for = {nodes[1]};
    run.node(topics.publisher).add_role<TopicWriter>(topics, timetable);
    for (const std::string& reader : {nodes[1], nodes[2]}) {
        add_reader<ResumingReader>(topics, reader, {.from = From::first}, *this);
    }
}

}  // namespace

std::unique_ptr<Feature> make_positions(Run& run) { return std::make_unique<PositionsFeature>(run); }

}  // namespace bowline::mixed
