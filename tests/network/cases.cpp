#include "tests/network/cases.hpp"

#include <cstdio>

#include "bowline/testing.hpp"

namespace bowline::network {

namespace {

void judge(const std::string& what, double figure, const char* relation, double bound, bool is_met) {
    const ::testing::TestInfo& test = *::testing::UnitTest::GetInstance()->current_test_info();
    std::printf("%s.%s: %s: %.4g (%s %.4g)%s\n", test.test_suite_name(), test.name(), what.c_str(), figure, relation,
                bound, is_met ? "" : " MISSED");
    EXPECT_TRUE(is_met) << what;
}

}  // namespace

std::ostream& operator<<(std::ostream& out, const Run& run) {
    return out << (run.device == Device::udp ? "udp" : "nic") << "_seed" << run.seed;
}

std::vector<Run> all_runs() {
    std::vector<Run> runs;
    for (const std::uint64_t seed : testing::seeds(1)) {
        runs.push_back({Device::udp, seed});
        runs.push_back({Device::nic, seed});
    }
    return runs;
}

std::string text_of(Duration time) {
    return time % 1ms == Duration() ? std::to_string(time / 1ms) + " ms" : std::to_string(time / 1us) + " µs";
}

void expect_at_most(const std::string& what, double figure, double bound) {
    judge(what, figure, "at most", bound, figure <= bound);
}

void expect_at_least(const std::string& what, double figure, double bound) {
    judge(what, figure, "at least", bound, figure >= bound);
}

}  // namespace bowline::network
