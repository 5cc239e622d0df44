#pragma once

#include "tests/mixed/roles/replicated.hpp"

namespace bowline::mixed {

/// The features that need `replicas` build on this.
struct ReplicasFeature : Feature {
    explicit ReplicasFeature(Run& its_run);
    static ReplicasFeature& of(const Run& its_run) {
        return dynamic_cast<ReplicasFeature&>(*its_run.feature("replicas"));
    }

    [[nodiscard]] bool is_done() const override;
    void check_end() override;

    /// The first is a gateway, the second reads the orders, and the third is left for a recorder.
    const std::vector<std::string> clients = random.shuffled<std::string>({"a", "b", "c"});
    ReplicaSet set{*this};
    OrderTopic orders{*this, set, "orders"};
    std::deque<ReplicatedReading> readings;
};

}  // namespace bowline::mixed
