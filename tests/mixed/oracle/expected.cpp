#include "tests/mixed/oracle/expected.hpp"

#include <vector>

namespace bowline::mixed {

// Whoever fixes a defect removes its row: the test `mixed` fails if one of them no longer occurs.
std::span<const ExpectedFailure> expected_failures() {
    static const std::vector<ExpectedFailure> all = {
        // A member that is partly broken
        {"unheard_subscriber_is_never_told", Rule::progress, "not told: it hears a peer that does not hear it"},

        // The beginning and the end of a topic
    };
    return all;
}

}  // namespace bowline::mixed
