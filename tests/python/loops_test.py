"""`async for` over one subscription, beside other such loops and the engine's own."""

import asyncio
import itertools
import unittest.mock

import bowline
from bowline import EventKind
from bowline._topic_names import patterns_overlap
from nodes import Case, messages_in, next_message, poll_until, until


async def take(source, count):
    """The next `count` messages, with the events among them."""
    items = []
    async for item in source:
        items.append(item)
        if isinstance(item, bowline.Message) and not (count := count - 1):
            break
    return items


def numbered(items):
    return [(message.topic, message.number) for message in messages_in(items)]


def run_of(topic, first, last):
    return [(topic, number) for number in range(first, last + 1)]


async def publishers(engine, *topics, **options):
    opened = [engine.publish(topic, **options) for topic in topics]
    for publisher in opened:
        await publisher.wait_for_subscribers_async()
    return opened


class Loops(Case):
    async def test_each_task_gets_its_own_topics_and_the_engine_the_rest(self):
        async def read(pattern):
            return await take(b.subscribe(pattern), 500)

        async with self.node("a") as a, self.node("b") as b:
            b.subscribe("plain")
            tasks = [asyncio.create_task(it) for it in (read("prices.*"), read("fills"), take(b, 1000))]
            outlets = [*await publishers(a, "prices.x", "fills", "plain"), a.peer("b")]
            for _, outlet in itertools.product(range(500), outlets):
                await outlet.send_async(b"x")
            prices, fills, rest = await asyncio.gather(*tasks)
        for items, topic in (prices, "prices.x"), (fills, "fills"):
            self.assertEqual((items[0].kind, items[0].topic, len(items)), (EventKind.TOPIC_STARTED, topic, 501))
            self.assertEqual(numbered(items), run_of(topic, 1, 500))
        for topic in None, "plain":
            self.assertEqual([it for it in numbered(rest) if it[0] == topic], run_of(topic, 1, 500))
        self.assertEqual({item.topic for item in rest}, {None, "plain"})

    async def test_one_that_is_not_read_holds_up_no_other_and_keeps_its_place(self):
        async with self.node("a") as a, self.node("b") as b:
            slow, quick = b.subscribe("slow"), b.subscribe("quick")
            aiter(slow), aiter(quick)
            to_slow, to_quick = await publishers(a, "slow", "quick")
            a.peer("b").send(b"for no loop")
            for number in range(1, 21):
                to_slow.send_many([b""] * 100), to_quick.send(b"")
                self.assertEqual(numbered(await take(quick, 1)), [("quick", number)])
            self.assertEqual(numbered(await take(slow, 3)), run_of("slow", 1, 3))
            self.assertEqual([[it.next for it in each.positions()] for each in (slow, quick)], [[4], [21]])
            self.assertEqual(numbered(await take(slow, 1997)), run_of("slow", 4, 2000))
            self.assertEqual((await next_message(b)).data, b"for no loop")
        self.assertEqual(self.losses(), [])

    async def test_a_single_loop_reads_nothing_ahead(self):
        async with self.node("a") as a:
            async with self.node("b") as b:
                subscription = b.subscribe("x")
                publisher, = await publishers(a, "x")
                publisher.send_many([b""] * 100)
                self.assertEqual(numbered(await take(subscription, 3)), run_of("x", 1, 3))
                await until(lambda: publisher.subscribers()[0].handled)
                self.assertEqual(publisher.subscribers()[0].handled, 3)
        self.assertEqual(self.losses(), [])

    async def test_a_gap_comes_in_its_place_and_a_publishers_events_stay_with_the_engine(self):
        async with self.node("a") as a:
            subscription = a.subscribe("x")
            aiter(subscription)
            publisher, = await publishers(a, "x", history_bytes=64 << 10)
            publisher.send(b"")
            await take(subscription, 1)
            last, expected, kinds = publisher.send_many([bytes(1000)] * 500)[-1], 2, set()
            publisher.close()
            async for item in subscription:
                if isinstance(item, bowline.Message):
                    first = through = item.number
                elif kinds.add(item.kind) or item.kind is EventKind.TOPIC_ENDED:
                    break
                else:
                    first, through = item.first, item.last
                self.assertEqual(first, expected)
                expected = through + 1
            self.assertEqual((expected, kinds), (last + 1, {EventKind.TOPIC_GAP, EventKind.TOPIC_ENDED}))
            self.assertIn(EventKind.SUBSCRIBER_JOINED, [item.kind for item in await a.poll_async()])

    async def test_a_loop_ends_with_a_cancel_a_stop_or_a_request_to_stop(self):
        for ending in "cancel", "stop", "request":
            async with self.node("a") as a:
                subscription = a.subscribe("x")
                task = asyncio.create_task(take(subscription, 1))
                await until(lambda: a._node.waiting)
                {"cancel": subscription.cancel, "stop": a.stop, "request": a.open_waker().request_stop}[ending]()
                self.assertEqual([await task, await take(subscription, 1)], [[], []], ending)

    async def read_ahead(self, engine):
        """Returns a subscription with a loop, whose messages 1 to 5 can no longer be put back."""
        first, second = engine.subscribe("first"), engine.subscribe("second")
        aiter(first)
        to_first, to_second = await publishers(engine, "first", "second")
        to_first.send_many([b""] * 5)
        while [it for it in engine._node.native.describe_unread() if it[3] == 5] == []:
            to_second.send(b"")
            await take(second, 1)
        to_second.send(b"")
        await take(second, 1)
        return first

    async def test_what_was_read_ahead_is_returned_by_a_stop_or_named_in_the_log(self):
        async with self.node("a") as a:
            subscription = await self.read_ahead(a)
            self.assertEqual(numbered(a.poll()), [])
            self.assertEqual(numbered(a.stop()), run_of("first", 1, 5))
        async with self.node("a") as a:
            subscription = await self.read_ahead(a)
        self.assertEqual([it.next for it in subscription.positions()], [1])
        self.assertEqual(self.losses(), ["the program has ended without reading all that it was given: messages 1 to 5 "
                                         "of 'first' from 'a', which count as handled"])

    async def test_a_cancel_drops_what_was_read_ahead_unless_another_subscription_matches(self):
        for other, expected in ("other", []), ("*", run_of("first", 1, 5)):
            async with self.node("a") as a:
                subscription = await self.read_ahead(a)
                a.subscribe(other)
                subscription.cancel()
                self.assertEqual((await take(subscription, 1), numbered(a.poll())), ([], expected))

    async def test_without_a_reference_to_it_the_engine_gets_its_items_again(self):
        async with self.node("a") as a:
            await self.read_ahead(a)
            self.assertEqual(numbered(await take(a, 5)), run_of("first", 1, 5))

    async def test_a_loop_over_the_engine_that_sleeps_is_woken_for_those_items(self):
        async with self.node("a") as a:
            subscription = await self.read_ahead(a)
            a.poll()
            task = asyncio.create_task(take(a, 5))
            await until(lambda: a._node.waiting)
            a._node.driver._stop_watching(), a._node.driver._stop_timer()  # the next turn would wake it too, but later
            del subscription
            self.assertEqual(numbered(await task), run_of("first", 1, 5))

    def test_a_poll_that_waits_behind_too_many_unread_items_does_not_spin(self):
        with unittest.mock.patch("bowline._lane._AHEAD_MOST", 1 << 16), self.node("a") as a:
            subscription = a.subscribe("x")
            aiter(subscription)
            publisher = a.publish("x")
            publisher.wait_for_subscribers()
            publisher.send_all([b""] * 3000)
            poll_until(a, lambda _: "cancel the subscriptions that no task reads" in "".join(self.log))
            with unittest.mock.patch.object(a._node, "sleep", wraps=a._node.sleep) as sleep:
                self.assertEqual(a.poll(0.1), [])
            self.assertLessEqual(sleep.call_count, 101)

    async def test_reading_ahead_is_bounded_and_then_no_task_spins(self):
        with unittest.mock.patch("bowline._lane._AHEAD_MOST", 1 << 20):
            async with self.node("a") as a, self.node("b") as b:
                slow, waiting = b.subscribe("slow"), [b.subscribe("one"), b.subscribe("two")]
                aiter(slow)
                tasks = [asyncio.create_task(take(it, 1)) for it in waiting]
                to_slow, *others = await publishers(a, "slow", "one", "two", hold_for_all=True, hold_limit=60)
                sending = asyncio.create_task(to_slow.send_all_async([bytes(1000)] * 4000))
                await until(lambda: "cancel the subscriptions that no task reads" in "".join(self.log))
                turns, turn, began = [], b._node.turn, b._node.now()
                b._node.turn = lambda: turns.append(None) or turn()
                await asyncio.sleep(0.05)
                self.assertLess(len(turns), 10 + 3000 * (b._node.now() - began))
                self.assertLess(b._node.native.weight, 3 << 20)
                for other in others:
                    other.send(b"")
                self.assertEqual(numbered(await take(slow, 4000)), run_of("slow", 1, 4000))
                self.assertEqual([numbered(await task) for task in tasks], [[("one", 1)], [("two", 1)]])
                await sending

    async def test_a_slow_loop_is_conflated_beside_a_quick_one_and_an_unread_message(self):
        async def draw():
            shown = []
            async for item in screen:
                shown += messages_in([item])
                if shown and shown[-1].data == b"last":
                    return len(shown)
                await asyncio.sleep(0.01)

        async with self.node("a") as a, self.node("b") as b:
            screen, fills = b.subscribe("prices", conflate_after=0.005), b.subscribe("fills")
            tasks = asyncio.create_task(draw()), asyncio.create_task(take(fills, 200))
            to_screen, to_fills = await publishers(a, "prices", "fills")
            a.peer("b").send(b"for no loop")
            for _ in range(200):
                to_fills.send(b"")
                for _ in range(50):
                    to_screen.send(b"", key=1)
                await asyncio.sleep(0.001)
            to_screen.send(b"last", key=1)
            shown, filled = await asyncio.gather(*tasks)
            self.assertLess(shown, 2500)
            self.assertEqual(numbered(filled), run_of("fills", 1, 200))

    async def test_a_conflated_one_that_is_not_read_holds_up_no_other_and_gets_the_newest(self):
        for has_loop in True, False:
            async with self.node("a") as a, self.node("b") as b:
                screen, fills = b.subscribe("prices", conflate_after=0.001), b.subscribe("fills")
                aiter(screen if has_loop else fills)
                to_screen, to_fills = await publishers(a, "prices", "fills")
                to_screen.send(b"first", key=0)
                await take(screen if has_loop else b, 1)
                to_screen.send(b"no key"), to_screen.retire_key(1, b"retired")
                for number in range(1, 101):
                    to_screen.send(b"%d" % number, key=1), to_screen.send(b"%d" % number, key=2), to_fills.send(b"")
                    self.assertEqual(numbered(await take(fills, 1)), [("fills", number)])
                while screen.status().conflated < 198:
                    to_fills.send(b"")
                    await take(fills, 1)
                self.assertEqual([it.data for it in messages_in(await take(screen if has_loop else b, 4))],
                                 [b"no key", b"retired", b"100", b"100"])

    async def test_tasks_that_are_cancelled_at_any_moment_lose_nothing(self):
        async def read(subscription):
            async for item in subscription:
                heard.append(item)
                await asyncio.sleep(0)

        async with self.node("a") as a, self.node("b") as b:
            subscriptions, heard = [b.subscribe("x"), b.subscribe("y")], []
            outlets = await publishers(a, "x", "y")
            for step in itertools.takewhile(lambda _: len(messages_in(heard)) < 600, itertools.count()):
                for outlet in outlets if step < 100 else []:
                    outlet.send_many([b""] * 3)
                tasks = [asyncio.create_task(read(it)) for it in subscriptions * 2]
                for _ in range(step % 7):
                    await asyncio.sleep(0)
                for task in tasks:
                    task.cancel()
                await asyncio.wait(tasks)
        self.assertEqual(sorted(numbered(heard), key=lambda it: it[0]), run_of("x", 1, 300) + run_of("y", 1, 300))

    async def test_a_second_loop_for_the_same_topic_is_refused_until_the_first_is_cancelled(self):
        async with self.node("a") as a:
            first, second = a.subscribe("md.*"), a.subscribe("*.x")
            aiter(first)
            self.assertRaisesRegex(bowline.Error, r"'\*.x'.*'md.\*' has a loop too.*cancel", aiter, second)
            first.cancel()
            (await publishers(a, "md.x"))[0].send(b"")
            self.assertEqual(numbered(await take(second, 1)), [("md.x", 1)])

    def test_patterns_overlap_exactly_if_a_name_matches_both(self):
        def texts(parts, last_parts):
            return [".".join([*head, last]) for length in range(3) for head in itertools.product(parts, repeat=length)
                    for last in last_parts]

        names = texts("ab", "ab")
        matched = {it: {name for name in names if bowline.topic_matches(it, name)} for it in texts("ab*", "ab*>")}
        for one, other in itertools.product(matched, repeat=2):
            self.assertEqual(patterns_overlap(one, other), bool(matched[one] & matched[other]), (one, other))


if __name__ == "__main__":
    unittest.main()
