#pragma once

#include <functional>
#include <optional>
#include <set>

#include "tests/mixed/features/replicas.hpp"

namespace bowline::mixed {

/// The state of an instance.
struct Book {
    TopicPosition position = {};
    std::uint64_t digest = 0;  ///< of the orders before that position

    void add(std::uint64_t order) { digest = digest * 1'000'003 + order; }
};

/// A topic of orders that the service reads.
struct ServiceInput {
    OrderTopic& orders;
    std::map<std::string, ReplicatedReading> readings = {};  ///< by instance
    std::map<std::string, Book> books = {};
};

/// The features that need `services` build on this.
struct ServicesFeature : Feature {
    explicit ServicesFeature(Run& its_run);
    static ServicesFeature& of(const Run& its_run) {
        return dynamic_cast<ServicesFeature&>(*its_run.feature("services"));
    }

    /// The topic must have its gateways already.
    ServiceInput& add_input(OrderTopic& orders);
    [[nodiscard]] bool is_done() const override;
    void check_end() override;

    ReplicasFeature& replicas = ReplicasFeature::of(run);
    ReplicatedLog reports{*this, replicas.set, "reports"};
    ReplicatedReading reading{reports, replicas.clients[0]};
    std::vector<std::string> instances = random.shuffled(run.plan().replicas);
    std::deque<ServiceInput> inputs;
    ServiceInput* input = nullptr;            ///< the one that the instances should read
    std::set<std::uint64_t> reported_causes;  ///< by `results_missing`

    /// Returns the state from which an instance starts, or nothing if it has to ask again after its next poll.
    std::function<std::optional<Book>(Process&, const ReplicatedReading&)> load =
        [](Process& /*process*/, const ReplicatedReading& orders) { return Book{orders.beginning()}; };
    /// Called when an instance has sent the results of all orders that it has read.
    std::function<void(Process&, ReplicatedLog&, const Book&)> on_results_sent = [](auto&... /*ignored*/) {};

private:
    [[nodiscard]] std::deque<Committed> results_of_surviving_orders() const;
    void check_results(const ServiceInput& checked, std::deque<Committed>& results) const;
};

}  // namespace bowline::mixed
