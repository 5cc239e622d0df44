"""What 0.5.0 added to the package `bowline`, used the way a program would. ../python.json has every public name."""

import asyncio
import enum
import functools
import inspect
import json
import os
import pathlib
import pickle
import shutil
import subprocess
import tempfile
import time
import unittest

import bowline
from bowline import EventKind

RELEASE = pathlib.Path(__file__).parents[1]
PATIENCE = 60


def traits_of(thing):
    """What a program relies on in a public name. Later versions may append parameters and fields."""
    if isinstance(thing, enum.Enum):
        return [thing.value]
    if inspect.isfunction(thing):
        return [("*" if it.kind is it.KEYWORD_ONLY else "") + str(it.replace(annotation=it.empty))
                for it in inspect.signature(thing).parameters.values()]
    return [*getattr(thing, "_fields", [])]


def poll_until(engine, condition):
    """Returns all items up to then."""
    items, deadline = [], time.monotonic() + PATIENCE
    while not condition(items):
        assert time.monotonic() < deadline, items
        items += engine.poll(0.001)
    return items


def messages_in(items):
    return [it for it in items if isinstance(it, bowline.TopicMessage)]


def event_in(items, kind):
    return next((it for it in items if isinstance(it, bowline.Event) and it.kind is kind), None)


class Package(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = directory.name

    def node(self, name, **keys):
        engine = bowline.Engine(name=name, device=f"host:{self.directory}/group", control_socket="none",
                                suspect_after="60s", give_up="120s", idle_sleep="200us", peers_max=2, log_level="error",
                                journal=f"{self.directory}/{name}", journal_segment_bytes="64KiB", **keys)
        self.addCleanup(engine.stop, 0)
        return engine

    def test_every_name_has_its_parameters_fields_or_value(self):
        for name, traits in json.loads((RELEASE / "python.json").read_text()).items():
            found = traits_of(functools.reduce(getattr, name.split("."), bowline))
            positional = [trait for trait in traits if not str(trait).startswith("*")]
            self.assertEqual((found[:len(positional)], {*traits} - {*found}), (positional, set()), name)

    def test_pickles_load(self):
        snapshot, stored, status = pickle.loads((RELEASE / "items.pickle").read_bytes())
        self.assertEqual((snapshot.position.topic, snapshot.position.next, len(snapshot.state)), ("orders", 101, 4000))
        self.assertEqual((stored.number, stored.submitter, stored.submission_number), (1, "service ledger", 1_000_001))
        self.assertEqual((status.first, status.committed, status.is_first_uncertain), (1, 120, False))

    def test_an_ingest(self):
        capture = shutil.copy(RELEASE / "programs/gap.pcap", self.directory)
        a = self.node("a", ingest=[f"x format=custom number=0:2:big lines=233.1.1.1:5000 capture={capture} wait_for=1"])
        a.subscribe("x")
        gap = event_in(poll_until(a, lambda items: len(messages_in(items)) == 3), EventKind.INGEST_GAP)
        self.assertEqual((gap.topic, gap.first, gap.last), ("x", 3, 4))

    def test_order_flow(self):
        keys = {"replicas": "orders=r1,r2,reports=r1,r2", "replica_groups": "desk=orders,reports", "failover_after": "4s"}
        own = {"name": "r1", "device": f"host:{self.directory}/group", "journal": f"{self.directory}/r1",
               "control_socket": "none", "suspect_after": "60s", "give_up": "120s", "journal_segment_bytes": "64KiB"}
        r1 = subprocess.Popen([os.environ["BOWLINE"], "node", *(f"-o{key}={it}" for key, it in (keys | own).items())])
        self.addCleanup(r1.wait)
        self.addCleanup(r1.kill)
        r2 = self.node("r2", **keys)
        position, state = asyncio.run(r2.load_snapshot_async("orders", PATIENCE))
        self.assertEqual((position.next, state), (1, b""))
        r2.subscribe("orders", positions=[position])
        orders = r2.publish("orders", submit=True, expire_after=PATIENCE)
        orders.wait_for_commit(orders.send(b"buy", timeout=PATIENCE), PATIENCE)
        orders.withdraw(1)  # too late
        self.assertTrue(orders.is_committed(1))
        order, = messages_in(poll_until(r2, messages_in))

        reports = r2.publish("reports", submit=True, service="matcher")
        reports.set_cause(order.number)
        reports.wait_for_commit(reports.send(b"filled"), PATIENCE)
        r2.save_snapshot(position._replace(next=2), b"book")
        poll_until(r2, lambda _: r2.load_snapshot("orders", PATIENCE).state == b"book")
        with bowline.JournalReader(own["journal"], "reports") as reader:
            self.assertEqual([(it.submitter, it.submission_number) for it in reader], [("service matcher", 1_000_001)])


if __name__ == "__main__":
    unittest.main()
