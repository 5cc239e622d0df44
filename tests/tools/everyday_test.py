"""Commands as people type them: defaults, parts of a topic, JSON Lines, losses, requests and paths."""

import base64
import datetime
import json
import os
import pathlib
import pty
import random
import signal
import subprocess
import sys
import time
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import bowline  # noqa: E402
from commands import BOWLINE, PATIENCE, Commands  # noqa: E402
from free_port import free_port  # noqa: E402

PATIENT = ["-o", "suspect_after=60s"]


def numbers(first, last):
    return "".join(f"{it}\n" for it in range(first, last + 1)).encode()


def now():
    return f"@{time.time():.6f}"


def parsed(output):
    return [json.loads(line) for line in output.splitlines()]


def as_input(lines):
    return b"".join(json.dumps(it).encode() + b"\n" for it in lines)


def content(line):
    return line["text"].encode() if "text" in line else base64.b64decode(line["base64"], validate=True)


class Everyday(Commands):
    """The default host group and the home directory are the test's own."""

    def setUp(self):
        super().setUp()
        (self.folder / "bowline-host/default").mkdir(parents=True)  # otherwise the group would be in /tmp
        own = dict.fromkeys(("BOWLINE_RUN_DIR", "XDG_RUNTIME_DIR", "HOME"), str(self.folder))
        self.enterContext(unittest.mock.patch.dict(os.environ, own))

    def out(self, *words, **expected):
        return self.ends(self.start(*words), **expected)[0]

    def until(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not (result := condition()):
            self.assertLess(time.monotonic(), deadline, "waited in vain")
            time.sleep(0.01)
        return result

    def await_line(self, stream, part):
        while part.encode() not in (line := stream.readline()):
            self.assertTrue(line, f"it has ended without saying {part}")

    def feed(self, process, data):
        process.stdin.write(data)
        process.stdin.flush()

    def serve(self, *words, stdin):
        """Returns a publisher that has published all of its input."""
        process = self.start("pub", "--stay", *words)
        process.stdin.write(stdin)
        process.stdin.close()
        self.await_line(process.stderr, "published")
        return process

    def subscribers(self):
        done = subprocess.run([BOWLINE, "topics", "--json", "--interval", "1ms"], capture_output=True)
        return {it["name"]: it for topic in json.loads(done.stdout)["topics"] for it in topic["subscribers"]}


class Defaults(Everyday):
    def test_a_message_needs_no_option_and_is_taken_literally(self):
        reader = self.start("sub", "prices", "--count", "1")
        self.out("pub", "prices", "[a,b]", "--wait-for", "1", says="'sub-[0-9]+-[0-9a-f]{4}' reads")
        self.assertEqual(self.ends(reader)[0], b"[a,b]")

    def test_a_terminal_gets_one_newline_after_each_message(self):
        self.serve("t", "--json-lines", stdin=as_input([{"text": "a"}, {"text": "b\n"}]))
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        subprocess.run([BOWLINE, "sub", "t", "--until", "now"], stdout=terminal, check=True, timeout=PATIENCE)
        os.close(terminal)
        self.assertEqual(os.read(screen, 100), b"a\r\nb\r\n")

    def test_a_journal_needs_a_name_that_lasts(self):
        self.out("pub", "t", "x", "-o", "journal=day", status=2, says="needs --name")
        self.out("sub", "t", "--journal", "day", status=2, says="needs --name")

    def test_help_names_what_does_not_exist(self):
        self.out("help", "journal", "dog", status=2, says=r"there is no subcommand 'dog' \(see `bowline journal --h")

    def test_a_mistyped_word_gets_a_suggestion_and_the_right_help(self):
        for words, meant, page in (
                ("publish t", "pub", ""), ("subscribe t", "sub", ""), ("topic", "topics", ""),
                ("help jornal", "journal", ""), ("help journal lst", "list", " journal"),
                ("journal verfy day", "verify", " journal"), ("sub t --form 5", "--from", " sub"),
                ("sub t --tail=5", "--last", " sub"), ("sub t --since 09:30", "--from", " sub"),
                ("journal cat day t --jsonl", "--json-lines", " journal cat"),
                ("pub t --journal day", "-o journal=DIR", " pub"), ("ctl peers --jsn", "--json", " ctl")):
            self.out(*words.split(), status=2, says=rf"; did you mean '{meant}'\? \(see `bowline{page} --help`\)")
        self.out("version", "--tail", status=2, says=r"--tail \(see")

    def test_a_missing_setting_names_its_option(self):
        self.out("node", "--name", "a", status=2, says="key 'device' is missing.*; give it with --device")
        self.out("node", "--device", "host", status=2, says="key 'name' is missing.*; give it with --name")

    def test_a_missing_journal_is_named(self):
        for words in ("journal cat rec t", "journal cat rec >", "journal cat rec t --log 1", "journal list rec",
                      "journal verify rec", "pub --replay rec"):
            self.out(*words.split(), status=2, says=": there is no journal directory 'rec'; check the path\n$")

    def test_help_shows_how_to_record_a_topic(self):
        for command in "sub", "journal", "record":
            self.assertRegex(self.out("help", command), rb"bowline sub .*--journal \w+ --name")

    def test_a_reader_that_leaves_causes_no_error_message(self):
        self.out("pub", "t", "--lines", "--name", "a", "-o", "journal=day", stdin=numbers(1, 10))
        for words in ["keys"], ["version"], ["journal", "cat", "day", "t"], ["journal", "verify", "day"]:
            gone, pipe = os.pipe()
            os.close(gone)
            done = subprocess.run([BOWLINE, *words], cwd=self.folder, stdout=pipe, stderr=subprocess.PIPE)
            os.close(pipe)
            self.assertEqual((done.returncode, done.stderr), (1, b""), words)


class Parts(Everyday):
    def publish_in_three_periods(self, *options):
        """Returns the two times between them. The publisher goes on running."""
        self.publisher, times = self.start("pub", "t", "--lines", "--name", "a", "-o", "journal=day", *options), []
        for first in 1, 11, 21:
            self.feed(self.publisher, numbers(first, first + 9))
            self.until(lambda: [it["synced"] for it in bowline_logs(self.folder / "day")] == [first + 9])
            times.append(now())
        return times[:2]

    def check_parts(self, read, one, two):
        for options, first, last in (
                (["--until", "now"], 1, 30), (["--until", one], 1, 10), (["--from", one, "--until", two], 11, 20),
                (["--from", two, "--until", "now"], 21, 30), (["--from", "5", "--until", "7"], 5, 7),
                (["--last", "2", "--until", "now"], 29, 30), (["--last", "3", "--until", two], 18, 20),
                (["--last", "99", "--until", "4"], 1, 4), (["--until", "yesterday"], 1, 0)):
            with self.subTest(read=read, options=options):
                self.assertEqual(self.out(*read, "--lines", *options), numbers(first, last))

    def test_by_the_time_of_the_journal(self):
        times = self.publish_in_three_periods()
        for read in ["sub", "t"], ["journal", "cat", "day", "t"], ["journal", "cat", "day", ">"]:
            self.check_parts(read, *times)
        self.out("sub", "t", "--until", "7", says="--from 'a:t:[0-9a-f]{16}:8'")

    def test_by_send_times_in_a_later_recording(self):
        times = self.publish_in_three_periods("--timestamps")
        self.out("sub", "t", "--journal", "copy", "--count", "30", "--name", "recorder")
        for read in ["sub", "t"], ["journal", "cat", "copy", "t"]:
            self.check_parts(read, *times)

    def test_a_period_includes_its_start_but_not_its_end(self):
        self.publish_in_three_periods("--timestamps")
        times = [it["send_time"] for it in parsed(self.out("journal", "cat", "day", "t", "--json-lines"))]
        for read in ["sub", "t"], ["journal", "cat", "day", "t"], ["journal", "cat", "day", ">"]:
            self.assertEqual(self.out(*read, "--lines", "--from", times[10], "--until", times[20]), numbers(11, 20))

    def test_the_last_messages_and_then_the_new_ones(self):
        self.publish_in_three_periods()
        for read, newest in (["sub", "t"], 30), (["journal", "cat", "day", "t", "--follow"], 31):
            reader = self.start(*read, "--lines", "--last", "1", "--count", "2")
            self.assertEqual(reader.stdout.readline(), numbers(newest, newest))
            self.feed(self.publisher, numbers(newest + 1, newest + 1))
            self.assertEqual(self.ends(reader)[0], numbers(newest + 1, newest + 1))

    def test_an_end_that_is_still_to_come(self):
        self.publish_in_three_periods()
        end = time.time() + 2
        readers = [self.start(*read, "--lines", "--from", "first", "--until", f"@{end:.3f}")
                   for read in (["sub", "t"], ["journal", "cat", "day", "t", "--follow"])]
        for reader in readers:
            self.assertEqual(self.ends(reader)[0], numbers(1, 30))
            self.assertGreater(time.time(), end - 0.001)

    def test_an_empty_period_shows_what_the_journal_covers(self):
        self.out("pub", "t", "--lines", "--timestamps", "--name", "a", "-o", "journal=day", stdin=numbers(1, 20))
        times = [it["send_time"] for it in parsed(self.out("journal", "cat", "day", "t", "--json-lines"))]
        for topic in "t", ">":
            self.assertEqual(self.out("journal", "cat", "day", topic, "--from", "@60", "--until", "@120",
                                      says="^no message was selected from 1970-01-01T00:01:00.* until 1970-01-01T00:02:"
                                           rf".*; 't' from 'a' has messages 1\.\.20, from {times[0]} "
                                           rf"to {times[-1]}\n$"), b"")
        self.assertEqual(self.out("journal", "cat", "day", "t", "--lines", "--times", "--from", "20", says="^$"),
                         self.out("journal", "cat", "day", "t", "--lines", "--timestamps", "--from", "20"))

    def test_a_start_behind_the_end_fails(self):
        self.serve("t", "--lines", "--name", "a", "-o", "journal=day", stdin=numbers(1, 20))
        for read in ["sub", "t"], ["journal", "cat", "day", "t"]:
            self.assertEqual(self.out(*read, "--from", "21", "--until", "now"), b"")
            self.out(*read, "--from", "22", "--until", "now", status=1,
                     says="--from 22: 't' from 'a' ends with message 20")
            self.out(*read, "--from", "0930", "--until", "0931", *(["--timeout", "1ms"] if "sub" in read else []),
                     status=1, says="^warning: --from 0930 means message 930; for the time, write 09:30\n"
                                    "warning: --until 0931 means message 931; for the time, write 09:31\n[^w]")

    def test_a_given_wait_limits_the_wait_for_the_first_publisher(self):
        for options in ["--last", "5"], ["--until", "5"], ["--last", "5", "--until-end"]:
            self.out("sub", "t", *options, "--wait", "100ms", status=1,
                     says="no publisher of 't' has appeared within --wait 100ms")
        self.out("sub", "t", "--until-end", "--wait", "1ms", "--timeout", "500ms", status=1, says="--timeout")
        self.serve("t", "--lines", stdin=numbers(1, 2))
        self.assertEqual(self.out("sub", "t", "--lines", "--last", "1", "--wait", "3s", "--timeout", "4s", status=1,
                                  says="--timeout"), numbers(2, 2))

    def test_an_end_among_other_symbols(self):
        self.serve("t", "--lines", "--keyed", stdin=b"A 1\nA 2\nB 3\n")
        self.assertEqual(self.out("sub", "t", "--lines", "--key", "A", "--until", "now"), b"A 1\nA 2\n")
        self.assertEqual(self.out("sub", "t", "--key", "A", "--initial-values", "--from", "now", "--until", "now"),
                         b"A 2")
        self.out("sub", "other", "--until", "now", status=1,
                 says="no running publisher has a topic that matches 'other'")


def bowline_logs(folder):
    done = subprocess.run([BOWLINE, "journal", "list", folder, "--json"], capture_output=True)
    return json.loads(done.stdout)["logs"] if done.returncode == 0 else []


class JsonLines(Everyday):
    def test_any_bytes_and_keys_come_back_unchanged(self):
        dice = random.Random(1)
        messages = [b"", b'"\\\t\r\n', "é€😀".encode(), b"\xff", b"\0", b"\xed\xa0\x80", b"\xc0\xaf", bytes(range(256)),
                    *(dice.randbytes(size) for size in range(1, 300))]
        given = [{"topic": "ab"[index % 2], "base64": base64.b64encode(it).decode(), "key": str(2**64 - 1 - index)}
                 for index, it in enumerate(messages)]
        given[-1]["retires_key"] = True

        def essence(lines):
            return sorted(((it["topic"], content(it), it["key"], it.get("retires_key")) for it in lines),
                          key=lambda it: it[0])

        self.out("pub", "--json-lines", "--name", "a", "-o", "journal=day", stdin=as_input(given))
        exported = self.out("journal", "cat", "day", ">", "--json-lines")
        self.assertEqual(essence(parsed(exported)), essence(given))
        self.serve("--json-lines", "--timestamps", stdin=exported)
        read = parsed(self.out("sub", ">", "--json-lines", "--until", "now"))
        self.assertEqual(essence(read), essence(given))
        self.assertEqual([it["number"] for it in read if it["topic"] == "b"], list(range(1, len(given) // 2 + 1)))
        self.assertIn("é€😀", [it.get("text") for it in read])
        self.assertLessEqual(read[0]["send_time"], read[0]["arrival_time"])

    def test_a_gap_keeps_its_place(self):
        given = as_input([{"text": "a"}, {"kind": "topic_gap", "first": 2, "last": 4}, {"text": "b"}])
        readers = [self.start("sub", "t", "--until-end", *how)
                   for how in (["--json-lines"], ["--journal", "copy", "--name", "recorder"])]
        self.out("pub", "t", "--json-lines", "--wait-for", "2", "--hold-for", "all", stdin=given, status=1,
                 says="(?s)2 of 2 subscribers.*3 messages are missing from the input")
        live, _ = (self.ends(reader, status=1, says="missed 3 messages")[0] for reader in readers)
        for output in live, self.out("journal", "cat", "copy", "t", "--json-lines", status=1):
            self.assertEqual([(it["kind"], it.get("number") or (it["first"], it["last"])) for it in parsed(output)],
                             [("message", 1), ("topic_gap", (2, 4)), ("message", 5)])
        self.out("pub", "--replay", "copy", status=1, says="gap: messages 2..4 of 't' from .* were not recorded")

    def test_the_events_of_a_feed_keep_their_topic_and_place(self):
        def event(kind, first, last, topic="a"):
            return {"kind": kind, "topic": topic, "first": first, "last": last}

        def essence(lines):
            return sorted(((it["topic"], it.get("text") or (it["kind"], it["first"], it["last"])) for it in lines),
                          key=lambda it: it[0])

        given = [{"topic": "b", "text": "b1"}, event("feed_started", 5, 0), {"topic": "a", "text": "a1"},
                 event("feed_incomplete", 6, 0), event("ingest_restarted", 1, 5), event("ingest_gap", 1, 2),
                 event("ingest_gap", 7, 7, "b"), event("feed_overlap", 3, 3), {"topic": "b", "text": "b2"},
                 {"topic": "a", "text": "a2"}]
        self.out("pub", "--json-lines", "--name", "a", "-o", "journal=day",
                 stdin=as_input([*given, event("feed_silent", 4, 0)]))
        self.assertEqual(essence(parsed(self.out("journal", "cat", "day", ">", "--json-lines"))), essence(given))

    def test_an_event_that_cannot_be_passed_on_fails(self):
        gap, message = {"kind": "ingest_gap", "first": 1, "last": 2}, {"text": "a"}
        for given, says in (([message, gap], "ingest_gap of line 2 .* no message follows it"),
                            ([gap, {**message, "key": 1}], "ingest_gap of line 1 .* has a key"),
                            ([*[gap] * 5, message], "ingest_gap of line 5 .* only four"),
                            *(([message, {"kind": kind}], f"{kind} of line 2 .* cannot repeat it")
                              for kind in ("ingest_failed", "topic_rewound", "topic_incomplete"))):
            self.out("pub", "t", "--json-lines", stdin=as_input(given), status=1,
                     says=f"(?s){says}.* in 1 messages.*not told of 1 of the input's events")

    def test_a_bad_line_is_named(self):
        for line, says in ((b"hello", "is not a JSON object"), (b"{}", "either the string 'text' or"),
                           (b'{"base64":"a=b="}', "not Base64"), (b'{"text":"","key":-1}', "has a 'key' that"),
                           (b'{"kind":"topic_gap"}', "is a gap"), (b'{"text":""}', "correct its 'topic'"),
                           (b'{"kind":"feed_started"}', "must have the number 'first'"),
                           (b'{"kind":"ingest_gap","first":2,"last":1}', "must not be above")):
            self.out("pub", "--json-lines", stdin=b"\xef\xbb\xbf\r\n" + line, status=1,
                     says="line 2 of standard input.*" + says)


class Losses(Everyday):
    def test_the_publisher_s_side_shows_who_has_missed_how_many(self):
        with open(self.folder / "got", "wb") as got:
            reader = self.enterContext(subprocess.Popen([BOWLINE, "sub", "t", "--lines", "--name", "risk"], stdout=got))
        self.addCleanup(reader.kill)
        publisher = self.start("pub", "t", "--lines", "--history", "64KiB", "--wait-for", "1", "--name", "feed",
                               "-o", "suspect_after=60s", "-o", "control_socket=./feed.sock")
        self.feed(publisher, numbers(1, 1))
        self.until(lambda: self.subscribers().get("risk", {}).get("handled") == 1)
        self.assertNotIn(b"MISSED", self.out("topics", "--interval", "1ms"))
        reader.send_signal(signal.SIGSTOP)
        self.feed(publisher, numbers(2, 100000))
        reader.send_signal(signal.SIGCONT)
        self.until(lambda: self.subscribers()["risk"]["handled"] == 100000)
        missed = self.subscribers()["risk"]["missed"]
        self.until(lambda: missed + (self.folder / "got").read_bytes().count(b"\n") == 100000)
        self.assertGreater(missed, 0)
        self.assertRegex(self.out("topics", "--subscribers", "--interval", "1ms").decode(),
                         rf"MAX-MISSED  MISSED-BY\n.* {missed}  risk\n\n.*MISSED\n.* {missed}\n")
        self.assertRegex(self.out("ctl", "--socket", "feed.sock", "topics").decode(), rf"risk .* {missed}\n")
        reader.terminate()
        self.await_line(publisher.stderr, "'risk' has left")
        self.ends(publisher, says=f"0 of 1 subscribers have reached the end; 'risk' has missed {missed} messages")

    def test_a_gap_counts_if_messages_follow_it_in_the_same_poll(self):
        self.serve("t", "--lines", "--history", "64KiB", "--name", "feed", stdin=numbers(1, 100000))
        oldest, = parsed(self.out("sub", "t", "--json-lines", "--from", "first", "--count", "1"))
        self.start("sub", "t", "--from", f"feed:t:{oldest['epoch']}:1", "--name", "risk")
        self.until(lambda: self.subscribers().get("risk", {}).get("handled") == 100000)
        self.assertEqual(self.subscribers()["risk"]["missed"], oldest["number"] - 1)

    def test_a_program_learns_what_its_subscriber_has_missed(self):
        with bowline.Engine(name="feed", device="host") as engine:
            topic = engine.publish("t", history_bytes=1 << 16)
            for _ in range(1000):
                topic.send(bytes(100))
            oldest = topic.status().oldest
            self.start("sub", "t", "--from", f"feed:t:{topic.epoch:016x}:1")
            self.until(lambda: engine.poll(0) is not None and [it.handled for it in topic.subscribers()] == [1000])
            self.assertEqual([it.missed for it in topic.subscribers()], [oldest - 1])

    def test_a_node_out_of_reach_may_be_a_stopped_subscriber(self):
        reader = self.start("sub", "t", "--name", "slow")
        self.serve("t", "x", "--wait-for", "1", stdin=b"")
        reader.send_signal(signal.SIGSTOP)
        self.out("topics", "--subscribers", "--interval", "1ms", "--timeout", "1s", status=1,
                 says="cannot reach 'slow': .* may be a subscriber that is stopped")

    def test_the_list_waits_for_a_member_that_answers_after_the_others(self):
        self.serve("early", "x", "--name", "quick", stdin=b"")
        slow = self.serve("late", "x", "--name", "slow", stdin=b"")
        slow.send_signal(signal.SIGSTOP)
        lister = self.start("topics", "--name", "lister", "--interval", "1ms", "--timeout", "60s")
        self.until(lambda: any((self.folder / "bowline-host/default").glob("*lister*")))
        self.assertRaises(subprocess.TimeoutExpired, lister.wait, 1)
        slow.send_signal(signal.SIGCONT)
        self.assertRegex(self.ends(lister)[0].decode(), r"early .*\nlate ")

    def test_a_tool_that_leaves_raises_no_alert_unless_it_is_killed(self):
        (self.folder / "desk.toml").write_text('device = "udp"\n' + "".join(
            f'[[node]]\nname = "{name}"\naddress = "127.0.0.1:{free_port()}"\ncontrol_socket = "./{name}.sock"\n'
            for name in ("feed", "ops")))
        feed = ["--config", "desk.toml", "--name", "feed"]
        self.serve("t", *feed, stdin=b"x")

        def alerts_around(end):
            tool = self.start("sub", "t", "--config", "desk.toml", "--name", "ops")
            self.await_line(tool.stderr, "reading")
            stat = self.start("stat", *feed, "--json", "--interval", "200ms")
            stat.stdout.readline()
            end(tool)
            seen = set()
            while True:
                sample = json.loads(stat.stdout.readline())
                seen |= {it["alert"] for it in sample.get("alerts", [])}
                if not sample["peers"][0]["up"]:
                    return seen - {"BowlineTableFilling"}

        self.assertEqual(alerts_around(subprocess.Popen.terminate), set())
        self.assertLessEqual({"BowlinePeerDown", "BowlineSubscriberStopped"}, alerts_around(subprocess.Popen.kill))

    def test_a_subscriber_whose_output_fails_does_not_cancel(self):
        self.serve("t", "--name", "feed", "-o", "control_socket=./feed.sock", stdin=b"x")
        for name, output, status in ("failed", "/dev/full", 1), ("done", os.devnull, 0):
            with open(output, "wb") as file:
                done = subprocess.run([BOWLINE, "sub", "t", "--from", "first", "--count", "1", "--name", name],
                                      stdout=file, timeout=PATIENCE)
            self.assertEqual(done.returncode, status)
        cancelled = self.until(
            lambda: json.loads(self.out("ctl", "--socket", "feed.sock", "topics", "--json"))["cancelled"])
        self.assertEqual(cancelled, ["done"])


class Replicated(Everyday):
    def setUp(self):
        super().setUp()
        self.replicas = [self.start("node", "--name", name, "--device", "host", "-o", f"journal={name}", *PATIENT,
                                    "-o", "replicas=orders=r1,r2", "-o", "failover_after=3s") for name in ("r1", "r2")]

    def test_a_submitter_s_time_fits_beside_any_name_and_a_retired_key(self):
        names = ["g" * length for length in (5, 6, 16, 37, 38, 63)]
        for name in names:
            self.out("pub", "orders", "--submit", "--json-lines", "--timestamps", "--name", name,
                     stdin=as_input([{"text": "a", "key": 1}, {"text": "b", "key": 1, "retires_key": True}]))
        self.out("pub", "orders", "untimed", "--submit", "--name", "plain")
        self.out("sub", "orders", "--journal", "copy", "--count", "13", "--name", "recorder")
        for folder in "r1", "copy":
            *timed, untimed = parsed(self.out("journal", "cat", folder, "orders", "--json-lines"))
            self.assertNotIn("submission_time", untimed)
            self.assertEqual([(it["submitter"], "retires_key" in it, it["submission_time"] <= it["send_time"])
                              for it in timed],
                             [(name, retires, True) for name in names for retires in (False, True)])
        self.assertNotIn(b"@", self.out("journal", "cat", "r1", "orders", "--lines", "--submitters"))

    def test_the_events_of_a_feed_cannot_be_submitted(self):
        self.out("pub", "orders", "--submit", "--json-lines", status=1, says="a replicated topic cannot carry it",
                 stdin=as_input([{"kind": "ingest_gap", "first": 1, "last": 2}, {"text": "a"}]))

    def test_the_wait_for_a_paused_leader_is_shown(self):
        gateway = self.start("pub", "orders", "--submit", "--lines", "--timestamps", "--name", "gateway", *PATIENT)
        reader = self.start("sub", "orders", "--lines", "--times", "--from", "first", "--count", "2", *PATIENT,
                            "--timeout", "50s")
        self.feed(gateway, b"first\n")
        self.await_line(reader.stdout, "first")
        for replica in self.replicas:
            replica.send_signal(signal.SIGSTOP)
        self.feed(gateway, b"late\n")
        time.sleep(1)  # the pause that is to be measured
        for replica in self.replicas:
            replica.send_signal(signal.SIGCONT)
        sent, _, latency, _ = self.ends(reader)[0].decode().split()
        self.assertGreater(int(latency), 0.5e9)
        self.out("sub", "orders", "--journal", "copy", "--count", "2", "--name", "recorder")
        for read in (["sub", "orders", "--until", "now"], ["journal", "cat", "r1", "orders"],
                     ["journal", "cat", "copy", ">"]):
            late, = parsed(self.out(*read, "--json-lines", "--last", "1"))
            self.assertEqual((late["submitter"], late["submission_number"], late["submission_time"]),
                             ("gateway", 2, sent))
            waited = datetime.datetime.fromisoformat(late["send_time"]) - datetime.datetime.fromisoformat(sent)
            self.assertGreater(waited.total_seconds(), 0.5)
        self.assertEqual(self.out("journal", "cat", "r1", "orders", "--publisher", "replica_log", "--from", "2",
                                  "--lines", "--label", "--submission-times"),
                         f"{sent} replica_log orders 2 late\n".encode())


class Requests(Everyday):
    def test_a_program_answers_or_does_not(self):
        with bowline.Engine(name="server", device="host") as engine:
            def serve(client, answers):
                deadline = time.monotonic() + PATIENCE
                while client.poll() is None and time.monotonic() < deadline:
                    for item in engine.poll(0.01):
                        if answers and (request := bowline.Request.of(item)):
                            request.reply(request.data.upper() + b"\xff")
                return client

            self.assertEqual(self.ends(serve(self.start("request", "server", "hi"), True))[0], b"HI\xff")
            self.ends(serve(self.start("request", "server", "hi", "--timeout", "2s"), False), status=1,
                      says="no reply from 'server' within --timeout 2s; it may have acted")

    def test_echo_answers_standard_input(self):
        self.start("echo", "--name", "server")
        self.assertEqual(self.out("request", "server", stdin=bytes(range(256)) * 100), bytes(range(256)) * 100)


class Files(Everyday):
    def test_every_path_may_begin_at_home(self):
        (self.folder / "home").mkdir()
        os.environ["HOME"] = str(self.folder / "home")
        self.out("key", "new", "home/a.key")
        (self.folder / "home/a.toml").write_text(
            'name = "a"\ndevice = "host:~/group"\njournal = "$HOME/day"\n'
            'key = "${HOME}/a.key"\nkey_log = "~/keys"\ncontrol_socket = "~/a.sock"\n')
        self.serve("t", "--config=~/a.toml", stdin=b"x")
        self.assertIn(b"\nt ", self.out("ctl", "--config=~/a.toml", "topics"))
        self.assertEqual({it.name for it in (self.folder / "home").iterdir()},
                         {"a.key", "a.toml", "group", "day", "keys", "a.sock"})

    def test_a_path_that_is_not_expanded_is_taken_literally_with_a_warning(self):
        for path in "$DATA/day", "~bob/day":
            self.out("pub", "t", "x", "--name", "a", "-o", f"journal={path}", says="only ~ and .HOME are expanded")
            self.assertEqual(self.out("journal", "cat", path, "t"), b"x")
        self.serve("t", stdin=b"x")
        self.out("sub", "t", "--from", "first", "--count", "1", "--position-file=$DATA/place", says="is taken as")
        self.assertTrue((self.folder / "$DATA/place").exists())
        del os.environ["HOME"]
        self.out("pub", "u", "x", "--name", "a", "-o", "journal=$HOME/day", says="HOME is not set")

    def test_a_journal_in_a_folder_named_tilde_is_continued(self):
        (self.folder / "home").mkdir()
        os.environ["HOME"] = str(self.folder / "home")
        publish = "pub", "t", "--name", "a", "-o"
        self.out(*publish, "journal=~/day", "at home")
        self.out(*publish, "journal=~/night", "at home")
        self.out(*publish, "journal=./~/day", "1")  # where version 0.6.0 has put it
        self.out(*publish, "journal=~/day", "2", says="'~/day' is taken as './~/day', because './~' exists")
        self.out(*publish, "journal=~/night", " again")
        self.assertEqual([self.out("journal", "cat", it, "t") for it in ("./~/day", "home/day", "home/night")],
                         [b"12", b"at home", b"at home again"])

    def test_a_dash_is_no_file_for_a_key_or_positions(self):
        self.out("key", "new", "-", status=2, says="name one in place of -")
        self.out("sub", "t", "--position-file", "-", status=2, says="must name a file")

    def test_a_closed_topic_is_told_from_a_stop(self):
        with bowline.Engine(name="a", device="host", journal=str(self.folder / "day")) as engine:
            for name in "done", "open":
                topic = engine.publish(name)
                topic.send(b"x")
                if name == "done":
                    topic.close()
            self.until(lambda: any(getattr(it, "kind", None) is bowline.EventKind.TOPIC_CLOSED
                                   for it in engine.poll(0.01)))
        self.assertRegex(self.out("journal", "list", "day").decode(), r"\ndone +a +closed .*\nopen +a +closed ")
        self.assertEqual([(it["state"], it["topic_closed"]) for it in bowline_logs(self.folder / "day")],
                         [("closed", True), ("closed", False)])

    def test_captures_on_standard_output(self):
        self.serve("t", "--name", "a", "-o", "control_socket=./a.sock", stdin=b"hello")
        self.start("node", "--name", "b", "--device", "host")
        self.until(lambda: (self.folder / "bowline/b.sock").exists())
        self.out("ctl", "--name", "c", "peers", status=1, says="no node 'c' listens here; found: b")
        self.assertEqual(self.out("capture", "-", "--socket", "a.sock", "--count", "1", says="standard output")[:4],
                         b"\n\r\r\n")
        recorder = self.start("record", "-", "--topic", "u", "--name", "c", "--device", "host")
        self.out("pub", "u", "payload", "--wait-for", "1")
        self.assertRegex(self.ends(recorder, says="1 messages")[0], b"(?s)^\n\r\r\n.*payload")
        self.assertEqual({it.name for it in self.folder.iterdir() if it.is_file()}, set())


if __name__ == "__main__":
    unittest.main()
