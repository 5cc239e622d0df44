"""The commands read the topics of earlier days from a publisher that has restarted since."""

import os
import re
import subprocess
import time
import unittest

import bowline
from commands import PATIENCE, Commands


class WithDesk(Commands):
    def publish(self, topic, data):
        self.run_as("desk", "pub", topic, "--lines", "-o", "journal=journal", stdin=data)

    def start_today(self):
        """It runs until the test ends, because its input stays open."""
        self.start("pub", "other", "--lines", "-o", "journal=journal", "--name", "desk", *self.on_host)

    def read(self, *options, **expected):
        return self.run_as("risk", "sub", "fills.*", "--wait", "1min", *options, **expected)[0]

    def engine(self, name):
        return bowline.Engine(name=name, device=self.on_host[1], peers_max=8, idle_sleep="1ms", control_socket="none")

    def poll_until(self, engine, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition(engine.poll(0.01)):
            self.assertLess(time.monotonic(), deadline)

    def record_without_their_ends(self, names):
        """The recording "copy" gets message 1 of each topic, and a gap for 2 and 3."""
        with self.engine("desk") as desk:
            def record(*options, **expected):
                recorder = self.start("sub", "fills.*", "--journal", "copy", *options, "--name", "risk", *self.on_host)
                self.poll_until(desk, lambda _: recorder.poll() is not None)
                self.ends(recorder, **expected)

            topics = [desk.publish(name) for name in names]
            for topic in topics:
                topic.send(b"a")
            record("--count", str(len(names)))
            for topic in topics:
                topic.send_many([b"b", b"c"])
                topic.close()
                self.poll_until(desk, lambda items: any(it.kind is bowline.EventKind.TOPIC_CLOSED for it in items))
            record("--until-end", status=1, says=rf"gap: messages 2\.\.3 of '{names[-1]}'")


class Syncs(WithDesk):
    def test_after_a_reboot_sub_takes_back_its_last_write_and_syncs_the_output_before_each_position(self):
        self.publish("fills.mon", b"a\nb\n")
        self.start_today()
        out = self.folder / "out"
        out.write_bytes(b"old\ntor")
        birth = subprocess.check_output(["stat", "-c", "%.9W", out], env={**os.environ, "LC_ALL": "C"}, text=True)
        device = out.stat().st_dev + (float(birth) != 0)  # where a file is known without its device
        (self.folder / "position").write_text(f"> writing {device}:{out.stat().st_ino} 4 9 {birth}")
        self.ends(self.start("sub", "fills.*", "--closed", "--until-end", "--lines", "--position-file", "position",
                             "--name", "risk", *self.on_host,
                             through=["sh", "-c", 'exec strace -y -o calls -P out -P position "$@" >>out', "sh"]))
        self.assertEqual(out.read_bytes(), b"old\na\nb\n")
        unsynced = set()
        calls = re.findall(r"(?m)^(p?write\w*|ftruncate|fdatasync)\(\d+<.*?/(out|position)>",
                           (self.folder / "calls").read_text())
        for call, file in calls:
            self.assertLessEqual(unsynced, {file}, calls)
            unsynced = set() if call == "fdatasync" else {file}
        self.assertEqual((calls[0], unsynced), (("ftruncate", "out"), set()))


class Days(WithDesk):
    def test_sub_takes_nothing_back_from_another_file_with_the_same_inode(self):
        self.publish("fills.mon", b"a\n")
        self.start_today()
        out = self.folder / "out"
        out.write_bytes(b"other\n")
        (self.folder / "position").write_text(f"> writing {out.stat().st_dev + 1}:{out.stat().st_ino} 4 9 1.0\n")
        self.ends(self.start("sub", "fills.*", "--closed", "--until-end", "--lines", "--position-file", "position",
                             "--name", "risk", *self.on_host, through=["sh", "-c", 'exec "$@" >>out', "sh"]))
        self.assertEqual(out.read_bytes(), b"other\na\n")

    def test_sub_reads_closed_topics_on_request_and_resumes_in_them(self):
        self.publish("fills.mon", b"a\nb\nc\n")
        self.publish("fills.tue", b"d\ne\n")
        self.start_today()
        resumed = ["--lines", "--position-file", "position"]
        self.assertEqual(self.read(*resumed, "--closed", "--count", "2"), b"a\nb\n")
        self.assertEqual(self.read(*resumed, "--until-end"), b"c\nd\ne\n")
        self.assertEqual(self.read(*resumed, "--closed", "--until-end"), b"")
        self.assertEqual(self.read("--lines", "--closed", "--until-end"), b"a\nb\nc\nd\ne\n")
        self.read("--closed", "--from", "now", status=2, says="--closed excludes --from now")

    def test_a_recorder_that_was_away_for_two_days_ends_up_complete(self):
        self.publish("fills.mon", b"a\nb\n")
        today = self.start("pub", "other", "--lines", "-o", "journal=journal", "--name", "desk", *self.on_host)
        self.read("--closed", "--count", "1", "--journal", "copy")
        self.ends(today)
        self.publish("fills.tue", b"c\n")
        self.publish("fills.wed", b"d\n")
        self.start_today()
        self.read("--count", "3", "--journal", "copy")
        self.assertEqual(self.ends(self.start("journal", "cat", "copy", "fills.*", "--lines"))[0], b"a\nb\nc\nd\n")

    def test_a_recorder_stores_the_lost_end_of_a_topic_without_a_journal(self):
        self.record_without_their_ends(["fills.mon"])
        self.ends(self.start("journal", "cat", "copy", "fills.mon"), status=1, says=r"2\.\.3")

        # A replay passes that gap on, and the numbers of the next day's messages come after it.
        self.publish("fills.tue", b"d\ne\n")
        self.start_today()
        self.run_as("risk", "sub", "fills.tue", "--closed", "--count", "2", "--journal", "copy", "--wait", "1min")
        backtest = self.start("sub", "all", "--lines", "--label", "--count", "3", "--name", "backtest", *self.on_host)
        self.run_as("simulator", "pub", "--replay", "copy", "--into", "all", "--speed", "max", "--wait-for", "1",
                    status=1, says="the journal lacks 2 messages")
        self.assertEqual(self.ends(backtest, status=1, says=r"gap: messages 2\.\.3 of 'all'")[0],
                         b"simulator all 1 a\nsimulator all 4 d\nsimulator all 5 e\n")

    def test_a_replay_waits_for_a_stalled_reader_at_one_gap_only(self):
        gaps = 40  # so a wait at each of them takes longer than the test's patience
        self.record_without_their_ends([f"fills.{day}" for day in range(gaps)])
        with self.engine("backtest") as stalled:
            stalled.subscribe("all")
            replay = self.start("pub", "--replay", "copy", "--into", "all", "--speed", "max", "--wait-for", "1",
                                "--linger", f"{PATIENCE / gaps}s", "-o", "suspect_after=10min",
                                "--name", "simulator", *self.on_host)
            self.poll_until(stalled, lambda items: any(isinstance(it, bowline.Message) for it in items))
            self.ends(replay, status=1, says=f"the journal lacks {2 * gaps} messages")


if __name__ == "__main__":
    unittest.main()
