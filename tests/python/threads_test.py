"""Wakers, senders and groups."""

import asyncio
import threading
import unittest

import bowline
from nodes import MODES, PATIENCE, Case, messages_in, next_message, poll_until, reports_in


class Wakers(Case):
    def test_a_wake_ends_each_way_to_sleep_once(self):
        def poll_async(timeout):
            return asyncio.run(receiver.poll_async(timeout))

        self.mode = "dedicated"
        with self.node("a") as a, a.open_group(["b"]) as group:
            for receiver in a, group:
                waker = receiver.open_waker()
                for sleep in receiver.poll, poll_async:
                    for wake in waker.wake, threading.Timer(0.02, waker.wake).start:
                        wake()
                        while sleep(None):
                            pass
                waker.wake()
                receiver.poll()  # this does not sleep, and so leaves the wake-up
                self.assertTrue(receiver.wait(PATIENCE))
                while receiver.wait(0.01):
                    receiver.poll()
            self.assertFalse(a.stop_requested())

    def test_a_request_to_stop_ends_an_async_loop(self):
        async def loop():
            async with self.node("a") as a:
                threading.Timer(0.02, a.open_waker().request_stop).start()
                async for _ in a:
                    pass
                self.assertTrue(a.stop_requested())

        for self.mode in MODES:
            asyncio.run(loop())


class Senders(Case):
    def test_threads_share_a_sender_and_wait_for_room(self):
        def send(name):
            return [sender.send(name + b"%500d" % number, timeout=None) for number in range(300)]

        for self.mode in MODES:
            with self.subTest(self.mode), self.node("a") as a, a.peer("a").open_sender(4096) as sender:
                results = [self.on_a_thread(send, name) for name in (b"x", b"y")]
                heard = [item.data for item in messages_in(poll_until(a, lambda _: sender.handled() == 600))]
                self.assertEqual(sorted(results[0]() + results[1]()), list(range(1, 601)))
                for name in (b"x", b"y"):
                    self.assertEqual([int(data[1:]) for data in heard if data[:1] == name], list(range(300)))
                self.assertEqual((sender.acknowledged(), sender.take_report()), (600, None))
            self.assertRaisesRegex(bowline.Closed, "sender", sender.send, b"")

    def test_a_stop_ends_the_wait_and_reports_the_rest(self):
        def fill():
            with self.assertRaises(bowline.Closed):
                while True:
                    sent.append(sender.send(bytes(1000), timeout=None))

        with self.node("a") as a:
            sender, sent = a.peer("b").open_sender(4096), []
            self.assertRaises(bowline.TooLarge, sender.send, bytes(2000))
            with self.assertRaises(bowline.BackPressured):
                while True:
                    sent.append(sender.send(bytes(1000), timeout=0.01))
            filled = self.on_a_thread(fill)
            a.stop(0)
            filled()
        reports = [*iter(sender.take_report, None)]
        self.assertEqual([number for first, last, _ in reports for number in range(first, last + 1)], sent)
        self.assertEqual({report.uncertain for report in reports}, {False})

    async def test_a_sender_wakes_the_event_loop(self):
        async with self.node("a") as a:
            sender = a.peer("a").open_sender()
            self.assertEqual(await asyncio.to_thread(sender.send, b"x"), 1)
            self.assertEqual((await next_message(a)).data, b"x")


class Groups(Case):
    def setUp(self):
        super().setUp()
        self.mode = "dedicated"
        self.a, self.b = self.enterContext(self.node("a")), self.enterContext(self.node("b"))
        self.group = self.a.open_group(["b"])
        self.to_a = self.b.peer("a")

    def rest_at_the_owner(self, last):
        items = poll_until(self.a, lambda items: last in [message.number for message in messages_in(items)])
        return [message.number for message in messages_in(items)]

    def test_a_thread_serves_its_peers_until_the_engine_stops(self):
        async def serve_async():
            async with self.group:
                async for item in self.group:
                    if isinstance(item, bowline.Request):
                        item.reply(await item.peer.request(item.data))

        served = self.on_a_thread(asyncio.run, serve_async())
        self.to_a.send(b"\xffBLQ" + bytes(8) + b"there")
        next(item for item in self.b if isinstance(item, bowline.Request)).reply(b"and back")
        self.assertEqual(messages_in(poll_until(self.b, messages_in))[0].data[12:], b"and back")
        self.assertEqual(self.group.peers(), [self.a.peer("b")])
        self.assertRaisesRegex(bowline.Error, "another thread", self.a.peer("b").send, b"")
        self.assertRaisesRegex(bowline.Error, "another thread", self.group.poll)
        self.a.stop()
        served()
        self.assertRaises(bowline.Closed, self.group.poll)

    def test_a_stop_that_comes_in_the_middle_of_a_turn_ends_an_awaited_loop(self):
        lane, turn = self.group._group, self.group._group.turn

        def turn_and_be_asked():
            is_watchable = turn()
            lane.native.is_asked_to_close = lane.native.is_empty
            return is_watchable

        async def serve_async():
            lane.turn = turn_and_be_asked
            return messages_in([item async for item in self.group])

        self.assertEqual(self.on_a_thread(asyncio.run, serve_async())(), [])

    def test_a_stop_ends_a_blocking_loop_and_a_call(self):
        has_begun = threading.Event()

        def serve():
            for item in self.group:
                if isinstance(item, bowline.Message):
                    has_begun.set()
                    self.assertRaises((bowline.Closed, bowline.RequestFailed), item.peer.call, b"never answered")

        served = self.on_a_thread(serve)
        self.to_a.send(b"")
        self.assertTrue(has_begun.wait(PATIENCE))
        self.a.stop(0)
        served()

    def test_a_stop_ends_a_request_that_is_awaited(self):
        async def ask():
            async with self.group:
                await self.group.peers()[0].request(b"never answered")

        asked = self.on_a_thread(asyncio.run, ask())
        poll_until(self.b, messages_in)
        self.a.stop(0)
        self.assertRaisesRegex(bowline.RequestFailed, "the group is closed", asked)

    def test_what_a_loop_has_not_taken_goes_to_the_owner(self):
        def read_two():
            with self.group:
                for item in self.group:
                    if isinstance(item, bowline.Message) and item.number == 2:
                        raise ValueError

        self.to_a.send_many([b""] * 5)
        self.assertRaises(ValueError, self.on_a_thread(read_two))
        self.assertEqual((self.rest_at_the_owner(5), self.losses()), ([3, 4, 5], []))

    def test_the_end_of_its_thread_closes_it_and_names_a_list_that_may_be_unfinished(self):
        self.to_a.send_many([b""] * 5)
        self.b.poll()
        while self.to_a.status().acknowledged < 5:
            self.b.poll(0.001)
        self.a.counters()  # waits for the worker, which sends its acknowledgement before it tells the group

        def read_a_list():
            while not messages_in(self.group.poll(None, limit=1)):
                pass
            return self.group.poll(limit=2)

        self.assertEqual(len(self.on_a_thread(read_a_list)()), 2)
        self.assertEqual(self.rest_at_the_owner(5), [4, 5])
        self.assertEqual(self.losses(), ["the program may not have finished its last list: messages 2 to 3 from 'b', "
                                         "which count as handled"])

    def test_a_message_is_handled_when_the_thread_comes_back(self):
        self.to_a.send(b"")
        poll_until(self.group, messages_in)
        self.assertRaises(TimeoutError, self.to_a.flush, 0.02)
        self.group.wait(0)
        self.assertIs(self.to_a.flush(), True)
        self.assertGreaterEqual(self.group.fileno(), 0)
        self.assertEqual((self.group.close(), self.group.close(), self.group.fileno()), ([], [], -1))

    def test_a_stop_hands_out_what_an_unused_group_has(self):
        self.to_a.send(b"unread")
        while self.to_a.status().acknowledged < 1:
            self.b.poll(0.001)
        self.assertEqual([message.data for message in messages_in(self.a.stop())], [b"unread"])
        self.assertEqual(reports_in(self.b.stop(PATIENCE)), {})

    def test_wrong_groups_are_refused(self):
        self.assertRaisesRegex(bowline.Error, "another group", self.a.open_group, ["b"])
        self.assertRaisesRegex(TypeError, "list of names", self.a.open_group, "b")
        with self.node("c", mode="inline") as c:
            self.assertRaisesRegex(bowline.ConfigurationError, "dedicated", c.open_group, ["a"])


if __name__ == "__main__":
    unittest.main()
