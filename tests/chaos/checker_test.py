#!/usr/bin/env python3
"""The checker accepts a true story, and names the broken rule in each falsification of it and in a run of abc68a3."""

import contextlib
import io
import pathlib
import re
import tarfile
import tempfile
import unittest

import checker
import records

# a sends to b, itself and through a Sender. It withdraws 3; b.1 is killed with 5 in its hands and 6 in its ring;
# 7 never leaves.
STORY = {
    "driver": """
        1 plan kill withdraw from_sender inline undelivered uncertain gap
        2 start a 1 inline
        3 start b 1 dedicated
        40 fault kill b 1
        41 exit b 1 -9
        42 start b 2 inline
        60 calm
        90 exit a 1 0
        91 exit b 2 0""",
    "a.1": """
        10 up b 111
        11 sent b 0 1 1
        12 sent b 0 2 2
        13 sent b 0 3 3
        14 withdrew b 3
        15 sent b 1 1 1
        16 marks b 0 4 2 0
        17 reported b 0 3 3 undelivered
        30 marks b 0 4 4 4
        31 marks b 1 1 1 1
        32 sent b 0 4 5
        33 sent b 1 2 2
        35 sent b 0 5 7
        36 got b 1 1 0 1 intact
        50 down b restarted
        51 reported b 0 5 6 uncertain
        52 reported b 0 7 7 undelivered
        53 reported b 1 2 2 uncertain
        54 up b 222
        61 draining
        62 sent b 0 6 8
        63 sent b 1 3 3
        70 got b 1 2 0 1 intact
        71 marks b 0 9 9 9
        72 marks b 1 3 3 3
        73 drained
        80 ended stop""",
    "b.1": """
        10 up a 999
        11 sent a 0 1 1
        20 got a 1 1 0 1 intact
        21 got a 2 1 0 2 intact
        22 gap a 3 3
        23 got a 4 1 1 1 intact
        34 got a 5 1 0 4 intact""",
    "b.2": """
        54 up a 999
        61 draining
        62 sent a 0 1 1
        64 got a 8 1 0 6 intact
        65 got a 9 1 1 3 intact
        74 marks a 0 1 1 1
        75 drained
        80 ended stop""",
}


class CheckerTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def rules(self):
        return {violation.rule for violation in checker.check(records.load(self.folder))}

    def verdict(self):
        with contextlib.redirect_stdout(io.StringIO()) as said:
            return checker.judge(self.folder), said.getvalue()


class Told(CheckerTest):
    def setUp(self):
        super().setUp()
        for name, text in STORY.items():
            (self.folder / f"{name}.record").write_text("".join(line.strip() + "\n" for line in text.split("\n")[1:]))

    def falsify(self, name, *lines):
        """Each line takes the place of the one with its time, or is added. A time alone removes its line."""
        path = self.folder / f"{name}.record"
        by_time = {int(line.split()[0]): line for line in path.read_text().splitlines() + list(lines)}
        path.write_text("".join(line + "\n" for _, line in sorted(by_time.items()) if " " in line))


class TopicStory(Told):
    """b.1 publishes three messages and b.2 one. a joins at 2, and misses that."""

    def setUp(self):
        super().setUp()
        self.falsify("b.1", "12 topic t 71", "13 offered t 3")
        self.falsify("b.2", "55 topic t 72", "63 offered t 1", "66 topic_started b t 1 72",
                     "67 read b t 72 1 2 1 1 intact")
        self.falsify("a.1", "20 topic_started b t 2 71", "21 topic_gap b t 2 2", "22 read b t 71 3 1 0 3 intact",
                     "56 topic_started b t 1 72", "65 read b t 72 1 2 1 1 intact")

    def test_the_true_story_passes(self):
        self.assertEqual(self.rules(), set())

    def test_each_falsification_is_named(self):
        for line, rules in (("21", {"topic"}), ("20", {"topic"}), ("56", {"topic", "drain"}),
                            ("23 read b t 71 3 1 0 3 intact", {"topic"}), ("21 topic_gap b t 2 3", {"topic"}),
                            ("55 topic_started b t 4 71", {"topic"}), ("22 read b t 71 3 1 0 3 damaged", {"damage"}),
                            ("22 read b t 71 3 1 0 2 intact", {"invented"}), ("23 topic_gap b t 4 4", {"invented"}),
                            ("65 topic_gap b t 1 1", {"drain"})):
            with self.subTest(line):
                self.setUp()
                self.falsify("a.1", line)
                self.assertEqual(self.rules(), rules)


class Story(Told):
    def test_the_true_story_passes(self):
        self.assertEqual(self.rules(), set())
        self.assertTrue(self.verdict()[0])

    def test_a_line_that_a_kill_cut_short_is_ignored(self):
        with (self.folder / "b.1.record").open("a") as record:
            record.write("39 got a 6 1")
        self.assertEqual(self.rules(), set())

    def test_only_a_killed_sender_may_lack_the_line_of_its_last_send(self):
        self.falsify("b.1", "11")
        self.assertEqual(self.rules(), set())
        self.falsify("b.2", "62")
        self.assertIn("invented", self.rules())

    def test_handed_twice_to_one_process(self):
        self.falsify("b.1", "35 got a 5 1 0 4 intact")
        self.assertEqual(self.rules(), {"twice", "gap"})

    def test_handed_again_to_the_next_process(self):
        self.falsify("b.2", "55 got a 5 1 0 4 intact", "56 gap a 6 7")
        self.assertEqual(self.rules(), {"twice"})

    def test_a_message_of_a_sender_handed_twice_under_two_numbers(self):
        self.falsify("b.1", "35 got a 6 1 1 1 intact")
        self.assertEqual(self.rules(), {"twice"})

    def test_out_of_order(self):
        self.falsify("b.1", "20 got a 2 1 0 2 intact", "21 got a 1 1 0 1 intact")
        self.assertEqual(self.rules(), {"order", "gap"})

    def test_messages_of_a_sender_out_of_order_under_numbers_in_order(self):
        self.falsify("b.1", "23 got a 4 1 1 2 intact", "24 got a 5 1 0 4 intact", "25 got a 6 1 1 1 intact", "34")
        self.assertEqual(self.rules(), {"order"})

    def test_a_dead_process_is_heard_after_its_successor(self):
        self.falsify("a.1", "36", "76 up b 111", "77 got b 1 1 0 1 intact")
        self.assertEqual(self.rules(), {"order"})

    def test_a_number_given_out_twice(self):
        self.falsify("b.1", "12 sent a 0 2 1")
        self.assertEqual(self.rules(), {"order"})

    def test_damaged(self):
        self.falsify("b.1", "34 got a 5 1 0 4 damaged")
        self.assertEqual(self.rules(), {"damage"})

    def test_handed_under_another_number(self):
        self.falsify("b.1", "34 got a 5 1 0 5 intact")
        self.assertEqual(self.rules(), {"invented"})

    def test_a_new_process_without_its_peer_up(self):
        self.falsify("a.1", "54")
        self.assertEqual(self.rules(), {"incarnation", "gap"})

    def test_neither_handed_over_nor_reported(self):
        self.falsify("a.1", "52")
        self.assertEqual(self.rules(), {"lost", "watermark"})

    def test_a_sender_is_not_told_what_the_owner_is(self):
        self.falsify("a.1", "53")
        self.assertEqual(self.rules(), {"lost", "watermark"})

    def test_a_process_that_stops_in_order_is_owed_reports_and_a_killed_one_is_not(self):
        self.falsify("b.1", "38 sent a 0 2 2")
        self.assertEqual(self.rules(), set())
        self.falsify("b.1", "39 ended stop")
        self.assertEqual(self.rules(), {"lost"})

    def test_undelivered_but_handed_over(self):
        self.falsify("a.1", "51 reported b 0 5 6 undelivered")
        self.assertEqual(self.rules(), {"undelivered"})

    def test_undelivered_to_a_sender_but_handed_over(self):
        self.falsify("a.1", "55 reported b 1 1 1 undelivered")
        self.assertEqual(self.rules(), {"undelivered"})

    def test_withdrawn_but_handed_over(self):
        self.falsify("b.1", "22 got a 3 1 0 3 intact")
        self.assertEqual(self.rules(), {"withdrawn", "undelivered"})

    def test_withdrawn_but_called_uncertain(self):
        self.falsify("a.1", "17 reported b 0 3 3 uncertain")
        self.assertEqual(self.rules(), {"withdrawn"})

    def test_reported_twice(self):
        self.falsify("a.1", "55 reported b 0 6 6 uncertain")
        self.assertEqual(self.rules(), {"reported-twice"})

    def test_reported_but_never_accepted(self):
        self.falsify("a.1", "76 reported b 0 10 10 undelivered")
        self.assertEqual(self.rules(), {"invented"})

    def test_handled_passes_a_message_before_its_handler_runs(self):
        self.falsify("a.1", "16 marks b 0 4 2 1")
        self.assertEqual(self.rules(), {"watermark"})

    def test_handled_passes_a_message_before_its_report(self):
        self.falsify("a.1", "49 marks b 0 7 6 6")
        self.assertEqual(self.rules(), {"watermark"})

    def test_handled_of_a_sender_passes_a_message_before_its_report(self):
        self.falsify("a.1", "49 marks b 1 2 2 2")
        self.assertEqual(self.rules(), {"watermark"})

    def test_acknowledged_passes_a_withdrawn_message_before_its_report(self):
        self.falsify("a.1", "16 marks b 0 4 3 0")
        self.assertEqual(self.rules(), {"watermark"})

    def test_withdraw_may_be_true_for_an_acknowledged_message_whose_report_waits(self):
        self.falsify("a.1", "37 marks b 0 7 7 4", "52 withdrew b 7", "55 reported b 0 7 7 undelivered")
        self.assertEqual(self.rules(), set())

    def test_a_watermark_goes_back(self):
        self.falsify("a.1", "49 marks b 0 7 4 2")
        self.assertEqual(self.rules(), {"watermark"})

    def test_a_jump_without_a_gap_needs_a_forget(self):
        self.falsify("b.1", "22")
        self.assertEqual(self.rules(), {"gap"})
        self.falsify("b.1", "22 did forget a")
        self.assertEqual(self.rules(), set())

    def test_a_gap_over_what_the_predecessor_had(self):
        self.falsify("b.2", "55 gap a 5 7")
        self.assertEqual(self.rules(), {"gap"})

    def test_a_gap_of_which_the_sender_knows_nothing(self):
        self.falsify("b.2", "66 gap a 10 10")
        self.assertEqual(self.rules(), {"gap"})

    def test_a_crash(self):
        self.falsify("driver", "41 exit b 1 -11")
        self.assertEqual(self.rules(), {"crash"})

    def test_a_kill_that_was_not_the_drivers(self):
        self.falsify("driver", "40")
        self.assertEqual(self.rules(), {"crash"})

    def test_a_hang(self):
        self.falsify("driver", "40 hung b 1 exit")
        self.assertEqual(self.rules(), {"hang"})

    def test_a_process_that_never_ends(self):
        self.falsify("driver", "91")
        self.assertEqual(self.rules(), {"hang"})

    def test_a_call_that_fails(self):
        self.falsify("a.1", "55 error called from within a handler")
        self.assertEqual(self.rules(), {"error"})

    def test_a_node_that_does_not_drain(self):
        self.falsify("b.2", "75")
        self.assertEqual(self.rules(), {"drain"})

    def test_nothing_gets_through_after_the_faults(self):
        self.falsify("a.1", "70")
        self.falsify("b.2", "73 reported a 0 1 1 uncertain")
        self.assertEqual(self.rules(), {"drain"})

    def test_handled_stays_behind_after_the_faults(self):
        self.falsify("b.2", "74 marks a 0 1 1 0")
        self.assertEqual(self.rules(), {"drain"})

    def test_a_run_that_was_cut_short(self):
        self.falsify("driver", "60")
        self.assertEqual(self.rules(), {"drain"})

    def test_a_fault_that_was_ordered_and_never_happened(self):
        self.falsify("driver", "4 plan throw", "5 fault throw a 1 100")
        passed, said = self.verdict()
        self.assertFalse(passed)
        self.assertIn("idle: the run shows no throw", said)
        self.falsify("a.1", "37 did throw")
        self.assertTrue(self.verdict()[0])


class Released(CheckerTest):
    """A run of `driver.py --seeds 4 --faults kill return --seconds 0.1` with the node built against abc68a3."""

    def setUp(self):
        super().setUp()
        with tarfile.open(pathlib.Path(__file__).with_name("abc68a3.tar.xz")) as archive:
            for member in archive:
                (self.folder / member.name).write_bytes(archive.extractfile(member).read())

    def test_it_loses_what_a_receiver_had_not_read_and_breaks_no_other_rule(self):
        self.assertEqual(self.rules(), {"lost"})
        self.assertFalse(self.verdict()[0])

    def test_what_it_lost_had_been_acknowledged(self):
        run = records.load(self.folder)
        losses = [match for violation in checker.check(run)
                  if (match := re.match(r"(\w)\.(\d+) to (\w): (\d+)\.\.(\d+) ", violation.text))]
        self.assertTrue(losses)
        for loss in losses:
            node, life, peer, _, last = loss.groups()
            lines = run.lives[records.Life(node, int(life))]
            # Up to the peer's end, since that release's watermark also passes what is then given up.
            down = next(i for i, line in enumerate(lines) if line.kind == "down" and line.words[0] == peer)
            marks = [line.words for line in lines[:down] if line.kind == "marks" and line.words[:2] == [peer, "0"]]
            self.assertGreaterEqual(int(marks[-1][3]), int(last))


if __name__ == "__main__":
    unittest.main()
