"""Where a subscription starts, which topic it takes, and when its initial values are complete."""

import datetime
import os
import shutil
import subprocess
import threading
import time
import unittest

import bowline
from bowline import EventKind, JournalReader
from nodes import PATIENCE, messages_in, poll_until
from topics_test import Nodes, Pair, events_in, numbers_in, poll_both

COMPLETE = EventKind.INITIAL_VALUES_COMPLETE


def has(kind):
    return lambda items: events_in(items, kind)


def a_moment_between():
    """Returns a time that is later than all before the call, and earlier than all after it."""
    time.sleep(0.02)
    moment = datetime.datetime.now(datetime.timezone.utc)
    time.sleep(0.02)
    return moment


class FromNow(Pair):
    def test_a_late_offer_gives_only_what_was_published_since_the_subscription(self):
        self.joined()
        publisher = self.a.publish("late")
        publisher.send_many([b"old"] * 5)
        self.a.poll()
        time.sleep(1)  # the input: the offer waits for `b`, and for much longer than the frames after it
        self.b.subscribe("late")
        publisher.send_many([b"new"] * 3)
        items = poll_both(self.a, self.b, lambda items: 8 in numbers_in(items))
        self.assertEqual(numbers_in(items), [6, 7, 8])


class RareSends(Nodes):
    def test_they_arrive_although_the_nodes_take_each_other_for_down_between_them(self):
        def read():
            with self.node("reader", **quick) as reader:
                reader.subscribe("rare", start="first")
                poll_until(reader, lambda items: 3 in numbers_in(items))
            has_read.set()

        quick = {"suspect_after": "100ms", "heartbeat": "20ms"}
        for polls in "once", "after each send", "before each send":
            with self.subTest(polls), self.node("feed", **quick) as feed:
                has_read = threading.Event()
                join = self.on_a_thread(read)
                rare = feed.publish("rare")
                poll_until(feed, has(EventKind.SUBSCRIBER_JOINED))
                deadline = time.monotonic() + PATIENCE
                while not has_read.wait(0.7):  # the input: a pause
                    self.assertLess(time.monotonic(), deadline)
                    if polls == "before each send":
                        feed.poll()
                    rare.send(b"x")
                    if polls == "after each send":
                        feed.poll()
                join()


class Values(Pair):
    def test_each_addition_of_keys_is_called_complete_after_its_values(self):
        publisher = self.b.publish("md.x")
        for key in 1, 2, 3:
            publisher.send(b"value", key=key)
        subscription = self.b.subscribe("md.x", keys=[1, 2, 9], initial_values=True, report_initial_values=True)
        for call, numbers in (0, [1, 2]), (1, [3]), (2, []):
            if call:
                subscription.add_keys([3])
            *before, event = poll_until(self.b, has(COMPLETE))
            self.assertCountEqual(numbers_in(before), numbers)
            self.assertEqual((event.kind, event.topic, event.first, event.last, event.uncertain),
                             (COMPLETE, "md.x", 4, call, False))

    def test_the_event_comes_only_on_request(self):
        publisher = self.a.publish("md.x")
        publisher.send(b"value", key=1)
        self.b.subscribe("md.x", keys=[1], initial_values=True)
        items = poll_both(self.a, self.b, messages_in)
        publisher.close()
        self.assertFalse(events_in(items + poll_both(self.a, self.b, has(EventKind.TOPIC_ENDED)), COMPLETE))
        self.assertRaisesRegex(ValueError, "needs initial_values", self.b.subscribe, "y", report_initial_values=True)

    def test_a_restarted_publisher_may_lack_values_unless_it_restores_them(self):
        for restores, numbers, is_uncertain in (False, [1], False), (False, [], True), (True, [1], False):
            with self.node("j", journal=self.folder + "/journal") as engine:
                publisher = engine.publish("md.x", restore_latest=restores)
                if not publisher.status().sent:
                    publisher.send(b"value", key=1)
                with engine.subscribe("md.x", when_behind="latest", report_initial_values=True):
                    items = poll_until(engine, has(COMPLETE))
                self.assertEqual((numbers_in(items), events_in(items, COMPLETE)[0].uncertain), (numbers, is_uncertain))


class Copies(Nodes):
    def record(self, publisher, last):
        """Makes the folder `copy` with `bowline sub`, while that engine goes on."""
        keys = self.keys("recorder", log_level="error")
        recorder = subprocess.Popen([os.environ["BOWLINE"], "sub", "md.x", "--journal", self.folder + "/copy",
                                     "--count", str(last), *(f"-o{key}={it}" for key, it in keys.items())],
                                    stderr=subprocess.DEVNULL)
        self.addCleanup(recorder.wait)
        self.addCleanup(recorder.kill)
        poll_until(publisher, lambda _: recorder.poll() is not None)
        self.assertEqual(recorder.returncode, 0)

    def test_a_time_is_the_same_message_in_a_later_recording(self):
        engine = self.started("a", journal=self.folder + "/original")
        publisher = engine.publish("md.x", timestamps=True)
        publisher.send_many([b"morning"] * 3)
        noon = a_moment_between()
        publisher.send_many([b"afternoon"] * 2)
        self.record(engine, 5)
        engine.stop(0)
        for folder in self.folder + "/original", self.folder + "/copy":
            self.assertEqual(JournalReader(folder, "md.x", start=noon).read().number, 4)
            printed = subprocess.run([os.environ["BOWLINE"], "journal", "cat", folder, "md.x", "--lines", "--from",
                                      noon.isoformat()], capture_output=True, check=True).stdout
            self.assertEqual(printed, b"afternoon\n" * 2)

    def test_a_subscriber_is_rewound_to_where_a_takeover_began(self):
        def publish(folder, data, count):
            engine = self.started("a", journal=f"{self.folder}/{folder}")
            publisher = engine.publish("md.x")
            return engine, publisher, publisher.send_many([data] * count)[-1]

        reader = self.started("b")
        reader.subscribe("md.x", start="first")
        engine, publisher, _ = publish("original", b"shared", 5)
        self.record(engine, 5)
        poll_both(engine, reader, lambda items: 5 in numbers_in(items))
        publisher.send(b"only in the original")
        engine.stop(0)
        for folder, count in ("copy", 4), ("original", 4):
            engine, _, last = publish(folder, folder.encode(), count)
            items = poll_both(engine, reader, lambda items: last in numbers_in(items))
            engine.stop(0)
        self.assertEqual([(it.first, it.last) for it in events_in(items, EventKind.TOPIC_REWOUND)], [(6, 9)])
        self.assertEqual([it.data for it in messages_in(items)], [b"only in the original"] + [b"original"] * 4)


class Replicas(Nodes):
    def replica(self, name, **changes):
        keys = self.keys(name, log_level="error", journal=f"{self.folder}/{name}", replicas="orders=r1,r2",
                         **{"failover_after": "1min", **changes})
        process = subprocess.Popen([os.environ["BOWLINE"], "node", *(f"-o{key}={it}" for key, it in keys.items())],
                                   stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process


class Replicated(Replicas):
    def submit(self, *keys):
        with self.node("gateway") as engine:
            orders = engine.publish("orders", submit=True)
            for key in keys:
                orders.wait_for_commit(orders.send(b"order", key=key, timeout=PATIENCE), timeout=PATIENCE)

    def test_restarted_replicas_give_exactly_what_was_committed_since_the_subscription(self):
        replicas = self.replica("r1"), self.replica("r2")
        self.submit(None, None, None)
        for process in replicas:
            process.kill()
        for process in replicas:
            process.wait()
        time.sleep(1)  # the input: the old messages are older than any frame is late
        reader = self.started("audit")
        reader.subscribe("orders")
        for name in "r1", "r2":
            self.replica(name, failover_after="250ms")  # so long they wait for the leader that the record names
        self.submit(None, None)
        self.assertEqual(numbers_in(poll_until(reader, lambda items: 5 in numbers_in(items))), [4, 5])

    def test_a_replaced_replica_finds_a_time_by_the_messages(self):
        self.replica("r1", in_sync_min=1)
        replaced = self.replica("r2", in_sync_min=1)
        self.submit(None, None)
        noon = a_moment_between()
        self.submit(None)
        replaced.terminate()
        replaced.wait()
        shutil.rmtree(self.folder + "/r2")
        engine = self.started("r2", journal=self.folder + "/r2", replicas="orders=r1,r2", failover_after="1min",
                              in_sync_min=1)
        with engine.subscribe("orders", start="first"):
            poll_until(engine, lambda items: 3 in numbers_in(items))
        poll_until(engine, lambda _: bowline.list_journal(self.folder + "/r2")[0].newest == 3)
        self.assertEqual(JournalReader(self.folder + "/r2", "orders", start=noon).read().number, 3)

    def test_keys_without_a_slot_are_a_gap_and_make_the_initial_values_uncertain(self):
        self.replica("r1", replica_keys_max=2), self.replica("r2", replica_keys_max=2)
        self.submit(1, 2, 3, 2)
        reader = self.started("screen")
        with reader.subscribe("orders", start="first"):  # so that it has the offers
            poll_until(reader, lambda items: 4 in numbers_in(items))
        with reader.subscribe("orders", conflate_after=60, report_initial_values=True) as subscription:
            items = poll_until(reader, has(COMPLETE))
            self.assertEqual((numbers_in(items), subscription.status().conflated), ([1, 4], 0))
        self.assertEqual([(it.first, it.last) for it in events_in(items, EventKind.TOPIC_GAP)], [(2, 3)])
        self.assertTrue(events_in(items, COMPLETE)[0].uncertain)
        poll_until(reader, lambda _: any("replica_keys_max" in line for line in self.log))
        for key, is_uncertain in ("1", False), ("3", True):
            with reader.subscribe("orders", keys=[key], initial_values=True, report_initial_values=True):
                self.assertEqual(events_in(poll_until(reader, has(COMPLETE)), COMPLETE)[0].uncertain, is_uncertain)

    def test_an_ordinary_topic_of_the_same_name_is_refused_and_both_ends_are_told(self):
        reader, gateway = self.started("matcher", replicas="orders=r1,r2"), self.started("gateway")
        reader.subscribe("orders", start="first")
        gateway.publish("orders").send(b"stray")
        items = poll_both(gateway, reader, has(EventKind.PUBLISHER_DENIED))
        told = poll_both(reader, gateway, has(EventKind.PUBLICATION_DENIED))
        self.assertEqual(events_in(told, EventKind.PUBLICATION_DENIED)[0].peer.name, "matcher")
        poll_until(reader, lambda _: sum("refuses the ordinary topic 'orders'" in line for line in self.log) == 2)
        self.assertFalse(messages_in(items) + events_in(told, EventKind.SUBSCRIBER_JOINED))


if __name__ == "__main__":
    unittest.main()
