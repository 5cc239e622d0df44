"""With on_undelivered = hold, no message overtakes the report of an earlier one."""

import asyncio
import contextlib
import itertools
import unittest
from concurrent.futures import ThreadPoolExecutor

import bowline
from nodes import MODES, PATIENCE, Case, messages_in, poll_until, reports_in, until


def tries(send, data):
    with contextlib.suppress(bowline.BackPressured, bowline.Excluded):
        return send(data)


class OnThread:
    """Makes each call of an object on one other thread."""

    def __init__(self, target, thread):
        self.target, self.thread = target, thread

    def __getattr__(self, name):
        return lambda *arguments: self.thread.submit(getattr(self.target, name), *arguments).result(PATIENCE)


class Hold(Case):
    def exchange(self):
        return self.node("exchange", mode="dedicated")

    def lose(self, receiver, outlet):
        """The exchange stops without having read message 1."""
        with self.exchange():
            poll_until(receiver, lambda _: tries(outlet.send, b"buy"))
            acknowledged = getattr(outlet, "acknowledged", lambda: outlet.status().acknowledged)
            poll_until(receiver, lambda _: acknowledged() == 1)

    def expect_in_order(self, receiver, outlet, exchange):
        for order in b"buy", b"cancel":
            poll_until(receiver, lambda _: tries(outlet.send, order))
        booked = []
        poll_until(receiver, lambda _: booked.extend(messages_in(exchange.poll(0))) or len(booked) == 2)
        self.assertEqual([it.data for it in booked], [b"buy", b"cancel"])

    def await_desks_worker(self, exchange):
        desk = exchange.peer("desk")
        poll_until(exchange, lambda _: tries(desk.send, b"back"))
        poll_until(exchange, lambda _: desk.status().acknowledged == 1)

    def restart_unnoticed(self, receiver, peer):
        self.lose(receiver, peer)
        with self.exchange() as exchange:
            self.await_desks_worker(exchange)
            self.assertRaises(bowline.BackPressured, peer.send, b"cancel")
            with self.assertRaises(bowline.BackPressured), peer.claim(8):
                pass
            self.assertEqual(reports_in(poll_until(receiver, reports_in)), {1: False})
            self.expect_in_order(receiver, peer, exchange)

    def test_a_dedicated_worker_meets_the_new_process_before_the_program_does(self):
        with self.node("desk", mode="dedicated", on_undelivered="hold") as desk:
            self.restart_unnoticed(desk, desk.peer("exchange"))

    def test_a_peer_group(self):
        def run():
            with group:
                self.restart_unnoticed(group, group.peers()[0])

        with self.node("desk", mode="dedicated", on_undelivered="hold") as desk:
            group = desk.open_group(["exchange"])
            self.on_a_thread(run)()

    def expect_held(self, peer):
        self.assertRaises(bowline.BackPressured, peer.send, b"cancel", None)
        self.assertRaises(bowline.BackPressured, peer.send, b"cancel")
        for send in peer.send_all, peer.send_many, peer.send_pieces:
            self.assertRaises(bowline.BackPressured, send, [b"cancel"])
            self.assertRaises(bowline.BackPressured, send, iter([b"cancel"]))
        with self.assertRaises(bowline.BackPressured), peer.claim(8):
            pass
        with self.assertRaisesRegex(bowline.RequestFailed, "UNDELIVERED") as raised:
            peer.call(b"cancel")
        self.assertFalse(raised.exception.uncertain)

    def restart_while_waiting(self, receiver, peer):
        self.lose(receiver, peer)
        self.assertFalse(peer.flush(PATIENCE))
        with self.exchange() as exchange:
            self.await_desks_worker(exchange)
            self.expect_held(peer)
            poll_until(receiver, reports_in)
            for _ in range(2):  # the program may be at an earlier item of the list, which a request confirms
                self.expect_held(peer)
            self.expect_in_order(receiver, peer, exchange)

    def test_a_call_that_reads_ahead_does_not_end_the_hold(self):
        with self.node("desk", mode="dedicated", on_undelivered="hold") as desk:
            self.restart_while_waiting(desk, desk.peer("exchange"))

    def test_nor_does_it_in_a_peer_group(self):
        with self.node("desk", mode="dedicated", on_undelivered="hold") as desk, desk.open_group(["exchange"]) as group:
            self.restart_while_waiting(group, group.peers()[0])

    def test_a_waiting_send_ends_wherever_the_report_is(self):
        for unread in 0, 3000:
            with self.subTest(unread), self.node("desk", mode="dedicated", on_undelivered="hold") as desk:
                peer = desk.peer("exchange")
                with self.exchange() as exchange:
                    self.await_desks_worker(exchange)
                    poll_until(desk, messages_in)
                    exchange.peer("desk").send_all([b"quote"] * unread)
                    poll_until(exchange, lambda _: exchange.peer("desk").status().acknowledged == 1 + unread)
                    peer.send(b"buy")
                with self.exchange() as exchange:
                    self.await_desks_worker(exchange)
                    self.expect_held(peer)
                    next(item for item in desk if reports_in([item]))
                    self.assertEqual(peer.send(b"buy", PATIENCE), 2)

    async def test_the_event_loop_does_not_end_the_hold(self):
        async with self.node("desk", on_undelivered="hold") as desk:
            peer = desk.peer("exchange")
            self.lose(desk, peer)
            await until(lambda: not peer.status().up)
            with self.exchange() as exchange:
                await until(lambda: peer.status().up)
                for send in peer.send_async, lambda order: peer.send_all_async([order]):
                    with self.assertRaises(bowline.BackPressured):
                        await send(b"cancel")
                with self.assertRaises(bowline.RequestFailed):
                    await peer.request(b"cancel")
                self.expect_held(peer)
                async for item in desk:
                    if reports_in([item]):
                        break
                self.assertEqual(await peer.send_async(b"buy"), 2)
                await until(lambda: messages_in(exchange.poll(0)))

    async def test_tasks_that_wait_for_room_do_not_overtake_the_one_that_reads_the_report(self):
        async with self.node("desk", on_undelivered="hold") as desk:
            peer = desk.peer("exchange")
            with self.exchange():
                await until(lambda: peer.status().up)
                waiting = asyncio.gather(*[peer.send_all_async(itertools.repeat(bytes(1000))) for _ in range(3)],
                                         return_exceptions=True)
                await until(lambda: peer.status().acknowledged)
            with self.exchange() as exchange:
                sent = peer.status().sent
                poll_until(desk, lambda items: sent in reports_in(items) and peer.status().up
                           and any(getattr(it, "kind", None) is bowline.EventKind.PEER_DOWN for it in items))
                desk.poll(0)
                await peer.send_async(b"buy")
                for failure in await waiting:
                    self.assertIsInstance(failure, bowline.BackPressured)
                self.assertEqual(peer.status().sent, sent + 1)
                await until(lambda: messages_in(exchange.poll(0)))

    def test_the_unread_report_of_a_withdrawn_message_holds_nothing(self):
        with self.node("desk", on_undelivered="hold") as desk:
            peer = desk.peer("exchange")
            self.assertTrue(peer.withdraw(peer.send(b"buy")))
            self.assertRaises(bowline.RequestTimedOut, peer.call, b"price", 0.01)
            self.assertEqual(peer.send(b"sell"), 3)
            self.assertIn(1, reports_in(poll_until(desk, reports_in)))

    def test_by_default_a_program_need_not_poll(self):
        with self.node("desk", mode="dedicated") as desk:
            peer = desk.peer("exchange")
            self.lose(desk, peer)
            with self.exchange() as exchange:
                self.await_desks_worker(exchange)
                peer.send(b"later")
                poll_until(exchange, messages_in)

    def test_a_sender_is_held_until_it_has_taken_its_reports(self):
        for self.mode in MODES:
            with self.subTest(self.mode), self.node("desk", on_undelivered="hold") as desk:
                peer = desk.peer("exchange")
                with peer.open_sender() as opened, ThreadPoolExecutor(1) as thread:
                    sender = OnThread(opened, thread)
                    self.lose(desk, sender)
                    self.assertEqual(sender.send(b"cancel"), 2)
                    poll_until(desk, reports_in)
                    with self.exchange() as exchange:
                        poll_until(desk, lambda _: peer.status().up)
                        desk.poll(0)
                        self.assertRaises(bowline.BackPressured, sender.send, b"sell", 2 * PATIENCE)
                        reports = [*iter(sender.take_report, None)]
                        self.assertEqual({n for first, last, _ in reports for n in range(first, last + 1)}, {1, 2})
                        self.expect_in_order(desk, sender, exchange)


if __name__ == "__main__":
    unittest.main()
