"""How an engine of the package `bowline` ends, and what it makes of its arguments, as python.sh runs it."""

import asyncio
import contextlib
import gc
import multiprocessing
import os
import pathlib
import pickle
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import bowline
from portable import PATIENCE, TestCase

KEPT = []


def node(name, device, **keys):
    own, other = ("10.0.0.1", {"b": "10.0.0.2"}) if name == "a" else ("10.0.0.2", {"a": "10.0.0.1"})
    return bowline.Engine(name=name, device=device, address=own + "/24", peers=other, **{
        "log_level": "error", "hugepages": False, "suspect_after": "30s", "control_socket": "none", "idle_sleep": "1ms",
        **keys})


def poll_until(engine, condition):
    """Returns the items of the polls that it takes for condition(items) to hold."""
    items, deadline = [], time.monotonic() + PATIENCE
    while not condition(items):
        assert time.monotonic() < deadline, f"waited in vain, and got {items}"
        items += engine.poll(0.05)
    return items


def data_in(items):
    return [item.data for item in items if isinstance(item, bowline.Message)]


def has_stopped(items):
    return any(getattr(item, "down", None) is bowline.Down.STOPPED for item in items)


# What node b does, in a process of its own.

def send_and_return(device):
    engine = node("b", device)
    poll_until(engine, lambda _: engine.peer("a").status().up)
    engine.peer("a").send(b"last")
    return engine


def send_and_keep(device):
    KEPT.append(send_and_return(device))


def send_on_a_thread(device):
    thread = threading.Thread(target=send_and_keep, args=(device,))
    thread.start()
    thread.join()
    os._exit(0)


def send_and_let_go(device):
    send_and_return(device)
    os._exit(0)


def fork_and_send(device):
    send_and_keep(device)
    if os.fork() == 0:
        KEPT.clear()
        sys.exit()
    assert os.wait()[1] == 0


def in_a_worker(device, method, target):
    worker = multiprocessing.get_context(method).Process(target=globals()[target], args=(device,))
    worker.start()
    worker.join()
    os._exit(worker.exitcode)


def read_some(device, mode, ending):
    """Reads messages 1 and 2 of five, and ends once all have arrived."""
    engine, heard = node("b", device, mode=mode), []
    while len(heard) < 2:
        heard += data_in(engine.poll(None, limit=1))
    if ending == "interrupt":  # in a poll that has taken the rest from the library
        sys.setprofile(interrupt_after_collecting)
        with contextlib.suppress(KeyboardInterrupt):
            engine.poll(None)
        sys.setprofile(None)
    elif ending in ("raise in with", "exit in loop", "finish with"):
        assert len(data_in(engine.poll(None))) == 3
    sys.stdin.read()
    if ending == "raise in with":
        with contextlib.suppress(ValueError), engine:
            raise ValueError
    elif ending == "exit in loop":
        sys.exit()
    elif ending in ("with", "finish with"):
        engine.__exit__(None, None, None)
    elif ending == "stop":
        assert len(data_in(engine.stop())) == 3
    elif ending == "kill":
        os.kill(os.getpid(), signal.SIGKILL)
    elif ending == "exit":
        KEPT.append(engine)


def interrupt_after_collecting(_frame, event, function):
    if event == "c_return" and function.__name__ == "fill_list" and not function.__self__.is_empty:
        raise KeyboardInterrupt


def serve_with_asyncio(device, mode):
    async def serve():
        with node("b", device, mode=mode) as engine:
            asyncio.get_running_loop().add_reader(engine, engine.poll)
            await asyncio.Event().wait()

    asyncio.run(serve())


class Case(TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.device = f"host:{self.folder}/group"

    def start(self, function, *arguments):
        process = self.enterContext(subprocess.Popen(
            [sys.executable, __file__, "--be", function.__name__, self.device, *arguments], stdin=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process


class Endings(Case):
    def delivers(self, function, *arguments):
        with self.subTest(function.__name__, arguments=arguments), node("a", self.device) as engine:
            process = self.start(function, *arguments)
            self.assertEqual(data_in(poll_until(engine, has_stopped)), [b"last"])
            self.assertEqual(process.wait(PATIENCE), 0)

    def test_a_worker_that_sends_and_returns_delivers(self):
        for method in ("fork", "spawn", "forkserver"):
            self.delivers(in_a_worker, method, "send_and_return")
            self.delivers(in_a_worker, method, "send_and_keep")

    def test_a_thread_that_sends_and_returns_delivers(self):
        self.delivers(send_on_a_thread)

    def test_the_last_reference_delivers(self):
        self.delivers(send_and_let_go)

    def test_a_forked_child_leaves_the_engine_alone(self):
        self.delivers(fork_and_send)

    def test_an_engine_lasts_as_long_as_it_or_a_peer_is_referred_to(self):
        gc.disable()
        self.addCleanup(gc.enable)
        engine = node("a", "null", control_socket=self.folder / "ctl")
        peer = engine.peer("a")
        peer.send(b"")
        poll_until(engine, data_in)
        del engine
        self.assertEqual(peer.send(b""), 2)
        self.assertRaisesRegex(bowline.Error, "engine", node, "a", "null")
        del peer
        self.assertFalse((self.folder / "ctl").exists())

    def test_garbage_does_not_stand_in_the_way_of_the_next_engine(self):
        cycle = [node("a", "null")]
        cycle.append(cycle)
        del cycle
        thread = threading.Thread(target=[node("a", "null")].clear)
        thread.start()
        thread.join()
        with node("a", "null") as engine:
            self.assertEqual(engine.peer("b").send(b""), 1)

    def test_a_loop_forgets_an_engine_that_has_stopped(self):
        async def serve():
            for _ in range(3):
                heard = asyncio.Event()
                with node("a", "null") as engine:
                    asyncio.get_running_loop().add_reader(engine, lambda: data_in(engine.poll()) and heard.set())
                    engine.peer("a").send(b"")
                    await asyncio.wait_for(heard.wait(), PATIENCE)
                    descriptor = engine.fileno()
                self.assertRaises(OSError, os.fstat, descriptor)
                self.assertTrue(asyncio.get_running_loop().remove_reader(engine))

        asyncio.run(serve())


class Handled(Case):
    def reports_after(self, mode, ending):
        with node("a", self.device, retain_time="100ms", suspect_after="30s") as engine:
            peer = engine.peer("b")
            peer.send_many([b"1", b"2", b"3", b"4", b"5"])  # one packet, so they arrive together
            process = self.start(read_some, mode, ending)
            if mode == "dedicated":
                poll_until(engine, lambda _: peer.status().acknowledged == 5)
                self.assertLessEqual(peer.status().handled, 2)
            process.stdin.close()
            items = poll_until(engine, lambda _: peer.status().handled == 5)
            self.assertEqual(process.wait(PATIENCE), -signal.SIGKILL if ending == "kill" else 0)
            return {number: item.uncertain for item in items if item.kind is bowline.EventKind.UNDELIVERED
                    for number in range(item.first, item.last + 1)}

    def test_an_end_without_stop_has_what_is_unread_reported(self):
        for mode in ("inline", "dedicated"):
            for ending in ("with", "exit", "return"):
                with self.subTest(mode, ending=ending):
                    self.assertEqual(self.reports_after(mode, ending), {3: False, 4: False, 5: False})

    def test_an_end_in_the_middle_of_a_list_leaves_that_list_uncertain(self):
        for mode in ("inline", "dedicated"):
            for ending in ("interrupt", "raise in with", "exit in loop"):
                with self.subTest(mode, ending=ending):
                    reports = self.reports_after(mode, ending)
                    self.assertEqual([reports.get(number) for number in (3, 4, 5)], [True] * 3)

    def test_a_with_that_ends_normally_has_finished_its_list(self):
        for mode in ("inline", "dedicated"):
            self.assertEqual(self.reports_after(mode, "finish with"), {})

    def test_a_stop_hands_out_what_is_unread(self):
        for mode in ("inline", "dedicated"):
            self.assertEqual(self.reports_after(mode, "stop"), {})

    def test_a_kill_leaves_the_last_poll_uncertain(self):
        reports = self.reports_after("dedicated", "kill")
        reports.pop(1, None)  # the news that it was handled may have been on its way
        self.assertEqual(reports, {2: True, 3: True, 4: True, 5: True})

    def test_a_loop_that_sleeps_after_its_last_poll_confirms_it(self):
        for mode in ("inline", "dedicated"):
            with self.subTest(mode), node("a", self.device) as engine:
                process = self.start(serve_with_asyncio, mode)
                poll_until(engine, lambda _: engine.peer("b").status().up)
                for number in (1, 2):
                    engine.peer("b").send(b"")
                    poll_until(engine, lambda _: engine.peer("b").status().handled == number)
                process.kill()
                process.wait()

    def test_the_descriptor_is_readable_until_the_program_has_come_back(self):
        with node("a", "null", mode="dedicated") as engine:
            engine.fileno()
            engine.peer("a").send(b"")
            poll_until(engine, data_in)
            self.assertTrue(select.select([engine], [], [], 0)[0])
            poll_until(engine, lambda _: not select.select([engine], [], [], 0)[0])

    def test_the_status_stays_a_tuple_of_ten(self):
        with node("a", "null") as engine:
            me = engine.peer("a")
            me.send(b"")
            self.assertEqual(me.status().handled, 0)
            poll_until(engine, lambda _: me.status().handled == 1)
            status = me.status()
        self.assertEqual(len(status), 10)
        self.assertRegex(repr(status), r"^PeerStatus\(up=.*, handled=1\)$")
        self.assertEqual([status._replace(sent=7).handled, pickle.loads(pickle.dumps(status)).handled], [1, 1])

    def test_a_message_that_has_not_left_is_withdrawn(self):
        for mode in ("inline", "dedicated"):
            with self.subTest(mode), node("a", "null", mode=mode) as engine:
                peer = engine.peer("b")
                peer.send_many([b"one", b"two", b"three"])
                self.assertEqual([peer.withdraw(number) for number in (0, 4, -1, 2**64 + 1)], [False] * 4)
                self.assertIs(peer.withdraw(2), True)
                self.assertRaises(TypeError, peer.withdraw, "1")
                report = (peer, bowline.EventKind.UNDELIVERED, 2, 2, False, bowline.Down.NONE)
                poll_until(engine, lambda items: report in items)
                engine.stop(0)
                self.assertRaises(bowline.Closed, peer.withdraw, 1)


class Iterators(Case):
    def test_what_is_not_sent_stays_in_the_iterator(self):
        with node("a", "null", send_queue=4) as engine:
            source = (bytes(1000) for _ in range(5000))
            numbers = engine.peer("b").send_many(source)
            self.assertRaises(bowline.BackPressured, engine.peer("b").send_many, source)
            self.assertEqual(numbers, range(1, 5000 - len(list(source))))

    def test_passing_it_again_sends_every_message_once(self):
        messages = [b"%1000d" % number for number in range(500)]
        with node("a", "null", send_queue=4, window=4) as engine:
            source, heard, numbers = iter(messages), [], []
            while len(heard) < len(messages):
                with contextlib.suppress(bowline.BackPressured):
                    numbers += engine.peer("a").send_many(source)
                heard += data_in(engine.poll(PATIENCE) or self.fail(f"only {len(heard)} came"))
            self.assertEqual((heard, numbers), (messages, list(range(1, 501))))

    def test_a_message_that_can_never_be_sent_raises_once(self):
        with node("a", "null", message_max=4) as engine:
            peer, source = engine.peer("b"), iter([b"a", b"too large", b"b", "text", b"c"])
            self.assertEqual(peer.send_many(source), range(1, 2))
            self.assertRaises(bowline.TooLarge, peer.send_many, source)
            self.assertRaises(TypeError, peer.send_many, source)
            self.assertEqual(peer.send_many(source), range(3, 4))

    def test_iterators_that_are_given_up_are_not_kept(self):
        closed = []

        def endless():
            try:
                while True:
                    yield bytes(1000)
            finally:
                closed.append(True)

        with node("a", "null", send_queue=4) as engine:
            for _ in range(10):
                with contextlib.suppress(bowline.BackPressured):
                    engine.peer("b").send_many(endless())
            self.assertGreaterEqual(len(closed), 9)


class Keys(Case):
    def setUp(self):
        super().setUp()
        self.change_directory(self.folder)
        subprocess.run([os.environ["BOWLINE"], "key", "new", "a.key"], check=True, stdout=subprocess.DEVNULL)

    def start_with(self, *file, **keys):
        return bowline.Engine(*file, **{"name": "a", "device": "null", "address": "10.0.0.1/24", "key": "a.key",
                                        "core_dumps": True, "hugepages": False, "control_socket": "none", **keys})

    def test_none_is_not_set(self):
        pathlib.Path("a.toml").write_text("message_max = 1\n")
        with self.start_with("a.toml", key_log=None, host=None, message_max=None, peer=None,
                             public_keys={"b": None}) as engine:
            self.assertRaises(bowline.TooLarge, engine.peer("a").send, b"ab")
        self.assertEqual(sorted(os.listdir()), ["a.key", "a.toml"])
        self.assertRaisesRegex(bowline.ConfigurationError, "'key_lug'", self.start_with, key_lug=None)

    def test_a_wrong_type_is_named(self):
        for key, values in {"key_log": (False, True, 0, b"log", ["log"]), "name": (True, b"a", object(), {}),
                            "host": (False,), "window": (True, {64}), "etcd": ([None], [b"http://127.0.0.1"])}.items():
            for value in values:
                with self.subTest(key, value=value):
                    self.assertRaisesRegex(TypeError, f"'{key}'", self.start_with, **{key: value})
        self.assertRaisesRegex(TypeError, "'b'", self.start_with, peers={"b": None})
        self.assertRaisesRegex(TypeError, "name", self.start_with, peers={None: "10.0.0.2"})
        self.assertEqual(os.listdir(), ["a.key"])
        with self.start_with() as engine:
            self.assertRaises(TypeError, engine.poll, limit=1.5)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--be"]:
        globals()[sys.argv[2]](*sys.argv[3:])
    else:
        unittest.main()
