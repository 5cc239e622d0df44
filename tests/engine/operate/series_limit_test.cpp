#include "engine/operate/series_limit.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

/// Each letter is a name. Returns those that are chosen.
std::string chosen_of(SeriesLimit& limit, const std::string& letters, std::chrono::minutes now = {}) {
    std::vector<std::string> names;
    for (const char letter : letters) {
        names.emplace_back(1, letter);
    }
    limit.update(names, SeriesLimit::Time(now));
    std::string chosen;
    for (const std::string& name : names) {
        chosen += limit.is_chosen(name) ? name : "";
    }
    return chosen;
}

TEST(SeriesLimit, KeepsTheFirstWhateverTheirOrderAndAge) {
    SeriesLimit limit(2);
    EXPECT_EQ(chosen_of(limit, "c"), "c");
    EXPECT_EQ(chosen_of(limit, "abc"), "ac");
    EXPECT_EQ(chosen_of(limit, "dbca", 10 * SeriesLimit::kReserved), "ca");
}

TEST(SeriesLimit, ReservesAPlaceOverARestartAndThenGivesItAway) {
    using std::chrono::minutes;
    SeriesLimit limit(2);
    EXPECT_EQ(chosen_of(limit, "abcd"), "ab");
    EXPECT_EQ(chosen_of(limit, "bcd", minutes(1)), "b");
    EXPECT_EQ(chosen_of(limit, "bcda", minutes(2)), "ba");
    EXPECT_EQ(chosen_of(limit, "bcd", minutes(1) + SeriesLimit::kReserved), "b");
    EXPECT_EQ(chosen_of(limit, "bcd", minutes(2) + SeriesLimit::kReserved), "bc");
    EXPECT_EQ(chosen_of(limit, "abcd", minutes(3) + SeriesLimit::kReserved), "bc");
}

TEST(SeriesLimit, LeavesNothingOutWhileAllFit) {
    SeriesLimit limit(2);
    for (const char* const letters : {"ab", "cd", "", "e", "ea", "fg"}) {
        EXPECT_EQ(chosen_of(limit, letters), letters);
    }
}

}  // namespace
}  // namespace bowline::engine
