"""Topics with a journal, and reading its folder without an engine."""

import asyncio
import datetime
import importlib.util
import json
import pathlib
import pickle
import resource
import shutil
import signal
import subprocess
import sys
import time
import unittest
import zlib

import bowline
from bowline import EventKind, GapCause, JournalGap, JournalMessage, JournalReader, JournalState
from nodes import PATIENCE, Case, messages_in, next_message, poll_until

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from left_out import leave_out  # noqa: E402

SMALL = {"history_bytes": 64 << 10}
UTC = datetime.timezone.utc


def order(number):
    """A small log keeps about 60 of them."""
    return b"<%d>" % number + b"." * 990


def orders(first, last):
    return [*map(order, range(first, last + 1))]


def kinds_in(items):
    return {item.kind for item in items if isinstance(item, bowline.Event)}


class Journals(Case):
    @property
    def journal(self):
        return pathlib.Path(self.folder, "journal-" + self.mode)

    def started(self, name="desk", **keys):
        engine = self.node(name, journal=self.journal, journal_segment_bytes="64KiB", **keys)
        self.addCleanup(engine.stop, 0)
        return engine

    def write(self, last, topic="orders", **keys):
        """Goes on up to message `last`, and stops."""
        engine = self.started(**keys)
        publisher = engine.publish(topic, **SMALL)
        publisher.send_all(orders(publisher.status().sent + 1, last), PATIENCE)
        engine.stop(0)
        return publisher

    def time_after(self, number):
        """Returns once every later message will be younger than that."""
        later = JournalReader(self.journal, "orders", start=number).read().time + datetime.timedelta(microseconds=1)
        while datetime.datetime.now(UTC) < later + datetime.timedelta(milliseconds=20):  # for a coarse clock
            time.sleep(0.005)
        return later


class Publishing(Journals):
    def test_a_request_has_the_journal_sync_before_its_round(self):
        engine = self.started(journal_write_delay="1h", journal_sync_delay="1h")
        publisher = engine.publish("orders")
        publisher.send(order(1))
        publisher.wait_for_sync(timeout=PATIENCE)
        publisher.send(order(2))
        publisher.request_sync()
        poll_until(engine, lambda _: bowline.list_journal(self.journal)[0].synced == 2)
        self.assertEqual(bowline.list_journal(self.journal)[0].newest, 2)

    def test_the_watermarks_outlast_the_engine_and_the_numbers_go_on(self):
        first = self.write(100)
        self.assertEqual((first.status()[1:], first.journal_error()), ((100, 100, 100, True, False), None))
        first.wait_for_sync()
        second = self.started().publish("orders")
        self.assertEqual((second.epoch, second.send(b"next")), (first.epoch, 101))
        second.wait_for_sync(101, PATIENCE)
        self.assertEqual(second.status().synced, 101)

    def test_a_wait_for_the_sync_leaves_messages_unread(self):
        engine = self.started()
        source, sink = engine.publish("in", deliver="synced"), engine.publish("out")
        subscription = engine.subscribe("in", start="first")
        source.send_all(orders(1, 20))
        for item in engine:
            if isinstance(item, bowline.TopicMessage):
                self.assertLessEqual(item.number, source.status().synced)
                sink.wait_for_sync(sink.send(item.data), PATIENCE)
                self.assertEqual(sink.status().synced, item.number)
                if item.number == 3:
                    break
        engine._node.end(linger=0)
        self.assertEqual(([position.next for position in subscription.positions()], self.losses()), ([4], []))

    async def test_tasks_await_their_syncs(self):
        async def place(number):
            number = await publisher.send_async(order(number))
            await publisher.wait_for_sync_async(number)
            self.assertGreaterEqual(publisher.status().synced, number)

        async with self.started() as engine:
            publisher = engine.publish("orders", deliver="synced")
            engine.subscribe("orders", start="first")  # whose messages stay unread meanwhile
            await asyncio.gather(*map(place, range(1, 31)))
            await place(31)
            self.assertEqual([(await next_message(engine)).data for _ in range(31)], orders(1, 31))

    def test_a_subscriber_is_served_from_the_journal_unless_it_asks_for_gaps(self):
        self.write(10)
        later = self.time_after(10)
        self.write(200)
        engine = self.started()
        engine.publish("orders", **SMALL).send_all(orders(201, 300), PATIENCE)
        for start, first in ("first", 1), (later, 11), (later.astimezone().replace(tzinfo=None), 11):
            with engine.subscribe("orders", start=start):
                items = poll_until(engine, lambda items: any(it.number == 300 for it in messages_in(items)))
            self.assertEqual([message.data for message in messages_in(items)], orders(first, 300))
        engine.subscribe("orders", start="first", when_behind="gap")
        self.assertGreater(messages_in(poll_until(engine, messages_in))[0].number, 200)

    def test_a_journal_that_fails_ends_waits_and_sends(self):
        engine = self.started()
        publisher = engine.publish("orders", **SMALL)
        shutil.rmtree(self.journal)
        with self.assertRaisesRegex(bowline.JournalFailed, f"of 'orders' are not synced: .*{self.journal}"):
            for _ in range(20):
                publisher.send_many(orders(1, 20))
                publisher.wait_for_sync(timeout=PATIENCE)
        self.assertRaisesRegex(bowline.JournalFailed, str(self.journal), publisher.send_all, orders(1, 200), PATIENCE)
        items = poll_until(engine, lambda items: EventKind.JOURNAL_FAILED in kinds_in(items))
        self.assertEqual([(it.topic, it.first) for it in items if it.kind is EventKind.JOURNAL_FAILED],
                         [("orders", publisher.status().synced + 1)])
        engine.stop(0)
        self.assertIn(str(self.journal), publisher.journal_error())

    def test_a_full_disk_times_a_wait_out_until_there_is_room(self):
        engine = self.started()
        publisher, long = engine.publish("orders"), bytes(100 << 10)
        limits = resource.getrlimit(resource.RLIMIT_FSIZE)
        resource.setrlimit(resource.RLIMIT_FSIZE, (64 << 10, limits[1]))  # too little for its segment
        try:
            publisher.send(long)
            poll_until(engine, lambda items: EventKind.JOURNAL_FULL in kinds_in(items))
            self.assertRaisesRegex(TimeoutError, f"1 to 1 of 'orders' .* in time: .*{self.journal}",
                                   publisher.wait_for_sync, 1, 0.001)
        finally:
            resource.setrlimit(resource.RLIMIT_FSIZE, limits)
        publisher.wait_for_sync(1, PATIENCE)
        self.assertEqual([message.data for message in JournalReader(self.journal, "orders")], [long])

    def test_a_wait_that_could_never_end_is_refused(self):
        engine = self.started(journal_topics=["orders.>", "fills"])
        self.assertRaisesRegex(bowline.Error, "'prices' has no journal", engine.publish("prices").wait_for_sync)
        self.assertRaisesRegex(ValueError, "from 0 to 0, not 1", engine.publish("fills").wait_for_sync, 1)

    def test_the_keys_take_values_of_python(self):
        config = bowline.Config(journal=pathlib.Path("/var/lib/desk"), journal_topics=["a.*", "b"],
                                journal_retain_bytes=1 << 40, journal_retain_age=datetime.timedelta(minutes=1),
                                journal_when_full="gap", journal_replay_rate="1MiB", multicast="239.9.0.0/24",
                                multicast_b="239.9.1.0/24", multicast_b_vlan=7, multicast_ttl=2, multicast_port=9000,
                                multicast_rate=2 << 20)
        self.assertEqual([config[key] for key in config._keys],
                         ["/var/lib/desk", "a.*,b", "1024GiB", "1min", "gap", "1MiB", "239.9.0.0/24", "239.9.1.0/24",
                          "7", "2", "9000", "2MiB"])
        self.assertRaisesRegex(TypeError, "give a path", bowline.Engine, journal=1)
        self.assertRaisesRegex(bowline.ConfigurationError, "journal_when_full", bowline.Engine, journal_when_full="x")


class Reading(Journals):
    def test_a_log_is_listed_and_read_while_it_is_written(self):
        before = datetime.datetime.now(UTC) - datetime.timedelta(minutes=1)
        publisher = self.started().publish("orders")
        reader = JournalReader(self.journal, "orders")
        self.assertEqual((reader.read(), reader.read(0.001), reader.log.newest_time), (None, None, None))
        waiting = self.on_a_thread(reader.read, None)
        publisher.send(b"one")
        publisher.send(b"", key=2**64 - 1)
        publisher.wait_for_sync()
        items = [waiting(), *reader]
        self.assertEqual([item[:4] for item in items],
                         [(1, b"one", publisher.epoch, None), (2, b"", publisher.epoch, 2**64 - 1)])
        self.assertEqual(pickle.loads(pickle.dumps(items)), items)
        [log] = bowline.list_journal(self.journal)
        self.assertEqual((log.publisher, log.topic, log.state, log.oldest, log.newest, log.epochs, log.error),
                         ("desk", "orders", JournalState.WRITING, 1, 2, ((publisher.epoch, 1),), None))
        self.assertTrue(before < log.oldest_time == items[0].time <= log.newest_time == items[1].time)
        self.assertEqual([*JournalReader(log)], items)

    def test_it_begins_anywhere_and_a_break_keeps_the_rest(self):
        self.write(100)
        later = self.time_after(100)
        self.write(200)
        for start, first in (None, 1), (150, 150), (later, 101), (datetime.datetime.min, 1), (999, 201):
            self.assertEqual([it.data for it in JournalReader(self.journal, "orders", start=start)], orders(first, 200))
        with JournalReader(self.journal, "orders") as reader:
            for message in reader:
                if message.number == 5:
                    break
            self.assertEqual([message.number for message in reader.follow(0.001)], [*range(6, 201)])
            reader.seek(7)
            reader.seek(datetime.datetime.max)
            self.assertEqual([*reader], [])
        self.assertRaises(bowline.Closed, reader.read)

    async def test_a_task_follows_a_log(self):
        async def follow():
            async for message in JournalReader(self.journal, "orders").follow_async():
                if numbers.append(message.number) or message.number == 600:
                    return

        async with self.started() as engine:
            publisher, numbers = engine.publish("orders", **SMALL), []
            await asyncio.gather(follow(), publisher.send_all_async(orders(1, 600)))
        self.assertEqual(numbers, [*range(1, 601)])
        self.assertEqual([it.number async for it in JournalReader(self.journal, "orders", start=600).follow_async(0)],
                         [600])

    def test_a_signal_loses_nothing_and_a_close_ends_a_wait(self):
        def interrupt(*_):
            nonlocal armed
            if armed:
                armed = False
                raise KeyboardInterrupt

        self.write(2000)
        reader, items, armed = JournalReader(self.journal, "orders"), [], False
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, interrupt))
        self.addCleanup(signal.setitimer, signal.ITIMER_REAL, 0)
        signal.setitimer(signal.ITIMER_REAL, 0.0001, 0.0001)
        for _ in range(2):  # the second time only a signal ends the wait
            while True:
                try:
                    armed = True
                    for item in reader.follow():
                        items += (item,)
                except KeyboardInterrupt:
                    if items and items[-1].number == 2000:
                        break
        signal.setitimer(signal.ITIMER_REAL, 0)
        self.assertEqual([item.number for item in items], [*range(1, 2001)])
        waiting = self.on_a_thread(reader.read, None)
        reader.close()
        self.assertRaises(bowline.Closed, waiting)

    def test_harm_is_a_gap_with_its_cause_and_file(self):
        self.write(500, "other")
        self.write(500)
        ours, others = (sorted(pathlib.Path(log.path).glob("*.seg")) for log in bowline.list_journal(self.journal))
        ours[1].write_bytes(ours[1].read_bytes().replace(b">...", b">..!", 1))
        shutil.copy(others[3], ours[3])
        ours[5].unlink()
        items = [*JournalReader(self.journal, "orders")]
        self.assertEqual([(it.cause, pathlib.Path(it.file)) for it in items if isinstance(it, JournalGap)],
                         [(GapCause.DAMAGED, ours[1]), (GapCause.FOREIGN, ours[3]), (GapCause.MISSING, ours[5])])
        self.assertEqual([data for it in items for data in (
            [it.data] if isinstance(it, JournalMessage) else orders(it.first, it.last))], orders(1, 500))

    def test_what_names_no_log_is_refused(self):
        self.write(1)
        self.write(2, name="spare")
        self.assertEqual(JournalReader(self.journal, "orders", publisher="spare").log.newest, 2)
        for error, text, arguments, options in [
            (bowline.ConfigurationError, "nowhere", [self.journal / "nowhere", "orders"], {}),
            (bowline.ConfigurationError, "is a file", [__file__, "orders"], {}),
            (bowline.ConfigurationError, "one of 'desk', 'spare'", [self.journal, "orders"], {}),
            (bowline.ConfigurationError, "no topic 'fills'", [self.journal, "fills"], {}),
            (TypeError, "a folder and a topic", [self.journal], {}),
            (ValueError, "NUL", [self.journal, "orders\0"], {}),
            (ValueError, "start must be from 1", [self.journal, "orders"], {"publisher": "desk", "start": 0}),
            (TypeError, "integer", [self.journal, "orders"], {"publisher": "desk", "start": time.time()}),
        ]:
            self.assertRaisesRegex(error, text, JournalReader, *arguments, **options)
        self.assertRaisesRegex(bowline.ConfigurationError, "nowhere", bowline.list_journal, self.journal / "nowhere")


class BatchesAndMerging(Journals):
    def setUp(self):
        super().setUp()
        self.write(150, "b")
        self.write(100, "a")

    def test_a_merge_has_each_topic_in_the_order_of_time(self):
        with bowline.MergedJournalReader(self.journal) as reader:
            items = [*reader]
            self.assertEqual([(it.log.topic, it.data, it.send_time) for it in items],
                             [("b", it, None) for it in orders(1, 150)] + [("a", it, None) for it in orders(1, 100)])
            reader.seek(items[150].time)
            self.assertEqual([*reader], items[150:])
        self.assertRaises(bowline.Closed, list, reader)
        self.assertEqual([*bowline.MergedJournalReader(reversed(reader.logs))], items)
        self.assertEqual([*bowline.MergedJournalReader(self.journal, "a", start=100)], items[-1:])
        self.assertRaisesRegex(bowline.ConfigurationError, "no topic", bowline.MergedJournalReader, self.journal, "c")
        self.assertRaises(TypeError, bowline.MergedJournalReader, self.journal, keys="ACME")
        self.assertRaises(TypeError, bowline.MergedJournalReader, reader.logs[0])

    def test_send_times_do_not_change_the_fields_of_a_message(self):
        golden, sent_ns = pathlib.Path(__file__).parents[1] / "journal/golden/2", 1_772_443_815_000_000_001
        plain, stamped = JournalReader(golden, "md.AAPL")
        self.assertEqual((plain.send_time, stamped), (None, (2, b"bbb", plain.epoch, 42, 2000)))
        read = JournalReader(golden, "md.AAPL", start=2).read()
        for message in stamped, read, pickle.loads(pickle.dumps(stamped)), [*bowline.MergedJournalReader(golden)][1]:
            self.assertEqual((message.send_time_ns, message.send_time),
                             (sent_ns, datetime.datetime(2026, 3, 2, 9, 30, 15, tzinfo=UTC)))
        batch, = JournalReader(golden, "md.AAPL").batches()
        self.assertEqual(([*batch.times_ns], [*batch.flags], batch.payloads), ([1000, sent_ns], [0, 3], b"aaabbb"))

    def test_keys_select_among_the_messages_that_have_one(self):
        engine = self.started()
        publisher = engine.publish("c")
        for key in 1, 2**64 - 1, None, 0:
            publisher.send(b"", key=key)
        engine.stop(0)
        for keys, numbers in ([], [3]), ([0, 2**64 - 1], [2, 3, 4]), (None, [1, 2, 3, 4]):
            self.assertEqual([it.number for it in bowline.MergedJournalReader(self.journal, "c", keys=keys)], numbers)
        batch, = JournalReader(self.journal, "c").batches()
        self.assertEqual((batch.keys.tolist(), batch.flags.tolist()), ([1, 2**64 - 1, 0, 0], [1, 1, 0, 1]))

    def test_symbols_select_as_their_keys_do(self):
        engine = self.started()
        publisher = engine.publish("c")
        for key in "ACME", "BOLT", "700", "CORE":
            publisher.send(b"", key=key)
        engine.stop(0)
        with bowline.MergedJournalReader(self.journal, "c", keys=iter(["ACME", b"CORE", 700])) as reader:
            self.assertEqual([it.number for it in reader], [1, 3, 4])
        with bowline.MergedJournalReader(reader.logs, keys={"BOLT"}) as reader:
            self.assertEqual([it.number for it in reader], [2])

    def test_batches_have_what_a_loop_gives_and_end_at_a_gap(self):
        sorted(self.journal.glob("b@*/*.seg"))[1].unlink()
        for reader in JournalReader(self.journal, "b"), bowline.MergedJournalReader(self.journal):
            expected = [(it.number, it.time_ns, it.data) if hasattr(it, "data") else it for it in reader]
            reader.seek(1)
            found = []
            for it in [*reader.batches(40)]:
                is_batch = isinstance(it, bowline.JournalBatch)
                self.assertTrue(0 < len(it) <= 40 if is_batch else it.cause is GapCause.MISSING)
                found += zip(it.numbers, it.times_ns, map(it.payload, range(len(it)))) if is_batch else [it]
            self.assertEqual(found, expected)
            self.assertEqual(sum(len(it) != 3 for it in found), 1)
            self.assertRaises(ValueError, reader.batches, 0)

    def test_numpy_uses_a_batch_as_it_is(self):
        if not importlib.util.find_spec("numpy"):
            leave_out(self, "this Python has no numpy")
        import numpy
        batch, = bowline.MergedJournalReader(self.journal).batches()
        numbers, logs, offsets = map(numpy.asarray, (batch.numbers, batch.log_indices, batch.offsets))
        self.assertEqual((numbers.dtype, logs.dtype, numpy.asarray(batch.times_ns).dtype), ("u8", "u4", "i8"))
        self.assertEqual(numbers[logs == 0].sum(), 5050)
        self.assertTrue((numpy.frombuffer(batch.payloads, "u1")[offsets[:-1]] == ord("<")).all())


class Crashes(Journals):
    """The programs are in exactly_once.py."""

    def program(self, role, keys, *arguments):
        program = pathlib.Path(__file__).with_name("exactly_once.py")
        process = self.enterContext(subprocess.Popen(
            [sys.executable, program, role, json.dumps({**keys, "log_level": "error"}), *map(str, arguments)],
            stdout=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def gateway(self, last):
        process = self.program("gateway", self.keys("desk", journal=str(self.journal)), last)
        self.assertEqual(process.stdout.readline(), b"synced\n")
        return process

    def test_a_subscriber_that_stores_its_position_books_each_order_once(self):
        ledger = pathlib.Path(self.folder, "ledger")
        for last, deaths in (200, [37, 150]), (400, [151, 390]), (600, [596]):
            gateway = self.gateway(last)
            for death in deaths:
                booker = self.program("booker", self.keys("book"), ledger, death)
                self.assertEqual(booker.wait(PATIENCE), -signal.SIGKILL)
            gateway.kill()
            gateway.wait()
        booked = json.loads(ledger.read_text())
        self.assertEqual((booked["count"], booked["checksum"]), (595, zlib.crc32(b"".join(orders(1, 595)))))
        [log] = bowline.list_journal(self.journal)
        self.assertEqual((log.state, [epoch.first for epoch in log.epochs]), (JournalState.CRASHED, [1, 201, 401]))

    def test_a_position_keeps_its_epoch_when_an_earlier_journal_returns(self):
        reader = self.node("reader")
        self.addCleanup(reader.stop, 0)
        subscription, own, positions = reader.subscribe("orders"), reader.publish("own"), None
        for folder in "first", "second", "first":
            engine = self.node("desk", journal=f"{self.journal}-{folder}", journal_segment_bytes="64KiB")
            publisher = engine.publish("orders", hold_for_all=True)
            last = publisher.send(b"order")
            while [subscriber.handled for subscriber in publisher.subscribers()] != [last]:
                self.assertRaises(TimeoutError, own.wait_for_subscribers, 1, 0.001)  # which reads ahead
                engine.poll()
            self.assertEqual(subscription.positions(), positions or [("desk", "orders", publisher.epoch, 1)])
            poll_until(reader, lambda items: len(messages_in(items)) == last)
            positions = subscription.positions()
            engine.stop(0)

    def test_a_position_stays_before_a_rewind_that_is_only_read_ahead(self):
        gateway = self.gateway(10)
        gateway.kill()
        gateway.wait()
        position = bowline.TopicPosition("desk", "orders", bowline.list_journal(self.journal)[0].epochs[0].epoch, 15)
        engine = self.started()
        publisher, subscription = engine.publish("orders"), engine.subscribe("orders", positions=[position])
        publisher.send(order(11))
        while [subscriber.handled for subscriber in publisher.subscribers()] != [11]:
            self.assertRaises(TimeoutError, publisher.wait_for_subscribers, 2, 0.001)
        self.assertEqual(subscription.positions(), [position])
        items = [item for item in poll_until(engine, messages_in) if item.topic]
        self.assertEqual([(it.first, it.last) for it in items[:-1] if it.kind is EventKind.TOPIC_REWOUND], [(11, 14)])
        self.assertEqual(subscription.positions(), [("desk", "orders", publisher.epoch, 12)])


if __name__ == "__main__":
    unittest.main()
