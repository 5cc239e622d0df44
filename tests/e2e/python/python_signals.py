"""The package `bowline` under signal handlers, as python.sh runs it.

A trace function stands for the handler, and runs before each bytecode of the package in turn. Python itself runs
handlers at only some of these places.
"""

import contextlib
import dis
import functools
import itertools
import os
import signal
import sys
import tempfile
import time
import unittest

import bowline
from portable import PATIENCE, TestCase

PACKAGE = os.path.dirname(bowline.__file__)
RETURN_VALUE = dis.opmap["RETURN_VALUE"]


def node(**keys):
    return bowline.Engine(name="a", device="null", address="10.0.0.1/24", peers={"b": "10.0.0.2"}, log_level="error",
                          hugepages=False, control_socket="none", window=16, peers_max=1, mtu=600, **keys)


def numbers_in(items):
    return [item.number for item in items if isinstance(item, bowline.Message)]


def reported_in(items):
    return [number for item in items if getattr(item, "kind", None) is bowline.EventKind.UNDELIVERED
            for number in range(item.first, item.last + 1)]


def interrupt():
    raise KeyboardInterrupt


class Moment:
    """Calls `handler` before the package's bytecode number `step`. `has_come` is false if there were not that many."""

    def __init__(self, step, handler):
        self.left, self.handler, self.has_come = step, handler, False

    def trace(self, frame, event, _argument):
        if not frame.f_code.co_filename.startswith(PACKAGE):
            return None
        frame.f_trace_opcodes = True
        # What the outermost call returns belongs to its caller, and no code can guard that last step.
        is_return = frame.f_code.co_code[frame.f_lasti] == RETURN_VALUE
        if event == "opcode" and not (is_return and not frame.f_back.f_code.co_filename.startswith(PACKAGE)):
            self.left -= 1
            if self.left == -1:
                self.has_come = True
                self.handler()
        return self.trace

    def run(self, call, *arguments, instead=()):
        """Returns what the call returns, or `instead` if it is interrupted or the engine has stopped."""
        sys._getframe().f_trace_opcodes = True  # Python 3.12 traces no bytecodes unless some frame has asked before
        sys.settrace(self.trace)
        try:
            return call(*arguments)
        except (KeyboardInterrupt, bowline.Closed):
            assert self.has_come
            return instead
        finally:
            sys.settrace(None)


def moments(handler):
    for step in itertools.count():
        moment = Moment(step, handler)
        yield moment
        if not moment.has_come:
            assert step > 10, "the trace function does not see the package"
            return


def read_up_to(engine, last, heard):
    deadline = time.monotonic() + PATIENCE
    while last not in heard and time.monotonic() < deadline:
        heard += numbers_in(engine.poll(0.1))
    return heard


class Signals(TestCase):
    def test_an_interrupted_poll_loses_nothing(self):
        for mode, timeout in (("inline", 0), ("dedicated", PATIENCE)):
            with self.subTest(mode), node(mode=mode, idle_sleep="50us") as engine:
                me = engine.peer("a")
                for moment in moments(interrupt):
                    sent = me.send_many([b"one", b"", b"three"])
                    heard = numbers_in(moment.run(engine.poll, timeout))
                    self.assertEqual(me.status().delivered, sent[0] - 1 + len(heard))
                    if not heard:
                        self.assertTrue(engine.wait(PATIENCE))
                        heard = numbers_in(engine.poll(PATIENCE, limit=2))
                        self.assertLessEqual(len(heard), 2)
                    self.assertEqual(read_up_to(engine, sent[-1], heard), list(sent))

    def test_an_interrupted_loop_or_wait_loses_nothing(self):
        def loop_and_wait(heard):
            heard += numbers_in([next(iter(engine))])
            engine._node.pause(0)  # as a send that waits does: it puts the rest back

        with node() as engine:
            me = engine.peer("a")
            for moment in moments(interrupt):
                sent, heard = me.send_many([b"one", b"two", b"three"]), []
                moment.run(loop_and_wait, heard)
                self.assertEqual(read_up_to(engine, sent[-1], heard), list(sent))

    def test_an_interrupted_subscriber_loses_nothing(self):
        with node() as engine:
            publisher, subscription = engine.publish("x"), engine.subscribe("x", start="first")
            self.assertEqual(read_up_to(engine, publisher.send(b"joined"), []), [1])
            for moment in moments(interrupt):
                sent = publisher.send_many([b"one", b"two", b"three"])
                heard = numbers_in(engine.poll(PATIENCE, limit=1))
                moment.run(subscription.positions)
                self.assertEqual([position.next for position in subscription.positions()], [sent[0] + len(heard)])
                self.assertEqual(read_up_to(engine, sent[-1], heard), list(sent))

    def test_a_handler_may_poll(self):
        heard = []
        with node() as engine:
            me = engine.peer("a")

            def handler():
                me.send(b"from the handler" * 20)
                heard.extend(numbers_in(engine.poll(limit=2)))

            for moment in moments(handler):
                me.send_many([b"one", b"two", b"three"])
                heard += numbers_in(moment.run(engine.poll))
                read_up_to(engine, me.status().sent, heard)
            self.assertEqual(heard, list(range(1, me.status().sent + 1)))

    def test_an_interrupted_stop_loses_nothing(self):
        for moment in moments(interrupt):
            with node() as engine:
                engine.peer("a").send(b"unread")
                engine.peer("b").send(b"never sent")
                items = [*moment.run(engine.stop, 0), *engine.stop(0)]
                self.assertEqual((numbers_in(items), reported_in(items)), ([1], [1]))
                self.assertEqual(engine.fileno(), -1)

    def test_a_handler_may_stop(self):
        calls = {
            "poll": lambda engine: engine.poll(0.001),
            "stop": lambda engine: engine.stop(0),
            "send": lambda engine: engine.peer("b").send(b"") and (),
            "send_many": lambda engine: engine.peer("b").send_many([b""]) and (),
            "send_many of an iterator": lambda engine: engine.peer("b").send_many(iter([b""])) and (),
            "status": lambda engine: engine.peer("b").status() and (),
        }
        for name, call in calls.items():
            items, engine = [], None
            for moment in moments(lambda: items.extend(engine.stop(0))):
                with self.subTest(name, step=moment.left), node() as engine:
                    items.clear()
                    engine.peer("a").send(b"unread")
                    items += moment.run(call, engine)
                    items += engine.stop(0)
                    self.assertEqual(numbers_in(items), [1])
                    self.assertEqual([item.peer.name for item in items if isinstance(item, bowline.Message)], ["a"])

    def test_an_interrupted_send_many_sends_each_message_of_an_iterator_once(self):
        with node() as engine:
            me = engine.peer("a")
            for moment in moments(interrupt):
                source = iter([b"one", bytearray(b"two"), b"three"])
                moment.run(me.send_many, source)
                me.send_many(source)
                heard = []
                while b"three" not in heard:
                    items = engine.poll(PATIENCE) or self.fail(f"only {heard} came")
                    heard += [item.data for item in items if isinstance(item, bowline.Message)]
                self.assertEqual(heard, [b"one", b"two", b"three"])

    def test_an_interrupted_start_leaves_no_engine(self):
        with tempfile.TemporaryDirectory() as folder:
            keys = dict(name="a", device="null", address="10.0.0.1/24", hugepages="off", log_level="error", window=16,
                        peers_max=1, control_socket=folder + "/ctl")
            runs = []
            for moment in moments(interrupt):
                engine = bowline.Engine.__new__(bowline.Engine)  # kept, as it would be by a traceback
                moment.run(functools.partial(engine.__init__, **keys))
                runs.append(os.path.exists(folder + "/ctl"))
                del engine
                self.assertEqual(os.listdir(folder), [])
        self.assertTrue(runs[-1])
        self.assertNotIn(True, runs[:-3], "only in its very last bytecodes has the start succeeded")

    def test_real_signals(self):
        def handler(_signal, frame):
            if frame.f_code.co_filename.startswith(PACKAGE) and is_polling:
                raise KeyboardInterrupt

        heard, interrupts, is_polling = [], 0, False
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, handler))
        self.addCleanup(signal.setitimer, signal.ITIMER_REAL, 0)
        signal.setitimer(signal.ITIMER_REAL, 0.0005, 0.0005)
        with node() as engine:
            me = engine.peer("a")
            while interrupts < 300:
                with contextlib.suppress(bowline.BackPressured):
                    me.send_many([b"x"] * 50)
                try:
                    is_polling = True
                    items = engine.poll()
                except KeyboardInterrupt:
                    items, interrupts = [], interrupts + 1
                is_polling = False
                heard += numbers_in(items)
            sent = me.status().sent
            self.assertEqual(read_up_to(engine, sent, heard), list(range(1, sent + 1)))

    def test_a_stop_ends_a_poll_that_sleeps(self):
        with node(mode="dedicated", idle_sleep="1ms") as engine:
            self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, lambda *_: engine.stop()))
            self.addCleanup(signal.setitimer, signal.ITIMER_REAL, 0)
            signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
            with self.assertRaises(bowline.Closed):
                while True:
                    engine.poll(None)


if __name__ == "__main__":
    unittest.main()
