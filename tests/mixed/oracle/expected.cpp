#include "tests/mixed/oracle/expected.hpp"

#include <vector>

namespace bowline::mixed {

// Whoever fixes a defect removes its row: the test `mixed-finds` fails if one of them no longer occurs.
std::span<const ExpectedFailure> expected_failures() {
    static const std::vector<ExpectedFailure> all = {};
    return all;
}

}  // namespace bowline::mixed
