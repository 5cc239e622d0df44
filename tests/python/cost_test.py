"""Keeps sending and polling in the extension module. It counts steps and not time, so the machine may be busy."""

import collections
import ctypes
import gc
import os
import sys
import tracemalloc
import unittest
import unittest.mock

import bowline
from nodes import Case, messages_in, poll_until

PACKAGE = os.path.dirname(bowline.__file__)
DATA = bytes(64)


def steps_of(action):
    """Counts the package's functions that `action` calls, and the bytecodes in them."""
    functions, bytecodes = collections.Counter(), []

    def trace(frame, event, _):
        if not frame.f_code.co_filename.startswith(PACKAGE):
            return None
        frame.f_trace_opcodes = True
        if event == "call":
            functions[frame.f_code.co_name] += 1
        elif event == "opcode":
            bytecodes.append(None)
        return trace

    sys._getframe().f_trace_opcodes = True  # Python 3.12 traces no bytecodes unless some frame has asked before
    sys.settrace(trace)
    try:
        action()
    finally:
        sys.settrace(None)
    return functions, len(bytecodes)


class Costs(Case):
    def setUp(self):
        super().setUp()
        self.a, self.b = self.enterContext(self.node("a")), self.enterContext(self.node("b"))
        topics = self.a.publish("q"), self.b.publish("r", timestamps=True)
        self.a.subscribe("r", start="first"), self.b.subscribe("q", start="first")
        self.ways = {"unicast": (self.a.peer("b").send, self.b.peer("a").send, {}),
                     "topics": (topics[0].send, topics[1].send, {}),
                     "numbers as keys": (topics[0].send, topics[1].send, {"key": 7}),
                     "symbols": (topics[0].send, topics[1].send, {"key": "ACME"})}
        for way in self.ways.values():
            self.round_trip(*way)

    def round_trip(self, send, reply, keywords):
        send(DATA, **keywords)
        while not messages_in(self.a.poll()):
            for message in messages_in(self.b.poll()):
                reply(message.data, **keywords)

    def test_a_send_or_a_poll_is_one_short_function_without_ctypes(self):
        library = self.a._node.library
        through_ctypes = {name: None for name, it in vars(library).items() if isinstance(it, ctypes._CFuncPtr)}
        for name, way in self.ways.items():
            with self.subTest(name), unittest.mock.patch.dict(vars(library), through_ctypes):
                functions, bytecodes = steps_of(lambda: [self.round_trip(*way) for _ in range(100)])
                self.assertEqual((set(functions), functions["send"]), ({"send", "poll"}, 200))
                self.assertTrue(5 <= bytecodes / functions.total() <= 20, (bytecodes, functions))

    def test_no_bytecode_runs_for_each_message_of_a_list_or_a_loop(self):
        def take_lists():
            while len(heard) < 2000:
                heard.extend(messages_in(self.a.poll()))

        def loop():
            for item in self.a:
                heard.extend(messages_in([item]))
                if len(heard) == 2000:
                    break

        for take in take_lists, loop:
            heard, me = [], self.a.peer("a")
            with self.subTest(take.__name__), unittest.mock.patch.multiple("bowline._loop", _SLICE=60, _OVERDUE=60):
                self.assertLess(steps_of(lambda: me.send_many([b""] * 2000))[1], 50)
                self.assertLess(steps_of(take)[1], 2000)

    def test_round_trips_leave_no_objects_behind(self):
        def objects_after(trips):
            for _ in range(trips):
                for way in self.ways.values():
                    self.round_trip(*way)
                self.assertRaises(TypeError, way[0], "text")
                self.assertRaises(ValueError, way[0], bytearray(8), key=-1)
            self.a.poll(), self.b.poll()
            gc.collect()
            return len(tracemalloc.take_snapshot().traces), sys.getrefcount(self.a.peer("b")), sys.getrefcount(DATA)

        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        before, after = objects_after(100), objects_after(1000)
        self.assertLess(after[0] - before[0], 200)
        self.assertEqual(after[1:], before[1:])

    def test_items_are_tuples_that_hash_like_any_other(self):
        self.a.peer("a").send(b"x")
        message, = messages_in(poll_until(self.a, messages_in))
        self.assertEqual((type(message), hash(message)), (bowline.Message, hash((self.a.peer("a"), 1, b"x"))))


if __name__ == "__main__":
    unittest.main()
