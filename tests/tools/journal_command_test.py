"""`bowline journal`, on folders that `bowline pub` has written. Usage: journal_command_test.py BOWLINE"""

import fcntl
import json
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

BOWLINE = ""
PATIENCE = 60  # seconds
LAST = 2000


def lines(first, last):
    return "".join(f"<{number}>{'.' * 200}\n" for number in range(first, last + 1))


def run(*arguments, **options):
    return subprocess.run([BOWLINE, *map(str, arguments)], **{"stdout": subprocess.PIPE, **options},
                          stderr=subprocess.PIPE, text=True, timeout=PATIENCE)


def publish(journal, topic, text, name="desk"):
    done = run("pub", topic, "--lines", "--history", "64KiB", "--name", name, "--device", f"host:{journal}-group", "-o",
               f"journal={journal}", "-o", "journal_segment_bytes=64KiB", "-o", "peers_max=4", input=text)
    assert done.returncode == 0, done.stderr
    return done.stderr


class JournalCommandTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.original = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "journal")
        publish(cls.original, "orders", lines(1, LAST))
        publish(cls.original, "other", lines(1, LAST))

    def setUp(self):
        self.journal = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "journal")
        shutil.copytree(self.original, self.journal)
        self.orders, self.other = (next(self.journal.glob(topic + "@*")) for topic in ("orders", "other"))

    def expect(self, code, command, *arguments, says="", **options):
        done = run("journal", command, self.journal, *arguments, **options)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(says, done.stderr)
        self.assertNotIn("\x1b", (done.stdout or "") + done.stderr)
        return done

    def cat(self, *arguments, code=0, says=""):
        return self.expect(code, "cat", "orders", *arguments, says=says).stdout

    def follower(self, *arguments):
        process = self.enterContext(subprocess.Popen(
            [BOWLINE, "journal", "cat", self.journal, "orders", "--lines", "--follow", "--from", str(LAST), *arguments],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        self.assertEqual(process.stdout.readline(), lines(LAST, LAST))
        return process

    def files(self):
        return {path: path.read_bytes() for path in self.journal.rglob("*") if path.is_file()}

    def test_cat_merges_topics_by_time(self):
        publish(self.journal, "orders", "last\n")
        merged = lines(1, LAST) * 2 + "last\n"
        self.assertEqual(self.expect(0, "cat", "other", "orders", "--lines").stdout, merged)
        self.assertEqual(self.expect(0, "cat", "*", "--lines").stdout, merged)
        self.assertEqual(self.expect(0, "cat", ">", "--lines", "--label", "--send-times", "--from", LAST).stdout,
                         f"- desk orders {LAST} {lines(LAST, LAST)}- desk other {LAST} {lines(LAST, LAST)}"
                         f"- desk orders {LAST + 1} last\n")
        self.expect(2, "cat", "orders", "odrers", says="has no topic 'odrers'")
        self.expect(2, "cat", ">", "--follow", says="--follow reads one topic")
        min(self.other.glob("*.seg")).unlink()
        self.expect(1, "cat", ">", says="of 'other' from 'desk' are missing")

    def test_cat_prints_send_times(self):
        done = run("journal", "cat", pathlib.Path(__file__).parents[1] / "journal/golden/2", "md.AAPL", "--lines",
                   "--send-times")
        self.assertEqual(done.stdout, "- aaa\n2026-03-02T09:30:15.000000001Z bbb\n")

    def test_verify_shows_its_progress_on_a_terminal(self):
        terminal, theirs = (self.enterContext(open(end, "r+b", 0)) for end in os.openpty())
        signal.signal(signal.SIGIO, signal.SIG_IGN)  # which tells the holder of a lease that somebody waits
        with open(sorted(self.orders.glob("*.seg"))[1], "rb") as leased:  # the command waits for this file
            fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            process = self.enterContext(subprocess.Popen([BOWLINE, "journal", "verify", self.journal, "--jobs", "2"],
                                                         stdout=subprocess.PIPE, stderr=theirs))
            theirs.close()
            shown = b""
            while b"verified 1 of 2 logs" not in shown:
                shown += terminal.read(100)
        self.assertEqual([line.split()[0] for line in process.stdout], [b"'orders'", b"'other'"])
        self.assertEqual(process.wait(PATIENCE), 0)

    def test_parallel_verification_keeps_its_order_and_its_descriptors(self):
        for copy in range(24):
            shutil.copytree(self.other, self.other.with_suffix(f".{copy + 1:016x}"))
        min(self.orders.glob("*.seg")).unlink()
        alone = self.expect(1, "verify", "--jobs", 1, says="1 of 26 logs is harmed").stdout
        for limit in 1024, 32:
            self.assertEqual(self.expect(1, "verify", "--jobs", 26, preexec_fn=lambda: resource.setrlimit(
                resource.RLIMIT_NOFILE, (limit, limit))).stdout, alone)

    def test_a_sound_folder(self):
        table = [row.split() for row in self.expect(0, "list").stdout.splitlines()]
        self.assertEqual([row[:6] for row in table[:2]], [["TOPIC", "PUBLISHER", "STATE", "OLDEST", "NEWEST", "SYNCED"],
                                                          ["orders", "desk", "closed", "1", str(LAST), str(LAST)]])
        log, _ = json.loads(self.expect(0, "list", "--json").stdout)["logs"]
        self.assertEqual((log["id"], log["path"], log["newest"], [epoch["first"] for epoch in log["epochs"]]),
                         (table[1][-1], str(self.orders), LAST, [1]))
        self.assertEqual(self.expect(0, "verify").stdout,
                         "".join(f"'{topic}' from 'desk': sound, {LAST} messages\n" for topic in ("orders", "other")))
        self.assertEqual(self.cat("--lines", "--log", log["id"]), lines(1, LAST))
        self.assertEqual(self.cat("--count", 2), lines(1, 2).replace("\n", ""))
        self.assertEqual(self.cat("--lines", "--label", "--timestamps", "--count", 1),
                         f"{log['oldest_time']} desk orders 1 {lines(1, 1)}")

    def test_where_it_begins_and_ends(self):
        publish(self.journal, "orders", lines(LAST + 1, LAST + 2))
        later = self.cat("--lines", "--timestamps", "--from", LAST + 1).split()[0]
        for start, first in [("first", 1), ("1e3", 1000), (later, LAST + 1), ("2001-01-01", 1), ("now", LAST + 3),
                             (LAST + 3, LAST + 3)]:
            self.assertEqual(self.cat("--lines", "--from", start), lines(first, LAST + 2), start)
        self.cat("--from", LAST + 4, code=1, says=f"ends with message {LAST + 2}")
        self.cat("--from", LAST, "--count", 4, code=1, says="after 3 of the 4 messages")
        self.assertEqual(json.loads(self.expect(0, "cat", "orders", "--from", 7, "--count", 2, "--json").stderr),
                         {"messages": 2, "bytes": 406, "gaps": 0, "missed": 0, "next": 9, "kind": "summary",
                          "ingest_gaps": 0, "ingest_missed": 0})

    def test_following(self):
        counted, endless, short, unread = (self.follower(*more) for more in (["--count", "501"], [], ["--count", "999"],
                                                                             []))
        unread.stdout.close()
        self.assertEqual(unread.wait(PATIENCE), 1)
        publish(self.journal, "orders", more := lines(LAST + 1, LAST + 500))
        for process in counted, endless, short:
            self.assertEqual(process.stdout.read(len(more)), more)
        endless.send_signal(signal.SIGINT)
        short.terminate()
        self.assertEqual([process.wait(PATIENCE) for process in (counted, endless, short)], [0, 0, 1])
        self.cat("--follow", "--from", "now", "--timeout", "1ms", code=1, says="--timeout")

    def test_harm_is_named_by_number_and_nothing_is_changed(self):
        segments = sorted(self.orders.glob("*.seg"))
        segments[1].write_bytes(segments[1].read_bytes().replace(b">...", b">..!", 1))
        shutil.copy(self.other / segments[3].name, segments[3])
        segments[5].unlink()
        before = self.files()
        verdict = json.loads(self.expect(1, "verify", "--json", says="1 of 2 logs").stdout)
        harmed, other = verdict["logs"]
        self.assertEqual([verdict["sound"], harmed["sound"], other["sound"]], [False, False, True])
        self.assertEqual([(gap["cause"], gap["file"]) for gap in harmed["gaps"]],
                         [*zip(["damaged", "foreign", "missing"], map(str, segments[1:6:2]))])
        lost = {number for gap in harmed["gaps"] for number in range(gap["first"], gap["last"] + 1)}
        self.assertEqual(harmed["messages"], LAST - len(lost))

        done = self.expect(1, "cat", "orders", "--lines", "--json", says=f"missed {len(lost)} messages, in 3 gaps")
        self.assertEqual(done.stdout, "".join(lines(it, it) for it in range(1, LAST + 1) if it not in lost))
        self.assertEqual([*map(json.loads, done.stderr.splitlines()[:3])], [
            {"event": "topic_gap", "kind": "topic_gap", "publisher": "desk", "topic": "orders", **gap}
            for gap in harmed["gaps"]])
        words = "messages {first}..{last} of 'orders' from 'desk' are damaged in {file}".format(**harmed["gaps"][0])
        self.cat(code=1, says=words)
        self.assertIn(words, self.expect(1, "verify").stdout)
        self.assertEqual(self.files(), before)

    def test_a_log_that_is_gone_is_missing_until_its_line_is_deleted(self):
        shutil.rmtree(self.orders)
        for _ in "before", "after a new log has taken its place":
            self.assertIn(f"{self.orders}: missing", self.expect(1, "verify", says="1 log is missing").stdout)
            publish(self.journal, "orders", "anew\n")
        verdict = json.loads(self.expect(1, "verify", "--json", says=f"line from {self.journal}/inventory").stdout)
        self.assertEqual((verdict["sound"], verdict["missing_logs"]), (False, [str(self.orders)]))
        self.expect(1, "verify", "orders")
        self.expect(1, "verify", "*")
        self.expect(0, "verify", "other")
        inventory = self.journal / "inventory"
        inventory.write_text("\ufeff" + inventory.read_text().replace(self.orders.name, "").replace("\n", "\r\n"))
        self.expect(0, "verify")
        for log in self.journal.glob("*@*"):
            shutil.rmtree(log)
        self.expect(1, "verify", says="2 logs are missing")

    def test_the_next_writer_completes_an_inventory(self):
        (self.journal / "inventory").write_text(self.other.name[:-3])
        self.expect(0, "verify")
        publish(self.journal, "third", "one\n")
        shutil.rmtree(self.orders)
        shutil.rmtree(self.other)
        self.expect(1, "verify", says="2 logs are missing")

    def test_a_recorder_keeps_an_inventory(self):
        device = ["--device", f"host:{self.journal}-group"]
        self.journal = self.journal.with_name("recording")
        recorder = self.enterContext(subprocess.Popen(
            [BOWLINE, "sub", "fills", "--count", "1", "--journal", self.journal, "--name", "recorder", *device],
            stderr=subprocess.DEVNULL))
        self.addCleanup(recorder.kill)
        run("pub", "fills", "--hold-for", "recorder", "--name", "desk", *device, input="one")
        self.assertEqual(recorder.wait(PATIENCE), 0)
        shutil.rmtree(*self.journal.glob("fills@*"))
        self.expect(1, "verify", says="1 log is missing")

    def test_a_named_topic_must_be_there_even_without_an_inventory(self):
        (self.journal / "inventory").unlink()
        shutil.rmtree(self.other)
        self.assertEqual(self.expect(0, "verify", "orders").stdout, f"'orders' from 'desk': sound, {LAST} messages\n")
        verdict = json.loads(self.expect(1, "verify", "orders", "other", "--json", says="has no topic 'other'").stdout)
        self.assertEqual((verdict["sound"], verdict["missing_topics"]), (False, ["other"]))
        self.expect(2, "verify", "a.>.b")

    def test_an_unreadable_log_hides_no_other(self):
        for file in self.orders.iterdir():
            file.write_text("scrawl")
        self.journal = self.journal.rename(self.journal.with_name("a\x1b[2J"))
        self.assertIn("other", self.expect(1, "list", says=self.orders.name).stdout)
        self.assertEqual({log["state"] for log in json.loads(self.expect(1, "list", "--json").stdout)["logs"]},
                         {"closed", "unreadable"})
        self.assertIn("'other' from 'desk': sound", self.expect(1, "verify").stdout)
        self.cat(code=1, says=self.orders.name)
        self.expect(0, "cat", "other")

    def test_files_of_other_programs_are_mentioned_and_do_no_harm(self):
        beside = [self.journal / ".DS_Store", self.journal / f"._{self.orders.name}"]
        inside = [self.orders / ".DS_Store", self.orders / "0000000000000001.seg.bak"]
        for path in beside + inside:
            path.write_text("scrawl")
        verdict = json.loads(self.expect(0, "verify", "--json").stdout)
        self.assertEqual((verdict["other_files"], verdict["logs"][0]["other_files"]),
                         ([*map(str, beside)], [*map(str, inside)]))
        self.assertEqual(self.expect(0, "verify").stdout.count("is not part of the journal"), 4)
        publish(self.journal, "orders", "more\n")
        self.assertEqual(self.cat("--lines"), lines(1, LAST) + "more\n")

    def test_a_backup_that_is_copied_over_a_longer_journal_is_not_sound(self):
        before = set(self.orders.glob("*.seg"))
        publish(self.journal, "orders", lines(1, 400))
        shutil.copytree(self.original, self.journal, dirs_exist_ok=True)
        left = min(set(self.orders.glob("*.seg")) - before)
        self.assertRegex(self.expect(1, "verify").stdout, f"{left.name}.* is newer than the rest of this log")

    def test_a_backup_beside_a_new_log_gives_a_warning(self):
        shutil.rmtree(self.journal)
        self.assertNotIn("several logs", publish(self.journal, "orders", "new\n"))
        newest, = self.journal.glob("orders@*")
        shutil.copytree(self.original, self.journal, dirs_exist_ok=True)
        self.assertRegex(publish(self.journal, "orders", "more\n"), f"several logs.*{newest.name}")
        shutil.rmtree(newest)
        self.assertIn(f"synced up to message {LAST + 1}", publish(self.journal, "orders", "more\n"))

    def lease(self, path, kind):
        """Takes a lease, and gives it up when asked. Returns a list that then has one entry."""
        file = self.enterContext(open(path))
        asked = []
        previous = signal.signal(signal.SIGIO, lambda *_: asked.append(file.close()))
        self.addCleanup(signal.signal, signal.SIGIO, previous)
        fcntl.fcntl(file, fcntl.F_SETLEASE, kind)
        return asked

    def test_a_lease_on_any_file_only_delays_writers_and_readers(self):
        for path in self.journal / "lock", self.orders / "head.1", self.orders / "mark", None:
            asked = self.lease(path or max(self.orders.glob("*.seg")), fcntl.F_RDLCK)
            publish(self.journal, "orders", "more\n")
            self.assertTrue(asked, path)
        asked = self.lease(min(self.orders.glob("*.seg")), fcntl.F_WRLCK)
        self.assertEqual(self.cat("--lines"), lines(1, LAST) + "more\n" * 4)
        self.assertTrue(asked)

    def node(self):
        return ["--name", "desk", "--device", f"host:{self.journal}-group", "-o", f"journal={self.journal}", "-o",
                "peers_max=4"]

    def test_pub_fails_if_its_journal_was_removed_after_the_last_sync(self):
        process = self.enterContext(subprocess.Popen([BOWLINE, "pub", "orders", "--lines", *self.node()],
                                                     stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        print("more", file=process.stdin, flush=True)
        deadline = time.monotonic() + PATIENCE
        while json.loads(self.expect(0, "list", "--json").stdout)["logs"][0]["synced"] == LAST:
            self.assertLess(time.monotonic(), deadline)
        shutil.rmtree(self.journal)
        self.assertRegex(process.communicate(timeout=PATIENCE)[1], f"has failed after message {LAST + 1}.*was removed")
        self.assertEqual(process.returncode, 1)

    def test_doctor_objects_exactly_when_a_publisher_cannot_start(self):
        def folder_for(path):
            path.unlink()
            path.mkdir()

        following = self.orders / f"{int(max(self.orders.glob('*.seg')).stem, 16) + 1:016x}.seg"
        for name, starts, harm in [
            ("one head lost", True, (self.orders / "head.0").unlink),
            ("both heads lost", False, lambda: [head.unlink() for head in self.orders.glob("head.*")]),
            ("unusable lock", False, lambda: folder_for(self.journal / "lock")),
            ("unusable mark", False, lambda: folder_for(self.orders / "mark")),
            ("file in the way", False, lambda: following.write_text("x" * 500)),
        ]:
            with self.subTest(name):
                shutil.rmtree(self.journal)
                shutil.copytree(self.original, self.journal)
                harm()
                check = self.assertNotRegex if starts else self.assertRegex
                check(run("doctor", *self.node()).stdout, "stops +journal")
                self.assertEqual(run("pub", "orders", *self.node(), input="").returncode, 0 if starts else 1)

    def test_wrong_usage(self):
        publish(self.journal, "orders", "spare\n", name="spare")
        self.assertEqual(self.cat("--publisher", "spare"), "spare")
        self.cat(code=2, says="choose one of 'desk', 'spare'")
        self.cat("--publisher", "\x1b[2J", code=2, says="'desk', 'spare'")
        self.cat("--log", "7", code=2, says="no such log")
        self.cat("--label", code=2, says="--lines")
        for start in "0", "soon", str(2**63):
            self.cat("--from", start, code=2, says="must be first, now")
        self.expect(2, "cat", "fills", says="it has 'orders', 'other'")
        folder = self.journal.parent
        for self.journal, words in (folder / "nowhere", "nowhere"), (__file__, "is a file"), ("", "no path"):
            for command in ["list"], ["verify"], ["cat", "orders"]:
                self.expect(2, *command, says=words)
        os.mkdir(empty := folder / "empty")
        self.journal = empty
        self.assertEqual(self.expect(0, "list").stdout, "no logs\n")
        self.expect(2, "verify", says="nothing was verified")

    def test_output_that_cannot_be_written_is_a_failure(self):
        with open("/dev/full", "w") as full:
            for command in ["list"], ["verify"], ["cat", "orders"]:
                self.expect(1, *command, says="cannot write standard output", stdout=full)


if __name__ == "__main__":
    BOWLINE = sys.argv.pop(1)
    unittest.main()
