"""The commands that record, follow and replay topics, also on a disk that stalls.

BOWLINE names the command.
"""

import json
import os
import pathlib
import resource
import shutil
import subprocess
import tempfile
import time
import unittest
import zlib

import bowline

PATIENCE = 60  # seconds
SETTINGS = {"control_socket": "none", "suspect_after": "60s", "give_up": "120s", "peers_max": 8}
SMALL = {"history_bytes": 64 << 10}


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.stalled_disk = cls.enterClassContext(tempfile.TemporaryDirectory()) + "/stalled_disk.so"
        source = pathlib.Path(__file__).with_name("stalled_disk.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", cls.stalled_disk, source], check=True)

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.device = f"host:{self.folder}/group"
        self.slow = self.folder / "slow"
        self.slow.mkdir()
        self.copy = self.slow / "copy"
        self.engines, self.items = [], []

    def node(self, name, **settings):
        engine = bowline.Engine(name=name, device=self.device, **SETTINGS, **settings)
        self.addCleanup(engine.stop, 0)
        self.engines.append(engine)
        return engine

    def stop(self, engine):
        self.engines.remove(engine)
        engine.stop(0)

    def start(self, *words, name="command", **streams):
        """Runs the command with the usual limit on file descriptors, which it cannot raise."""
        if words[0] != "journal":
            words += ("--name", name, "--device", self.device, *(f"-o{key}={value}" for key, value in SETTINGS.items()))
        process = self.enterContext(subprocess.Popen(
            [os.environ["BOWLINE"], *map(str, words)], cwd=self.folder,
            env={**os.environ, "LD_PRELOAD": self.stalled_disk}, **streams))
        self.addCleanup(process.kill)
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (1024, 1024))
        return process

    def until(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            for engine in self.engines:
                self.items += engine.poll(0)
            time.sleep(0.002)

    def finish(self, process, status=0):
        self.until(lambda: process.poll() is not None)
        self.assertEqual(process.returncode, status)

    def record(self, count, **streams):
        self.finish(self.start("sub", ">", "--journal", self.copy, "--count", count, name="recorder", **streams))

    def messages(self):
        return [item for item in self.items if isinstance(item, bowline.TopicMessage)]

    def replay(self, count, *options, **streams):
        self.node("backtest").subscribe(">", start="first")
        self.finish(self.start("pub", "--replay", self.copy, "--speed", "max", "--wait-for", 1, "--hold-for", "all",
                               *options, **streams))
        self.assertEqual(len(self.messages()), count)


class Recordings(Case):
    def test_a_take_over_continues_positions_in_every_epoch(self):
        journal, epochs = self.folder / "desk0", []
        for run, recorded in enumerate((2, 0, 8)):  # the recorder lags, misses an epoch, and ends before the last one
            engine = self.node("gateway", journal=journal)
            topic = engine.publish("orders", **SMALL)
            topic.send_all([b"order"] * 6, PATIENCE)
            topic.wait_for_sync(timeout=PATIENCE)
            epochs.append(topic.epoch)
            if recorded:
                self.record(recorded)
            journal = shutil.copytree(journal, self.folder / f"desk{run + 1}")  # as a crash would leave it
            self.stop(engine)
        self.assertEqual(bowline.list_journal(self.copy)[0].epochs, ((epochs[0], 1), (epochs[1], 7)))

        engine = self.node("gateway", journal=self.copy)
        engine.publish("orders", **SMALL).send(b"new")
        for epoch, position, rewound in (0, 6, []), (1, 9, []), (2, 4, []), (2, 15, [(11, 14)]):
            self.items = []
            subscription = engine.subscribe(
                "orders", positions=[bowline.TopicPosition("gateway", "orders", epochs[epoch], position)])
            self.until(lambda: any(it.data == b"new" for it in self.messages()))
            subscription.cancel()
            self.assertEqual([it.number for it in self.messages()], [*range(min(position, 11), 12)])
            self.assertEqual([(it.first, it.last) for it in self.items
                              if getattr(it, "kind", None) is bowline.EventKind.TOPIC_REWOUND], rewound)

    def test_followers_continue_after_a_restart_of_the_publisher(self):
        def record_a_run(text):
            engine = self.node("feed")
            topic = engine.publish("md", **SMALL)
            topic.send(text)
            self.record(1)
            self.stop(engine)
            return topic.epoch

        record_a_run(b"before")
        reader = bowline.JournalReader(self.copy, "md")
        cat = self.start("journal", "cat", self.copy, "md", "--lines", "--follow", "--count", 2, "--json",
                         stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.assertEqual(cat.stdout.readline(), b"before\n")
        epoch = record_a_run(b"after")
        self.finish(cat)
        self.assertEqual(cat.stdout.read(), b"after\n")
        self.assertEqual([it["epoch"] for it in map(json.loads, cat.stderr) if it.get("replaces")], [f"{epoch:016x}"])
        before, restart, after = reader
        self.assertEqual((before.data, restart, after.data),
                         (b"before", bowline.JournalRestarted(1, 1, epoch), b"after"))
        self.assertEqual(reader.log, bowline.list_journal(self.copy)[1])

    def test_a_replay_makes_room_for_what_all_publishers_have_sent(self):
        sent = {"a": [(1, b"k" * 5000), (None, b"x" * 300_000)], "b": [(2, b"two"), (3, b"three")]}
        for name, messages in sent.items():
            engine = self.node(name, journal=self.copy)
            topic = engine.publish("md", history_bytes=32 << 20, keyed_message_max=5000)
            for key, data in messages:
                topic.send(data, key=key)
            self.stop(engine)
        self.replay(4, "--keys-max", 2)
        self.assertEqual([(it.key, it.data) for it in self.messages()], sent["a"] + sent["b"])

    def test_three_replays_into_one_topic_have_the_checksum_of_the_merged_reader(self):
        engine = self.node("feed", journal=self.copy)
        topics = [engine.publish(name, **SMALL) for name in ("md.b", "md.a", "news")]
        for number in range(600):
            topics[number % 3].send(b"<%d>" % number, PATIENCE, key=number % 7)
            if number % 100 == 99:
                topics[0].wait_for_sync(timeout=PATIENCE)
        self.stop(engine)

        def checksum(messages):
            return zlib.crc32(b"".join(b"%d %s" % (it.key, it.data) for it in messages))

        expected = checksum(bowline.MergedJournalReader(self.copy, "md.*"))
        for _ in range(3):
            self.items = []
            self.replay(400, "md.*", "--into", "day", "--history", "64KiB", stderr=subprocess.DEVNULL)
            self.assertEqual(({it.topic for it in self.messages()}, checksum(self.messages())), ({"day"}, expected))
            self.stop(self.engines[0])
        cat = self.start("journal", "cat", self.copy, ">", "--key", 3, "--key", 5, stdout=subprocess.PIPE)
        self.assertEqual(cat.stdout.read(),
                         b"".join(it.data for it in bowline.MergedJournalReader(self.copy) if it.key in (3, 5)))

    def test_a_recorder_of_many_topics_says_so_if_the_file_system_fails(self):
        engine = self.node("feed")
        topics = [engine.publish(f"md.{number}", **SMALL) for number in range(70)]
        recorder = self.start("sub", ">", "--journal", self.copy, stderr=subprocess.PIPE)
        for topic in topics:
            topic.send(b"one")
        self.until(lambda: self.copy.exists() and sum(log.synced for log in bowline.list_journal(self.copy)) == 70)
        (self.folder / "broken").touch()
        for topic in topics:
            topic.send(b"two")
        self.finish(recorder, 1)
        self.assertIn(b"Input/output error", recorder.stderr.read())
        self.assertEqual({log.synced for log in bowline.list_journal(self.copy)}, {1})

    def test_no_file_reader_passes_what_a_synced_topic_has_synced(self):
        publisher = self.start("pub", "orders", "--lines", "--deliver", "synced", "-o", f"journal={self.copy}",
                               name="gateway", stdin=subprocess.PIPE, bufsize=0)
        publisher.stdin.write(b"one\n")
        self.until(lambda: self.copy.exists() and any(log.synced == 1 for log in bowline.list_journal(self.copy)))
        (self.folder / "stall").touch()
        publisher.stdin.write(b"two\n")
        self.until(lambda: bowline.list_journal(self.copy)[0].newest == 2)
        reader = bowline.JournalReader(self.copy, "orders")
        self.assertEqual([it.data for it in reader], [b"one"])
        cat = self.start("journal", "cat", self.copy, "orders", stdout=subprocess.PIPE)
        self.assertEqual(cat.stdout.read(), b"one")
        self.finish(self.start("pub", "--replay", self.copy, "-o", "journal=again"))
        self.assertEqual(bowline.list_journal(self.folder / "again")[0].newest, 1)
        (self.folder / "stall").unlink()
        self.assertEqual(reader.read(PATIENCE).data, b"two")

    def test_a_recorder_whose_disk_fails_says_so(self):
        topic = self.node("feed").publish("md", **SMALL)
        topic.send(b"one")
        recorder = self.start("sub", "md", "--journal", self.copy, stderr=subprocess.PIPE)
        self.until(lambda: self.copy.exists() and any(log.synced == 1 for log in bowline.list_journal(self.copy)))
        (self.folder / "broken").touch()
        topic.send(b"two")
        self.finish(recorder, 1)
        self.assertIn(b"Input/output error", recorder.stderr.read())


class StalledDisk(Case):
    def expect_an_answer(self):
        """A node meets a new peer only if it polls."""
        self.until((self.folder / "stalled").exists)
        command = self.node("newcomer").peer("command")
        self.until(lambda: command.status().up)

    def feed(self, *words, **streams):
        """The disk stalls once the command has subscribed. Then the command gets a message of a new topic."""
        engine = self.node("feed")
        first = engine.publish("md.first", **SMALL)
        self.start(*words, **streams)
        self.until(first.subscribers)
        (self.folder / "stall").touch()
        engine.publish("md.second").send(b"x" * 65500)
        self.expect_an_answer()

    def file(self, mode):
        (self.slow / "file").write_bytes(b"text")
        return self.enterContext((self.slow / "file").open(mode))

    def test_a_recorder(self):
        self.feed("sub", "md.*", "--journal", self.copy)

    def test_a_recorder_releases_only_what_it_has_synced_or_does_not_keep(self):
        engine = self.node("feed")
        kept, other = (engine.publish(name, hold_for_all=True, hold_limit=PATIENCE, **SMALL) for name in ("md", "news"))
        self.start("sub", ">", "--journal", self.copy, "-o", "journal_topics=md")
        for topic in kept, other:
            topic.wait_for_subscribers(1, PATIENCE)
            topic.send_all([b"x" * 500] * 300, PATIENCE)
            self.until(lambda: topic.subscribers()[0].handled == 300)
        (self.folder / "stall").touch()
        kept.send(b"written, but not synced")
        self.expect_an_answer()
        self.assertEqual(kept.subscribers()[0].handled, 300)
        (self.folder / "stall").unlink()
        self.until(lambda: kept.subscribers()[0].handled == 301)

    def test_sub_into_a_file(self):
        self.feed("sub", "md.*", stdout=self.file("wb"))

    def test_sub_with_a_position_file(self):
        self.feed("sub", "md.*", "--position-file", self.slow / "place", stdout=subprocess.DEVNULL)

    def test_record(self):
        self.feed("record", self.slow / "file", "--topic", "md.*")

    def test_pub_from_a_file(self):
        (self.folder / "stall").touch()
        self.start("pub", "md", stdin=self.file("rb"))
        self.expect_an_answer()

    def test_cat_from_a_file(self):
        (self.folder / "stall").touch()
        self.start("cat", "--to", "other", stdin=self.file("rb"))
        self.start("cat", "--from", "command", name="other")
        self.expect_an_answer()

    def test_cat_into_a_file(self):
        (self.folder / "stall").touch()
        self.start("cat", "--from", "other", stdout=self.file("wb"))
        self.start("cat", "--to", "command", name="other", stdin=self.enterContext(open(__file__)))
        self.expect_an_answer()


class LargeRecordings(Case):
    def replay_many_topics(self, *options):
        """Returns the names of the nodes that have replayed."""
        names = [f"md.{number:04}" for number in range(1100)]
        for feed, part in ("a", names[::2]), ("b", names[1::2]):
            engine = self.node(feed, journal=self.copy)
            for name in part:
                engine.publish(name, **SMALL).send_all([name.encode()] * (5000 if name == names[-1] else 1), PATIENCE)
            self.stop(engine)
        self.replay(len(names) + 4999, *options, stderr=subprocess.DEVNULL)
        self.assertEqual({(it.topic, it.data.decode()) for it in self.messages()}, {*zip(names, names)})
        return {it.peer.name for it in self.messages()}

    def test_more_topics_than_a_node_has_come_from_two_nodes(self):
        self.assertEqual(self.replay_many_topics(), {"command", "command-2"})

    def test_a_node_with_a_journal_replays_them_in_rounds(self):
        self.assertEqual(self.replay_many_topics("-o", "journal=again"), {"command"})

    def test_a_replay_keeps_more_keys_than_any_of_its_publishers_had(self):
        for feed, keys in ("a", range(65536)), ("b", (65536, 7)):
            engine = self.node(feed, journal=self.copy)
            topic = engine.publish("md", keys_max=65536, keyed_message_max=8)
            for key in keys:
                topic.send(b"tick", PATIENCE, key=key)
            self.stop(engine)
        self.replay(65538)
        self.assertEqual([it.key for it in self.messages()], [*range(65537), 7])


if __name__ == "__main__":
    unittest.main()
