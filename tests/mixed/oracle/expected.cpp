#include "tests/mixed/oracle/expected.hpp"

#include <vector>

namespace bowline::mixed {

// Whoever fixes a defect removes its row: the test `mixed-finds` fails if one of them no longer occurs.
std::span<const ExpectedFailure> expected_failures() {
    static const std::vector<ExpectedFailure> all = {
        // A member that is partly broken
        {"unheard_subscriber_is_never_told", Rule::progress, "not told: it hears a peer that does not hear it",
         "113-3000 --only topics,journals,keys,faults"},
        {"cut_off_follower_takes_topic_away", Rule::progress,
         "stalled: a replica that reaches only etcd has made itself the only copy", "828-9999 --only replicas,faults"},
        {"full_follower_takes_over_and_keeps_topic", Rule::progress,
         "stalled: a follower with a full disk has taken over", "2538-9999 --only replicas,faults"},
        {"leader_that_gateway_cannot_hear_stays", Rule::progress, "stalled: the only gateway does not hear the leader",
         "2583-9999 --only replicas,faults"},
        {"stuck_service_stops_all_orders", Rule::progress,
         "stalled: a replica whose program takes no messages keeps the lead", "527-9999 --only replicas,faults"},
        {"slow_standby_deposes_leader", Rule::progress, "stalled: a standby whose program is slow stays in sync",
         "70-9999 --only replicas,faults"},
        {"slow_follower_delays_every_order", Rule::progress, "stalled: a slow follower stays in sync",
         "23-9999 --only replicas,faults"},
        {"slow_leader_keeps_lead", Rule::progress, "stalled: a slow replica keeps the lead",
         "661-9999 --only replicas,services,faults"},
        {"pausing_follower_stalls_commits_again_and_again", Rule::progress,
         "stalled: a follower that keeps pausing rejoins each time", "246-9999 --only replicas,faults"},

        // The beginning and the end of a topic
        {"yesterdays_tail_vanishes", Rule::delivery,
         "a position gets no answer, since its topic is not published again",
         "192-3000 --only journals,positions,faults"},
        {"close_strands_slow_reader", Rule::delivery,
         "deferred messages never come, since their topic is not published again", "10-3000 --only journals,faults"},
        {"busy_reader_misses_whole_topic", Rule::delivery,
         "a delayed reader hears nothing of a closed topic that has a journal or a new publisher",
         "193-5000 --only journals,positions,faults"},
        {"key_added_while_closed_has_no_value", Rule::delivery,
         "a key that was added while its topic was closed has no value", "60-3000 --only keys"},
        {"next_days_orders_get_no_results", Rule::delivery, "a result is missing whose cause an earlier input has used",
         "28-9999 --only replicas,services,next_day"},
        {"recording_forgets_first_gap", Rule::delivery,
         "a resumed recording has no gap for the beginning of a new topic", "45-9999 --only recorders"},

        // An exchange's feed
        {"pitch_lines_repeat_messages", Rule::delivery, "a datagram of the other line begins by repeating messages",
         "88-9999 --only ingests"},
    };
    return all;
}

}  // namespace bowline::mixed
