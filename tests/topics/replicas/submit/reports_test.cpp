#include "topics/replicas/submit/reports.hpp"

#include <cstdint>
#include <utility>

#include <gtest/gtest.h>

namespace bowline::topics::replicas {
namespace {

TEST(Reports, OnlyTheLatestAreKeptAndNoReportedMessageLooksCommitted) {
    Reports reports;
    for (std::uint64_t index = 1; index <= Reports::kKept + 2; ++index) {
        reports.add({10 * index, 10 * index + 1});
    }
    EXPECT_TRUE(reports.may_include(10) && reports.may_include(21) && reports.may_include(30));
    EXPECT_FALSE(reports.may_include(22) || reports.may_include(32) || reports.may_include(1'000'000));
    std::uint64_t seen = 0;
    std::uint64_t next = 30;
    reports.visit_new(seen, [&](const Reports::Report& it) { EXPECT_EQ(it.first, std::exchange(next, next + 10)); });
    EXPECT_EQ(seen, Reports::kKept + 2);
    EXPECT_EQ(next, 10 * (Reports::kKept + 3));
}

TEST(Reports, EachVisitorSeesEachOnceAndOnlyDroppedMessagesAreCounted) {
    Reports reports;
    reports.add({.first = 7, .last = 9, .is_dropped = true});
    std::uint64_t seen = 0;
    std::uint64_t firsts = 0;
    const auto note = [&firsts](const Reports::Report& it) { firsts = 10 * firsts + it.first; };
    reports.visit_new(seen, note);
    reports.add({.first = 2, .last = 3});
    reports.visit_new(seen, note);
    reports.visit_new(seen, note);
    EXPECT_EQ(firsts, 72U);
    std::uint64_t seen_by_other = 0;
    reports.visit_new(seen_by_other, note);
    EXPECT_EQ(firsts, 7272U);
    EXPECT_EQ(reports.dropped(), 3U);
    EXPECT_TRUE(reports.may_include(2) && reports.may_include(9));
    EXPECT_FALSE(reports.may_include(1) || reports.may_include(4) || reports.may_include(10));
    reports.check_invariants();
}

TEST(Reports, WarnsOnceASecondHoweverOftenItIsAsked) {
    Reports reports;
    for (std::int64_t ms = 0; ms <= 2000; ms += 250) {
        EXPECT_EQ(reports.may_warn(protocol::Time() + protocol::Duration::ms(ms)), ms % 1000 == 0) << ms;
    }
}

}  // namespace
}  // namespace bowline::topics::replicas
