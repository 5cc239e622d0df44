// The gateways stop for the night. Once every order has its results, the service moves on to a second topic of orders,
// and names it with Publisher::set_input().
#include <algorithm>

#include "tests/mixed/features/services.hpp"

namespace bowline::mixed {
namespace {

class NextDayFeature : public Feature {
public:
    explicit NextDayFeature(Run& its_run) : Feature(its_run, "next_day") {
        orders_.is_open = false;
        const ReplicatedRoute& first = service_.replicas.orders.gateways.front().route;
        orders_.add_gateway(first.submitter, first.is_only_gateway);
        service_.add_input(orders_);
        if (!run.plan().has("forced_leader")) {  // which could lose results of a day that no instance reads any more
            run.at(random.between(kFaultsBegin, kFaultsBegin + 1s), [this] { end_day(); });
        }
    }

    void check_end() override { orders_.check_end(); }

private:
    static constexpr Duration kNight = 100ms;
    static constexpr std::uint64_t kIdsAfter = 1'000'000;

    void end_day() {
        OrderTopic& yesterday = service_.replicas.orders;
        yesterday.is_open = false;
        const std::deque<Flow>& owed = service_.replicas.flows;
        const bool is_quiet = yesterday.is_settled() && service_.is_done() && run.faults().lasting().empty() &&
                              std::all_of(owed.begin(), owed.end(), std::mem_fn(&Flow::is_idle));
        if (is_quiet && was_quiet_) {
            service_.input = &service_.inputs.back();
            run.at(run.now() + kNight, [this] { orders_.is_open = true; });
            ++days_;
        } else if (run.now() + 3 * kNight < kTrafficEnds) {
            was_quiet_ = is_quiet;
            yesterday.is_open = !run.faults().lasting().empty();  // the day goes on during a fault, for rule 2
            run.at(run.now() + kNight, [this] { end_day(); });
        }
    }

    /// The results have the leader of both days' orders.
    ReplicaSet& as_group() {
        service_.replicas.set.is_group = true;
        return service_.replicas.set;
    }

    ServicesFeature& service_ = ServicesFeature::of(run);
    OrderTopic orders_{*this, as_group(), "orders2", kIdsAfter};
    bool was_quiet_ = false;
    std::uint64_t& days_ = counter("changes of the input");
};

}  // namespace

std::unique_ptr<Feature> make_next_day(Run& run) { return std::make_unique<NextDayFeature>(run); }

}  // namespace bowline::mixed
