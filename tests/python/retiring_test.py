"""Keys that are retired, and latest values that are restored while their topic is in use."""

import asyncio
import unittest

import bowline
from bowline import EventKind
from nodes import PATIENCE, messages_in, poll_until
from starts_test import COMPLETE, Replicas, has
from topics_test import Nodes, events_in, numbers_in, poll_both


def values_in(items):
    """By key, and whether some may be missing."""
    values = {it.key: it.data for it in messages_in(items) if it.is_initial_value}
    return values, events_in(items, COMPLETE)[0].uncertain


def values_of(engine, topic, keys):
    with engine.subscribe(topic, keys=keys, initial_values=True, report_initial_values=True):
        return values_in(poll_until(engine, has(COMPLETE)))


class Published(Nodes):
    def feed(self, **keys):
        return self.started("feed", journal=self.folder + "/journal", **keys)

    def test_each_way_to_retire_makes_room_and_marks_the_message(self):
        feed, reader = self.started("feed"), self.started("reader")
        reader.subscribe("md", start="first")
        quotes = feed.publish("md", keys_max=1, keyed_message_max=8)
        quotes.send(b"quote", key=1)
        self.assertRaises(bowline.TooManyKeys, quotes.send, b"quote", key=2)
        self.assertRaises(bowline.TooLarge, quotes.retire_key, 1, bytes(9))
        quotes.retire_key(9, b"unknown")
        quotes.retire_key(1, b"expired")
        with quotes.open_sender() as sender:
            sender.send(b"quote", key=2)
            sender.retire_key(2, b"")
            sender.send(b"again", key=1)
        items = poll_both(feed, reader, lambda items: 6 in numbers_in(items))
        self.assertEqual([(it.key, it.data, it.retires_key) for it in messages_in(items)],
                         [(1, b"quote", False), (9, b"unknown", True), (1, b"expired", True), (2, b"quote", False),
                          (2, b"", True), (1, b"again", False)])
        self.assertEqual(values_of(feed, "md", [1, 2, 9]), ({1: b"again"}, False))

    def test_a_task_retires_a_key(self):
        async def run():
            async with self.running(["feed"]) as (feed,):
                quotes = feed.publish("md", keys_max=1)
                for key in 1, 2:
                    await quotes.send_async(b"quote", key=key)
                    self.assertEqual(await quotes.retire_key_async(key, b"expired"), 2 * key)
        asyncio.run(run())

    def test_each_reader_of_a_journal_shows_the_mark(self):
        with self.feed() as feed:
            quotes = feed.publish("md", timestamps=True)
            quotes.send(b"bid", key=1), quotes.retire_key(1, b"expired"), quotes.send(b"news")
        for kind in bowline.JournalReader, bowline.MergedJournalReader:
            with kind(self.folder + "/journal", "md") as reader:
                self.assertEqual([it.retires_key for it in reader], [False, True, False])

    def test_a_long_journal_is_read_while_messages_are_delivered(self):
        with self.feed() as feed:
            quotes = feed.publish("md")
            for key in 1, 2, 3, 4:
                quotes.send(b"old", key=key)
            quotes.send_all([bytes(200_000)] * 175)
            quotes.retire_key(4, b"expired", PATIENCE)
            quotes.wait_for_sync(timeout=PATIENCE)
        with self.feed() as feed:
            feed.subscribe("md", keys=[1, 2, 3, 4], initial_values=True, report_initial_values=True)
            quotes = feed.publish("md", restore_latest=True, keys_max=4)
            quotes.retire_key(1, b"expired")
            quotes.send(b"new", key=2)
            items = poll_until(feed, has(COMPLETE))
            self.assertEqual([it.data for it in messages_in(items)], [b"expired", b"new", b"old"])
            self.assertEqual(values_in(items), ({3: b"old"}, False))
            quotes.send(b"new", key=5), quotes.send(b"new", key=6)
            self.assertRaises(bowline.TooManyKeys, quotes.send, b"new", key=7)
        with self.feed() as feed:
            quotes = feed.publish("md", restore_latest=True, keys_max=4)
            quotes.send(b"new", key=7)
            self.assertTrue(values_of(feed, "md", [2, 3, 5, 6])[1])
            poll_until(feed, lambda _: any("raise 'keys_max'" in line for line in self.log))


class Submitted(Replicas):
    def test_replicas_follow_also_after_a_restart(self):
        limits = {"replica_keys_max": 4, "replica_keyed_message_max": "2KiB"}
        replicas = self.replica("r1", **limits), self.replica("r2", **limits)
        with self.node("gateway") as gateway:
            orders = gateway.publish("orders", submit=True, keys_max=1, keyed_message_max=2048)
            for key in range(1, 301):
                last = orders.send(bytes(2048), PATIENCE, key=key)
                if key > 2:
                    last = orders.retire_key(key - 2, b"expired", PATIENCE)
            orders.wait_for_commit(last, timeout=PATIENCE)
        with self.node("matcher") as matcher:
            results = matcher.publish("orders", submit=True, service="matcher")
            results.set_cause(1)
            results.wait_for_commit(results.retire_key(299, b"filled"), timeout=PATIENCE)
        for name in "early", "late":
            if name == "late":
                for process in replicas:
                    process.terminate()
                for process in replicas:
                    process.wait()
                self.replica("r1", failover_after="1s", **limits), self.replica("r2", failover_after="1s", **limits)
            reader = self.started(name)
            with reader.subscribe("orders", start="first"):
                items = poll_until(reader, lambda items: last + 1 in numbers_in(items))
            self.assertEqual([(it.retires_key, it.submitter, it.submission_number) for it in messages_in(items)[-3:]],
                             [(False, "gateway", last - 1), (True, "gateway", last),
                              (True, "service matcher", 1000001)])
            self.assertEqual(values_of(reader, "orders", [1, 298, 299, 300]), ({300: bytes(2048)}, False))
            reader.stop(0)

    def test_a_message_that_is_too_long_leaves_no_older_value(self):
        self.replica("r1")
        engine = self.started("r2", journal=self.folder + "/r2", replicas="orders=r1,r2", failover_after="1min")
        orders = engine.publish("orders", submit=True, keyed_message_max=61440)
        with engine.subscribe("orders", start="first"):
            for data in b"short", bytes(61440):
                orders.send(data, PATIENCE, key=1)
            self.assertFalse(events_in(poll_until(engine, lambda items: 2 in numbers_in(items)), EventKind.TOPIC_GAP))
        self.assertEqual(values_of(engine, "orders", [1]), ({}, True))
        poll_until(engine, lambda _: any("'replica_keyed_message_max', which is 1024" in line for line in self.log))


if __name__ == "__main__":
    unittest.main()
