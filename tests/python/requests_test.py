"""Requests and replies."""

import asyncio
import itertools
import pickle
import signal
import threading
import unittest.mock

import bowline
from nodes import MODES, PATIENCE, Case, messages_in, next_message, poll_until, reports_in, until


async def serve(engine):
    async for item in engine:
        if isinstance(item, bowline.Request):
            item.reply(item.data.upper())


class Awaited(Case):
    async def test_many_requests_get_their_own_replies_through_small_queues(self):
        async with self.node("a", send_queue=4) as a, self.node("b", send_queue=4) as b:
            server = asyncio.create_task(serve(b))
            bodies = [b"x%d" % number * (number % 50) for number in range(400)]
            self.assertEqual(await asyncio.gather(*map(a.peer("b").request, bodies)), [*map(bytes.upper, bodies)])
            self.assertEqual(messages_in(await a.stop_async()), [])
            server.cancel()

    async def test_replies_that_find_no_room_are_kept(self):
        async with self.node("a", window=4) as a, self.node("b", send_queue=4) as b:
            asking = asyncio.gather(*[a.peer("b").request(b"%d" % number) for number in range(100)])
            for request in reversed([await next_message(b) for _ in range(100)]):
                request.reply(request.data * 1000)
            self.assertEqual(await asking, [b"%d" % number * 1000 for number in range(100)])

    async def test_the_messages_are_those_of_the_cpp_header(self):
        async with self.node("a") as a, self.node("b") as b:
            asking = asyncio.create_task(a.peer("b").request(b"why"))
            while not (heard := messages_in(await b.poll_async())):
                pass
            data, request = heard[0].data, bowline.Request.of(heard[0])
            self.assertEqual(data, b"\xffBLQ" + request.id.to_bytes(8, "little") + b"why")
            self.assertIsNone(bowline.Request.of(heard[0]._replace(data=data[:11])))
            request.peer.send(b"\xffBLR" + data[4:12] + b"because")
            self.assertEqual(await asking, b"because")

    async def test_a_request_in_the_loop_leaves_the_other_messages_in_order(self):
        async with self.node("a") as a, self.node("b") as b:
            server = asyncio.create_task(serve(b))
            b.peer("a").send_many([b"m%d" % number for number in range(50)])
            replies = []
            for number in range(50):
                message = await next_message(a)
                if number % 2:
                    a._node.drive().turn()  # as the event loop does while a task awaits: it puts the rest back
                replies.append(await message.peer.request(message.data))
            self.assertEqual(replies, [b"M%d" % number for number in range(50)])
            server.cancel()
        self.assertEqual(self.losses(), [])

    async def test_what_was_read_ahead_and_never_taken_is_named_or_returned(self):
        for stops in (True, False):
            async with self.node("b") as b, self.node("a") as a:
                server = asyncio.create_task(serve(b))
                b.peer("a").send_many([b"1", b"2", b"3"])
                await next_message(a)
                await a.peer("b").request(b"")
                server.cancel()
                if stops:
                    self.assertEqual([message.data for message in messages_in(await a.stop_async())], [b"2", b"3"])
        self.assertEqual(self.losses(), ["the program has ended without reading all that it was given: messages 2 to 3 "
                                         "from 'b', which count as handled"])

    async def test_reading_ahead_is_bounded(self):
        with unittest.mock.patch("bowline._lane._AHEAD_MOST", 1 << 20):
            async with self.node("a") as a, self.node("b") as b:
                server = asyncio.create_task(serve(b))
                asking = asyncio.create_task(a.peer("c").request(b"stays open"))
                sending = asyncio.create_task(b.peer("a").send_all_async([bytes(1000)] * 2000))
                await until(lambda: "1 MiB of items are unread" in "".join(self.log))
                self.assertLess(a._node.native.weight, 2 << 20)
                self.assertEqual([(await next_message(a)).number for _ in range(2000)], list(range(1, 2001)))
                await sending
                server.cancel(), asking.cancel()

    async def test_one_that_ends_before_it_has_left_is_withdrawn(self):
        async with self.node("a") as a:
            with self.assertRaisesRegex(bowline.RequestTimedOut, "'b'.*asking again is safe") as caught:
                await a.peer("b").request(b"timed out", timeout=0.01)
            self.assertIsInstance(caught.exception, TimeoutError)
            self.assertIs(pickle.loads(pickle.dumps(caught.exception)).uncertain, False)
            task = asyncio.create_task(a.peer("b").request(b"cancelled"))
            await until(lambda: a.peer("b").status().sent == 2)
            task.cancel()
            await asyncio.wait([task])
            async with self.node("b") as b:
                a.peer("b").send(b"third")
                self.assertEqual((await next_message(b)).data, b"third")
                self.assertEqual(reports_in(await a.stop_async(PATIENCE)), {1: False, 2: False})

    async def test_a_late_reply_is_dropped(self):
        async with self.node("a") as a, self.node("b") as b:
            task = asyncio.create_task(a.peer("b").request(b""))
            request = await next_message(b)
            task.cancel()
            request.reply(b"late")
            request.peer.send(b"plain")
            self.assertEqual((await next_message(a)).data, b"plain")

    async def test_the_end_of_either_engine_ends_it(self):
        for who, why in (("b", "the peer is down"), ("a", "the engine has stopped")):
            async with self.node("a") as a, self.node("b") as b:
                task = asyncio.create_task(a.peer("b").request(b""))
                await next_message(b)
                {"a": a, "b": b}[who].stop(0)
                with self.assertRaises(bowline.RequestFailed) as caught:
                    await task
                self.assertIs(caught.exception.uncertain, True)
                self.assertRegex(str(caught.exception), f"{why}|given it up")

    async def test_a_peer_that_has_restarted_is_asked_although_its_old_news_is_unread(self):
        async with self.node("a") as a:
            async with self.node("b") as b:
                b.peer("a").send_many([b"1", b"2"])
                await next_message(a)
            async with self.node("b") as b:
                server = asyncio.create_task(serve(b))
                b.peer("a").send(b"again")
                await until(lambda: b.peer("a").status().acknowledged == 1)
                self.assertEqual(await a.peer("b").request(b"x"), b"X")
                server.cancel()
                events = [item for item in await a.stop_async() if isinstance(item, bowline.Event)]
                self.assertEqual([event.kind for event in events if event.restarted], [bowline.EventKind.PEER_UP])


class Blocking(Case):
    def serve(self):
        with self.node("b") as b:
            for item in b:
                if isinstance(item, bowline.Request):
                    item.peer.send(b"first")
                    item.reply(item.data.upper())
                elif isinstance(item, bowline.Message):
                    return

    def test_a_call_keeps_the_other_items_for_the_next_poll(self):
        for self.mode in MODES:
            with self.subTest(self.mode), self.node("a") as a:
                served = self.on_a_thread(self.serve)
                self.assertEqual([*map(a.peer("b").call, [b"x", bytearray(b"y" * 9000)])], [b"X", b"Y" * 9000])
                heard = messages_in(poll_until(a, lambda items: len(messages_in(items)) == 2))
                self.assertEqual([message[1:] for message in heard], [(1, b"first"), (3, b"first")])
                a.peer("b").send(b"end")
                self.assertIs(a.peer("b").flush(), True)
                served()

    def test_a_restart_since_the_last_poll_does_not_end_a_call(self):
        def live(count):
            b = self.node("b")
            last = b.peer("a").send_all([b"unread"] * count)
            poll_until(b, lambda _: b.peer("a").status().acknowledged == last)
            return b

        def restart_and_answer(count):
            live(count).stop(0)
            with live(1) as b:
                has_restarted.set()
                next(item for item in b if isinstance(item, bowline.Request)).reply(b"answer")
                b.peer("a").flush(PATIENCE)

        self.mode = "dedicated"
        for count, has_polled in itertools.product((1, 3000), (False, True)):
            with self.subTest(count, has_polled=has_polled), self.node("a") as a:
                has_restarted = threading.Event()
                answered = self.on_a_thread(restart_and_answer, count)
                if has_polled:  # the backlog then begins with messages
                    while not any(item.kind is bowline.EventKind.PEER_UP for item in a.poll(PATIENCE, limit=1)):
                        pass
                self.assertTrue(has_restarted.wait(PATIENCE))
                self.assertEqual(a.peer("b").call(b"", PATIENCE), b"answer")
                a.stop()
                answered()

    def test_a_call_that_times_out_or_is_interrupted_is_withdrawn(self):
        def interrupt(*_):
            if a._node.inbox.calls.open:
                signal.setitimer(signal.ITIMER_REAL, 0)
                raise KeyboardInterrupt

        with self.node("a") as a:
            self.assertRaises(bowline.RequestTimedOut, a.peer("b").call, b"", 0.01)
            self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, interrupt))
            signal.setitimer(signal.ITIMER_REAL, 0.01, 0.01)
            self.assertRaises(KeyboardInterrupt, a.peer("b").call, b"")
            poll_until(a, lambda items: reports_in(items) == {1: False, 2: False})

    def test_a_peer_outside_the_view_is_a_certain_failure(self):
        with self.node("a", views="external", address="10.0.0.1/24", peers={"b": "10.0.0.2"}) as a:
            with self.assertRaisesRegex(bowline.RequestFailed, "the peer is down") as caught:
                a.peer("b").call(b"")
            self.assertIs(caught.exception.uncertain, False)


if __name__ == "__main__":
    unittest.main()
