"""What 0.4.0 added to the package `bowline`, used the way a program would. ../python.json has every public name."""

import asyncio
import enum
import functools
import inspect
import json
import pathlib
import pickle
import tempfile
import time
import unittest

import bowline
from bowline import EventKind

RELEASE = pathlib.Path(__file__).parents[1]
PATIENCE = 60


def traits_of(thing):
    """What a program relies on in a public name. Later versions may append parameters and fields."""
    if isinstance(thing, enum.Enum):
        return [thing.value]
    if inspect.isfunction(thing):
        return [("*" if it.kind is it.KEYWORD_ONLY else "") + str(it.replace(annotation=it.empty))
                for it in inspect.signature(thing).parameters.values()]
    return [*getattr(thing, "_fields", [])]


def poll_until(engine, condition):
    """Returns all items up to then."""
    items, deadline = [], time.monotonic() + PATIENCE
    while not condition(items):
        assert time.monotonic() < deadline, items
        items += engine.poll(0.001)
    return items


def messages_in(items):
    return [it for it in items if isinstance(it, bowline.TopicMessage)]


def event_in(items, kind):
    return next((it for it in items if isinstance(it, bowline.Event) and it.kind is kind), None)


class Package(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = directory.name

    def node(self, name, **keys):
        engine = bowline.Engine(name=name, device=f"host:{self.directory}/group", control_socket="none",
                                suspect_after="60s", give_up="120s", idle_sleep="200us", peers_max=2, log_level="error",
                                journal=f"{self.directory}/{name}", journal_segment_bytes="64KiB", **keys)
        self.addCleanup(engine.stop, 0)
        return engine

    def test_every_name_has_its_parameters_fields_or_value(self):
        for name, traits in json.loads((RELEASE / "python.json").read_text()).items():
            found = traits_of(functools.reduce(getattr, name.split("."), bowline))
            positional = [trait for trait in traits if not str(trait).startswith("*")]
            self.assertEqual((found[:len(positional)], {*traits} - {*found}), (positional, set()), name)

    def test_pickles_load(self):
        message, stored, merged, listed = pickle.loads((RELEASE / "items.pickle").read_bytes())
        self.assertEqual((message.peer.name, message.data, message.key, message.submitter, message.submission_number),
                         ("r1", b"buy", 7, "r1", 1))
        self.assertEqual((stored.data, stored.send_time_ns), (b"buy", message.send_time_ns))
        self.assertEqual((merged.data, merged.send_time_ns, merged.log.topic), (b"buy", message.send_time_ns, "orders"))
        self.assertEqual((listed.state, listed.topics[0].name), (bowline.ListedState.ANSWERED, "md.x"))

    def test_names_permissions_and_health(self):
        self.assertRaises(bowline.ConfigurationError, bowline.check_topic_name, "md.*")
        bowline.check_topic_pattern("md.*")
        self.assertEqual((bowline.topic_matches("md.*", "md.x"), bowline.symbol_key("a")), (True, 0xAF63DC4C8601EC8C))
        a = self.node("a", permission=["secret publish=b subscribe=b"])
        self.assertRaises(bowline.Error, a.publish, "secret")
        a.subscribe("secret")
        items = poll_until(a, lambda items: event_in(items, EventKind.SUBSCRIPTION_DENIED))
        self.assertEqual(event_in(items, EventKind.SUBSCRIPTION_DENIED).topic, "secret")
        self.assertEqual(a.health()[:4], ("", [], False, False))

    def test_a_subscriber_selects_symbols_until_the_topic_is_closed(self):
        a = self.node("a", arrival_times="on")
        topic = a.publish("md.x", timestamps=True)
        topic.send(b"a", key="ACME"), topic.send(b"b", key="BETA")
        subscription = a.subscribe("md.x", keys=["ACME"], initial_values=True)
        first, = messages_in(poll_until(a, messages_in))
        self.assertEqual((first.data, first.key, first.is_initial_value), (b"a", bowline.symbol_key("ACME"), True))
        self.assertEqual(subscription.add_keys(["BETA"]), 1)
        items = poll_until(a, lambda items: messages_in(items) and event_in(items, EventKind.TOPIC_KEYS_ADDED))
        self.assertEqual((messages_in(items)[0].data, event_in(items, EventKind.TOPIC_KEYS_ADDED).first), (b"b", 3))
        subscription.remove_keys(["ACME"])
        with topic.open_sender() as sender:
            sender.send(b"c", key="ACME"), sender.send(b"d", key="BETA")
        topic.close()
        items = poll_until(a, lambda items: event_in(items, EventKind.TOPIC_ENDED)
                           and event_in(items, EventKind.TOPIC_CLOSED))
        last, = messages_in(items)
        self.assertEqual((last.number, last.data, subscription.status()[:3]), (4, b"d", (1, 1, 0)))
        for time_ns in last.send_time_ns, last.arrival_time_ns:
            self.assertAlmostEqual(time_ns, time.time_ns(), delta=3600e9)
        subscription.cancel()
        a.publish("md.x", timestamps=True, restore_latest=True)
        a.subscribe("md.x", keys=["ACME"], initial_values=True)
        self.assertEqual(messages_in(poll_until(a, messages_in))[0].data, b"c")

    def test_a_slow_subscriber_gets_conflated_messages(self):
        a = self.node("a")
        topic, subscription = a.publish("md.x"), a.subscribe("md.x", conflate_after=0.001)
        poll_until(a, lambda items: event_in(items, EventKind.TOPIC_STARTED))
        for _ in range(1000):
            topic.send(b"", key=1)
        count = 0
        for item in a:
            count += len(messages_in([item]))
            if messages_in([item]) and item.number == 1000:
                break
            time.sleep(0.002)  # a slow program
        self.assertEqual((count < 1000, subscription.status().conflated), (True, 1000 - count))

    def test_a_list_of_topics_shows_what_a_subscriber_has_stored(self):
        a = self.node("a")
        topic, subscription = a.publish("md.x"), a.subscribe("md.x", start="first", hold_until_stored=True)
        topic.send_all([b"one", b"two"])
        poll_until(a, lambda items: len(messages_in(items)) == 2)
        subscription.mark_stored([bowline.TopicPosition("a", "md.x", topic.epoch, 2)])
        poll_until(a, lambda _: topic.subscribers()[0].handled)
        a.request_topic_list("md.*")
        poll_until(a, lambda _: a.is_topic_list_complete())
        node, = a.topic_list()
        listed, = node.topics
        self.assertEqual((node.name, node.state), ("a", bowline.ListedState.ANSWERED))
        self.assertEqual((listed[:4], listed.journal), (("md.x", topic.epoch, 1, 2), bowline.ListedJournal.WRITING))
        self.assertEqual(listed.subscribers[0][:4], ("a", 1, 1, True))

    def test_journals_are_merged_and_read_in_batches(self):
        a, journal = self.node("a"), f"{self.directory}/a"
        x, y = (a.publish(name, timestamps=True) for name in ("md.x", "md.y"))
        x.send(b"one", key=1), x.send(b"other", key=2), y.send(b"two")
        a.stop(0)
        with bowline.MergedJournalReader(journal, "md.*", keys=[1]) as reader:
            merged = [*reader]
            self.assertEqual([(it.log.topic, it.data) for it in merged], [("md.x", b"one"), ("md.y", b"two")])
            reader.seek(1)
            batch, = reader.batches()
        self.assertEqual(([*batch.times_ns], [*batch.log_indices], batch.payload(1)),
                         ([it.send_time_ns for it in merged], [0, 1], b"two"))
        with bowline.JournalReader(journal, "md.x") as reader:
            batch, = reader.batches()
        self.assertEqual(([*batch.numbers], [*batch.keys], [*batch.offsets], batch.payloads, batch.flags[0]),
                         ([1, 2], [1, 2], [0, 3, 8], b"oneother", batch.HAS_KEY | batch.HAS_SEND_TIME))

    def test_a_replica_submits_to_its_topic(self):
        async def lead():
            async for _ in r1:
                pass

        async def submit():
            leading = asyncio.create_task(lead())
            orders = r2.publish("orders", submit=True)
            self.assertEqual((await orders.wait_for_leader_async(PATIENCE))[:3], (1, 0, "r1"))
            await orders.wait_for_commit_async(await orders.send_async(b"buy", key=7), PATIENCE)
            self.assertEqual(orders.submitter_status().committed, 1)
            r2.subscribe("orders", start="first")
            async for item in r2:
                if messages_in([item]):
                    leading.cancel()
                    return item

        r1, r2 = (self.node(name, replicas="orders=r1,r2", failover_after="1min") for name in ("r1", "r2"))
        message = asyncio.run(submit())
        self.assertEqual((message.number, message.data, message.key, message.submitter, message.submission_number),
                         (1, b"buy", 7, "r2", 1))


if __name__ == "__main__":
    unittest.main()
