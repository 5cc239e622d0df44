"""An exchange's gaps and restarts, as subscribers, journal readers and the commands get them.

With OLD_BOWLINE, that released command reads the topic and the journal too.
"""

import contextlib
import json
import os
import pathlib
import socket
import struct
import subprocess
import tempfile
import time
import unittest

import bowline

PATIENCE = 60  # seconds
QUIET = {"control_socket": "none", "suspect_after": "60s", "give_up": "120s", "log_level": "error"}


def mold(number, session=1, size=30):
    return b"SESSION%03d" % session + struct.pack(">QHH", number, 1, size - 22) + bytes(size - 22)


# What every reader must get. The long datagram fills a 64th of the history.
DAY = [*map(mold, range(1, 101)), ("gap", 101, 110), mold(111, size=1000), ("gap", 112, 112), mold(113), mold(114),
       ("restarted", 1, 114), ("gap", 1, 2), mold(3, 2), mold(4, 2)]
DATAGRAMS = [it for it in DAY if isinstance(it, bytes)]
EVENTS = [it for it in DAY if isinstance(it, tuple)]
KINDS = {bowline.EventKind.INGEST_GAP: "gap", bowline.EventKind.INGEST_RESTARTED: "restarted",
         bowline.JournalIngestGap: "gap", bowline.JournalIngestRestarted: "restarted"}


def story_of(items):
    story = []
    for item in items:
        if isinstance(item, bowline.JournalBatch):
            story += map(item.payload, range(len(item)))
        elif hasattr(item, "data"):
            story.append(bytes(item.data))
        elif kind := KINDS.get(getattr(item, "kind", type(item))):
            story.append((kind, item.first, item.last))
    return story


def events_in(text):
    lines = [json.loads(line) for line in text.splitlines() if line.startswith(b"{")]
    return [(it["event"].removeprefix("ingest_"), it["first"], it["last"])
            for it in lines if it.get("event", "").startswith("ingest_")]


class Ingest(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.folder = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        self.journal = self.folder / "journal"
        sockets = [self.stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(4)]
        for it in sockets:
            it.bind(("127.0.0.1", 0))
        self.exchange = sockets.pop()
        self.line = sockets[2].getsockname()
        self.addresses = {name: "%s:%d" % it.getsockname() for name, it in zip(("feed", "desk"), sockets)}
        for it in sockets:
            it.close()
        self.items = {}

    def node(self, name, on_host=False, **settings):
        peer = "desk" if name == "feed" else "feed"
        place = ({"device": f"host:{self.folder}/group"} if on_host else
                 {"device": "udp", "address": self.addresses[name], "peers": {peer: self.addresses[peer]}})
        engine = self.stack.enter_context(bowline.Engine(name=name, **place, **QUIET, **settings))
        self.items[engine] = []
        return engine

    def live_feed(self, **settings):
        ingest = "x format=moldudp64 history=64KiB lines=%s:%d" % self.line
        return self.node("feed", journal=self.journal, ingest=[ingest], **settings)

    def played_feed(self, datagrams, second=0, keys="", cut=0, on_host=True, kind="moldudp64", journal=True):
        content = struct.pack("<IHH4I", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 101)
        for index, it in enumerate(datagrams):
            packet = struct.pack(">BBHIBBH8B4H", 0x45, 0, 28 + len(it), 0, 9, 17, 0, 10, 0, 0, 9, 239, 1, 1, 1,
                                 9, 5000, 8 + len(it), 0) + it
            content += struct.pack("<4I", 1_700_000_000 + second, 1000 * index, len(packet), len(packet)) + packet
        (self.folder / "day.pcap").write_bytes(content[:len(content) - cut])
        ingest = f"x format={kind} lines=239.1.1.1:5000 capture={self.folder}/day.pcap speed=max {keys}"
        return self.node("feed", on_host, ingest=[ingest], **({"journal": self.journal} if journal else {}))

    def until(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline, self.items)
            for engine, items in self.items.items():
                items += engine.poll(0.001)

    def kinds(self, engine):
        return [it.kind.name for it in self.items[engine] if isinstance(it, bowline.TopicEvent)]

    def expect(self, engine, story):
        self.until(lambda: story[-1] in story_of(self.items[engine]))
        self.assertEqual(story_of(self.items[engine]), story)

    def subscribe(self, engine, **options):
        engine.subscribe("x", **options)
        self.until(lambda: "TOPIC_STARTED" in self.kinds(engine))
        return engine

    def send(self, datagrams):
        for it in datagrams:
            self.exchange.sendto(it, self.line)

    def stop(self, engine):
        del self.items[engine]
        engine.stop(0)

    def play(self, datagrams, second=0, **options):
        feed = self.played_feed(datagrams, second, **options)
        self.until(lambda: "TOPIC_CLOSED" in self.kinds(feed))
        self.stop(feed)

    def stored(self, folder=None):
        return story_of(bowline.JournalReader(folder or self.journal, "x", report_ingest_events=True))

    def command(self, *words, program="BOWLINE", status=0):
        """Returns its output and its errors."""
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
            process = subprocess.Popen([os.environ[program], *map(str, words)], stdout=out, stderr=errors)
            self.addCleanup(process.kill)
            self.until(lambda: process.poll() is not None) if self.items else process.wait(PATIENCE)
            said = [os.pread(it.fileno(), 1 << 20, 0) for it in (out, errors)]
        self.assertEqual(process.returncode, status, said[1])
        return said

    def as_desk(self, on_host=True):
        return ["--name", "desk", "--device", *([f"host:{self.folder}/group"] if on_host else [
            "udp", "--address", self.addresses["desk"], "--peer", f"feed={self.addresses['feed']}"])]

    def test_events_keep_their_place_on_both_nodes(self):
        for mode in "inline", "dedicated":
            with self.subTest(mode):
                self.journal = self.folder / mode
                feed = self.subscribe(self.live_feed(mode=mode, idle_sleep="100us"))
                desk = self.subscribe(self.node("desk"))
                self.send(DATAGRAMS)
                for engine in desk, feed:
                    self.expect(engine, DAY)
                    self.stop(engine)

    def test_a_lone_message_brings_its_event(self):
        self.live_feed()
        desk, story = self.subscribe(self.node("desk"), keys=[7], conflate_after=0.001), []
        for number in range(1, 12, 2):
            story += [("gap", number - 1, number - 1)] * (number > 1) + [mold(number)]
            self.send(story[-1:])
            self.expect(desk, story)

    def test_a_reader_of_shared_memory_gets_them_and_the_ingests_node_only_once(self):
        feed = self.played_feed(DATAGRAMS, keys="wait_for=1")
        self.expect(self.subscribe(self.node("desk", True)), DAY)
        self.expect(feed, EVENTS)

    def test_a_subscriber_learns_that_the_capture_is_incomplete(self):
        self.played_feed(DATAGRAMS[:5], keys="wait_for=1", cut=3, on_host=False)
        desk = self.subscribe(self.node("desk"))
        self.until(lambda: "TOPIC_ENDED" in self.kinds(desk))
        self.assertEqual(self.kinds(desk), ["TOPIC_STARTED", "FEED_STARTED", "INGEST_FAILED", "TOPIC_ENDED"])

    def test_journals_and_recordings_keep_that_the_capture_was_incomplete(self):
        def ends(items):
            return [getattr(it, "kind", None) == bowline.EventKind.INGEST_FAILED for it in items][-2:]
        feed = self.played_feed(DATAGRAMS[:5], keys="wait_for=1", cut=3)
        copy = self.folder / "copy"
        self.command("sub", "x", "--until-end", "--journal", copy, *self.as_desk(), status=1)
        self.until(lambda: "TOPIC_CLOSED" in self.kinds(feed))
        self.stop(feed)
        for folder in self.journal, copy:
            for kind in bowline.JournalReader, bowline.MergedJournalReader:
                self.assertEqual(len([*kind(folder, "x", report_ingest_events=True)]), 4)
                reader = kind(folder, "x", report_feed_events=True)
                self.assertEqual(ends(reader), [False, True])
                self.assertEqual([*reader], [])
                reader.seek(2)
                self.assertEqual(ends(reader.batches(100)), [False, True])
            self.command("journal", "cat", folder, "x", "--until", "now", status=1)
            self.command("journal", "cat", folder, ">", "--until", "now", status=1)
            self.command("journal", "cat", folder, "x", "--until", "2")
            out, said = self.command("journal", "cat", folder, "x", status=1)
            self.assertEqual(out, b"".join(DATAGRAMS[:4]))
            self.assertIn(b"ingest failed: the capture that was played on 'x' from 'feed' was incomplete", said)
        self.assertIn(b"the journal ends early",
                      self.command("pub", "x", "--replay", copy, "--speed", "max", *self.as_desk(), status=1)[1])

        server = self.node("feed", journal=self.journal)
        server.publish("other")
        desk = self.node("desk")
        desk.subscribe("x", start="first", include_closed_topics=True)
        self.until(lambda: "TOPIC_ENDED" in self.kinds(desk))
        self.assertEqual(self.kinds(desk)[-2:], ["INGEST_FAILED", "TOPIC_ENDED"])
        self.stop(server)
        self.stop(desk)

        self.play([mold(6)], second=1)
        self.assertIn(b"numbers 5..5", self.command("journal", "cat", self.journal, "x")[1])

    def test_a_program_relays_them(self):
        self.play(DATAGRAMS)
        desk = self.node("desk", True)
        topic, events = desk.publish("x", timestamps=True), []
        self.subscribe(desk)
        for it in bowline.JournalReader(self.journal, "x", report_feed_events=True):
            if not hasattr(it, "data"):
                events.append(it)
            else:
                topic.send_with_ingest_events(it.data, events)
                events = []
        self.expect(desk, DAY)
        gap = next(it for it in self.items[desk] if getattr(it, "kind", None) == bowline.EventKind.INGEST_GAP)
        silent = gap._replace(kind=bowline.EventKind.FEED_SILENT)
        stored = next(iter(bowline.JournalReader(self.journal, "x", report_feed_events=True)))
        for data, given in (b"a", [silent]), (b"b", gap), (b"c", iter([silent, gap] * 4)), (b"d", stored):
            topic.send_with_ingest_events(data, given)
        self.expect(desk, [*DAY, b"a", ("gap", 101, 110), b"b", *[("gap", 101, 110)] * 4, b"c", b"d"])
        self.assertEqual(self.kinds(desk).count("FEED_STARTED"), 2)
        self.assertEqual(desk.publish("plain").send_with_ingest_events(b"", []), 1)
        self.assertRaisesRegex(TypeError, "cannot be int", topic.send_with_ingest_events, b"", [1])
        for wrong in [gap] * 5, [gap] * 6, [gap._replace(kind=bowline.EventKind.TOPIC_GAP)]:
            self.assertRaisesRegex(bowline.Error, "give 1 to 4", topic.send_with_ingest_events, b"", wrong)
        self.assertRaises(bowline.TooLarge, topic.send_with_ingest_events, bytes(topic.message_max), [gap])
        self.assertRaisesRegex(bowline.Error, "timestamps", desk.publish("y").send_with_ingest_events, b"", [gap])

    def test_an_export_keeps_them(self):
        self.play(DATAGRAMS)
        exported = self.command("journal", "cat", self.journal, "x", "--json-lines")[0]
        subprocess.run([os.environ["BOWLINE"], "pub", "--json-lines", "-o", f"journal={self.folder}/copy",
                        *self.as_desk()], input=exported, check=True, timeout=PATIENCE)
        self.assertEqual(self.stored(self.folder / "copy"), DAY)

    def test_a_replay_that_submits_warns_that_it_cannot_pass_them_on(self):
        self.play(DATAGRAMS)
        for name in "r1", "r2":
            self.node(name, True, journal=self.folder / name, replicas="x=r1,r2", failover_after="1min")
        words = "pub", "x", "--replay", self.journal, "--speed", "max", "--submit", *self.as_desk()
        self.assertIn(b"subscribers are not told of 4 of the feed's gaps", self.command(*words)[1])

    def test_a_capture_at_full_speed_waits_for_a_merger(self):
        """The merger waits for its journal, because its topic and its buffer are far smaller than the capture."""
        day = [mold(number, size=900) for number in range(1, 3001)]
        for on_host in True, False:
            merged = self.folder / f"merged-{on_host}"
            feed = self.played_feed(day, keys="wait_for=1 history=1MiB", on_host=on_host, journal=False)
            desk = self.node("desk", on_host, journal=merged,
                             ingest=["x format=moldudp64 history=64KiB buffer=64KiB lines=x@feed"])
            self.until(lambda: "TOPIC_CLOSED" in self.kinds(feed))
            self.assertEqual(self.kinds(feed).count("SUBSCRIBER_JOINED"), 1)
            self.until(lambda: self.stored(merged)[-1:] == day[-1:])
            self.assertEqual(self.stored(merged), day)
            self.stop(feed)
            self.stop(desk)

    def test_a_late_line_repeats_nothing_that_a_damaged_journal_has_lost(self):
        with socket.socket(type=socket.SOCK_DGRAM) as spare:
            spare.bind(("127.0.0.1", 0))
            late = spare.getsockname()
        settings = {"journal": self.journal, "ingest": ["x format=moldudp64 lines=%s:%d,%s:%d" % (*self.line, *late)]}
        for numbers in range(100, 110), range(110, 120):
            feed = self.subscribe(self.node("feed", **settings))
            self.send(map(mold, numbers))
            self.expect(feed, [*map(mold, numbers)])
            self.stop(feed)
        for segment in self.journal.glob("*/*.seg"):
            content = segment.read_bytes()
            for number in range(110, 120):
                content = content.replace(mold(number), mold(0))
            segment.write_bytes(content)
        feed = self.subscribe(self.node("feed", **settings))
        for number in range(108, 122):
            self.exchange.sendto(mold(number), late)
        self.send([mold(120), mold(121)])
        self.expect(feed, [("gap", 110, 119), mold(120), mold(121)])

    def test_journal_readers_get_them_if_they_ask(self):
        self.play(DATAGRAMS)
        for reader in bowline.JournalReader, bowline.MergedJournalReader:
            self.assertEqual([(it.data, it.submitter) for it in reader(self.journal, "x")],
                             [(it, None) for it in DATAGRAMS])
            asking = reader(self.journal, "x", report_ingest_events=True)
            self.assertEqual(story_of(asking), DAY)
            for most in 1, 7, 1000:
                asking.seek(104)
                self.assertEqual(next(iter(asking)).log.topic, "x")
                asking.seek(101)
                self.assertEqual(story_of(asking.batches(most)), DAY[100:])

    def test_the_events_of_a_feed_reach_subscribers_journals_recordings_and_replays(self):
        def told(items):
            return [(it.kind.name, it.first, it.last) for it in items if hasattr(it, "kind") and "FEED" in it.kind.name]
        due = [("FEED_STARTED", 7, 0), ("FEED_OVERLAP", 8, 9)]
        self.played_feed([b"\0\7\3", b"\0\x08\3"], keys="number=0:2:big count=2:1 wait_for=1", kind="custom")
        copy = self.folder / "copy"
        said = self.command("sub", "x", "--until-end", "--json", "--journal", copy, *self.as_desk())[1]
        self.assertRegex(said, b'(?s)"feed_started".*"first":7,.*"feed_overlap".*"first":8,"last":9')
        self.stop(*self.items)
        for reader in bowline.JournalReader, bowline.MergedJournalReader:
            self.assertEqual(told(reader(copy, "x", report_feed_events=True)), due)
            self.assertEqual(len([*reader(copy, "x", report_ingest_events=True)]), 2)
        backtest = self.node("backtest", True)
        backtest.subscribe("x")
        self.command("pub", "x", "--replay", copy, "--speed", "max", "--wait-for", 1, *self.as_desk())
        self.until(lambda: told(self.items[backtest]) == due)

    def test_the_ingests_program_learns_once_of_a_start_before_its_first_poll(self):
        for start in None, "now", "first":
            feed = self.node("feed", ingest=["x format=moldudp64 lines=%s:%d" % self.line])
            if start:
                feed.subscribe("x", start=start)
            self.send([mold(100), mold(101)])
            self.until(lambda: "FEED_STARTED" in self.kinds(feed))
            self.send([mold(105)])
            self.until(lambda: "INGEST_GAP" in self.kinds(feed))
            self.assertEqual([it.first for it in self.items[feed]
                              if getattr(it, "kind", None) == bowline.EventKind.FEED_STARTED], [100], start)
            self.stop(feed)

    def test_a_session_whose_end_has_not_come_may_be_incomplete(self):
        end = b"SESSION001" + struct.pack(">QH", 3, 0xFFFF)
        self.play([mold(1), mold(2), end, mold(1, 2), mold(2, 2), mold(1, 3), mold(2, 3)])
        entries = [it for it in bowline.JournalReader(self.journal, "x", report_feed_events=True)
                   if not hasattr(it, "data")]
        self.assertEqual([(getattr(it, "kind", type(it)), it.first) for it in entries],
                         [(bowline.EventKind.FEED_STARTED, 1), (bowline.JournalIngestRestarted, 1),
                          (bowline.EventKind.FEED_INCOMPLETE, 3), (bowline.JournalIngestRestarted, 1)])

    def test_the_commands_report_record_and_replay_them(self):
        self.played_feed(DATAGRAMS, keys="wait_for=1")
        copy = self.folder / "copy"
        said = self.command("sub", "x", "--until-end", "--json", "--journal", copy, *self.as_desk())[1]
        self.assertEqual(events_in(said), EVENTS)
        self.assertIn(b'"ingest_gaps":3,"ingest_missed":13', said)
        self.assertEqual(self.stored(copy), DAY)
        out, said = self.command("journal", "cat", copy, "x")
        self.assertEqual(out, b"".join(DATAGRAMS))
        self.assertIn(b"ingest gap: 'x' from 'feed' lacks the exchange's numbers 101..110", said)
        self.assertIn(b"missed 13 of the exchange's numbers, in 3 gaps", self.command("journal", "verify", copy)[0])
        self.stop(*self.items)
        backtest = self.node("backtest", True)
        backtest.subscribe("x")
        said = self.command("pub", "x", "--replay", copy, "--speed", "max", "--wait-for", 1, "--history", "64KiB",
                            "--json", *self.as_desk())[1]
        self.assertEqual(events_in(said), EVENTS)
        self.expect(backtest, DAY)

    def test_sub_reports_none_from_before_its_start(self):
        self.played_feed(DATAGRAMS, keys="wait_for=1")
        said = self.command("sub", "x", "--until-end", "--json", "--from", 102, *self.as_desk())[1]
        self.assertEqual(events_in(said), EVENTS[1:])

    def test_a_restarted_ingest_reports_what_it_has_missed_and_repeats_nothing(self):
        whole = []
        for sent, story in (([mold(500), mold(501)], [mold(500), mold(501)]),
                            ([mold(500), mold(501), mold(502)], [mold(502)]),
                            ([mold(90_000), mold(90_001)], [("gap", 503, 89_999), mold(90_000), mold(90_001)]),
                            ([mold(7, 2), mold(8, 2)],
                             [("restarted", 1, 90_001), ("gap", 1, 6), mold(7, 2), mold(8, 2)])):
            feed = self.subscribe(self.live_feed())
            self.send(sent)
            self.expect(feed, story)
            self.stop(feed)
            whole += story
        self.assertEqual(self.stored(), whole)
        self.live_feed()
        self.expect(self.subscribe(self.node("desk"), start="first"), whole)

    def test_a_later_capture_continues_the_journal_and_an_earlier_one_begins_anew(self):
        self.play([mold(1), mold(2)])
        self.play([mold(2), mold(5)], second=1)
        self.play([mold(1)])
        self.assertEqual(self.stored(), [mold(1), mold(2), ("gap", 3, 4), mold(5), ("restarted", 1, 0), mold(1)])

    def test_the_journal_is_searched_past_its_unsequenced_datagrams(self):
        def pitch(number, tag=0):
            return struct.pack("<HBBIBBQ", 18, 1, 1, number, 10, 0x20, tag)
        morning = [pitch(1), pitch(2), *(pitch(0, tag) for tag in range(50))]
        self.play(morning, kind="pitch")
        self.play([pitch(5), pitch(6)], second=1, kind="pitch")
        self.assertEqual(self.stored(), [*morning, ("gap", 3, 4), pitch(5), pitch(6)])

    if "OLD_BOWLINE" in os.environ:
        def test_a_release_gets_the_same_messages_and_numbers(self):
            due = b"".join(b"feed x %d %s\n" % it for it in enumerate(DATAGRAMS, 1))
            for on_host in True, False:
                self.journal = self.folder / str(on_host)
                feed = self.played_feed([*DATAGRAMS, mold(5, 2)], keys="wait_for=1", cut=1, on_host=on_host)
                for words in ["sub", "x", "--until-end", *self.as_desk(on_host)], ["journal", "cat", self.journal, "x"]:
                    self.assertEqual(self.command(*words, "--lines", "--label", program="OLD_BOWLINE")[0], due)
                    self.until(lambda: "TOPIC_CLOSED" in self.kinds(feed))
                self.stop(feed)


if __name__ == "__main__":
    unittest.main()
