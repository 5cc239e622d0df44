"""bowline.testing. programs_test.py has pytest run the example of the manual."""

import _thread
import contextlib
import functools
import io
import logging
import signal
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import bowline
from bowline.testing import Fault, World, WorldError, seeds
from portable import TestCase

REPLICAS = "orders=r1,r2,r3"


def config(name, **keys):
    return bowline.Config(name=name, device="host", **keys)


class Server:
    def __init__(self, engine):
        self.messages, self.is_closed = [], False
        engine.subscribe("orders", start="first")

    def __call__(self, item):
        if isinstance(item, bowline.Request):
            item.reply(item.data.upper())
        elif isinstance(item, bowline.Message):
            self.messages.append(item.data)

    def close(self):
        self.is_closed = True


class Stepper:
    def __init__(self, step, engine):
        self.step = functools.partial(step, engine)


def stepping(step):
    return functools.partial(Stepper, step)


def trace_of(seed):
    def ask(engine):
        if world.elapsed() > 0.1 and len(replies) < 20:
            replies.append(engine.peer("server").call(b"x", timeout=None))
        engine.poll(0.01)

    replies = []
    with World(seed) as world:
        world.start(config("server"), Server)
        world.start(config("client"), stepping(ask))
        world.run_for(0.1)
        world.set_link("*", "*", loss=0.1, jitter=0.001)
        assert world.run_until(lambda: replies == [b"X"] * 20, 30)
        return world.trace_hash(), world.random()


class Worlds(TestCase):
    def test_a_seed_repeats_its_trace_also_beside_other_worlds(self):
        alone = [trace_of(1), trace_of(2)]
        self.assertNotEqual(alone[0][0], alone[1][0])
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual([*pool.map(trace_of, [1, 2, 1, 2])], alone * 2)

    def test_each_end_closes_the_program_and_a_restart_makes_another(self):
        with World() as world:
            node = world.start(config("server"), Server)
            for end in world.crash, world.cut_power, world.stop:
                program, peer = node.program, node.engine.peer("server")
                peer.send(b"one")
                self.assertTrue(world.run_until(lambda: program.messages == [b"one"], 5))
                end("server")
                self.assertEqual((node.is_up(), program.is_closed), (False, True))
                self.assertRaisesRegex(WorldError, "'server' is down", getattr, node, "program")
                self.assertRaises(bowline.Closed, peer.send, b"two")
                world.restart("server")
                self.assertEqual(node.program.messages, [])

    def test_a_crash_ends_an_open_claim(self):
        with World() as world:
            with self.assertRaises(bowline.Error), world.start(config("a")).engine.publish("t").claim(8):
                world.crash("a")
            world.restart("a")

    def test_a_program_ends_by_stopping_its_engine(self):
        with World() as world:
            node = world.start(config("a"), stepping(lambda engine: engine.stop()))
            world.run_for(2)
            self.assertFalse(node.is_up())

    def test_timeouts_take_simulated_time(self):
        with World() as world:
            world.start(config("silent"))
            engine = world.start(config("client")).engine
            world.run_for(1)
            self.assertRaises(bowline.RequestTimedOut, engine.peer("silent").call, b"x", timeout=20)
            self.assertAlmostEqual(world.elapsed(), 21, delta=0.01)
            self.assertEqual(engine.poll(3), [])
            self.assertAlmostEqual(world.elapsed(), 24, delta=0.01)

    def test_a_send_waits_in_simulated_time_while_messages_are_unread(self):
        with World() as world:
            engine = world.start(config("a")).engine
            with self.assertRaises(bowline.BackPressured):
                while True:
                    began = world.elapsed()
                    engine.peer("a").send(bytes(60_000), timeout=0.05)
            self.assertAlmostEqual(world.elapsed() - began, 0.05, delta=0.001)

    def test_the_timeout_of_a_poll_says_when_the_next_step_is_due(self):
        times = []
        with World() as world:
            world.start(config("a"), stepping(lambda it: (it.poll(0.007), times.append(bowline.steady_time_ns()))))
            world.run_for(1)
        self.assertAlmostEqual(max(b - a for a, b in zip(times, times[1:])), 7e6, delta=2e5)

    def test_what_a_poll_has_returned_is_handled_soon(self):
        with World() as world:
            world.start(config("b"), stepping(lambda engine: engine.poll(None)))
            peer = world.start(config("a")).engine.peer("b")
            world.run_for(1)
            peer.send(b"x")
            self.assertTrue(peer.flush(timeout=0.1))

    def test_replicas_keep_every_order_through_random_faults(self):
        for seed in seeds(2):
            with World(seed) as world:
                for name in "r1", "r2", "r3":
                    world.start(config(name, replicas=REPLICAS, journal="journal"))
                gateway = world.start(config("gateway", replicas=REPLICAS), Server)
                orders, sent = gateway.engine.publish("orders", submit=True), [b"%d" % it for it in range(30)]
                orders.wait_for_leader(10)
                world.start_random_faults(Fault.ALL & ~Fault.PAUSE, keep_running=["gateway"])
                for order in sent:
                    orders.send(order)
                    world.run_for(0.1)
                world.heal()
                self.assertTrue(world.run_until(lambda: gateway.program.messages == sent, 60))

    def test_a_program_loads_a_snapshot_as_it_starts(self):
        found = []
        with World() as world:
            keys = {"replicas": "orders=r1,r2", "journal": "journal"}
            world.start(config("r1", **keys))
            world.start(config("r2", **keys), lambda engine: found.append(engine.load_snapshot("orders", 10)))
        self.assertEqual([(it.position.next, it.state) for it in found], [(1, b"")])

    def test_faults_by_hand(self):
        with World() as world:
            server, peer = world.start(config("b"), Server), world.start(config("a")).engine.peer("b")
            world.run_for(1)
            for begin, end in [(lambda: world.pause("b"), lambda: world.resume("b")),
                               (lambda: world.partition(["a"], ["b"]), world.heal)]:
                server.program.messages.clear()
                begin()
                peer.send(b"x")
                world.run_for(0.1)
                self.assertEqual(server.program.messages, [])
                end()
                self.assertTrue(world.run_until(lambda: server.program.messages, 5))
            times = []
            world.start(config("c"), stepping(lambda engine: times.append(bowline.system_time_ns())))
            world.set_clock_skew("c", -60)
            world.set_disk_full("c")
            world.run_for(0.01)
            self.assertAlmostEqual(times[-1] - bowline.system_time_ns(), -60e9, delta=1e7)

    def test_a_datagram_reaches_an_ingest(self):
        with World() as world:
            desk = world.start(bowline.Config(name="desk", device="udp", address="10.0.0.1",
                                              ingest=["orders format=moldudp64 lines=239.1.1.1:5000"]), Server)
            world.run_for(1)
            world.send_datagram("239.1.1.1:5000", b"SESSION001" + (1).to_bytes(8, "big") + b"\0\1\0\2hi")
            self.assertTrue(world.run_until(lambda: desk.program.messages, 5))

    def test_a_failure_reaches_the_test_with_one_report(self):
        def fail(*_):
            raise KeyError("planted")

        for body in [fail, lambda: world.start(config("a"), fail), lambda: world.run_until(fail, 1),
                     lambda: (world.start(config("a"), stepping(fail)), world.run_for(1))]:
            with contextlib.redirect_stderr(io.StringIO()) as errors:
                with self.assertRaisesRegex(KeyError, "planted"), World(4711) as world:
                    try:
                        body()
                    finally:
                        report = world.report()
            self.assertIn("4711", report)
            self.assertEqual(errors.getvalue(), report)

    def test_ctrl_c_ends_a_run(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        with contextlib.redirect_stderr(io.StringIO()), self.assertRaises(KeyboardInterrupt), World() as world:
            world.start(config("a"), stepping(lambda engine: None))
            threading.Timer(0.01, _thread.interrupt_main).start()
            world.run_for(1e6)

    def test_refusals(self):
        with World() as world, ThreadPoolExecutor(1) as pool:
            self.assertRaises(WorldError, World)
            self.assertRaisesRegex(WorldError, "nobody", world.crash, "nobody")
            self.assertRaisesRegex(WorldError, "another thread", pool.submit(world.elapsed).result)
            self.assertRaises(bowline.Error, world.start(config("a")).engine.fileno)
        self.assertRaisesRegex(WorldError, "closed", world.run_for, 1)
        self.assertLessEqual(time.monotonic_ns(), bowline.steady_time_ns())
        self.assertLessEqual(bowline.steady_time_ns(), time.monotonic_ns())

    def test_a_coroutine_is_no_program(self):
        async def on_item(item):
            self.fail("it cannot run")
        with World() as world:
            self.assertRaisesRegex(TypeError, "asyncio", world.start, config("a"), lambda engine: on_item)

    def test_no_thread_forwards_the_log(self):
        logging.getLogger("bowline").addHandler(handler := logging.NullHandler())
        self.addCleanup(logging.getLogger("bowline").removeHandler, handler)
        with World() as world:
            world.start(config("a"))
            self.assertNotIn("bowline-log", [it.name for it in threading.enumerate()])

    def test_other_programs_do_not_load_the_library(self):
        code = "import bowline; bowline.steady_time_ns(); print(open('/proc/self/maps').read())"
        self.assertNotIn(b"libbowline-testing", subprocess.check_output([sys.executable, "-c", code]))


if __name__ == "__main__":
    unittest.main()
