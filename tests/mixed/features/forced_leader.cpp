// One replica is down for a while, and then all others are. An operator forces the stale one to lead, and the others
// return. Whoever had a lost message must be told ("Forcing a leader" in docs/operate/REPLICAS.md).
#include "tests/mixed/features/replicas.hpp"

namespace bowline::mixed {
namespace {

class ForcedLeaderFeature : public Feature {
public:
    explicit ForcedLeaderFeature(Run& its_run) : Feature(its_run, "forced_leader") {
        run.at(kFaultsBegin + random.between(0ms, 1s), [this] { lose_one(); });
    }

    void check_end() override {
        for (const auto& [number, message] : kept_) {
            if (!orders_.history().contains(number) || orders_.history().at(number) != message) {
                orders_.fail("a forced leader loses a message that it had", text("message ", number));
            }
        }
    }

private:
    void lose_one() {
        Fault& outage = take_down(stale_);
        run.at(run.now() + random.between(kFailoverAfter, 4 * kFailoverAfter),
               [this, &outage] { lose_others(outage); });
    }

    void lose_others(Fault& outage_of_stale) {
        for (const std::string& replica : set_.members) {
            if (replica != stale_) {
                outages_.push_back(&take_down(replica));
            }
        }
        set_.forced_until = kNever;
        run.end(outage_of_stale);
        run.at(run.now() + 2 * kFailoverAfter, [this] { force(); });
    }

    void force() {
        if (set_.is_healthy(stale_)) {
            const ReplicaView own = set_.ask(stale_, {{"command", "replicas"}}).topics.at(orders_.topic);
            kept_.insert(orders_.history().begin(), orders_.history().upper_bound(own.committed));
        }
        // A command applies to a whole group. Any other topic that is not forced waits for the others, and loses
        // nothing.
        std::vector<std::string> topics = random.shuffled(set_.topics());
        topics.resize(set_.is_group || random.percent(70) ? 1 : topics.size());
        for (const std::string& topic : topics) {
            if (set_.is_healthy(stale_)) {
                set_.forced_topics.insert(topic);
                const CommandAnswer answer = set_.ask(stale_, {{"command", "force-leader"}, {"topic", topic}});
                if (!answer.error.empty() && run.plan().faults.empty() && set_.in_sync_min() < set_.members.size()) {
                    fail(Rule::runs, "a command is refused without a fault", answer.error);
                }
                if (!answer.error.empty()) {
                    set_.forced_topics.erase(topic);
                }
            }
        }
        set_.forced_until = set_.was_forced() ? run.now() : Time();
        forced_ += set_.was_forced() ? 1U : 0U;
        for (Fault* const outage : outages_) {
            run.at(run.now() + random.between(0ms, 300ms), [this, outage] { run.end(*outage); });
        }
    }

    Fault& take_down(const std::string& replica) { return run.begin({.kind = Fault::Kind::stop, .node = replica}); }

    ReplicaSet& set_ = ReplicasFeature::of(run).set;
    const ReplicatedLog& orders_ = ReplicasFeature::of(run).orders.log;
    std::string stale_ = random.pick(run.plan().replicas);
    std::vector<Fault*> outages_;
    ReplicatedLog::History kept_;  ///< what the forced leader knew to be committed
    std::uint64_t& forced_ = counter("forced leaders");
};

}  // namespace

std::unique_ptr<Feature> make_forced_leader(Run& run) { return std::make_unique<ForcedLeaderFeature>(run); }

}  // namespace bowline::mixed
