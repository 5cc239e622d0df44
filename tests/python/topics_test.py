"""Publishers and subscribers, through every way of taking items."""

import asyncio
import contextlib
import copy
import gc
import json
import pathlib
import pickle
import shutil
import sys
import time
import unittest

import bowline
from bowline import EventKind, TopicEvent, TopicMessage
from nodes import PATIENCE, Case, messages_in, next_message, until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port  # noqa: E402

SMALL = {"history_bytes": 64 << 10}
HELD = {**SMALL, "hold_for_all": True, "hold_limit": 600}
LONG = bytes(1000)  # a small log keeps about 60 of them


def poll_both(other, engine, condition):
    """Returns the items of `engine`. Those of `other` are dropped."""
    items, deadline = [], time.monotonic() + PATIENCE
    while not condition(items):
        assert time.monotonic() < deadline, f"waited in vain, and got {items[-5:]}"
        other.poll()
        items += engine.poll(0.001)
    return items


def events_in(items, kind):
    return [item for item in items if isinstance(item, bowline.Event) and item.kind is kind]


def numbers_in(items):
    return [message.number for message in messages_in(items)]


def covered_by(items):
    """The numbers of all messages and gaps, in their order."""
    return [number for item in items for number in (
        [item.number] if isinstance(item, TopicMessage)
        else range(item.first, item.last + 1) if events_in([item], EventKind.TOPIC_GAP) else [])]


def fill(publisher):
    """Until a subscriber holds it. Returns the last number."""
    return publisher.send_many([LONG] * 100)[-1]


class Nodes(Case):
    def started(self, name, **keys):
        """Its stop does not linger: the others are in this thread, and could not answer."""
        engine = self.node(name, **keys)
        self.addCleanup(engine.stop, 0)
        return engine

    @contextlib.asynccontextmanager
    async def running(self, names):
        engines = [await self.started(name).__aenter__() for name in names]
        yield engines
        for engine in engines:
            engine.stop(0)


class Pair(Nodes):
    """`a` publishes and `b` subscribes. They take turns in this thread."""

    def setUp(self):
        super().setUp()
        self.a, self.b = self.started("a"), self.started("b")

    def joined(self, **options):
        publisher, self.subscription = self.a.publish("md.x", **options), self.b.subscribe("md.*")
        poll_both(self.a, self.b, lambda items: events_in(items, EventKind.TOPIC_STARTED))
        return publisher

    def take(self, count):
        return messages_in(poll_both(self.a, self.b, lambda items: len(messages_in(items)) >= count))

    def next_of_b(self):
        return [position.next for position in self.subscription.positions()]


class Listing(Pair):
    def test_the_list_has_the_topics_and_subscribers_of_every_node(self):
        self.assertFalse(self.b.is_topic_list_complete())
        self.assertRaisesRegex(bowline.Error, "request_topic_list", self.b.topic_list)
        self.assertRaisesRegex(bowline.Error, "empty part", self.b.request_topic_list, "a..b")
        publisher = self.joined(**HELD)
        self.a.publish("other", **SMALL)
        publisher.send_many([b"1", b"2"])
        poll_both(self.a, self.b, lambda _: publisher.subscribers()[0].handled == 2)
        self.b.request_topic_list("md.>")
        self.assertIs(self.b.topic_list()[0].state, bowline.ListedState.PENDING)
        poll_both(self.a, self.b, lambda _: self.b.is_topic_list_complete())
        a, b = self.b.topic_list()
        self.assertEqual(b, ("b", 0, bowline.ListedState.ANSWERED, []))
        self.assertEqual((a.name, a.state, len(a.topics)), ("a", bowline.ListedState.ANSWERED, 1))
        self.assertGreater(a.topics[0].age, 0)
        self.assertEqual(a.topics[0]._replace(age=0), ("md.x", publisher.epoch, 1, 2, 0, bowline.ListedJournal.NONE, 0,
                                                       0, [("b", 2, 0, True, True, False, False)]))


class Sending(Pair):
    def test_every_way_arrives_with_its_topic_epoch_and_key(self):
        publisher = self.joined()
        self.assertEqual([publisher.send(b"1"), publisher.send(bytearray(b"2"), key=0)], [1, 2])
        with (claim := publisher.claim(1, key=2**64 - 1)) as view:
            view[:] = b"3"
        with publisher.claim(1) as view:
            view[:] = b"4"
        self.assertEqual((claim.number, publisher.send_many([b"5", b"6"])), (3, range(5, 7)))
        self.assertEqual(publisher.send_all(iter([b"7", memoryview(b"8")])), 8)
        publisher.transmit()
        expected = [TopicMessage(self.b.peer("a"), number, b"%d" % number, "md.x", publisher.epoch,
                                 {2: 0, 3: 2**64 - 1}.get(number)) for number in range(1, 9)]
        self.assertEqual(self.take(8), expected)  # column by column
        self.assertEqual((publisher.name, publisher.message_max, publisher.status()),
                         ("md.x", 2**18 - 16, (1, 8, 0, 0, False, False)))
        poll_both(self.b, self.a, lambda _: publisher.subscribers() == [(self.a.peer("b"), 8, True, False, True)])

        self.subscription.cancel()
        self.b.subscribe("md.x", start="first")
        self.assertEqual(self.take(8), expected)

    def test_a_few_messages_and_their_events(self):
        self.b.subscribe("md.>")
        first, second = self.a.publish("md.x"), self.a.publish("md.y.z")
        self.a.publish("other").send(b"unwanted")
        first.send(b"x", key=5)
        second.send(b"y")
        self.a.peer("b").send(b"alone")
        items, a = poll_both(self.a, self.b, lambda items: len(messages_in(items)) == 3), self.b.peer("a")
        self.assertEqual({*messages_in(items)}, {TopicMessage(a, 1, b"x", "md.x", first.epoch, 5), (a, 1, b"alone"),
                                                 TopicMessage(a, 1, b"y", "md.y.z", second.epoch)})
        self.assertEqual({item.topic for item in messages_in(items)}, {"md.x", "md.y.z", None})
        self.assertEqual({*events_in(items, EventKind.TOPIC_STARTED)},
                         {TopicEvent(a, EventKind.TOPIC_STARTED, 1, it.epoch, topic=it.name) for it in (first, second)})

    def test_items_are_values(self):
        a = self.b.peer("a")
        message, event = TopicMessage(a, 1, b"x", "md.x", 2, 3), TopicEvent(a, EventKind.TOPIC_GAP, 1, 2, topic="md.x")
        for item in message, event:
            self.assertEqual([pickle.loads(pickle.dumps(item)), copy.deepcopy(item), item._replace()], [item] * 3)
            self.assertNotEqual(item, item._replace(topic="md.y"))
        self.assertNotEqual(bowline.Message(a, 1, b"x"), message)
        self.assertEqual(repr(message),
                         "TopicMessage(peer=Peer('a'), number=1, data=b'x', topic='md.x', epoch=2, key=3)")
        match message:
            case TopicMessage(peer, number, data, topic="md.x"):
                self.assertEqual((peer, number, data), tuple(message))
            case _:
                self.fail()

    def test_a_slow_subscriber_gets_a_gap(self):
        self.joined(**SMALL).send_all([LONG] * 200)
        items = poll_both(self.a, self.b, lambda items: 200 in covered_by(items))
        self.assertEqual(covered_by(items), [*range(1, 201)])
        self.assertEqual([gap.topic for gap in events_in(items, EventKind.TOPIC_GAP)], ["md.x"])

    def test_an_ingest_reports_the_exchanges_gap(self):
        capture = shutil.copy(pathlib.Path(__file__).parents[1] / "bindings/gap.pcap", self.folder)  # numbers 1, 2, 5
        ingest = f"x format=custom number=0:2:big lines=233.1.1.1:5000 capture={capture} wait_for=1"
        with self.node("feed", ingest=[ingest]) as feed:
            feed.subscribe("x")
            items = poll_both(self.a, feed, lambda items: 3 in numbers_in(items))
        self.assertEqual([it.data for it in messages_in(items)], [b"\0\1", b"\0\2", b"\0\5"])
        gaps = events_in(items, EventKind.INGEST_GAP)
        self.assertEqual([(it.topic, it.first, it.last) for it in gaps], [("x", 3, 4)])

    def test_a_late_subscriber_gets_the_latest_of_each_key(self):
        publisher = self.a.publish("md.x", keys_max=2, keyed_message_max=3)
        for key, data in (1, b"old"), (2, b"two"), (1, b"new"):
            publisher.send(data, key=key)
        self.assertRaises(bowline.TooManyKeys, publisher.send, b"", key=3)
        self.assertRaises(bowline.TooLarge, publisher.send, b"long", key=1)
        self.a.subscribe("md.x", when_behind="latest")  # to itself, where the topic's age is known exactly
        items = poll_both(self.b, self.a, lambda items: 3 in numbers_in(items))
        self.assertEqual([(it.key, it.data) for it in messages_in(items)], [(2, b"two"), (1, b"new")])

    def test_a_hold_refuses_times_out_and_ends(self):
        publisher = self.joined(**SMALL, hold_for=["b"], hold_limit=600)
        last = fill(publisher)
        self.assertRaises(bowline.BackPressured, publisher.send, LONG)
        self.assertRaises(bowline.BackPressured, publisher.send, LONG, 0.01)
        self.assertEqual(numbers_in(self.take(last)), [*range(1, last + 1)])
        poll_both(self.b, self.a, lambda _: publisher.subscribers()[0].handled == last)
        self.assertEqual(publisher.send(LONG), last + 1)

    def test_a_send_waits_until_the_hold_expires(self):
        publisher = self.joined(**SMALL, hold_for_all=True, hold_limit=0.01)
        self.assertEqual(publisher.send_all([LONG] * 200, PATIENCE), 200)
        items = poll_both(self.b, self.a, lambda items: events_in(items, EventKind.HOLD_EXPIRED))
        self.assertEqual([(it.peer.name, it.topic) for it in events_in(items, EventKind.HOLD_EXPIRED)], [("b", "md.x")])

    def test_a_refusal_by_the_permissions_is_an_event_at_both_ends(self):
        rules = ["orders publish=gateway subscribe=risk", "> publish=* subscribe=*"]
        gateway = self.started("gateway", permission=rules)
        gateway.publish("orders")
        self.b.subscribe("orders")
        heard = []

        def both_have_heard(items):
            heard.extend(events_in(self.b.poll(), EventKind.SUBSCRIPTION_DENIED))
            return heard and events_in(items, EventKind.SUBSCRIBER_DENIED)

        heard += events_in(poll_both(self.a, gateway, both_have_heard), EventKind.SUBSCRIBER_DENIED)
        self.assertEqual([(it.peer.name, it.topic, it.first, it.last) for it in heard],
                         [("gateway", "orders", 0, 0), ("b", "orders", 0, 0)])

    def test_closed_publishers_are_forgotten_unless_the_program_has_them(self):
        kept = self.a.publish("kept")
        kept.send(b"x")
        kept.close()
        for day in range(100):
            self.a.publish(f"day.{day}", history_bytes=1 << 16).close()
        self.assertLess(len(self.a._node.names), 40)
        self.assertEqual(kept.status().sent, 1)

    def test_one_subscriber_too_many_is_refused(self):
        self.joined(subscribers_max=1)
        self.a.subscribe("md.x")
        items = poll_both(self.b, self.a, lambda items: events_in(items, EventKind.TOPIC_REFUSED))
        self.assertEqual([(it.first, it.last) for it in events_in(items, EventKind.TOPIC_REFUSED)], [(1, 0)])
        self.subscription.cancel()
        items = poll_both(self.b, self.a, lambda items: events_in(items, EventKind.TOPIC_STARTED))
        self.assertEqual([it.peer.name for it in events_in(items, EventKind.SUBSCRIBER_LEFT)], ["b"])


class Reading(Pair):
    def test_a_loop_that_breaks_or_raises_keeps_the_rest(self):
        self.joined().send_all([b"x"] * 50)
        numbers = []
        with self.assertRaises(ZeroDivisionError):
            for message in filter(lambda item: isinstance(item, TopicMessage), self.b):
                numbers.append(message.number)
                1 / (message.number - 10)
        self.assertEqual(self.next_of_b(), [11])
        for message in filter(lambda item: isinstance(item, TopicMessage), self.b):
            numbers.append(message.number)
            self.assertEqual(self.next_of_b(), [message.number + 1])
            if message.number == 15:
                time.sleep(0.03)  # long enough for the rest to be put back
            if message.number == 20:
                break
        numbers += numbers_in(self.b.poll(limit=5))
        self.assertEqual((numbers, self.next_of_b()), ([*range(1, max(len(numbers), 21) + 1)], [len(numbers) + 1]))

    def test_a_loop_may_stop_the_engine(self):
        self.joined().send_all([b"x"] * 50)
        for item in self.b:
            if isinstance(item, TopicMessage):
                rest = messages_in(self.b.stop(0))
        self.assertEqual(covered_by(rest), [*range(2, 2 + len(rest))])
        self.assertEqual(({it.topic for it in rest} - {"md.x"}, self.next_of_b()), (set(), [2 + len(rest)]))

    def test_another_process_goes_on_from_the_positions(self):
        publisher = self.joined()
        publisher.send_all([b"x"] * 50)
        next(item for item in self.b if getattr(item, "number", 0) == 10)
        self.b._node.end(linger=0)  # as at the end of a `with`
        saved = json.dumps(self.subscription.positions())
        self.assertEqual(json.loads(saved), [["a", "md.x", publisher.epoch, 11]])
        self.b = self.started("c")
        self.b.subscribe("md.*", positions=json.loads(saved))
        self.assertEqual(numbers_in(self.take(40)), [*range(11, 51)])
        self.assertEqual(self.losses(), [])

    def test_a_hold_ends_only_for_what_is_stored(self):
        subscription = self.b.subscribe("md.x", hold_until_stored=True)
        publisher = self.joined(**HELD)
        self.take(fill(publisher))
        stored = [position._replace(next=11) for position in subscription.positions()]
        self.assertRaisesRegex(bowline.Error, "hold_until_stored", self.subscription.mark_stored, stored)
        subscription.mark_stored(json.loads(json.dumps(stored)))
        poll_both(self.a, self.b, lambda _: publisher.subscribers()[0].handled)
        fill(publisher)
        self.assertEqual(publisher.status().oldest, 11)
        self.b.stop(0)
        subscription.mark_stored(subscription.positions())

    def test_a_hold_outlasts_an_exception_in_the_handler(self):
        subscription = self.b.subscribe("md.x", hold_until_stored=True)
        publisher = self.joined(**HELD)
        fill(publisher)
        with self.assertRaises(ZeroDivisionError), self.b, subscription:
            self.take(1)
            raise ZeroDivisionError
        while not events_in(items := self.a.poll(PATIENCE), EventKind.PEER_DOWN):
            self.assertTrue(items)
        self.assertEqual([(it.holds, it.handled) for it in publisher.subscribers()], [(True, 0)])
        self.assertEqual(publisher.status().oldest, 1)

    def test_what_is_read_ahead_is_not_behind_the_positions(self):
        publisher = self.joined()
        publisher.send_all([b"x"] * 20)
        next(item for item in self.b if getattr(item, "number", 0) == 5)
        own = self.b.publish("own")
        while publisher.subscribers()[0].handled < 20:
            self.assertRaises(TimeoutError, own.wait_for_subscribers, 1, 0.001)
            self.a.poll()
        self.assertEqual((self.next_of_b(), self.b.peer("a").status().delivered), ([6], 0))
        self.b._node.end(linger=0)
        self.assertEqual(self.next_of_b(), [6])
        self.assertRegex(*self.losses(), "messages 6 to 20 of 'md.x' from 'a'")

    def test_a_cancel_ends_the_messages_at_once(self):
        publisher = self.joined()
        publisher.send_all([b"x"] * 50)
        with self.subscription:
            next(item for item in self.b if getattr(item, "number", 0) == 10)
        self.subscription.cancel()
        self.assertEqual((messages_in(self.b.poll()), self.subscription.positions()), ([], []))
        items = poll_both(self.b, self.a, lambda items: events_in(items, EventKind.SUBSCRIBER_LEFT))
        self.assertEqual([it.last for it in events_in(items, EventKind.SUBSCRIBER_LEFT)], [10])

    def test_a_relay_with_unread_messages_hears_a_slow_subscriber(self):
        """That tells its progress in more packets than a window has, before there is room."""
        self.b = self.started("relay", window=128)
        source, onward, c = self.joined(), self.b.publish("out", **HELD), self.started("c")
        c.subscribe("out")
        poll_both(self.b, c, lambda items: events_in(items, EventKind.TOPIC_STARTED))
        last = onward.send_many([bytes(8)] * 10_000)[-1]
        for _ in range(3):  # so that the relay gets words of progress together with its messages
            c.poll(0.001, limit=1)
            time.sleep(0.001)
        source.send_many([b"read", b"unread"])
        next(item for item in self.b if isinstance(item, TopicMessage))
        deadline = time.monotonic() + PATIENCE
        while onward.status().sent == last:
            self.assertLess(time.monotonic(), deadline)
            c.poll(limit=1)
            with contextlib.suppress(bowline.BackPressured):
                onward.send(bytes(8), 0.0003)
        self.assertEqual([message.data for message in self.take(1)], [b"unread"])

    def test_over_udp(self):
        ports = dict(a=free_port(), b=free_port())
        self.a, self.b = (self.started(name, device="udp", address="127.0.0.1", port=ports[name],
                                       peers={peer: f"127.0.0.1:{ports[peer]}"}) for name, peer in ("ab", "ba"))
        publisher, sent = self.joined(), [bytes([size % 256]) * size for size in (0, 1, 5000, 100_000)]
        publisher.send_all(sent)
        self.assertEqual([message.data for message in self.take(4)], sent)
        self.assertFalse(publisher.subscribers()[0].shares_log)


class Misuse(Pair):
    def test_names_and_options(self):
        for error, text, topic, options in [
            (bowline.Error, r"md\.\*", "md.*", {}), (ValueError, "NUL", "a\0b", {}),
            (bowline.Error, "history_bytes", "x", {"history_bytes": 100_000}),
            (ValueError, "history_bytes must be from 65536 to 1073741824,", "x", {"history_bytes": 2**64 + 65536}),
            (ValueError, "keys_max must be from 1 to 2097152,", "x", {"keys_max": 0}),
            (ValueError, "keyed_message_max must be from 1 to 65536,", "x", {"keyed_message_max": 65537}),
            (ValueError, "subscribers_max must be from 1 to 4294967295,", "x", {"subscribers_max": -1}),
            (ValueError, "'at_once' or 'synced'", "x", {"deliver": "now"}),
            (bowline.Error, "journal", "x", {"deliver": "synced"}),
            (ValueError, "hold_limit", "x", {"hold_limit": 0}), (TypeError, "list of names", "x", {"hold_for": "b"}),
        ]:
            self.assertRaisesRegex(error, text, self.a.publish, topic, **options)
        for error, text, pattern, options in [
            (bowline.Error, r"\.\.", "a..b", {}), (ValueError, "'now' or 'first'", "x", {"start": "last"}),
            (ValueError, "when_behind", "x", {"when_behind": None}),
            (TypeError, "list of positions", "x", {"positions": bowline.TopicPosition("a", "x", 1, 1)}),
            (ValueError, r"next must be from 1 to 2\*\*63 - 1", "x", {"positions": [("a", "x", 1, -1)]}),
        ]:
            self.assertRaisesRegex(error, text, self.a.subscribe, pattern, **options)
        publisher = self.a.publish("x")
        self.assertRaisesRegex(bowline.Error, "already", self.a.publish, "x")
        for error, data, key in (TypeError, "text", None), (TypeError, b"", 1.0), (ValueError, b"", -1):
            self.assertRaises(error, publisher.send, data, key=key)
        self.assertEqual(publisher.status().sent, 0)

    def test_another_thread_a_claim_and_the_stop(self):
        publisher, subscription = self.a.publish("x"), self.a.subscribe("x")
        calls = [lambda: publisher.send(b""), publisher.subscribers, publisher.transmit, lambda: self.a.publish("y"),
                 lambda: self.a.subscribe("y")]
        for call in *calls, subscription.positions, subscription.cancel:
            self.assertRaisesRegex(bowline.Error, "another thread", self.on_a_thread(call))
        with self.assertRaises(ZeroDivisionError), publisher.claim(1):
            for call in *calls, self.a.stop:
                self.assertRaisesRegex(bowline.Error, "claim is open", call)
            1 / 0
        self.assertEqual(publisher.status().sent, 0)
        self.a.stop(0)
        for call in calls:
            self.assertRaises(bowline.Closed, call)
        subscription.cancel()

    def test_the_engine_ends_with_its_last_publisher_or_subscription(self):
        gc.disable()
        self.addCleanup(gc.enable)
        engine = self.node("c")
        publisher, subscription, node = engine.publish("x"), engine.subscribe("x"), engine._node
        del engine
        self.assertEqual(publisher.send(b"x"), 1)
        del publisher
        self.assertIsNotNone(node.handle)
        del subscription
        self.assertIsNone(node.handle)


class Awaited(Nodes):
    async def test_a_publisher_awaits_room_and_its_stop_the_subscriber(self):
        async def read():
            return [(await next_message(b)).number for _ in range(300)]

        async with self.running("ab") as (a, b):
            publisher, _ = a.publish("md.x", **HELD), b.subscribe("md.x")
            await publisher.wait_for_subscribers_async()
            last = fill(publisher)
            with self.assertRaisesRegex(bowline.BackPressured, "md.x"):
                await publisher.send_async(LONG, 0.01)
            cancelled = asyncio.create_task(publisher.send_async(LONG, key=1))
            await asyncio.sleep(0)
            cancelled.cancel()
            reader = asyncio.create_task(read())
            self.assertEqual(await publisher.send_async(LONG), last + 1)
            self.assertEqual(await publisher.send_all_async([LONG] * (299 - last)), 300)
            stop = asyncio.create_task(a.stop_async(PATIENCE))
            self.assertEqual(await reader, [*range(1, 301)])
            self.assertIn(EventKind.SUBSCRIBER_JOINED, [event.kind for event in await stop])

    async def test_a_relay_passes_the_back_pressure_on(self):
        """It waits for room while its own messages are unread, and must still hear how far its subscriber is."""
        async def relay():
            async for item in b:
                if isinstance(item, TopicMessage):
                    await onward.send_async(item.data, key=item.key)

        async with self.running("abc") as (a, b, c):
            source, onward = a.publish("in", **HELD), b.publish("out", **HELD)
            b.subscribe("in")
            c.subscribe("out")
            await source.wait_for_subscribers_async()
            await onward.wait_for_subscribers_async()
            sent = [b"%1000d" % number for number in range(400)]
            tasks = [asyncio.create_task(relay()), asyncio.create_task(source.send_all_async(sent))]
            await until(lambda: source.status().sent > 100)
            self.assertEqual([(await next_message(c)).data for _ in sent], sent)
            self.assertEqual(await tasks[1], 400)
            tasks[0].cancel()

    async def test_a_topics_message_is_neither_request_nor_reply(self):
        async with self.running("ab") as (a, b):
            publisher, _ = a.publish("md.x"), b.subscribe("md.x")
            await publisher.wait_for_subscribers_async()
            asking = asyncio.create_task(b.peer("a").request(b"?"))
            request = await next_message(a)
            sent = [mark + request.id.to_bytes(8, "little") + b"wrong" for mark in (b"\xffBLR", b"\xffBLQ")]
            publisher.send_many(sent)
            got = [await next_message(b) for _ in sent]
            self.assertEqual([(type(it), it.data) for it in got], [(TopicMessage, data) for data in sent])
            request.reply(b"right")
            self.assertEqual(await asking, b"right")


class Checks(Case):
    def test_names_and_patterns(self):
        self.assertEqual([bowline.topic_matches(it, "md.x.y") for it in ("md.*", "md.>")], [False, True])
        self.assertRaisesRegex(bowline.ConfigurationError, "^topic 'md.>' has", bowline.check_topic_name, "md.>")
        self.assertRaisesRegex(bowline.ConfigurationError, "empty part", bowline.check_topic_pattern, "md..x")

    def test_health_names_a_peer_that_never_came(self):
        with bowline.Engine(**self.keys("a", address="10.0.0.1/24", peers={"b": "10.0.0.2"})) as engine:
            self.assertEqual(engine.health(), bowline.Health("", ["b"], False, False, "", ""))


if __name__ == "__main__":
    unittest.main()
