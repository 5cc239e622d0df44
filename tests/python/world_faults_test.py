"""bowline.testing: single faults, crashes inside a step, the store, commands and several engines on a node."""

import contextlib
import errno
import io
import json
import os
import resource
import signal
import subprocess
import sys
import unittest

import bowline
from bowline.testing import ExtendedFault, Fault, OpenFault, World, WorldError
from portable import TestCase
from world_test import Server, config, stepping


def connected_pair(world):
    a, b = world.start(config("a"), Server), world.start(config("b"), Server)
    world.run_for(1)
    a.engine.peer("b").call(b"x", timeout=1)
    return a, b


class SingleFaults(TestCase):
    def test_a_cut_in_one_direction_outlasts_the_end_of_another_fault(self):
        with World() as world:
            a, b = connected_pair(world)
            cut = world.begin_fault(ExtendedFault.ONE_WAY_CUT, "a", "b")
            stuck = world.begin_fault(ExtendedFault.STUCK_PROGRAM, "a")
            a.engine.peer("b").send(b"there")
            b.engine.peer("a").send(b"back")
            for fault, before in (stuck, ([], [])), (cut, ([b"back"], [])):
                world.run_for(0.1)
                self.assertEqual((a.program.messages, b.program.messages), before)
                world.end_fault(fault)
            self.assertTrue(world.run_until(lambda: b.program.messages == [b"there"], 5))

    def test_a_slow_link_has_its_rate_and_its_buffer(self):
        with World() as world:
            a, b = connected_pair(world)
            began = world.elapsed()
            world.begin_fault(ExtendedFault.SLOW_LINK, "a", bits_per_second=8_000_000, buffer_bytes=5000)
            a.engine.peer("b").send(bytes(50_000))
            self.assertTrue(world.run_until(lambda: b.program.messages, 5))
            self.assertGreater(world.elapsed() - began, 0.05)
            self.assertGreater(world.faults()[0].dropped, 0)

    def test_the_open_faults_are_listed_as_they_were_given(self):
        with World() as world:
            connected_pair(world)
            values = {"share": 0.25, "time": 0.5, "bits_per_second": 10**6, "buffer_bytes": 3000, "burst_bytes": 2000}
            fault = world.begin_fault(ExtendedFault.SLOW_LINK, "a", "b", **values)
            world.begin_fault(ExtendedFault.CRASH_IN_STEP, "b", point="booked", skip=3)
            world.partition(["a", "b"], ["etcd"])
            link, crash, partition = world.faults()
            self.assertEqual(link, OpenFault(fault, link.text, world.elapsed(), 0, ExtendedFault.SLOW_LINK, ["a"],
                                             ["b"], point="", skip=0, **values))
            self.assertEqual((crash.point, crash.skip, partition.nodes), ("booked", 3, ["a", "b"]))
            self.assertIn("booked", crash.text)
            world.end_fault(crash.id)
            self.assertEqual(world.faults(), [link, partition])

    def test_extended_kinds_come_only_when_they_are_asked_for(self):
        def drawn(*kinds, **options):
            found = {Fault: Fault(0), ExtendedFault: ExtendedFault(0)}
            with World() as world:
                connected_pair(world)
                world.start_random_faults(*kinds, every=0.001, staying=1, **options)
                for _ in range(200):
                    world.run_for(0.001)
                    for fault in world.faults():
                        found[type(fault.kind)] |= fault.kind
                        world.end_fault(fault.id)
            return tuple(found.values())

        self.assertEqual(~Fault(0), Fault.ALL)
        self.assertEqual(drawn(~Fault.PAUSE), (~Fault.PAUSE, ExtendedFault(0)))
        self.assertEqual(drawn(Fault.LOSS, extended=ExtendedFault.SLOW_DISK), (Fault.LOSS, ExtendedFault.SLOW_DISK))
        self.assertEqual(drawn(~ExtendedFault.SLOW_DISK), (Fault(0), ~ExtendedFault.SLOW_DISK))
        self.assertEqual(drawn(extended=True), (Fault.ALL, ExtendedFault.ALL))

    def test_random_faults_can_stay(self):
        with World() as world:
            connected_pair(world)
            world.start_random_faults(ExtendedFault.SLOW_DISK, staying=1)
            self.assertTrue(world.run_until(world.faults, 60))
            world.stop_random_faults()
            staying = world.faults()
            world.run_for(10)
            self.assertEqual(world.faults(), staying)

    def test_refusals_leave_the_world_usable(self):
        with World() as world:
            world.start(config("a"))
            store = world.store("a")
            self.assertRaisesRegex(WorldError, "nobody", world.begin_fault, ExtendedFault.STUCK_PROGRAM, "nobody")
            self.assertRaisesRegex(WorldError, "kind", world.begin_fault, Fault.ALL, "a")
            self.assertRaisesRegex(TypeError, "kind is 'LOSS': give a Fault", world.begin_fault, "LOSS", "a")
            self.assertRaisesRegex(TypeError, "kinds is 3", world.start_random_faults, 3)
            self.assertRaisesRegex(TypeError, "extended is 'all'", world.start_random_faults, extended="all")
            self.assertRaisesRegex(ValueError, "skip", world.begin_fault, ExtendedFault.CRASH_IN_STEP, "a", skip=-1)
            self.assertRaisesRegex(WorldError, "nobody", world.store("nobody").read, "key")
            world.run_for(1)
            self.assertEqual(world.faults(), [])
        self.assertRaisesRegex(WorldError, "closed", store.read, "key")


class Crashes(TestCase):
    def test_nothing_counts_after_a_crash_inside_a_step(self):
        def on_item(item):
            if isinstance(item, bowline.Message):
                store.write("before", item.data)
                world.crash_point("booked")
                store.write("after", item.data)
                item.peer.send_now(item.data)
                if world.has_crashed():
                    item.peer.call(b"no reply can come", timeout=None)

        with World() as world:
            store, a = world.store("b"), world.start(config("a"), Server)
            b = world.start(config("b"), lambda engine: on_item)
            fault = world.begin_fault(ExtendedFault.CRASH_IN_STEP, "b", point="booked", skip=1)
            world.run_for(1)
            for message in b"1", b"2":
                a.engine.peer("b").send(message)
                world.run_for(1)
            self.assertEqual((store.read("before"), store.read("after"), a.program.messages), (b"2", b"1", [b"1"]))
            self.assertEqual((b.is_up(), world.elapsed()), (False, 3))
            world.end_fault(fault)
            self.assertTrue(b.is_up())

    def test_the_calls_of_the_engine_are_crash_points(self):
        def claim(engine):
            with engine.peer("a").claim(8):
                pass

        for point, step in [("poll", lambda it: it.poll()), ("poll", list), ("wait", lambda it: it.wait(1)),
                            ("send", lambda it: it.peer("a").send(b"x")), ("send", claim),
                            ("send", lambda it: it.peer("a").send_many([b"x"])),
                            ("send", lambda it: it.publish("t").send(b"x")),
                            ("send", lambda it: it.publish("t").send_many([b"x"]))]:
            with self.subTest(step), World() as world:
                node = world.start(config("a"), stepping(step))
                world.begin_fault(ExtendedFault.CRASH_IN_STEP, "a", point=point)
                world.run_for(0.0005)
                self.assertFalse(node.is_up())

    def test_ctrl_c_counts_even_in_a_crashed_program(self):
        def step(_):
            world.crash_point("here")
            raise KeyboardInterrupt

        with contextlib.redirect_stderr(io.StringIO()), World() as world:
            world.start(config("a"), stepping(step))
            world.start(config("b"))
            world.begin_fault(ExtendedFault.CRASH_IN_STEP, "a")
            self.assertRaises(KeyboardInterrupt, world.run_for, 100)
            self.assertLess(world.elapsed(), 10)

    def test_cleanup_counts_only_after_an_orderly_stop(self):
        class Saver(Server):
            def close(self):
                world.store("a").write("state", b"saved")
                world.store("a").sync()
                assert not world.has_crashed()

        for end, state in (World.crash, b""), (World.cut_power, b""), (World.stop, b"saved"):
            with World() as world:
                world.start(config("a"), Saver)
                end(world, "a")
                self.assertEqual(world.store("a").read("state"), state)

    def test_random_crashes_find_a_position_that_is_stored_apart_from_its_result(self):
        class Clerk:
            def __init__(self, engine):
                self.engine, self.store = engine, world.store("clerk")
                self.count = self.load(keys[-1])[1]
                self.trades = engine.subscribe("trades", start="first", positions=self.load(keys[0])[0])

            def load(self, key):
                return json.loads(self.store.read(key) or "[[], 0]")

            def step(self):
                if count := sum(isinstance(it, bowline.Message) for it in self.engine.poll(None)):
                    self.count += count
                    for key in keys:
                        self.store.write(key, json.dumps([self.trades.positions(), self.count]).encode())

        for keys, is_right in (["state"], True), (["position", "count"], False):
            with World() as world:
                trades = world.start(config("feed")).engine.publish("trades")
                clerk = world.start(config("clerk"), Clerk)
                world.start_random_faults(ExtendedFault.CRASH_IN_STEP, every=0.01, longest=0.004, keep_running=["feed"])
                for _ in range(500):
                    trades.send(b"trade")
                    world.run_for(0.002)
                world.heal()
                world.run_for(3)
                self.assertEqual(clerk.program.count == 500, is_right)

    def test_an_abort_prints_the_seed_and_the_faults_beside_the_traceback(self):
        code = """if True:
            import os, bowline.testing
            world = bowline.testing.World(4711)
            world.start(bowline.Config(name="a", device="host"))
            world.pause("a")
            os.abort()"""
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        ended = subprocess.run([sys.executable, "-X", "faulthandler", "-c", code], capture_output=True, text=True)
        self.assertEqual(ended.returncode, -signal.SIGABRT)
        self.assertRegex(ended.stderr, r"(?s)BOWLINE_SEEDS=4711.*a is paused.*line 6")


class Stores(TestCase):
    def test_only_a_power_cut_loses_what_is_not_synced(self):
        for end, values in (World.crash, {b"new\0"}), (World.cut_power, {b"synced", b"new\0"}):
            with World() as world:
                world.start(config("a"))
                store, keys = world.store("a"), [*map(str, range(30))]
                for key in keys:
                    store.write(key, b"synced")
                store.sync()
                for key in keys:
                    store.write(key, bytearray(b"new\0"))
                end(world, "a")
                self.assertEqual({*map(store.read, keys)}, values)

    def test_a_full_disk_refuses_a_write_and_a_removed_node_loses_its_store(self):
        with World() as world:
            node, store = world.start(config("a")), world.store("a")
            store.write("key", b"old")
            world.set_disk_full("a")
            self.assertRaisesRegex(OSError, os.strerror(errno.ENOSPC), store.write, "key", b"new")
            self.assertEqual(store.read("key"), b"old")
            world.remove("a")
            world.start(config("a"))
            self.assertEqual((node.is_up(), store.read("key")), (False, b""))


class Nodes(TestCase):
    def test_an_operator_forces_a_replica_to_lead(self):
        with World() as world:
            for name in "r1", "r2":
                world.start(config(name, replicas="orders=r1,r2", journal="journal"))
            gateway = world.start(config("gateway"), Server)
            orders = gateway.engine.publish("orders", submit=True)
            orders.wait_for_leader(10)
            orders.send(b"1")
            for name in "r2", "r1":
                world.run_for(10)
                world.crash(name)
            world.restart("r2")
            orders.send(b"2")
            world.run_for(10)
            self.assertEqual(gateway.program.messages, [b"1"])
            self.assertIn("nothing", world.ctl("r2", "force-leader", topic="nothing")["error"])
            self.assertRaisesRegex(WorldError, "r1", world.ctl, "r1", "replicas")
            self.assertIs(world.ctl("r2", "force-leader", topic="orders")["ok"], True)
            self.assertTrue(world.run_until(lambda: gateway.program.messages == [b"1", b"2"], 30))

    def test_a_second_engine_ends_and_restarts_with_its_program(self):
        class Relay:
            def __init__(self, engine):
                self.first, self.second = engine, bowline.Engine(config("second"))

            def step(self):
                self.first.poll(0)
                for item in self.second.poll(None):
                    if isinstance(item, bowline.Message):
                        self.first.peer("a").send(item.data)

        with World() as world:
            a, relay = world.start(config("a"), Server), world.start(config("first"), Relay)
            for count, end in enumerate([world.crash, world.stop, world.cut_power], 1):
                world.run_for(5)
                a.engine.peer("second").send(b"x")
                self.assertTrue(world.run_until(lambda: a.program.messages == [b"x"] * count, 0.1))
                world.run_for(1)
                second = relay.program.second
                end("first")
                self.assertRaises(bowline.Closed, second.peer, "a")
                world.restart("first")


if __name__ == "__main__":
    unittest.main()
