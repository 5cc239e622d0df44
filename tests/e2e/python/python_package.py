"""The installed package `bowline`, as python.sh runs it."""

import array
import asyncio
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import bowline
from portable import PATIENCE, TestCase

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))
from free_port import free_port  # noqa: E402

ECHO = '''import bowline

with bowline.Engine(name="b", device="host:echo", address="10.0.0.2/24", peers={"a": "10.0.0.1"}) as engine:
    while not engine.stop_requested():  # by `bowline ctl stop`
        for item in engine.poll(timeout=None):
            if isinstance(item, bowline.Message):
                item.peer.send(item.data)
'''
CLIENT = '''import bowline

with bowline.Engine(name="a", device="host:echo", address="10.0.0.1/24", peers={"b": "10.0.0.2"}) as engine:
    b = engine.peer("b")
    b.send_many([b"one", b"two"])
    while b.status().delivered < 2:
        for item in engine.poll(timeout=1):
            if isinstance(item, bowline.Message):
                print(item.data)
'''
TWO_ON_UDP = '''import bowline

keys = {"device": "udp", "address": "127.0.0.1"}
with (bowline.Engine(name="a", port=7727, peers={"b": "localhost:7728"}, **keys) as a,
      bowline.Engine(name="b", port=7728, peers={"a": "localhost:7727"}, **keys) as b):
    a.peer("b").send(b"hello")
    while a.peer("b").status().handled < 1:
        for item in a.poll() + b.poll(timeout=0.001):
            if isinstance(item, bowline.Message):
                print(item.data)
'''


def node(device, **keys):
    return bowline.Engine(name="a", device=device, address="10.0.0.1/24", peers={"b": "10.0.0.2"}, log_level="error",
                          hugepages=False, suspect_after="20s", **keys)


def messages_in(items):
    return [item for item in items if isinstance(item, bowline.Message)]


class PackageTest(TestCase):
    def start(self, program, **more):
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", program.replace("host:echo", self.device).replace("Engine(", 'Engine(suspect_after="20s", ')], **more))
        self.addCleanup(process.kill)
        return process

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.device = f"host:{self.folder}/s"

    def test_an_echo_is_stopped_by_ctl(self):
        echo = self.start(ECHO)
        self.assertEqual(self.start(CLIENT, stdout=subprocess.PIPE).communicate(timeout=PATIENCE)[0], b"b'one'\nb'two'\n")
        subprocess.run([os.environ["BOWLINE"], "ctl", "--name", "b", "stop"], check=True, timeout=PATIENCE)
        self.assertEqual(echo.wait(PATIENCE), 0)

    def test_two_engines_on_udp_in_one_process(self):
        free = {"7727": str(free_port()), "7728": str(free_port())}
        program = re.sub("772[78]", lambda match: free[match[0]], TWO_ON_UDP)
        self.assertEqual(self.start(program, stdout=subprocess.PIPE).communicate(timeout=PATIENCE)[0], b"b'hello'\n")

    def test_public_keys_reach_the_engine(self):
        public = {name: subprocess.check_output([os.environ["BOWLINE"], "key", "new", f"{self.folder}/{name}"], text=True).strip()
                  for name in "ab"}
        with self.assertRaisesRegex(Exception, "peer 'b' has no public key"):
            node("null", key=f"{self.folder}/a")
        node("null", key=f"{self.folder}/a", public_keys={"b": public["b"]}, core_dumps=True).stop()

    def test_batches_come_back_whole_and_in_order(self):
        self.start(ECHO)
        sent = [os.urandom(size) for size in (0, 1, 64, 5000) * 50]
        with node(self.device) as engine:
            peer = engine.peer("b")
            while not peer.status().up:
                self.assertTrue(engine.poll(PATIENCE))
            self.assertEqual(peer.send_many(sent), range(1, 201))
            heard = []
            while len(heard) < len(sent):
                items = engine.poll(PATIENCE)
                self.assertTrue(items)
                heard += messages_in(items)
            self.assertEqual(heard, [(peer, number, data) for number, data in enumerate(sent, 1)])
            self.assertEqual(peer.status().delivered, 200)
            self.assertGreater(engine.counters()["data_packets_sent"], 0)

    def test_a_script_that_just_ends_still_delivers(self):
        with node(self.device) as engine:
            self.start(f"""import bowline
engine = bowline.Engine(name="b", device={self.device!r}, address="10.0.0.2/24", peers={{"a": "10.0.0.1"}})
while not engine.peer("a").status().up:
    engine.poll(None)
engine.peer("a").send(b"last")""")
            items = []
            while not any(getattr(item, "down", None) == bowline.Down.STOPPED for item in items):
                items += engine.poll(PATIENCE) or self.fail("it never said goodbye")
            self.assertEqual([message.data for message in messages_in(items)], [b"last"])

    def test_asyncio_waits_for_it(self):
        self.start(ECHO)

        async def ask(engine):
            heard = asyncio.Queue()
            asyncio.get_running_loop().add_reader(engine, lambda: list(map(heard.put_nowait, messages_in(engine.poll()))))
            engine.peer("b").send(memoryview(array.array("H", [1, 2])))
            return await asyncio.wait_for(heard.get(), PATIENCE)

        with node(self.device) as engine:
            self.assertEqual(asyncio.run(ask(engine)).data, b"\1\0\2\0")

    def test_refusals_are_exceptions_and_a_stop_reports_the_rest(self):
        with node("null", message_max=100, send_queue=4) as engine:
            peer = engine.peer("b")
            self.assertEqual(peer.send_many([b"a", bytes(101), b"b"]), range(1, 2))
            self.assertRaises(bowline.TooLarge, peer.send_many, [bytes(101)])
            self.assertRaises(TypeError, peer.send, "text")
            self.assertRaises(TypeError, peer.send, 5)
            self.assertRaisesRegex(bowline.ConfigurationError, "'c'", engine.peer, "c")
            numbers = peer.send_many([bytes(100)] * 1000)
            self.assertRaises(bowline.BackPressured, peer.send, bytes(100))
            with concurrent.futures.ThreadPoolExecutor() as threads:
                self.assertRaisesRegex(bowline.Error, "another thread", threads.submit(peer.send, b"").result)
            self.assertIn((peer, bowline.EventKind.UNDELIVERED, 1, numbers[-1], False, bowline.Down.NONE), engine.stop(0))
        self.assertRaises(bowline.Closed, peer.send, b"")
        self.assertRaises(bowline.Closed, engine.poll)

    def test_an_external_view(self):
        with node("null", views="external") as engine:
            self.assertRaises(bowline.Excluded, engine.peer("b").send, b"")
            engine.install_view(["b"])
            self.assertEqual(engine.poll(PATIENCE)[-1].kind, bowline.EventKind.VIEW_CHANGED)
            self.assertEqual(engine.peer("b").send(b""), 1)

    def test_a_wrong_configuration_is_named(self):
        path = pathlib.Path(self.folder) / "a.toml"
        path.write_text("nmae = 'a'\n")
        self.assertRaisesRegex(bowline.ConfigurationError, "a.toml:1:1: key 'nmae'", bowline.Engine, path)
        self.assertRaisesRegex(bowline.ConfigurationError, "key 'window'", node, "null", window=3)

    def test_a_missing_library_is_explained(self):
        process = self.start(CLIENT, env=dict(os.environ, BOWLINE_LIBRARY="/nowhere.so"), stderr=subprocess.PIPE)
        self.assertIn(b"set BOWLINE_LIBRARY", process.communicate(timeout=PATIENCE)[1])


if __name__ == "__main__":
    unittest.main()
