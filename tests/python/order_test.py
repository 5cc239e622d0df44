"""With on_undelivered = hold, no message overtakes the report of an earlier one."""

import contextlib
import unittest
from concurrent.futures import ThreadPoolExecutor

import bowline
from nodes import MODES, PATIENCE, Case, messages_in, poll_until, reports_in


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
