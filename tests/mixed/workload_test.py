"""The mixed workload finds known bugs, shrinks them, and prints commands that repeat them.

usage: workload_test.py MIXED_WORKLOAD [unittest's arguments]
"""

import re
import subprocess
import sys
import unittest

WORKLOAD = sys.argv.pop(1)

# A mutant, the arguments that find it, and its failure. Each range begins with a seed that once did.
MUTANTS = [
    ("engine_names_unused_slot", "7-3000", "the process aborts"),
    ("short_ack_leaves_unsent", "99-3000 --only unicast,faults", "rule 3, late"),
    ("r13_withdraws_sent", "251-3000 --only requests,faults", "rule 1, an undelivered request was served"),
    ("r8_silent_restart", "18-3000 --only senders,faults", "rule 1, a message is neither delivered nor reported"),
    ("r15_gap_untold", "35-3000 --only topics,faults", "rule 1, messages are left out without an event"),
    ("r17_hold_never_ends", "1642-9000 --only topics,fault1", "rule 2, "),
    ("r17_skip_overruns_holder", "83-3000 --only topics", "rule 1, a healthy reader has a gap"),
    ("r30_added_too_early", "6-3000 --only keys", "rule 1, "),
    ("engine_added_key_dropped", "60-3000 --only keys", "rule 1, a key lacks its newest value"),
    ("r22_never_replays", "10-3000 --only journals,faults", "rule 1, "),
    ("r23_rewind_untold", "874-5000 --only positions,faults", "rule 1, a rollback is not reported"),
    ("r56_position_not_asked", "11-3000 --only days", "rule 1, a position gets no answer"),
    ("r56_lost_tail_untold", "66-3000 --only days", "rule 1, a position gets no answer"),
    ("r56_missed_day_not_served", "30-3000 --only days", "rule 1, a reader hears nothing of a closed topic"),
    ("r56_missed_topic_not_asked", "262-3000 --only days,faults", "rule 1, a reader hears nothing of a closed"),
    ("r56_closed_rest_not_asked", "10-3000 --only journals,faults", "rule 1, a position gets no answer"),
    ("r32_stops_before_hello", "1-3000 --only names", "rule 1, the last messages of an ended topic are not reported"),
    ("r24_hole_passed", "8-3000 --only multicast,faults", "rule 1, a gap has messages that the publisher still has"),
    ("r24_hole_too_short", "143-3000 --only multicast,faults", "rule 1, a gap has messages that the publisher still"),
    ("r29_reader_stays", "7-3000 --only reloads", "rule 1, a refused reader gets a new message"),
    ("r36_no_truncation", "13-3000 --only replicas,faults", "rule 1, readers get different messages"),
    ("r34_never_evicts", "104-3000 --only replicas,faults", "rule 2, stalled"),
    ("r42_drops_at_once", "50-3000 --only replicas,faults", "rule 1, an order is in the topic, although"),
    ("r43_only_committed_count", "18-3000 --only replicas,services", "rule 1, a result is "),
    ("r43_cause_without_epoch", "50-3000 --only replicas,services,forced_leader", "rule 2, stalled"),
    ("r43_result_without_input", "28-3000 --only replicas,services,next_day", "rule 2, stalled"),
    ("r43_earlier_input_forgotten", "114-3000 --only replicas,services,next_day,faults", "rule 1, a result is "),
    ("r44_only_own", "29-3000 --only replicas,services,snapshots", "rule 2, a replica lacks a snapshot"),
    ("r44_retention_ignores", "37-3000 --only replicas,services,snapshots,retention", "rule 1, retention removes"),
    ("r28_rollback_kept", "56-3000 --only recorders,faults", "rule 1, a recording "),
    ("engine_first_gap_unstored", "45-9999 --only recorders", "rule 1, a recording lacks what it has stored"),
    ("r46_journal_ignored", "60-3000 --only ingests,faults", "rule 1, the exchange's numbers are left out"),
]


class Workload(unittest.TestCase):
    def output(self, arguments, status):
        done = subprocess.run([WORKLOAD, *arguments.split()], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def find(self, arguments, failure):
        """Returns the arguments of the shrunk command, after it has repeated the failure."""
        shrunk = self.output(arguments, 1).partition("shrunk:\n")[2]
        headline, details = shrunk.splitlines()[:2]
        self.assertIn(failure, headline)
        repeat = re.search(f"to repeat: {re.escape(WORKLOAD)} (.*)", shrunk)[1]
        self.assertIn(f"{headline}\n{details}\n", self.output(repeat + " --keep-going", 1))
        print(repeat, flush=True)
        return repeat

    def test_seeds_find_mutants(self):
        for name, search, failure in MUTANTS:
            with self.subTest(name):
                repeat = self.find(f"{search} --mutant {name}", failure)
                self.output(repeat.partition(" --mutant")[0], 0)

    def test_an_abort_shrinks_to_the_features_that_cause_it(self):
        name, search, failure = MUTANTS[0]
        self.assertRegex(self.find(f"{search} --mutant {name}", failure), r"^\d+ --only replicas,(\w+,)?reloads --")

    def test_a_trace_shows_the_same_run(self):
        hashes = [re.search(r"hash of all packets: (\d+)", self.output(it, 0))[1] for it in ("1", "1 --trace", "2")]
        self.assertEqual(hashes[0], hashes[1])
        self.assertNotEqual(hashes[0], hashes[2])

    def test_a_search_fails_if_it_does_less_than_was_asked(self):
        self.assertIn("no seed has raised the count 'keys: seeds'", self.output("1-20 --only unicast --complete", 1))
        self.assertIn("that is fewer than 100000", self.output("1 --rate 100000", 1))

    def test_a_wrong_command_line_is_explained(self):
        for arguments, error in {"": "the seeds are missing", "x": "'x' is not a positive number",
                                 "5-2": "ends before it begins", "1 --only": "--only needs a value",
                                 "1 --only key": "'key' is none of: unicast", "1 --only faults": "none of these seeds",
                                 "1 --mutant x": "no mutant 'x'", "1 --fast": "there is no option --fast"}.items():
            self.assertIn(error, self.output(arguments, 2))


if __name__ == "__main__":
    unittest.main()
