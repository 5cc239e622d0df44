"""Each mutant that only whole engines show fails a test of this folder.

usage: mutants_test.py SICK_MEMBER_TESTS
"""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
from world_mutants import cases_for  # noqa: E402

NOTICED_BY = {
    "r44_fetch_begins_again": "Fetch.*",
    "r51_deaf_peer_is_up": "Liveness.ASubscriber*",
    "r52_waits_behind_items": "Unread.AStuckLeader*",
    "r52_kept_frame_lost": "Unread.OrdersOvertake*",
    "r52_ended_stream_waits": "Unread.AStuckReplica*",
    "r52_ended_stream_dropped": "Unread.AStuckReplica*",
    "r52_items_close_window": "Unread.ItemsThatFill*",
    "r53_alone_is_fit": "Fitness.OfTwoReplicas*",
    "r53_awaits_evicted": "Link.AnUnfitLeaderAsksAnother*",
    "r53_busy_stream_is_late": "Link.AStreamThatIsNeverIdle*",
    "r53_disk_untried": "Fitness.AFollowerWhoseDisk*",
    "r53_distant_is_late": "Link.DistantFollowers*",
    "r53_rare_looks_are_blind": "Link.ALongerRouteIsNoticed*",
    "r53_late_link_is_fit": "Link.ALeaderWhoseLinkIsNarrow*",
    "r53_lossy_link_is_fit": "Link.ALeaderThatLoses*",
    "r53_no_store_is_fit": "Fitness.ALeaderThatAloneLacksEtcd*",
    "r53_slow_is_fit": "Fitness.ALeaderWithASlowDisk*",
    "r53_slow_leaders_take_turns": "Fitness.IfAllLinks*",
    "r53_unfit_succeeds": "Fitness.TheLeadStays*",
    "r53_unread_is_fit": "Unread.BeyondTheLimitALeader*",
    "r54_lag_ignored": "Lag.AFollowerThatPausesOnce*",
    "r54_needed_stays_out": "Lag.SuchAFollower*",
    "r54_returns_at_once": "Lag.AFollowerThatKeepsFailing*",
    "r54_rounds_untimed": "Lag.ANewSubmitter*",
    "r54_swaps_at_each_lag": "Lag.ABusyMachine*",
    "r55_observer_gets_no_list": "Observer.Copies*",
    "r57_send_does_not_poll": "Unpolled.*",
    "r57_pause_is_round_trip": "Unpolled.*",
}

Mutants = cases_for("tests/sick/mutants_test.py", sys.argv.pop(1), NOTICED_BY)

if __name__ == "__main__":
    unittest.main()
