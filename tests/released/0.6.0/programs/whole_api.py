"""What 0.6.0 added to the package `bowline`, used the way a program would. ../python.json has every public name."""

import enum
import functools
import inspect
import json
import pathlib
import pickle
import shutil
import tempfile
import time
import unittest

import bowline
from bowline.testing import Fault, World, WorldError, seeds

RELEASE = pathlib.Path(__file__).parents[1]
PATIENCE = 60


def traits_of(thing):
    """What a program relies on in a public name. Later versions may append parameters and fields."""
    if isinstance(thing, enum.Enum):
        return [thing.value]
    if inspect.isfunction(thing):
        return [("*" if it.kind is it.KEYWORD_ONLY else "") + str(it.replace(annotation=it.empty)).split("<function")[0]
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
        gap, restart, retirement = pickle.loads((RELEASE / "items.pickle").read_bytes())
        self.assertEqual((type(gap), gap.first, gap.last, gap.log.topic), (bowline.JournalIngestGap, 3, 4, "orders"))
        self.assertEqual((type(restart), restart.first), (bowline.JournalIngestRestarted, 1))
        self.assertEqual((retirement.key, retirement.retires_key), (1, True))

    def test_retired_keys_and_a_waker(self):
        a = self.node("a", on_undelivered="hold")
        a.subscribe("orders", start="first")
        orders = a.publish("orders", keys_max=1)
        orders.send(b"open", key=1)
        orders.retire_key(1, b"filled")
        orders.send(b"open", key=2)
        found = messages_in(poll_until(a, lambda items: len(messages_in(items)) == 3))
        self.assertEqual([(it.key, it.retires_key) for it in found], [(1, False), (1, True), (2, False)])
        waker = a.open_waker()
        waker.wake()
        waker.request_stop()
        self.assertTrue(a.stop_requested())

    def test_an_incomplete_capture(self):
        capture = pathlib.Path(shutil.copy(RELEASE / "programs/gap.pcap", self.directory))
        capture.write_bytes(capture.read_bytes()[:-1])
        a = self.node("a", ingest=[f"x format=custom number=0:2:big lines=233.1.1.1:5000 capture={capture} wait_for=1"])
        a.subscribe("x")
        poll_until(a, lambda items: bowline.EventKind.INGEST_FAILED in [getattr(it, "kind", None) for it in items])


class Reader:
    def __init__(self, engine):
        self.engine, self.heard, self.is_closed = engine, b"", False
        engine.subscribe("orders", start="first")

    def step(self):
        self.heard += b"".join(it.data for it in self.engine.poll(0.01) if isinstance(it, bowline.Message))

    def close(self):
        self.is_closed = True


def config(name, **keys):
    return bowline.Config(name=name, device="host", **keys)


class TestKit(unittest.TestCase):
    """Nothing here depends on the seed, or on when a packet leaves."""

    def faults_by_hand(self, seed):
        with World(seed) as world:
            b, peer = world.start(config("b"), Reader), world.start(config("a")).engine.peer("b")
            world.run_for(1)
            world.set_link("a", "b", loss=0.1, delay=0.001, jitter=0.001)
            world.set_disk_full("a")
            world.set_clock_skew("a", -1)
            for begin, end in [(lambda: world.pause("b"), lambda: world.resume("b")),
                               (lambda: world.partition(["a"], ["b"]), world.heal)]:
                b.program.heard = b""
                begin()
                peer.send(b"x")
                world.run_for(0.05)
                self.assertEqual(b.program.heard, b"")
                end()
                self.assertTrue(world.run_until(lambda: b.program.heard == b"x", PATIENCE))
            for end in world.stop, world.crash, world.cut_power:
                program = b.program
                end("b")
                self.assertEqual((b.is_up(), program.is_closed), (False, True))
                world.restart("b")
            self.assertRaises(WorldError, world.crash, "nobody")
            self.assertIn(str(seed), world.report())
            return world.trace_hash(), world.random(), world.elapsed(), bowline.steady_time_ns(), bowline.system_time_ns()

    def test_a_seed_repeats_its_run(self):
        for seed in seeds(1):
            self.assertEqual(self.faults_by_hand(seed), self.faults_by_hand(seed))

    def test_a_datagram_reaches_an_ingest(self):
        with World() as world:
            a = world.start(bowline.Config(name="a", device="udp", address="10.0.0.1",
                                           ingest=["orders format=none lines=233.1.1.1:5000"]), Reader)
            world.run_for(1)
            world.send_datagram("233.1.1.1:5000", b"tick")
            self.assertTrue(world.run_until(lambda: a.program.heard == b"tick", PATIENCE))

    def test_replicas_keep_every_order_through_random_faults(self):
        for seed in seeds(1):
            with World(seed) as world:
                for name in "r1", "r2":
                    world.start(config(name, replicas="orders=r1,r2", journal="journal"))
                gateway = world.start(config("gateway"), Reader)
                orders = gateway.engine.publish("orders", submit=True)
                orders.wait_for_leader(PATIENCE)
                world.start_random_faults(Fault.ALL & ~Fault.PAUSE, every=0.1, longest=0.3, keep_running=["gateway"])
                for order in b"a", b"b", b"c":
                    orders.send(order)
                    world.run_for(0.2)
                world.heal()
                self.assertTrue(world.run_until(lambda: gateway.program.heard == b"abc", PATIENCE))


if __name__ == "__main__":
    unittest.main()
