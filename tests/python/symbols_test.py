"""Subscribing by message key, conflation, times, closing a topic, and publishing from other threads."""

import array
import asyncio
import copy
import itertools
import os
import pathlib
import pickle
import subprocess
import sys
import time
import unittest

import bowline
from bowline import EventKind, TopicEvent, TopicMessage, symbol_key
from nodes import PATIENCE, Case, messages_in, next_message, poll_until, until
from topics_test import Nodes, Pair, events_in, numbers_in, poll_both

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from left_out import leave_out  # noqa: E402

RELEASED_PACKAGE = pathlib.Path(os.environ["BOWLINE"]).resolve().parents[1] / "tests/released/0.3.0/python"
LAG = 0.001


def is_since(time_ns, since_ns):
    """The engine may derive its times from another clock, so they can be a little off."""
    return type(time_ns) is int and since_ns - 10**9 < time_ns < time.time_ns() + 10**9


class Subscribed(Pair):
    def subscribed(self, publish={}, **options):
        publisher, self.subscription = self.a.publish("md.x", **publish), self.b.subscribe("md.x", **options)
        poll_both(self.a, self.b, lambda items: events_in(items, EventKind.TOPIC_STARTED))
        return publisher


class Keys(Subscribed):
    def test_symbols_have_the_keys_of_the_other_languages(self):
        self.assertEqual([*map(symbol_key, ["700", b"700", "a"])], [700, 700, 0xAF63DC4C8601EC8C])
        self.assertEqual(symbol_key("é"), symbol_key(b"\xc3\xa9"))
        self.assertEqual(len({*map(symbol_key, ["700", "0700", b"700\0"])}), 3)
        self.assertRaisesRegex(TypeError, "str or bytes", symbol_key, 700)

    def test_only_the_wanted_keys_come_and_the_rest_is_no_gap(self):
        publisher = self.subscribed({"keys_max": 1 << 21}, keys=(key for key in ["ACME", b"GLOBEX", 2**64 - 1]))
        for key in b"ACME", "INITECH", "GLOBEX", None, 7:
            publisher.send(b"x", key=key)
        with publisher.claim(1, key=str(2**64 - 1)) as view:
            view[:] = b"x"
        items = poll_both(self.a, self.b, lambda items: 6 in numbers_in(items))
        self.assertEqual([(it.number, it.key) for it in messages_in(items)],
                         [(1, symbol_key("ACME")), (3, symbol_key("GLOBEX")), (4, None), (6, 2**64 - 1)])
        self.assertEqual((events_in(items, EventKind.TOPIC_GAP), self.subscription.status()), ([], (3, 2, 0)))
        self.b.stop(0)
        self.assertEqual(self.subscription.status(), bowline.SubscriptionStatus(keys=3, filtered=2, conflated=0))
        self.assertRaises(bowline.Closed, self.subscription.add_keys, [1])

    def test_an_added_key_begins_with_its_initial_value(self):
        publisher = self.subscribed(keys=[], initial_values=True)
        for data, key in (b"old", "ACME"), (b"new", "ACME"), (b"plain", None):
            publisher.send(data, key=key)
        self.assertEqual([(it.data, it.is_initial_value) for it in self.take(1)], [(b"plain", False)])
        self.assertEqual(self.subscription.add_keys({"ACME"}), 1)
        items = poll_both(self.a, self.b, lambda got: messages_in(got) and events_in(got, EventKind.TOPIC_KEYS_ADDED))
        self.assertEqual([(it.number, it.data, it.is_initial_value) for it in messages_in(items)], [(2, b"new", True)])
        self.assertIn(TopicEvent(self.b.peer("a"), EventKind.TOPIC_KEYS_ADDED, 4, 1, topic="md.x"), items)
        self.subscription.remove_keys(array.array("Q", [symbol_key("ACME")]))
        publisher.send(b"removed", key="ACME")
        publisher.send(b"plain")
        self.assertEqual(numbers_in(self.take(1)), [5])

    def test_an_unread_initial_value_does_not_move_the_position_back(self):
        publisher = self.subscribed(keys=[], initial_values=True)
        publisher.send(b"initial", key=1)
        publisher.send(b"plain")
        self.take(1)
        self.subscription.add_keys([1])
        own, deadline = self.b.publish("own"), time.monotonic() + PATIENCE
        while not self.b._node.native.has_unread_messages:
            self.assertLess(time.monotonic(), deadline)
            self.assertRaises(TimeoutError, own.wait_for_subscribers, 1, 0.001)  # which reads ahead
            self.a.poll()
        self.assertRaises(TimeoutError, own.wait_for_subscribers, 1, 0.001)
        self.assertEqual((self.next_of_b(), numbers_in(self.take(1))), ([3], [1]))

    def test_the_latest_values_survive_a_restart(self):
        first = self.started("j", journal=self.folder + "/journal")
        first.publish("md.x").send(b"kept", key="ACME")
        first.stop(0)
        second = self.started("j", journal=self.folder + "/journal")
        second.publish("md.x", restore_latest=True)
        second.subscribe("md.x", keys=["ACME"], initial_values=True)
        message, = messages_in(poll_until(second, messages_in))
        self.assertEqual((message.data, message.is_initial_value), (b"kept", True))

    def test_wrong_keys_are_refused(self):
        subscription = self.b.subscribe("x", keys=[1])
        for call in lambda keys: self.b.subscribe("y", keys=keys), subscription.add_keys, subscription.remove_keys:
            for error, text, keys in [(TypeError, r"such as \['ACME'\]", "ACME"), (TypeError, "list of", b"ACME"),
                                      (TypeError, r"such as \[7\]", 7), (TypeError, "not float", [2, 1.0]),
                                      (ValueError, r"from 0 to 2\*\*64 - 1", [2, -1])]:
                self.assertRaisesRegex(error, text, call, keys)
        self.assertRaisesRegex(ValueError, "2,097,152", subscription.add_keys, itertools.repeat(1))
        self.assertRaises(bowline.Error, self.b.subscribe, ">")  # which overlaps
        self.assertRaisesRegex(ValueError, "conflate_after", self.b.subscribe, "y", conflate_after=0)
        self.assertRaisesRegex(bowline.Error, "key", self.b.subscribe("y").add_keys, [1])
        self.assertRaisesRegex(bowline.Error, "another thread", self.on_a_thread(subscription.status))
        self.assertEqual(subscription.status().keys, 1)
        subscription.cancel()
        self.assertRaisesRegex(bowline.Error, "cancelled", subscription.add_keys, [1])
        self.assertEqual(subscription.status(), (0, 0, 0))


class Numpy(Case):
    def test_arrays_of_numbers_and_of_symbols_are_keys(self):
        program = f"""if True:
            import bowline, numpy
            engine = bowline.Engine(**{self.keys("a", log_level="error")!r})
            subscription = engine.subscribe("x", keys=numpy.array([b"ACME", b"GLOBEX"], "S8"))
            subscription.add_keys(numpy.array(["ACME", "INITECH"]))
            subscription.add_keys(numpy.arange(10, dtype="int32")[::2])
            subscription.remove_keys(numpy.array([bowline.symbol_key("GLOBEX")], "uint64"))
            print(subscription.status().keys)"""
        python = "/usr/bin/python3"  # the one that Debian's numpy belongs to
        self.assertEqual(subprocess.check_output([python, "-c", program], timeout=PATIENCE), b"7\n")


class Conflation(Subscribed):
    def test_reading_ahead_leaves_the_messages_to_be_conflated(self):
        publisher = self.subscribed(conflate_after=LAG)
        own = self.b.publish("own")
        for _ in range(20):
            for key in range(100):
                publisher.send(b"x", key=key % 4)
            self.a.peer("b").send(b"alone")
            self.a.poll()
            self.assertRaises(TimeoutError, own.wait_for_subscribers, 1, 3 * LAG)
        self.assertGreater(self.a.peer("b").status().handled, 1)  # unicast is still read ahead

        def has_all(items):
            time.sleep(2 * LAG)  # a slow screen
            return {(None, 20), ("md.x", 2000)} <= {(it.topic, it.number) for it in messages_in(items)}

        messages = messages_in(poll_both(self.a, self.b, has_all))
        self.assertEqual([it.number for it in messages if not it.topic], [*range(1, 21)])
        self.assertLess(len(messages), 1000)
        self.assertEqual(self.subscription.status().conflated, 2020 - len(messages))


class Times(Subscribed):
    def test_only_a_topic_with_timestamps_has_send_times(self):
        began, stamped = time.time_ns(), self.subscribed({"timestamps": True})
        for count in 1, 10:  # item by item, and column by column
            stamped.send_many([b"x"] * count)
            for message in self.take(count):
                self.assertTrue(is_since(message.send_time_ns, began))
                self.assertEqual((message.data, message.arrival_time_ns), (b"x", None))
        for copied in pickle.loads(pickle.dumps(message)), copy.copy(message), message._replace(number=11):
            self.assertEqual((copied, copied.send_time_ns), (message, message.send_time_ns))
        self.assertIn(f"key=None, send_time_ns={message.send_time_ns})", repr(message))
        self.b.subscribe("md.y", start="first")
        self.a.publish("md.y").send(b"y")
        stamped.send(b"x")
        self.a.peer("b").send(b"alone")
        self.assertEqual({it.data: getattr(it, "send_time_ns", None) is not None for it in self.take(3)},
                         {b"x": True, b"y": False, b"alone": False})


class ArrivalTimes(Nodes):
    async def test_every_kind_of_message_has_one(self):
        began = time.time_ns()
        a, b = await self.started("a").__aenter__(), await self.started("b", arrival_times=True).__aenter__()
        publisher, _ = a.publish("md.x"), b.subscribe("md.x")
        await publisher.wait_for_subscribers_async()
        publisher.send(b"topic")
        a.peer("b").send(b"alone")
        asking = asyncio.create_task(a.peer("b").request(b"request"))
        got = {it.data: it for it in [await next_message(b) for _ in range(3)]}
        for data, kind in (b"topic", TopicMessage), (b"alone", bowline.Message), (b"request", bowline.Request):
            self.assertIsInstance(got[data], kind)
            self.assertTrue(is_since(got[data].arrival_time_ns, began))
        self.assertEqual(got[b"alone"], bowline.Message(b.peer("a"), 1, b"alone"))
        got[b"request"].reply(b"reply")
        self.assertEqual(await asking, b"reply")
        b.peer("a").send(b"back")
        self.assertIsNone((await next_message(a)).arrival_time_ns)
        a.stop(0)
        b.stop(0)

    def test_a_group_has_them_too(self):
        began, a, b = time.time_ns(), self.started("a"), self.started("b", arrival_times=True, mode="dedicated")
        with b.open_group(["a"]) as group:
            a.peer("b").send(b"x")
            message, = messages_in(poll_both(a, group, messages_in))
        self.assertTrue(is_since(message.arrival_time_ns, began))


class Closing(Subscribed):
    def test_threads_publish_and_the_topic_ends_after_their_messages(self):
        publisher = self.subscribed()
        with publisher.open_sender() as sender:
            self.assertEqual(self.on_a_thread(lambda: [sender.send(b"1"), sender.send(b"2", None, key="A")])(), [1, 2])
            publisher.close()
            self.assertRaises(bowline.Closed, publisher.send, b"late")
            heard = []

            def both_have_heard(items):
                heard.extend(self.b.poll())
                return events_in(items, EventKind.TOPIC_CLOSED) and events_in(heard, EventKind.TOPIC_ENDED)

            closed, = events_in(poll_both(self.started("c"), self.a, both_have_heard), EventKind.TOPIC_CLOSED)
            self.assertEqual((sender.handled(), sender.take_report()), (2, None))
            self.assertRaises(bowline.Closed, sender.send, b"late")
        self.assertEqual([(it.data, it.key) for it in messages_in(heard)], [(b"1", None), (b"2", symbol_key("A"))])
        ended = [it for it in heard if it.topic][-1]
        self.assertEqual([(it.kind, it.peer.name, it.topic, it.last, it.uncertain) for it in (closed, ended)],
                         [(kind, "a", "md.x", 2, False) for kind in (EventKind.TOPIC_CLOSED, EventKind.TOPIC_ENDED)])
        self.assertEqual(self.next_of_b(), [3])
        publisher.close()
        self.a.publish("md.x").send(b"again")
        self.assertEqual([it.data for it in self.take(1)], [b"again"])
        self.assertRaisesRegex(TypeError, "topic", self.a.peer("b").open_sender().send, b"", key=1)
        self.a.stop(0)
        publisher.close()
        self.assertEqual(publisher.status().sent, 2)

    def test_the_position_stays_before_unread_messages_of_an_ended_topic(self):
        publisher = self.subscribed()
        publisher.send_many([b"x"] * 5)
        publisher.close()
        next(item for item in self.b if getattr(item, "number", 0) == 2)
        own, deadline = self.b.publish("own"), time.monotonic() + PATIENCE
        while not events_in(self.a.poll(), EventKind.TOPIC_CLOSED):
            self.assertLess(time.monotonic(), deadline)
            self.assertRaises(TimeoutError, own.wait_for_subscribers, 1, 0.001)  # which reads ahead
        self.assertEqual(self.next_of_b(), [3])

    def test_the_released_package_takes_the_end_for_an_unknown_event(self):
        if not RELEASED_PACKAGE.is_dir():
            leave_out(self, "needs the package of 0.3.0 from the git history")
        program = f"""if True:
            import bowline
            with bowline.Engine(**{self.keys("old", log_level="error")!r}) as engine:
                engine.subscribe("md.x", start="first")
                for item in engine:
                    if isinstance(item, bowline.Message):
                        print(item.data)
                    elif item.kind is bowline.EventKind.UNKNOWN:
                        break"""
        old = self.enterContext(subprocess.Popen([sys.executable, "-c", program], stdout=subprocess.PIPE,
                                                 env=dict(os.environ, PYTHONPATH=str(RELEASED_PACKAGE))))
        self.addCleanup(old.kill)
        publisher = self.a.publish("md.x", timestamps=True)
        publisher.wait_for_subscribers(1, PATIENCE)
        publisher.send(b"x", key="ACME")
        publisher.close()
        poll_until(self.a, lambda _: old.poll() is not None)
        self.assertEqual((old.returncode, old.stdout.read()), (0, b"b'x'\n"))


class Awaited(Nodes):
    async def test_keys_change_and_the_topic_ends_while_a_task_reads(self):
        async def read():
            async for item in b:
                items.append(item)
                if events_in([item], EventKind.TOPIC_ENDED):
                    return

        async with self.running("ab") as (a, b):
            publisher, subscription, items = a.publish("md.x"), b.subscribe("md.x", keys=["A"]), []
            reader = asyncio.create_task(read())
            await until(lambda: events_in(items, EventKind.TOPIC_STARTED))
            await asyncio.sleep(0.01)  # both engines fall asleep, so each of the next calls must wake one
            subscription.add_keys(["B"])
            await until(lambda: events_in(items, EventKind.TOPIC_KEYS_ADDED))
            for key in "ABC":
                await publisher.send_async(b"x", key=key)
            with publisher.open_sender() as sender:
                await asyncio.to_thread(sender.send, b"x", key="B")
            await asyncio.sleep(0.01)
            publisher.close()
            await reader
            self.assertEqual(numbers_in(items), [1, 2, 4])
            await a.stop_async(PATIENCE)

    async def test_a_screen_that_makes_requests_stays_current(self):
        """Each request brings 20 more prices, and the screen shows only one for each request."""
        async def serve():
            async for item in a:
                if isinstance(item, bowline.Request):
                    for key in [*range(5)] * 4:
                        publisher.send(b"x", key=key)
                    await asyncio.sleep(3 * LAG)
                    item.reply(b"")

        async with self.running("ab") as (a, b):
            publisher, _ = a.publish("md.x"), b.subscribe("md.x", conflate_after=LAG)
            await publisher.wait_for_subscribers_async()
            server, behind = asyncio.create_task(serve()), []
            for _ in range(50):
                await b.peer("a").request(b"")
                behind.append(publisher.status().sent - (await next_message(b)).number)
            server.cancel()
            self.assertLess(behind[-1], 500)  # without conflation, 950


if __name__ == "__main__":
    unittest.main()
