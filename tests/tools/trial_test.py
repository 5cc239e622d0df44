"""`bowline bench --trial` on `udp` over loopback, and on memif: its verdicts, its report and its errors.

Usage: trial_test.py BOWLINE [CLASS]
"""

import json
import os
import pathlib
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port  # noqa: E402

BOWLINE = ""
PATIENCE_S = 300  # only a failure takes that long
MTU = 576  # the smallest, because the trial makes one round trip for each size up to it
OTHER = {"a": "b", "b": "a"}


def bound_socket():
    bound = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    bound.bind(("127.0.0.1", 0))
    return bound


class FaultyNetwork(threading.Thread):
    """Relays datagrams between two ports. `fault` returns what becomes of one from a to b: bytes, or None."""

    def __init__(self, ports, fault):
        super().__init__(daemon=True)
        self.ports, self.fault = ports, fault
        self.socket = bound_socket()
        self.port = self.socket.getsockname()[1]
        self.closing = threading.Event()

    def run(self):
        while not self.closing.is_set():
            if select.select([self.socket], [], [], 0.05)[0]:
                data, (host, port) = self.socket.recvfrom(65536)
                data, receiver = (self.fault(data), "b") if port == self.ports["a"] else (data, "a")
                if data is not None:
                    self.socket.sendto(data, (host, self.ports[receiver]))

    def close(self):
        self.closing.set()
        self.join()
        self.socket.close()


class TwoEnds(unittest.TestCase):
    def setUp(self):
        work = tempfile.TemporaryDirectory()
        self.addCleanup(work.cleanup)
        self.work = pathlib.Path(work.name)
        self.ports = {"a": free_port(), "b": free_port()}
        self.reached_at = self.ports

    def connect_through(self, fault):
        network = FaultyNetwork(self.ports, fault)
        network.start()
        self.addCleanup(network.close)
        self.reached_at = {"a": network.port, "b": network.port}

    def link_options(self, name):
        return ["--device", "udp", "--address", f"127.0.0.1:{self.ports[name]}",
                "--peer", f"{OTHER[name]}=127.0.0.1:{self.reached_at[OTHER[name]]}"]

    def start(self, name, *words):
        process = subprocess.Popen(
            [BOWLINE, *words, *self.link_options(name), "-o", f"mtu={MTU}", "-o", "suspect_after=5min"],
            cwd=self.work, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def ends_with(self, status, process):
        said = process.communicate(timeout=PATIENCE_S)[0]
        self.assertEqual(process.returncode, status, said)
        return said

    def responder(self, *words):
        return self.start("b", "bench", "--trial", "--responder", *words)

    def trial(self, status, *words):
        return self.ends_with(status, self.start("a", "bench", "--trial", "--time", "20ms", *words))

    def report(self, name="nic-trial.json"):
        return json.loads((self.work / "bench-report" / name).read_text())

    def tick_to_trade_steps(self):
        return [step for step in self.report()["steps"] if step["name"].startswith("tick to trade")]


class MemifTest(TwoEnds):
    def link_options(self, name):
        address = {"a": "10.77.0.1", "b": "10.77.0.2"}
        return ["--device", f"memif:{self.work}/link,role={'server' if name == 'b' else 'client'}",
                "--address", f"{address[name]}/24", "--peer", f"{OTHER[name]}={address[OTHER[name]]}",
                "-o", "hugepages=off", "-o", "vlan=5"]

    def test_tick_to_trade_is_measured_plain_and_with_all_features_of_a_desk(self):
        responder = self.responder()
        self.assertRegex(self.trial(0), "tick to trade, desk +p50")
        self.ends_with(0, responder)
        plain, desk = (step["result"] for step in self.tick_to_trade_steps())
        self.assertEqual((plain["orders"], plain["node"]["feeds"]), (plain["datagrams"], 1))
        self.assertEqual(desk["orders"], desk["ticks"])
        self.assertEqual(desk["node"], {
            "feeds": 101, "received": desk["datagrams"], "delivered": desk["datagrams"] / 2,
            "timestamps": desk["datagrams"] / 2, "journaled": desk["ticks"], "vlan": 5, "permissions": True})


class TrialTest(TwoEnds):
    def test_a_passed_trial_reports_both_machines_and_no_secret(self):
        public = {name: subprocess.check_output([BOWLINE, "key", "new", self.work / f"{name}.secret"], text=True)
                  for name in OTHER}
        keys = {name: ["-o", f"key={name}.secret", "-o", f"public_key={other}={public[other].strip()}"]
                for name, other in OTHER.items()}
        responder = self.responder(*keys["b"])
        self.assertIn("bench-report/nic-trial.json", self.trial(0, *keys["a"]))
        self.ends_with(0, responder)
        self.assertEqual(os.listdir(self.work / "bench-report"), ["nic-trial.json"])

        report = self.report()
        self.assertEqual((report["verdict"], report["error"], report["delivery"]["verdict"]),
                         ("passed", None, "passed"))
        self.assertEqual(report["delivery"]["sent"], report["delivery"]["returned"])
        self.assertGreater(report["delivery"]["sent"], MTU)
        results = [step["result"] for step in report["steps"] if "result" in step]
        self.assertEqual([result["size"] for result in results], [64, 1024, 64, 64, 16384])
        self.assertEqual(results[2]["count"], 200)
        self.assertTrue(0 < results[2]["rtt_ns"]["p50"] <= results[2]["rtt_ns"]["p99.9"])
        self.assertGreater(results[3]["msgs_per_s"] + results[4]["msgs_per_s"], 0)
        self.assertIn("needs a DPDK device", self.tick_to_trade_steps()[0]["not_measured"])
        version = json.loads(subprocess.check_output([BOWLINE, "version", "--json"]))
        for name, side in (("a", report["initiator"]), ("b", report["responder"])):
            self.assertEqual(side["version"], version)
            self.assertIn(os.uname().release, side["machine"]["kernel"])
            self.assertEqual(side["nic"]["interface"], "lo")
            self.assertIn(f"MTU {MTU}", side["driver"])
            self.assertEqual((side["settings"]["name"], side["settings"]["key"]), (name, "(not shown)"))
            self.assertIn("device_rx_missed", side["counters"])
            self.assertNotIn(max((self.work / f"{name}.secret").read_text().split(), key=len), json.dumps(report))

    def test_a_changed_byte_fails_the_delivery_check_and_a_lost_packet_is_only_counted(self):
        lost = []

        def lose_one_then_corrupt(data):
            if 200 <= len(data) < 220 and not lost:
                lost.append(data)
                return None
            return data[:-20] + bytes([data[-20] ^ 1]) + data[-19:] if 240 <= len(data) < 260 else data

        self.connect_through(lose_one_then_corrupt)
        responder = self.responder()
        self.assertIn("came back changed", self.trial(1))
        self.ends_with(0, responder)
        report = self.report()
        self.assertEqual((report["verdict"], report["delivery"]["verdict"]), ("failed", "failed"))
        self.assertIn(f"message {report['delivery']['returned'] + 1} came back changed", report["error"])
        self.assertGreater(report["initiator"]["counters"]["retransmits"], 0)
        self.assertEqual(report["responder"]["settings"]["name"], "b")
        self.assertFalse(any("result" in step for step in report["steps"]))

    def test_without_a_responder_it_says_what_to_start(self):
        self.connect_through(lambda data: None)
        self.assertIn("bowline bench --trial --responder", self.trial(1, "--wait", "50ms"))
        report = self.report()
        self.assertEqual((report["verdict"], report["delivery"]["verdict"]), ("failed", "not_checked"))
        self.assertIsNone(report["responder"])
        self.assertEqual(report["initiator"]["counters"]["device_rx_packets"], 0)
        self.assertIn("unreachable", [check["verdict"] for check in report["initiator"]["doctor"]])

    def test_another_program_is_not_taken_for_a_responder(self):
        self.start("b", "echo", "--name", "b")
        self.assertIn("is not that of a trial", self.trial(1))

    def test_a_responder_that_cannot_start_writes_its_own_report(self):
        with bound_socket() as taken:
            self.ports["b"] = taken.getsockname()[1]
            self.ends_with(1, self.responder())
        report = self.report("nic-trial-responder.json")
        self.assertIn("in use", report["error"])
        self.assertIn("stops", [check["verdict"] for check in report["responder"]["doctor"]])

    def test_an_interrupted_trial_is_unfinished(self):
        has_sent = threading.Event()
        self.connect_through(lambda data: has_sent.set())
        trial = self.start("a", "bench", "--trial", "--wait", "1h")
        self.assertTrue(has_sent.wait(PATIENCE_S))
        trial.send_signal(signal.SIGINT)
        self.ends_with(1, trial)
        self.assertEqual(self.report()["verdict"], "unfinished")
        self.assertIn("counters", self.report()["initiator"])

    def test_wrong_options_are_named(self):
        (self.work / "file").touch()
        for wrong, named in [(["--output", "file/report"], "--output"), (["--quick"], "--quick"),
                             (["-o", "message_max=1KiB"], "message_max=64KiB"), (["-o", "views=external"], "views"),
                             (["--peer", "c=127.0.0.2"], "one --peer"), (["--config", "/dev/stdin"], "regular file"),
                             (["--wait", "0s"], "--wait")]:
            with self.subTest(wrong):
                self.assertIn(named, self.trial(2, *wrong))
        self.assertIn("--output", self.ends_with(2, self.responder("--output", "file/report")))
        bare = subprocess.run([BOWLINE, "bench", "--trial"], cwd=self.work, capture_output=True, text=True, check=False)
        self.assertEqual(bare.returncode, 2)
        self.assertIn("--device", bare.stderr)


if __name__ == "__main__":
    BOWLINE = os.path.abspath(sys.argv.pop(1))
    unittest.main()
