"""Where topics begin and end: a publisher that never polls, and topics that are closed."""

import pathlib
import threading
import time
import unittest

from bowline import EventKind
from nodes import MODES, PATIENCE, messages_in, poll_until
from topics_test import SMALL, Nodes, events_in, numbers_in, poll_both

PAUSE = 0.3  # five such pauses outlast a new topic's wait for its first subscribers


class OnlySending(Nodes):
    def start_reader(self, count):
        """Returns a semaphore that counts its messages, and a function that waits for their numbers."""
        ready, taken = threading.Event(), threading.Semaphore(0)

        def read():
            numbers = []
            with self.node("risk") as engine:
                engine.subscribe("prices")
                ready.set()
                while len(numbers) < count:
                    for number in numbers_in(poll_until(engine, messages_in)):
                        numbers.append(number)
                        taken.release()
                engine.stop(0)
            return numbers

        numbers = self.on_a_thread(read)
        self.assertTrue(ready.wait(PATIENCE))
        return taken, numbers

    def test_messages_arrive_without_a_poll_or_a_stop(self):
        for self.mode in MODES:
            with self.subTest(self.mode):
                taken, numbers = self.start_reader(5)
                prices = self.started("feed").publish("prices", hold_for=["risk"], **SMALL)
                deadline = time.monotonic() + PATIENCE
                # A send waits for peers only briefly, and on a busy machine the next one goes on from there.
                for _ in range(5):
                    while not taken.acquire(timeout=PAUSE):
                        self.assertLess(time.monotonic(), deadline)
                        prices.send(b"quote")
                self.assertEqual(numbers()[:5], [1, 2, 3, 4, 5])

    async def test_awaited_sends_arrive_although_the_event_loop_never_runs(self):
        taken, numbers = self.start_reader(1)
        prices = (await self.started("feed").__aenter__()).publish("prices", hold_for=["risk"], **SMALL)
        deadline = time.monotonic() + PATIENCE
        while not taken.acquire(timeout=0.005):
            self.assertLess(time.monotonic(), deadline)
            await prices.send_async(b"quote")
        self.assertEqual(numbers()[0], 1)

    def test_the_events_wait_for_the_first_poll(self):
        taken, numbers = self.start_reader(1)
        feed = self.started("feed")
        prices = feed.publish("prices", hold_for=["risk"], **SMALL)
        deadline = time.monotonic() + PATIENCE
        while not taken.acquire(timeout=0.01):
            self.assertLess(time.monotonic(), deadline)
            prices.send(b"quote")
        numbers()
        items = poll_until(feed, lambda items: events_in(items, EventKind.SUBSCRIBER_JOINED))
        self.assertEqual(len(events_in(items, EventKind.PEER_UP)), 1)


class Closed(Nodes):
    def test_a_subscription_gets_a_closed_topic_if_it_asks(self):
        desk = self.started("desk", journal=pathlib.Path(self.folder, "journal"), journal_segment_bytes="64KiB")
        monday = desk.publish("fills.mon", **SMALL)
        monday.send_many([b"1", b"2"])
        monday.close()
        poll_until(desk, lambda items: events_in(items, EventKind.TOPIC_CLOSED))
        reader = self.started("reader")
        self.assertRaisesRegex(ValueError, "needs start", reader.subscribe, "fills.*", include_closed_topics=True)
        fills = reader.subscribe("fills.*", start="first", include_closed_topics=True)
        items = poll_both(desk, reader, lambda items: events_in(items, EventKind.TOPIC_ENDED))
        self.assertEqual(numbers_in(items), [1, 2])
        poll_both(desk, reader, lambda _: not fills.awaits_closed_topics())


if __name__ == "__main__":
    unittest.main()
