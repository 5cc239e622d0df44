"""The journals and position files that released versions wrote are read, served and continued by this one.

RELEASE/journals/ has the journals, and RELEASE/journals.json what that release has read in each. RELEASE/positions/NAME
is the position file of a `bowline sub` that has read a part of the journal NAME into NAME.out. An ingest has written
the journal `ingested`, from tests/bindings/gap.pcap. From 0.6.0 on, each journal's `story` has its ingest's events and
its retired keys among the messages' numbers.

RELEASE/positions/dropped has dropped its position in the journal `closed`, whose last message was sent after that.
BOWLINE names the command.
"""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest

import bowline

RELEASES = pathlib.Path(__file__).parent
PATIENCE = 60  # seconds
SETTINGS = {"control_socket": "none", "suspect_after": "60s", "give_up": "120s", "journal_segment_bytes": "64KiB",
            "idle_sleep": "200us", "peers_max": 2}
INGEST_EVENTS = {bowline.EventKind.INGEST_GAP: "gap", bowline.EventKind.INGEST_RESTARTED: "restarted",
                 bowline.JournalIngestGap: "gap", bowline.JournalIngestRestarted: "restarted"}


def command(*words):
    return [os.environ["BOWLINE"], *map(str, words)]


def answer_of(*words):
    return json.loads(subprocess.check_output(command("journal", *words, "--json"), timeout=PATIENCE))


def messages_of(journal):
    """Each as its number, text without padding, length, epoch, message key, time, and send time if it has one."""
    return [[it.number, it.data.decode().rstrip("."), len(it.data), it.epoch, it.key, it.time_ns]
            + ([] if it.send_time_ns is None else [it.send_time_ns])
            for it in bowline.JournalReader(journal, "orders")]


def story_of(items):
    story = []
    for it in items:
        if hasattr(it, "data"):
            story.append(["retires", it.number, it.key] if it.retires_key else it.number)
        elif word := INGEST_EVENTS.get(getattr(it, "kind", type(it))):
            story.append([word, it.first, it.last])
    return story


def without_time(messages):
    return [message[:5] + message[6:] for message in messages]


def lines_of(messages):
    return "".join(text.ljust(length, ".") + "\n" for _, text, length, *_ in messages)


class Journals(unittest.TestCase):
    def copies(self, is_wanted=lambda name, expected: True):
        """Gives a directory with a copy of a release's files, the name of a journal in it, and what that contains."""
        listings = sorted(RELEASES.glob("*/journals.json"))
        self.assertTrue(listings)
        for listing in listings:
            for name, expected in json.loads(listing.read_text()).items():
                if not is_wanted(name, expected):
                    continue
                directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
                for part in "journals", "positions":
                    shutil.copytree(listing.parent / part, directory / part)
                yield directory, name, expected

    def serve(self, directory, name, *options, output=None, status=0):
        """Continues a journal by the message "new", and serves it to a `bowline sub` with these options."""
        device = f"host:{directory}/group"
        journal = directory / "journals" / name
        has_timestamps = all(it.send_time_ns for it in bowline.JournalReader(journal, "orders"))
        with bowline.Engine(name="gateway", device=device, journal=journal, **SETTINGS) as engine:
            topic = engine.publish("orders", history_bytes=256 << 10, timestamps=has_timestamps)
            topic.wait_for_sync(topic.send(b"new"), PATIENCE)
            settings = [word for key, value in SETTINGS.items() for word in ("-o", f"{key}={value}")]
            with subprocess.Popen(command("sub", "orders", "--name", "desk", "--device", device, "--timeout", "1min",
                                          *settings, *options), stdout=output) as subscriber:
                while subscriber.poll() is None:
                    engine.poll(0.01)
            self.assertEqual(subscriber.returncode, status)

    def test_they_are_listed_verified_and_read(self):
        for directory, name, expected in self.copies():
            with self.subTest(name):
                journal = directory / "journals" / name
                log, = answer_of("list", journal)["logs"]
                log["epochs"] = [{"epoch": it["epoch"], "first": it["first"]} for it in log["epochs"]]
                self.assertEqual({field: log[field] for field in expected["log"]}, expected["log"])
                self.assertIs(answer_of("verify", journal)["sound"], True)
                self.assertEqual(messages_of(journal), expected["messages"])

    def test_a_publisher_continues_them_and_a_subscriber_its_position_file(self):
        for directory, name, expected in self.copies():
            with self.subTest(name):
                old, output = expected["messages"], directory / "positions" / f"{name}.out"
                missing = len(old) + 1 - len(output.read_text().splitlines())
                with output.open("a") as file:
                    self.serve(directory, name, "--lines", "--position-file", output.with_suffix(""),
                               "--count", missing, output=file)
                self.assertEqual(output.read_text(), lines_of(old) + "new\n")
                *kept, new = messages_of(directory / "journals" / name)
                self.assertEqual((kept, new[:2], len(new)), (old, [len(old) + 1, "new"], len(old[-1])))

    def test_a_recorder_continues_its_recording(self):
        """The journal `recorded` is a recording of the journal `closed`."""
        for directory, name, expected in self.copies(lambda name, _: name == "recorded"):
            with self.subTest(expected["log"]["id"]):
                recording, source = directory / "journals/recorded", directory / "journals/closed"
                missing = len(messages_of(source)) + 1 - len(expected["messages"])
                self.serve(directory, "closed", "--journal", recording, "--count", missing)
                copied = messages_of(recording)
                self.assertEqual(copied[:-missing], expected["messages"])
                self.assertEqual(without_time(copied), without_time(messages_of(source)))
                self.assertEqual(bowline.list_journal(recording)[0].epochs, bowline.list_journal(source)[0].epochs)
                self.assertEqual(len(bowline.list_journal(recording)), 1)

    def test_an_ingest_continues_its_journal(self):
        copies = [(directory, it["messages"]) for directory, _, it in self.copies(lambda name, _: name == "ingested")]
        self.assertTrue(copies)
        for directory, old in copies:
            journal, deadline = directory / "journals/ingested", time.monotonic() + PATIENCE
            capture = shutil.copy(RELEASES.parent / "bindings/gap.pcap", directory)
            ingest = f"orders format=custom number=0:2:big lines=233.1.1.1:5000 history=256KiB capture={capture}"
            with bowline.Engine(name="gateway", device=f"host:{directory}/group", journal=journal, ingest=[ingest],
                                **SETTINGS) as engine:
                while len(found := messages_of(journal)) < 2 * len(old):
                    self.assertLess(time.monotonic(), deadline)
                    engine.poll(0.01)
            self.assertEqual(found[:len(old)], old)
            self.assertEqual([it[:3] for it in found[len(old):]], [[it[0] + len(old), *it[1:3]] for it in old])

    def test_readers_and_subscribers_get_ingest_events_and_retirements_and_retired_keys_stay_free(self):
        copies = [*self.copies(lambda _, it: list in map(type, it.get("story", [])))]
        self.assertTrue(copies)
        for directory, name, expected in copies:
            journal, story = directory / "journals" / name, expected["story"]
            self.assertEqual(story_of(bowline.JournalReader(journal, "orders", report_ingest_events=True)), story)
            with bowline.Engine(name="gateway", device=f"host:{directory}/group", journal=journal,
                                **SETTINGS) as engine:
                topic = engine.publish("orders", timestamps=name != "retired", restore_latest=True, keys_max=3)
                engine.subscribe("orders", start="first")
                found, deadline = [], time.monotonic() + PATIENCE
                while story[-1] not in found:
                    self.assertLess(time.monotonic(), deadline, (name, found))
                    found += story_of(engine.poll(0.01))
                self.assertEqual(found, story)
                if name == "retired":  # two of its keys are alive
                    topic.send(b"new", key=100)
                    self.assertRaises(bowline.TooManyKeys, topic.send, b"new", key=101)

    def test_a_topic_that_a_position_file_has_dropped_is_not_read_again(self):
        copies = [*self.copies(lambda name, it: name == "closed" and "story" in it)]
        self.assertTrue(copies)
        for directory, name, expected in copies:
            positions, output = directory / "positions/dropped", directory / "output"
            notice, *_, latest = positions.read_text().splitlines()
            with output.open("w") as file:  # the earlier messages are a gap
                self.serve(directory, name, "--lines", "--position-file", positions, "--count", 2,
                           output=file, status=1)
            self.assertEqual(output.read_text(), lines_of(expected["messages"][-1:]) + "new\n")
            self.assertLessEqual({notice, latest}, {*positions.read_text().splitlines()})


if __name__ == "__main__":
    unittest.main()
