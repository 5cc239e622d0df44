#include "tests/mixed/oracle/expected.hpp"

#include <vector>

namespace bowline::mixed {

// Whoever fixes a defect removes its row: the test `mixed-finds` fails if one of them no longer occurs.
std::span<const ExpectedFailure> expected_failures() {
    static const std::vector<ExpectedFailure> all = {
        // A member that is partly broken
        {"unheard_subscriber_is_never_told", Rule::progress, "not told: it hears a peer that does not hear it"},

        // The beginning and the end of a topic
        {"yesterdays_tail_vanishes", Rule::delivery,
         "a position gets no answer, since its topic is not published again"},
        {"close_strands_slow_reader", Rule::delivery,
         "deferred messages never come, since their topic is not published again"},
        {"busy_reader_misses_whole_topic", Rule::delivery,
         "a reader that was busy hears nothing of a closed topic with a journal"},
        {"key_added_while_closed_has_no_value", Rule::delivery,
         "a key that was added while its topic was closed has no value"},
    };
    return all;
}

}  // namespace bowline::mixed
