#include "protocol/multicast/repair_budget.hpp"

#include <cstdint>

#include <gtest/gtest.h>

namespace bowline::protocol::multicast {
namespace {

/// The repairs of 1,000 bytes in one second, at a rate of 1,000 such packets and a burst of 10.
double repairs_beside(std::int64_t live_packets) {
    RepairBudget budget(1'000'000, 10'000);
    std::uint64_t repairs = 0;
    for (std::int64_t step = 0; step < 10'000; ++step) {
        const Time now = Time() + Duration::us(100 * step);
        const auto live = static_cast<std::uint64_t>(step * live_packets / 10'000);
        while (budget.free_at(now, 1000 * live, 1000 * repairs) <= now) {
            ++repairs;
        }
    }
    return static_cast<double>(repairs);
}

TEST(RepairBudget, GivesWhatFirstTransmissionsLeaveAndAtLeastAnEighth) {
    EXPECT_NEAR(repairs_beside(0), 1010, 2);
    EXPECT_NEAR(repairs_beside(600), 410, 2);
    EXPECT_NEAR(repairs_beside(1000), 135, 2);
}

TEST(RepairBudget, SaysWhenTheNextRepairMayLeave) {
    RepairBudget budget(1'000'000, 10'000);
    EXPECT_NEAR(static_cast<double>(budget.free_at(Time(), 0, 13'000).ns()), 3e6, 2);
}

}  // namespace
}  // namespace bowline::protocol::multicast
