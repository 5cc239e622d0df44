"""Every name of the package `bowline`, used the way a program would. BOWLINE names the command."""

import array
import asyncio
import concurrent.futures
import ipaddress
import os
import pathlib
import select
import subprocess
import sys
import tempfile
import unittest

import bowline

# The programs of the manual.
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


def node(device, **keys):
    return bowline.Engine(name="a", device=device, address="10.0.0.1/24", peers={"b": "10.0.0.2"}, log_level="error",
                          hugepages=False, suspect_after="20s", **keys)


def messages_in(items):
    return [item for item in items if isinstance(item, bowline.Message)]


class PackageTest(unittest.TestCase):
    def start(self, program, **more):
        process = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", program.replace("host:echo", self.device)], **more))
        self.addCleanup(process.kill)
        return process

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.device = f"host:{self.folder}/s"

    def test_the_programs_of_the_manual(self):
        echo = self.start(ECHO.replace('name="b"', f'name="b", control_socket="{self.folder}/b.sock"'))
        self.assertEqual(self.start(CLIENT, stdout=subprocess.PIPE).communicate(timeout=30)[0], b"b'one'\nb'two'\n")
        subprocess.run([os.environ["BOWLINE"], "ctl", "--socket", f"{self.folder}/b.sock", "stop"], check=True,
                       timeout=30)
        self.assertEqual(echo.wait(30), 0)

    def test_public_keys_reach_the_engine(self):
        public = {name: subprocess.check_output([os.environ["BOWLINE"], "key", "new", f"{self.folder}/{name}"],
                                                text=True).strip()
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
                self.assertTrue(engine.poll(20))
            self.assertEqual(peer.send_many(sent), range(1, 201))
            heard = []
            while len(heard) < len(sent):
                items = engine.poll(20)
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
                items += engine.poll(10) or self.fail("it never said goodbye")
            self.assertEqual([message.data for message in messages_in(items)], [b"last"])

    def test_asyncio_waits_for_it(self):
        self.start(ECHO)

        async def ask(engine):
            heard = asyncio.Queue()
            asyncio.get_running_loop().add_reader(engine,
                                                  lambda: list(map(heard.put_nowait, messages_in(engine.poll()))))
            engine.peer("b").send(memoryview(array.array("H", [1, 2])))
            return await asyncio.wait_for(heard.get(), 20)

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
            self.assertIn((peer, bowline.EventKind.UNDELIVERED, 1, numbers[-1], False, bowline.Down.NONE),
                          engine.stop(0))
        self.assertRaises(bowline.Closed, peer.send, b"")
        self.assertRaises(bowline.Closed, engine.poll)

    def test_an_external_view(self):
        with node("null", views="external") as engine:
            self.assertRaises(bowline.Excluded, engine.peer("b").send, b"")
            engine.install_view(["b"])
            self.assertEqual(engine.poll(20)[-1].kind, bowline.EventKind.VIEW_CHANGED)
            self.assertEqual(engine.peer("b").send(b""), 1)

    def test_a_wrong_configuration_is_named(self):
        path = pathlib.Path(self.folder) / "a.toml"
        path.write_text("nmae = 'a'\n")
        self.assertRaisesRegex(bowline.ConfigurationError, "a.toml:1:1: key 'nmae'", bowline.Engine, path)
        self.assertRaisesRegex(bowline.ConfigurationError, "key 'window'", node, "null", window=3)

    def test_results_are_tuples_of_a_fixed_length(self):
        with node("null") as engine:
            me = engine.peer("a")
            self.assertEqual((me.name, repr(me), isinstance(me, bowline.Peer)), ("a", "Peer('a')", True))
            self.assertEqual(me.send_many(iter([bytearray(b"x"), memoryview(b"y")])), range(1, 3))
            self.assertEqual(me.send_many([]), range(1, 1))
            self.assertTrue(engine.wait(20))
            self.assertTrue(select.select([engine], [], [], 20)[0])
            heard = []
            while len(heard) < 2:
                items = engine.poll(timeout=20, limit=1)
                self.assertEqual((type(items), len(items)), (list, 1))
                heard += messages_in(items)
            peer, number, data = heard[1]
            self.assertEqual((peer is me, number, data), (True, 2, b"y"))
            status = me.status()
            up, sent, acknowledged, delivered, queued, in_flight, packets, retransmits, acks, srtt_ns = status
            self.assertEqual((sent, delivered), (2, 2))
            self.assertEqual(status, bowline.PeerStatus(
                up=up, sent=sent, acknowledged=acknowledged, delivered=delivered, queued_packets=queued,
                in_flight_packets=in_flight, packets_sent=packets, retransmits=retransmits, acks_received=acks,
                srtt_ns=srtt_ns))
            self.assertIsInstance(status, bowline.PeerStatus)
            self.assertEqual(bowline.PeerStatus(*status._asdict().values()), status._replace(sent=2))
            self.assertEqual(bowline.PeerStatus._make(status), tuple(status))
            self.assertFalse(engine.stop_requested())
            self.assertRaises(ValueError, engine.poll, limit=0)
            engine.peer("b").send(b"")
            event = next(item for item in engine.stop(linger=0) if item.kind is bowline.EventKind.UNDELIVERED)
            self.assertEqual(event, bowline.Event(peer=event.peer, kind=event.kind, first=1, last=1,
                                                  uncertain=False, down=bowline.Down.NONE))
            self.assertEqual(engine.stop(), [])
        self.assertEqual([bowline.EventKind(i).name for i in (0, 1, 2, 3, 4, 99)],
                         ["PEER_UP", "PEER_DOWN", "UNDELIVERED", "GAP", "VIEW_CHANGED", "UNKNOWN"])
        self.assertEqual([bowline.Down(i).name for i in range(6)],
                         ["NONE", "STOPPED", "SILENT", "RESTARTED", "GAVE_UP", "EXCLUDED"])
        for error in (bowline.BackPressured, bowline.Closed, bowline.ConfigurationError, bowline.Excluded,
                      bowline.TooLarge):
            self.assertTrue(issubclass(error, bowline.Error))

    def test_keys_take_texts_numbers_truths_paths_and_lists(self):
        path = pathlib.Path(self.folder) / "a.toml"
        path.write_text("name = 'a'\ndevice = 'null'\nmessage_max = 1\n")
        with bowline.Engine(path, address=["10.0.0.1/24", "fd00::1/64"], message_max=2, swift_beta=0.5, telemetry=False,
                            hugepages=False, control_socket=path.with_suffix(".sock"), log_level="error",
                            peers={"b": ipaddress.ip_address("10.0.0.2")}, public_keys=None) as engine:
            self.assertEqual(engine.peer("b").send(b"ab"), 1)
            self.assertTrue(path.with_suffix(".sock").exists())

    def test_a_peer_is_enough_to_go_on_sending(self):
        self.start("""import bowline
def connect():
    return bowline.Engine(name="b", device="host:echo", address="10.0.0.2/24", peers={"a": "10.0.0.1"}).peer("b")
peer = connect()
assert [peer.send(b""), peer.send(b"")] == [1, 2]""").wait(30) == 0 or self.fail("the engine ended too soon")

    def test_a_missing_library_is_explained(self):
        process = self.start(CLIENT, env=dict(os.environ, BOWLINE_LIBRARY="/nowhere.so"), stderr=subprocess.PIPE)
        self.assertIn(b"set BOWLINE_LIBRARY", process.communicate(timeout=30)[1])


if __name__ == "__main__":
    unittest.main()
