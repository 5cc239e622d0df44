#include "tests/mixed/oracle/expected.hpp"

#include <vector>

namespace bowline::mixed {

// Whoever fixes a defect removes its row: the test `mixed-finds` fails if one of them no longer occurs.
std::span<const ExpectedFailure> expected_failures() {
    static const std::vector<ExpectedFailure> all = {
        // The beginning and the end of a topic
        {"yesterdays_tail_vanishes", Rule::delivery,
         "a position gets no answer, since its topic is not published again",
         "192-3000 --only journals,positions,faults"},
        {"close_strands_slow_reader", Rule::delivery,
         "deferred messages never come, since their topic is not published again", "10-3000 --only journals,faults"},
        {"busy_reader_misses_whole_topic", Rule::delivery,
         "a delayed reader hears nothing of a closed topic that has a journal or a new publisher",
         "193-5000 --only journals,positions,faults"},
        {"next_days_orders_get_no_results", Rule::delivery, "a result is missing whose cause an earlier input has used",
         "28-9999 --only replicas,services,next_day"},

        // An exchange's feed
        {"pitch_lines_repeat_messages", Rule::delivery, "a datagram of the other line begins by repeating messages",
         "88-9999 --only ingests"},
    };
    return all;
}

}  // namespace bowline::mixed
