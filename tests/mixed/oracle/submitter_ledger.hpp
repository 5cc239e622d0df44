#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/mixed/oracle/replicated_log.hpp"
#include "tests/mixed/oracle/replicated_route.hpp"

namespace bowline::mixed {

/// What one name has submitted across its processes, and what it was told. In the end the topic must agree with that
/// ("Submitting" in docs/learn/REPLICAS.md, and "Orders that expire" in docs/learn/ORDER_FLOW.md).
class SubmitterLedger {
public:
    SubmitterLedger(ReplicatedLog& its_log, const std::string& node, bool is_only_gateway);

    /// Has rules 2 and 3 checked from here to a reader of the orders or of their results. `instances` are the
    /// nodes of the service that sends those.
    Flow& add_flow_to(ReplicatedReading& reading, const std::vector<std::string>& instances = {});

    /// Returns whether the order was accepted. Ids must rise.
    bool on_send(std::uint64_t id, SendResult result);
    void on_withdrawn(std::uint64_t id) { orders_.at(id).is_withdrawn = true; }
    /// The program will send no more orders.
    void on_closed() { flows_.front()->forget_refusal(); }
    /// Takes only the events of the log's topic.
    void on_event(const Event& event);
    /// Notes which orders have been committed.
    void on_polled(const Publisher& topic);
    /// After an orderly stop, no order may be open.
    void on_stopped() const;
    void on_process_ended();

    /// Whether no further order can appear in the topic, unless one is sent.
    [[nodiscard]] bool is_settled() const { return is_ready_ && open_.empty(); }
    void check_end() const;

    ReplicatedLog& log;
    const ReplicatedRoute route;
    Duration expire_after = {};

private:
    struct Order {
        /// `inherited`: its process has ended, and the next one will learn the outcome.
        enum class Fate { open, inherited, committed, dropped, uncertain };

        std::uint64_t number = 0;
        Time sent = {};
        std::chrono::system_clock::time_point own_time = {};  ///< by its submitter's clock
        std::uint64_t process = 0;
        Fate fate = Fate::open;
        bool is_withdrawn = false;
    };

    void on_ready(const Event& event);
    void on_report(const Event& event);
    void check_delay(const Order& order) const;
    void check_fate(std::uint64_t id, const Order& order, bool is_in_topic) const;
    void give_up(std::uint64_t id, Order::Fate fate);
    void fail(const std::string& cause, std::uint64_t id) const;

    std::map<std::uint64_t, Order> orders_;  ///< by id
    std::set<std::uint64_t> open_;
    std::vector<Flow*> flows_;  ///< the first is that of the commits
    std::uint64_t process_ = 0;
    std::uint64_t forgotten_before_ = 0;  ///< after a forced leader, no flow waits for the orders of earlier processes
    bool is_ready_ = false;
    bool knows_leader_down_ = false;
    std::uint64_t& dropped_;
    std::uint64_t& inherited_;
};

}  // namespace bowline::mixed
