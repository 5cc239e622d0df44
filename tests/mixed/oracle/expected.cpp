#include "tests/mixed/oracle/expected.hpp"

#include <vector>

namespace bowline::mixed {

// Whoever fixes a defect removes its row: the test `mixed-finds` fails if one of them no longer occurs.
std::span<const ExpectedFailure> expected_failures() {
    static const std::vector<ExpectedFailure> all = {
        // An exchange's feed
        {"pitch_lines_repeat_messages", Rule::delivery, "a datagram of the other line begins by repeating messages",
         "88-9999 --only ingests"},
    };
    return all;
}

}  // namespace bowline::mixed
