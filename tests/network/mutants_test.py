"""Each mutant of timers and congestion control that only whole engines show fails a test of this folder.

usage: mutants_test.py NETWORK_TESTS
"""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
from world_mutants import cases_for  # noqa: E402

NOTICED_BY = {
    "r9_outage_is_round_trip": "Outage.IsNotTaken*",
    "swift_starves_beside_tcp": "Rival.InADeepBuffer/udp*",
    "loss_is_never_random": "RandomLoss.RareLoss*",
    "loss_throttles_feed": "RandomLoss.*Jitter*",
    "loss_never_lasts": "Congestion.Policer/nic*",
    "loss_ignores_queue": "Rival.OnALongPath/*",
    "loss_hides_in_timeout": "Rival.InADeepBuffer/nic*",
    "loss_burst_is_queue": "RandomLoss.TheQueueOfABurst*",
    "loss_longer_path_is_queue": "RandomLoss.ALongerPath*",
    "loss_limit_outlasts_calm": "Congestion.IsForgotten*",
    "bulk_takes_window": "Bulk.AnOrderBeside*",
    "bulk_pause_is_queue": "Bulk.*Pauses*",
    "bulk_jitter_is_queue": "Bulk.*Jitter*",
    "bulk_keeps_others_queue": "Bulk.*AFlood*",
    "bulk_falls_behind": "Bulk.*KeepsPace*",
    "bulk_shares_with_live": "Bulk.*Policer*",
    "catch_ups_take_no_turns": "Multicast.*OneAfterAnother/udp*",
    "catch_ups_crowd_channel": "Multicast.ManyReplays*/nic*",
}

Mutants = cases_for("tests/network/mutants_test.py", sys.argv.pop(1), NOTICED_BY)

if __name__ == "__main__":
    unittest.main()
