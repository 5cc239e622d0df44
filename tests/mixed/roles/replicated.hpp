#pragma once

#include <deque>
#include <string>

#include "tests/mixed/oracle/submitter_ledger.hpp"

namespace bowline::mixed {

/// A replicated topic of orders, with its gateways.
struct OrderTopic {
    /// The ids of its orders follow `ids_after`.
    OrderTopic(Feature& feature, ReplicaSet& set, const std::string& topic, std::uint64_t ids_after = 0)
        : log(feature, set, topic), last_id(ids_after) {}

    /// Has a node submit orders. If its ledger gets an `expire_after`, it also withdraws some.
    SubmitterLedger& add_gateway(const std::string& node, bool is_only_gateway);
    void add_flows_to(ReplicatedReading& reading);
    [[nodiscard]] bool is_settled() const;
    void check_end() const;

    ReplicatedLog log;
    std::uint64_t last_id;
    std::uint64_t large_percent = 25;  ///< how many orders may need a second packet
    bool is_open = true;               ///< whether the gateways send
    std::deque<SubmitterLedger> gateways;
    std::deque<Pace> paces;
};

/// Reads a replicated topic. It resumes from the position in its machine's store.
class ReplicatedReader : public Role {
public:
    ReplicatedReader(Process& process, ReplicatedReading& reading);

    void on_message(const Message& message) override;
    void on_event(const Event& event) override;
    void step() override;

private:
    ReplicatedReading& reading_;
    testing::WorldStore store_;
    Subscription subscription_;
    bool has_moved_ = false;
};

/// Tells the oracle when its replica leads.
class LeadershipWatcher : public Role {
public:
    LeadershipWatcher(Process& process, ReplicaSet& set) : process_(process), set_(set) {}

    void on_event(const Event& event) override {
        if (event.kind == Event::Kind::leadership_gained) {
            set_.on_leadership_gained(process_.name(), event);
        }
    }

private:
    Process& process_;
    ReplicaSet& set_;
};

}  // namespace bowline::mixed
