"""Replicated topics. The replicas are `bowline node` processes, and the submitters and subscribers are engines here."""

import asyncio
import json
import os
import pathlib
import signal
import struct
import subprocess
import time
import unittest

import bowline
from bowline import EventKind
from nodes import PATIENCE, Case, messages_in, next_message, poll_until
from topics_test import events_in


def mark_as_having_forgotten(path, drops_submitters=False):
    """Sets the word of a file `replica` that says so, and its CRC: see docs/reference/JOURNAL_FORMAT.md."""
    state = bytearray(path.read_bytes())
    struct.pack_into("<Q", state, 72, 1)
    if drops_submitters:
        histories, = struct.unpack_from("<Q", state, 80)
        state[88 + 16 * histories:] = bytes(8)
    crc = 0xFFFFFFFF
    for byte in state[16:]:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    struct.pack_into("<Q", state, 8, crc ^ 0xFFFFFFFF)
    path.write_bytes(state)


class Replicas(Case):
    def replica_keys(self, name):
        return {"journal": f"{self.folder}/{self.mode}-{name}", "replicas": "orders=r1,r2", "failover_after": "1min"}

    def replica(self, name, **changes):
        keys = self.keys(name, log_level="error", **(self.replica_keys(name) | changes))
        process = subprocess.Popen([os.environ["BOWLINE"], "node", *(f"-o{key}={it}" for key, it in keys.items())],
                                   stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_a_program_that_fills_the_table_of_topics_leaves_room_for_its_replica(self):
        with self.node("r1", **self.replica_keys("r1"), journal_topics="orders") as engine:
            orders = engine.publish("orders", submit=True)
            for number in range(1021):
                engine.publish(f"t{number}", history_bytes=65536, keys_max=1)
            self.assertRaisesRegex(bowline.Error, "is a replica counts as two", engine.publish, "more")
            self.replica("r2")
            orders.wait_for_commit(orders.send(b"buy", timeout=PATIENCE), timeout=PATIENCE)

    def test_a_closed_submitter_answers_after_its_topic_is_discarded(self):
        self.replica("r1"), self.replica("r2")
        with self.node("gateway") as engine:
            closed = []
            for options in {}, {"expire_after": 60}, {"service": "matcher"}, {}:
                orders = engine.publish("orders", submit=True, **options)
                orders.wait_for_leader(PATIENCE)
                if "service" in options:
                    orders.set_cause(7)
                closed.append((orders, orders.send(b"buy", timeout=PATIENCE)))
                orders.close()
                poll_until(engine, lambda items: events_in(items, EventKind.TOPIC_CLOSED))
            self.assertEqual([it.submitter_status().committed for it, _ in closed], [1, 2, 1, 3])
            for orders, number in closed:
                self.assertEqual((orders.is_committed(number), orders.is_committed(number + 1)), (True, False))
                self.assertRaises(bowline.Closed, orders.send, b"late")
            expiring, service = closed[1][0], closed[2][0]
            expiring.withdraw(2)
            self.assertRaisesRegex(bowline.Error, "has not sent messages 3 to 3", expiring.withdraw, 3)
            service.set_cause(8)
            self.assertRaisesRegex(bowline.Error, "causes never decrease", service.set_cause, 6)

    def test_an_order_that_waits_too_long_expires(self):
        leader, _ = self.replica("r1"), self.replica("r2")
        with self.node("gateway") as engine:
            self.assertRaisesRegex(bowline.Error, "set submit too", engine.publish, "quotes", expire_after=1)
            orders = engine.publish("orders", submit=True, expire_after=0.05)
            orders.wait_for_leader(PATIENCE)
            leader.send_signal(signal.SIGSTOP)
            os.waitpid(leader.pid, os.WUNTRACED)
            stale = orders.send(b"stale")
            self.assertRaises(TimeoutError, orders.wait_for_commit, timeout=0.1)
            leader.send_signal(signal.SIGCONT)
            orders.wait_for_commit(timeout=PATIENCE)
            self.assertFalse(orders.is_committed(stale))
            items = poll_until(engine, lambda items: events_in(items, EventKind.SUBMISSIONS_DROPPED))
            self.assertEqual([(it.topic, it.first, it.last) for it in events_in(items, EventKind.SUBMISSIONS_DROPPED)],
                             [("orders", stale, stale)])
            self.assertRaisesRegex(bowline.Error, "has not sent messages 2 to 2", orders.withdraw, 2)

    def test_a_service_repeats_no_result_and_goes_on_from_its_snapshot(self):
        self.replica("r1")
        for causes in [7, 8], [8, 9]:
            with self.node("r2", **self.replica_keys("r2")) as engine:
                position, state = engine.load_snapshot("orders", PATIENCE)
                self.assertEqual((position.next, state), (1, b"") if causes[0] == 7 else (3, b"[7, 8]"))
                results = engine.publish("orders", submit=True, service="matcher")
                self.assertRaisesRegex(bowline.Error, "needs a cause", results.send, b"result of nothing")
                for cause in causes:
                    results.set_cause(cause)
                    results.send(b"result of %d" % cause)
                self.assertRaisesRegex(bowline.Error, "causes never decrease", results.set_cause, 1)
                results.wait_for_commit(timeout=PATIENCE)
                engine.subscribe("orders", positions=[position])
                got = messages_in(poll_until(engine, lambda items: len(messages_in(items)) == 9 - causes[0]))
                self.assertRaisesRegex(bowline.Error, "has not read message 8", engine.save_snapshot,
                                       position._replace(next=9), b"")
                engine.save_snapshot(position._replace(next=got[-1].number + 1), str(causes).encode())
        with bowline.JournalReader(self.replica_keys("r1")["journal"], "orders") as reader:
            self.assertEqual([(it.submitter, it.submission_number) for it in reader],
                             [("service matcher", cause * 1_000_000 + 1) for cause in (7, 8, 9)])

    def test_only_a_listed_node_may_use_the_name_of_a_service(self):
        rule = "orders publish=* subscribe=* services=matcher@engine"
        for name in "r1", "r2":
            self.replica(name, permission=rule)
        with self.node("desk", permission=[rule]) as engine:
            self.assertRaisesRegex(bowline.Error, "add 'matcher@desk' to `services`", engine.publish, "orders",
                                   submit=True, service="matcher")
        with self.node("gateway") as engine:
            engine.publish("orders", submit=True, service="matcher")
            poll_until(engine, lambda items: events_in(items, EventKind.PUBLICATION_DENIED))
        with self.node("engine", permission=[rule]) as engine:
            results = engine.publish("orders", submit=True, service="matcher")
            results.set_cause(1)
            results.send(b"fill")
            results.wait_for_commit(timeout=PATIENCE)

    def test_journals_and_recordings_keep_the_node_of_a_result(self):
        for name in "r1", "r2":
            self.replica(name)
        for node, service, key in ("engine", "matcher", None), ("n" * 20, "s" * 55, 5):
            with self.node(node) as engine:
                results = engine.publish("orders", submit=True, service=service)
                results.set_cause(7)
                results.send(b"fill", key=key)
                results.wait_for_commit(timeout=PATIENCE)
        recording = f"{self.folder}/{self.mode}-recording"
        subprocess.run([os.environ["BOWLINE"], "sub", "orders", "--from", "first", "--count", "2", "--journal",
                        recording, *(f"-o{key}={it}" for key, it in self.keys("audit").items())],
                       stdout=subprocess.DEVNULL, check=True, timeout=PATIENCE)
        for folder in self.replica_keys("r1")["journal"], recording:
            shown = subprocess.check_output(
                [os.environ["BOWLINE"], "journal", "cat", folder, "orders", "--lines", "--submitters"], text=True)
            self.assertEqual(shown.splitlines(), ["'service matcher@engine' 7000001 fill",
                                                  f"'service {'s' * 55}@{'n' * 16}' 7000001 fill"])

    def test_a_damaged_snapshot_is_found_and_removed(self):
        self.replica("r1")
        journal, socket = pathlib.Path(self.replica_keys("r2")["journal"]), f"{self.folder}/{self.mode}.sock"
        verify = [os.environ["BOWLINE"], "journal", "verify", journal]
        with self.node("r2", control_socket=socket, **self.replica_keys("r2")) as engine:
            position, _ = engine.load_snapshot("orders", PATIENCE)
            engine.publish("orders", submit=True).send(b"buy", timeout=PATIENCE)
            engine.subscribe("orders", positions=[position])
            poll_until(engine, messages_in)
            engine.save_snapshot(position._replace(next=2), b"book")
            poll_until(engine, lambda _: [*journal.glob("*/snapshot.0*")])
            file, = journal.glob("*/snapshot.0*")
            subprocess.run(verify, stdout=subprocess.DEVNULL, check=True)
            file.write_bytes(file.read_bytes().replace(b"book", b"boot"))
            verdict = subprocess.run(verify, capture_output=True, text=True)
            self.assertEqual(verdict.returncode, 1)
            self.assertIn(f"the snapshot {file} is damaged", verdict.stdout)
            with subprocess.Popen([os.environ["BOWLINE"], "ctl", "--socket", socket, "repair", "orders"],
                                  stdout=subprocess.DEVNULL) as repair:
                poll_until(engine, lambda _: repair.poll() == 0 and not file.exists())

    def test_a_submitter_goes_on_where_its_last_process_has_ended(self):
        self.replica("r1"), self.replica("r2")
        for first in 1, 21:
            with self.node("gateway") as engine:
                orders = engine.publish("orders", submit=True)
                self.assertRaises(bowline.BackPressured, orders.send, b"too early")
                self.assertEqual(orders.wait_for_leader(PATIENCE), bowline.SubmitterStatus(first, first - 1, "r1"))
                self.assertEqual([orders.send(b"%d" % number, key="ACME") for number in range(first, first + 20)],
                                 [*range(first, first + 20)])
                orders.wait_for_commit(timeout=PATIENCE)
            self.assertEqual(orders.submitter_status()[:2], (first, first + 19))
        with self.node("audit") as engine:
            engine.subscribe("orders", start="first")
            got = messages_in(poll_until(engine, lambda items: len(messages_in(items)) == 40))
            self.assertEqual([(it.number, it.data, it.submitter, it.submission_number, it.key) for it in got],
                             [(n, b"%d" % n, "gateway", n, bowline.symbol_key("ACME")) for n in range(1, 41)])
            self.assertTrue(all(it.send_time_ns and it.peer.name == "audit" and it.topic == "orders" for it in got))

    def test_a_submitter_with_timestamps_gives_its_time(self):
        self.replica("r1"), self.replica("r2")
        began = time.time_ns()
        for timestamps in False, True:
            with self.node("gateway") as engine:
                orders = engine.publish("orders", submit=True, timestamps=timestamps)
                orders.send(b"buy", timeout=PATIENCE)
                orders.wait_for_commit(timeout=PATIENCE)
        with self.node("audit") as engine:
            engine.subscribe("orders", start="first")
            plain, timed = messages_in(poll_until(engine, lambda items: len(messages_in(items)) == 2))
        self.assertIsNone(plain.submission_time_ns)
        self.assertTrue(began < timed.submission_time_ns < timed.send_time_ns)
        for kind in bowline.JournalReader, bowline.MergedJournalReader:
            with kind(self.replica_keys("r1")["journal"], "orders") as reader:
                self.assertEqual([it.submission_time_ns for it in reader], [None, timed.submission_time_ns])

    def test_a_submitter_that_may_be_forgotten_is_told_so(self):
        def first_number_of(name):
            with self.node(name) as engine:
                orders = engine.publish("orders", submit=True)
                ready, = events_in(poll_until(engine, lambda items: events_in(items, EventKind.SUBMITTER_READY)),
                                   EventKind.SUBMITTER_READY)
                orders.wait_for_commit(orders.send(b"order"), timeout=PATIENCE)
                self.assertIs(orders.wait_for_leader().is_first_uncertain, ready.uncertain)
                return ready.first, ready.last, ready.uncertain

        replicas = self.replica("r1"), self.replica("r2")
        self.assertEqual(first_number_of("known"), (1, 0, False))
        for process in replicas:
            process.kill()
        for process in replicas:
            process.wait()
        for path in pathlib.Path(self.folder).glob(f"{self.mode}-r?/*/replica"):
            mark_as_having_forgotten(path)
        for name in "r1", "r2":
            self.replica(name, failover_after="250ms")  # so long they wait for the leader that the record names
        self.assertEqual(first_number_of("known"), (2, 0, False))
        self.assertEqual(first_number_of("unknown"), (1, 0, True))

    def test_a_forgotten_submitter_finds_its_messages_before_a_marker(self):
        """The steps of "A forgotten submitter" in docs/reference/details/REPLICAS.md."""
        replicas = self.replica("r1"), self.replica("r2")
        with self.node("gateway") as engine:
            orders = engine.publish("orders", submit=True)
            for order in b"id 1", b"id 2":
                orders.wait_for_commit(orders.send(order, timeout=PATIENCE), timeout=PATIENCE)
            engine.subscribe("orders", start="first")
            poll_until(engine, lambda items: len(messages_in(items)) == 2)
        for process in replicas:  # a clean stop stores the table of submitters
            process.terminate()
            process.wait()
        for path in pathlib.Path(self.folder).glob(f"{self.mode}-r?/*/replica"):
            mark_as_having_forgotten(path, drops_submitters=True)
        for name in "r1", "r2":
            self.replica(name, failover_after="250ms")
        with self.node("gateway") as engine:
            orders = engine.publish("orders", submit=True)
            ready, = events_in(poll_until(engine, lambda items: events_in(items, EventKind.SUBMITTER_READY)),
                               EventKind.SUBMITTER_READY)
            self.assertEqual((ready.first, ready.uncertain), (1, True))
            orders.send(b"marker")
            engine.subscribe("orders", start="first")
            got = messages_in(poll_until(engine, lambda items: any(it.data == b"marker" for it in messages_in(items))))
        self.assertEqual([(it.submission_number, it.data) for it in got], [(1, b"id 1"), (2, b"id 2"), (1, b"marker")])

    def test_a_standby_is_told_when_it_leads(self):
        leader = self.replica("r1")
        with self.node("r2", **self.replica_keys("r2")) as standby:
            standby.subscribe("orders", start="first")
            orders = standby.publish("orders", submit=True)
            orders.send(b"one", timeout=PATIENCE)
            poll_until(standby, messages_in)
            leader.terminate()
            gained, = events_in(poll_until(standby, lambda items: events_in(items, EventKind.LEADERSHIP_GAINED)),
                                EventKind.LEADERSHIP_GAINED)
            self.assertEqual((gained.topic, gained.first), ("orders", 2))
            orders.send(b"two")
            self.assertEqual([it.number for it in messages_in(poll_until(standby, messages_in))], [2])

    def test_what_is_not_committed_at_the_stop_is_reported(self):
        replicas = self.replica("r1"), self.replica("r2")
        engine = self.node("gateway")
        orders = engine.publish("orders", submit=True)
        orders.wait_for_leader(PATIENCE)
        for process in replicas:
            process.kill()
            process.wait()
        orders.send(b"lost")
        self.assertRaisesRegex(TimeoutError, "submissions 1 to 1 of 'orders'", orders.wait_for_commit, timeout=0.01)
        report, = events_in(engine.stop(0), EventKind.SUBMISSIONS_UNCERTAIN)
        self.assertEqual((report.topic, report.first, report.last, report.uncertain), ("orders", 1, 1, True))

    def test_a_senders_submission_is_handled_once_it_is_committed_or_else_reported(self):
        replicas = self.replica("r1"), self.replica("r2")
        engine = self.node("gateway")
        orders = engine.publish("orders", submit=True)
        orders.send(b"so that the numbers differ", timeout=PATIENCE)
        sender = orders.open_sender()
        sender.send(b"committed")
        poll_until(engine, lambda _: sender.handled() == 1)
        self.assertEqual(orders.submitter_status().committed, 2)
        for process in replicas:
            process.kill()
            process.wait()
        sender.send(b"lost"), sender.send(b"lost")
        poll_until(engine, lambda _: sender.acknowledged() == 3)
        self.assertEqual((sender.handled(), sender.take_report()), (1, None))
        engine.stop(0)
        self.assertEqual((sender.handled(), sender.take_report(), sender.take_report(), sender.handled()),
                         (1, bowline.Report(2, 3, True), None, 3))

    def test_a_list_of_topics_shows_the_leader(self):
        def topics(*options):
            keys = self.keys("operator")
            return subprocess.check_output([os.environ["BOWLINE"], "topics", "--interval", "10ms", "--timeout", "1min",
                                            *options, *(f"-o{key}={it}" for key, it in keys.items())], text=True)

        def roles():
            engine.request_topic_list()
            poll_until(engine, lambda _: engine.is_topic_list_complete())
            return {node.name: topic.role.name for node in engine.topic_list() for topic in node.topics}

        self.replica("r1"), self.replica("r2")
        with self.node("feed") as engine:
            engine.publish("prices")
            orders = engine.publish("orders", submit=True)
            orders.wait_for_commit(orders.send(b"one", timeout=PATIENCE), timeout=PATIENCE)
            poll_until(engine, lambda _: roles() == {"feed": "PUBLISHER", "r1": "LEADER", "r2": "REPLICA"})
        table = [line.split() for line in topics().splitlines()]
        self.assertEqual([row[:3] + row[-2:] for row in table],
                         [["TOPIC", "PUBLISHER", "SENT", "LEADER", "REPLICAS"], ["orders", "r1", "1", "r1", "r1,r2"]])
        self.assertEqual([(it["name"], it["publisher"], it["role"]) for it in json.loads(topics("--json"))["topics"]],
                         [("orders", "r1", "leader"), ("orders", "r2", "replica")])

    def test_a_send_gets_room_while_messages_are_unread(self):
        self.replica("r1"), self.replica("r2")
        with self.node("gateway") as engine:
            engine.subscribe("orders", start="first")
            orders = engine.publish("orders", submit=True, history_bytes=1 << 16)
            for _ in range(1000):
                orders.send(bytes(500), PATIENCE)
            items = poll_until(engine, lambda items: len(messages_in(items)) == 1000)
            self.assertEqual([it.number for it in messages_in(items)], [*range(1, 1001)])

    async def test_a_task_gets_room_while_messages_are_unread(self):
        self.replica("r1"), self.replica("r2")
        async with self.node("gateway") as engine:
            engine.subscribe("orders", start="first")
            orders = engine.publish("orders", submit=True, history_bytes=1 << 16)
            for _ in range(1000):
                await orders.send_async(bytes(500), PATIENCE)
            self.assertEqual([(await next_message(engine)).number for _ in range(1000)], [*range(1, 1001)])

    def test_a_service_cancels_its_subscription_while_it_waits_for_room(self):
        for name in "r1", "r2":
            self.replica(name, replicas="orders=r1,r2,reports=r1,r2")
        with self.node("matcher") as engine:
            desk, numbers, pauses = engine.publish("orders", submit=True), [], 0
            desk.wait_for_commit([desk.send(b"buy", PATIENCE) for _ in range(500)][-1], PATIENCE)
            reports = engine.publish("reports", submit=True, service="matcher", history_bytes=1 << 16)
            orders = engine.subscribe("orders", start="first")
            for order in (it for it in engine if isinstance(it, bowline.Message)):
                numbers.append(order.number)
                reports.set_cause(order.number)
                try:
                    reports.send(bytes(500))
                except bowline.BackPressured:
                    positions, pauses = orders.positions(), pauses + 1
                    orders.cancel()
                    reports.send(bytes(500), PATIENCE)
                    orders = engine.subscribe("orders", positions=positions)
                if order.number == 500:
                    break
            reports.wait_for_commit(timeout=PATIENCE)
            self.assertEqual(numbers, [*range(1, 501)])
            self.assertGreater(pauses, 0)

    def test_wrong_uses_are_explained(self):
        with self.node("gateway") as engine:
            self.assertRaisesRegex(bowline.Error, "has no leader", engine.publish("own").wait_for_commit)
            self.assertRaisesRegex(TimeoutError, "no leader", engine.publish("x", submit=True).wait_for_leader, 0.01)

    async def test_tasks_await_their_commits(self):
        self.replica("r1"), self.replica("r2")
        async with self.node("gateway") as engine:
            engine.subscribe("orders", start="first")
            orders = engine.publish("orders", submit=True)
            self.assertEqual((await orders.wait_for_leader_async()).first, 1)
            await asyncio.gather(*[orders.wait_for_commit_async(await orders.send_async(b"x")) for _ in range(3)])
            self.assertEqual(orders.submitter_status().committed, 3)
            self.assertEqual((await next_message(engine)).submitter, "gateway")


if __name__ == "__main__":
    unittest.main()
