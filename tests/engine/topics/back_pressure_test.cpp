// The service of docs/learn/ORDER_FLOW.md#back-pressure runs on b. The node a submits the orders and reads the results,
// which are committed only while d polls.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <tuple>
#include <utility>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/engine/numbered.hpp"
#include "tests/engine/topics/nodes.hpp"
#include "tests/tools/scratch_folder.hpp"

namespace bowline::tests {
namespace {

class PausingService {
public:
    static constexpr std::uint64_t kResultsOfFirst = 2000;  ///< several times what its buffer holds

    explicit PausingService(Engine& engine)
        : engine_(engine),
          reports_(*engine.publish("reports", {.history_bytes = kSmallHistory, .submit = true, .service = "matcher"})),
          orders_(*engine.subscribe("orders", {.from = From::first})) {}

    void poll() {
        engine_.poll([this](const Message& order) {
            EXPECT_TRUE(unsent_.empty() && reports_.set_cause(order.number()));
            EXPECT_EQ(order.number(), position_.next);
            position_ = {.publisher = "b", .topic = "orders", .epoch = order.epoch(), .next = order.number() + 1};
            while (unsent_.size() < (order.number() == 1 ? kResultsOfFirst : 1)) {
                unsent_.push_back(numbered(++results_, 100));
            }
            if (!flush()) {
                EXPECT_TRUE(std::exchange(orders_, {}).cancel() && engine_.break_poll());
            }
        });
        if (!orders_ && flush()) {
            orders_ = *engine_.subscribe("orders", {.positions = {position_}});
        }
    }
    [[nodiscard]] bool is_paused() const { return !orders_; }

private:
    bool flush() {
        while (!unsent_.empty() && reports_.send(unsent_.front()).accepted()) {
            unsent_.pop_front();
        }
        return unsent_.empty();
    }

    Engine& engine_;
    Publisher reports_;
    Subscription orders_;
    TopicPosition position_;
    std::deque<std::string> unsent_;
    std::uint64_t results_ = 0;
};

class ServiceUnderBackPressure : public Topics {
protected:
    void SetUp() override {}

    void run(const std::string& of_orders, const std::string& of_reports) {
        constexpr std::uint64_t kOrders = 5000;
        const auto node = [&](const std::string& name) {
            Config config = small_window_config_of(name);
            config.journal = disk.path() + "/" + name;
            config.replicas = {"orders=" + of_orders, "reports=" + of_reports};
            config.set_failover_after(std::chrono::minutes(1));
            // Otherwise commits would go on without d once it is far enough behind another follower.
            config.in_sync_min = static_cast<std::uint32_t>(std::ranges::count(of_reports, ',')) + 1;
            return config;
        };
        a.emplace(node("a"));
        TopicNode host(node("b"));
        c.emplace(node("c"));
        TopicNode follower(node("d"));
        PausingService service(host.engine);
        topic = *a->engine.publish("orders", {.submit = true});
        ASSERT_TRUE(a->engine.subscribe("reports", {.from = From::first}));
        const auto has_committed = [&](std::uint64_t orders) {
            while (topic.status().sent < orders && send(200)) {
            }
            if (host.engine.wait_for({}).ready()) {  // so a missing wake-up stops the service
                service.poll();
            }
            return topic.submitter_status().committed == orders;
        };
        const auto has_results = [&](std::uint64_t orders) {
            follower.engine.poll(follower);
            return has_committed(orders) &&
                   a->logs["a:reports"].messages == PausingService::kResultsOfFirst + orders - 1;
        };
        ASSERT_TRUE(until([&] { return has_results(10); }));
        ASSERT_TRUE(until([&] { return has_committed(kOrders / 2) && service.is_paused(); }));
        // After a few seconds the link to d is full, and b then wakes every millisecond to try again.
        constexpr std::chrono::microseconds kSleep(100);
        ASSERT_TRUE(until([&] { return has_committed(kOrders) && !host.engine.wait_for(kSleep).ready(); }));
        EXPECT_TRUE(service.is_paused());
        ASSERT_TRUE(until([&] { return has_results(kOrders); }));
        host.engine.stop([](const Message& /*order*/) {}, {});
        follower.engine.stop(follower, {});
    }

    tools::ScratchFolder disk;
};

INSTANTIATE_TEST_SUITE_P(Ways, ServiceUnderBackPressure,
                         testing::Values(std::tuple(Config::Mode::inline_, TopicWay::shared_log),
                                         std::tuple(Config::Mode::inline_, TopicWay::host_stream),
                                         std::tuple(Config::Mode::dedicated, TopicWay::host_stream)),
                         name_of_way);

TEST_P(ServiceUnderBackPressure, OnTheLeader) { run("b,a", "b,d"); }
TEST_P(ServiceUnderBackPressure, OnAFollower) { run("a,b,c", "a,b,d"); }
TEST_P(ServiceUnderBackPressure, OnANodeThatReadsAnothersCopy) { run("a,c", "a,d"); }

}  // namespace
}  // namespace bowline::tests
