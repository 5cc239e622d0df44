"""`async with`, `async for` and the sends that wait, with programs that are slow, raise, stop or are cancelled."""

import asyncio
import contextlib
import os
import subprocess
import time
import unittest.mock

import bowline
from nodes import PATIENCE, Case, messages_in, next_message, reports_in, until

NUMBERED = [b"%d" % number for number in range(1, 101)]


async def reports_of(engine, peer):
    """Of all that was sent, once its fate is known."""
    await peer.flush_async()
    return reports_in(await engine.stop_async(0))


class Loops(Case):
    async def test_an_echo_under_back_pressure_keeps_the_order(self):
        sent = [b"%500d" % number for number in range(1500)]

        async def echo(engine):
            async for item in engine:
                if isinstance(item, bowline.Message):
                    await item.peer.send_async(item.data)

        async with self.node("a", window=16, send_queue=8) as a, self.node("b", window=16, send_queue=8) as b:
            server = asyncio.create_task(echo(b))
            sending = asyncio.create_task(a.peer("b").send_all_async(sent))
            self.assertEqual([(await next_message(a)).data for _ in sent], sent)
            self.assertEqual(await sending, len(sent))
            await b.stop_async()
            await server  # its loop ends with the engine

    async def test_however_a_loop_ends_the_sender_hears_of_exactly_the_rest(self):
        async def read_three(b, ending):
            async with b:
                async for item in b:
                    if isinstance(item, bowline.Message) and item.number == 3:
                        if ending == "raise":
                            raise ValueError
                        if ending == "cancel":
                            asyncio.current_task().cancel()
                            await asyncio.Event().wait()
                        if ending == "await and break":
                            await b._node.drive().await_turn(PATIENCE)
                        break

        for ending in ("break", "await and break", "raise", "cancel"):
            async with self.node("a") as a:
                peer = a.peer("b")
                peer.send_many(NUMBERED)
                await asyncio.gather(read_three(self.node("b"), ending), return_exceptions=True)
                self.assertEqual(await reports_of(a, peer), dict.fromkeys(range(4, 101), False), ending)
        self.assertEqual(self.losses(), [])

    async def test_a_stop_in_the_loop_returns_the_rest(self):
        async with self.node("a") as a, self.node("b") as b:
            a.peer("b").send_many(NUMBERED)
            heard = []
            async for item in b:
                heard += messages_in([item])
                if len(heard) == 3:
                    await until(lambda: a.peer("b").status().acknowledged == len(NUMBERED))
                    heard += messages_in(await b.stop_async(PATIENCE))
            self.assertEqual([message.data for message in heard], NUMBERED)
            self.assertEqual(await reports_of(a, a.peer("b")), {})

    async def test_while_the_body_awaits_the_engine_goes_on_and_reads_nothing(self):
        async with self.node("a") as a, self.node("b") as b:
            peer = a.peer("b")
            peer.send_many(NUMBERED)
            first = await next_message(b)
            for _ in range(3):
                first.peer.send(b"alive")
                self.assertEqual((await next_message(a)).data, b"alive")
            await until(lambda: peer.status().handled == 1)
            with self.assertRaisesRegex(TimeoutError, "'b' has not handled messages 2 to 100"):
                await peer.flush_async(0.02)
            self.assertEqual(first.peer.status().delivered, 1)
            self.assertEqual([(await next_message(b)).number for _ in range(99)], list(range(2, 101)))
            self.assertIs(await peer.flush_async(), True)

    async def test_a_body_that_blocks_lets_other_tasks_and_the_engine_run(self):
        async with self.node("a") as a, self.node("b") as b:
            a.peer("b").send_many(NUMBERED)
            answer = asyncio.create_task(next_message(a))
            (await next_message(b)).peer.send(b"alive")
            async for item in b:
                if answer.done():
                    break
                a.peer("b").send(b"more")
                time.sleep(0.01)
            self.assertEqual(answer.result().data, b"alive")

    async def test_readers_that_are_cancelled_at_any_moment_lose_nothing(self):
        heard = []

        async def read(engine, as_lists):
            while as_lists:
                heard.extend(messages_in(await engine.poll_async(limit=3)))
            async for item in engine:
                heard.extend(messages_in([item]))
                await asyncio.sleep(0)

        async with self.node("a") as a, self.node("b") as b:
            for step, data in enumerate(NUMBERED):
                a.peer("b").send_many([data] * 3)
                readers = [asyncio.create_task(read(b, step % 2)), asyncio.create_task(read(b, False))]
                for _ in range(step % 7):
                    await asyncio.sleep(0)
                for reader in readers:
                    reader.cancel()
                await asyncio.gather(*readers, return_exceptions=True)
            while len(heard) < 300:
                heard.append(await next_message(b))
        self.assertEqual([message.number for message in heard], list(range(1, 301)))

    async def test_a_list_that_was_confirmed_while_the_program_awaited_is_named(self):
        with self.assertRaises(ValueError):
            async with self.node("a", mode="inline") as a:  # where they all come in one list
                a.peer("a").send_many(NUMBERED[:5])
                while not messages_in(await a.poll_async()):
                    pass
                await until(lambda: not a._node.native.is_listing)  # the engine has had a turn
                raise ValueError
        self.assertEqual(self.losses(), ["the program may not have finished its last list: messages 1 to 5 from 'a', "
                                         "which count as handled"])

    async def test_a_poll_times_out_and_an_idle_engine_sleeps(self):
        async with self.node("a") as a:
            while await a.poll_async(0.01):
                pass
            turns, turn = [], a._node.turn
            a._node.turn = lambda: turns.append(None) or turn()
            began = time.monotonic()
            self.assertEqual(await a.poll_async(0.1), [])
            self.assert_timing(len(turns), 20 + 100 * (time.monotonic() - began))

    async def test_ctl_stop_ends_the_loop(self):
        async with self.node("a", control_socket=f"{self.folder}/ctl") as a:
            loop = aiter(a)
            command = [os.environ["BOWLINE"], "ctl", "--socket", f"{self.folder}/ctl", "stop"]
            asking = asyncio.create_task(asyncio.to_thread(subprocess.run, command, check=True, capture_output=True))
            self.assertEqual(messages_in([item async for item in loop]), [])
            self.assertTrue(a.stop_requested())
            a.stop()
            await asking

    def test_an_engine_outlives_its_event_loop(self):
        with self.node("a") as a:
            for number in (1, 2):
                a.peer("a").send(b"")
                self.assertEqual(asyncio.run(next_message(a)).number, number)
            a.peer("a").send(b"")
            self.assertEqual(next(item for item in a if isinstance(item, bowline.Message)).number, 3)


class Sends(Case):
    @staticmethod
    async def fill(peer):
        """In dedicated mode there is room once more when the worker has emptied the ring."""
        with contextlib.suppress(bowline.BackPressured):
            while True:
                await peer.send_async(bytes(1000), timeout=0.02)

    async def test_tasks_get_room_in_order_and_one_that_is_cancelled_has_sent_nothing(self):
        async with self.node("a", send_queue=4) as a:
            peer = a.peer("b")
            await self.fill(peer)
            tasks = [asyncio.create_task(peer.send_async(b"%1000d" % number)) for number in range(200)]
            await asyncio.sleep(0)
            for task in tasks[::3]:
                task.cancel()
            async with self.node("b") as b:
                heard = []
                while 199 not in heard:
                    if (data := (await next_message(b)).data) != bytes(1000):
                        heard.append(int(data))
                await asyncio.wait(tasks)
                self.assertEqual(heard, [number for number, task in enumerate(tasks) if not task.cancelled()])
                self.assertLess(len(heard), 200)

    async def test_a_stop_ends_the_calls_that_wait(self):
        async with self.node("a", send_queue=4) as a:
            peer = a.peer("b")
            await self.fill(peer)
            tasks = [asyncio.create_task(call) for call in (
                peer.send_all_async(bytes(1000) for _ in range(10_000)), peer.send_all_async([bytes(1000)] * 10_000),
                peer.flush_async())]
            await asyncio.sleep(0)
            sent = peer.status().sent
            self.assertEqual(reports_in(a.stop(0)), dict.fromkeys(range(1, sent + 1), False))
            self.assertEqual([type(end) for end in await asyncio.gather(*tasks, return_exceptions=True)],
                             [bowline.Closed] * 3)

    async def test_leaving_the_with_delivers_and_a_cancelled_exit_still_ends_the_engine(self):
        async def send_and_leave(engine, to):
            async with engine:
                engine.peer(to).send(b"last")

        async with self.node("b") as b:
            async with self.node("a") as a:
                await a.peer("b").send_async(b"first")
                self.assertEqual((await next_message(b)).data, b"first")
                with unittest.mock.patch("bowline._engine.LINGER", PATIENCE):
                    await send_and_leave(a, "b")
            self.assertEqual((await next_message(b)).data, b"last")
            task = asyncio.create_task(send_and_leave(c := self.node("c"), "nobody"))
            with unittest.mock.patch("bowline._engine.LINGER", PATIENCE):
                await asyncio.sleep(0)
            task.cancel()
            await asyncio.wait([task])
            self.assertEqual(c.fileno(), -1)
            self.assertIn("messages 1 to 1 for 'nobody' were not delivered", "".join(self.log))

    async def test_a_flush_tells_whether_all_was_handled(self):
        async with self.node("a") as a, self.node("b") as b:
            peer = a.peer("c")
            peer.withdraw(peer.send(b"never"))
            self.assertIs(await peer.flush_async(), False)
            a.peer("b").send(b"")
            await next_message(b)
            self.assertEqual([await a.peer("b").flush_async(), await peer.flush_async()], [True, True])


if __name__ == "__main__":
    unittest.main()
