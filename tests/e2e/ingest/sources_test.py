"""A node that merges the ingests of two others. sources.sh runs this in a network of its own.

With BOWLINE_IEX_CAPTURE, it sends that capture instead of a generated day.
"""

import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.request
from collections.abc import Callable
from typing import Any

import exchange

BOWLINE = os.environ["BOWLINE"]
CAPTURE = os.environ.get("BOWLINE_IEX_CAPTURE")
PORTS = {"feed1": 7701, "feed2": 7702, "desk": 7703}
HANDLERS = "feed1", "feed2"


class KilledInTurn(unittest.TestCase):
    def setUp(self) -> None:
        self.work = pathlib.Path(tempfile.mkdtemp())
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.wire = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))

    def start(self, name: str, *arguments: str) -> None:
        peers = [f"--peer={it}=127.0.0.1:{PORTS[it]}" for it in (HANDLERS if name == "desk" else ["desk"])]
        with open(self.work / f"{name}.out", "wb") as out, open(self.work / f"{name}.err", "ab") as err:
            process = self.processes[name] = subprocess.Popen(
                [BOWLINE, *arguments, "--name", name, "--device", "udp", "--address", f"127.0.0.1:{PORTS[name]}",
                 *peers, "-o", f"control_socket={self.work}/{name}.sock"], stdout=out, stderr=err)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def start_handler(self, name: str) -> None:
        self.start(name, "node", "-o", f"ingest=iex format=iex-tp lines=127.0.0.1:{PORTS[name] + 1000}")
        self.until(f"{name}'s subscriber", lambda: any(
            it["subscribers"] for it in self.ctl(name, "topics").get("published", [])))

    def ctl(self, name: str, command: str) -> Any:
        words = [BOWLINE, "ctl", "--socket", str(self.work / f"{name}.sock"), "--json", command]
        return json.loads(subprocess.run(words, capture_output=True, check=False).stdout or "{}")

    def diagnose(self, check: str, *options: str) -> str:
        words = [BOWLINE, "doctor", "--json", "--name", "desk", "--device", "udp", "--address",
                 f"127.0.0.1:{PORTS['desk']}", "-o", f"control_socket={self.work}/desk.sock", *options]
        checks = json.loads(subprocess.run(words, capture_output=True, check=False).stdout)["checks"]
        return " ".join(it["reason"] for it in checks if it["check"] == check)

    def said(self) -> str:
        return (self.work / "desk.err").read_text()

    def until(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + 60 * int(os.environ.get("BOWLINE_TEST_SLOWNESS", 1))
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"{what}: {self.said()}")
            time.sleep(0.005)

    def await_sources(self, count: int) -> None:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def has_them() -> bool:
            with opener.open("http://127.0.0.1:9464/metrics") as page:
                return f'bowline_ingest_topic_sources_left{{topic="iex"}} {count}' in page.read().decode()
        self.until(f"{count} sources", has_them)

    def send(self, datagrams: list[bytes]) -> None:
        """Never far ahead of the reader, whose machine may be busy."""
        out = self.work / "desk.out"
        size = out.stat().st_size
        for begin in range(0, len(datagrams), 100):
            for datagram in datagrams[begin:begin + 100]:
                for name in HANDLERS:
                    self.wire.sendto(datagram, ("127.0.0.1", PORTS[name] + 1000))
                size += len(datagram) if exchange.numbers_of(datagram) else 0
            self.until("the reader", lambda: out.stat().st_size >= size)

    def check(self, *options: str) -> None:
        day = exchange.captured_day(CAPTURE) if CAPTURE else exchange.generated_day(2000)
        self.start("desk", "sub", "iex", "--json", "-o", "metrics=127.0.0.1:9464", "-o", "suspect_after=3s", *options,
                   "-o", "ingest=iex format=iex-tp lines=iex@feed1,iex@feed2")
        for name in HANDLERS:
            self.start_handler(name)
        size = len(day) // 5 + 1
        parts = [day[begin:begin + size] for begin in range(0, len(day), size)]
        for name in HANDLERS:
            self.send(parts.pop(0))
            self.await_sources(2)
            self.processes[name].kill()
            self.processes[name].wait()
            self.send(parts.pop(0))
            self.await_sources(1)
            self.assertEqual(self.diagnose(f"source iex@{name}"), "its topic is not being read")
            self.start_handler(name)
        self.send(parts.pop(0))

        def received() -> list[bytes]:
            return [it for it in exchange.split((self.work / "desk.out").read_bytes()) if exchange.numbers_of(it)]
        due = [it for it in day if exchange.numbers_of(it)]
        self.until("the last datagram", lambda: due[-1] in received())
        self.assertTrue(received() == due, self.said())
        ingest, = self.ctl("desk", "ingests")["ingests"]
        self.assertEqual((ingest["gaps"], ingest["restarts"], ingest["wild"]), (0, 0, 0))
        self.assertTrue(all(it["wins"] for it in ingest["lines"]), ingest)

    def test_doctor_finds_a_source_on_an_unknown_node(self) -> None:
        self.assertIn("nor a configured peer",
                      self.diagnose("source iex@feed1", "-o", "ingest=iex format=iex-tp lines=iex@feed1"))

    def test_inline(self) -> None:
        self.check()

    def test_dedicated(self) -> None:
        self.check("-o", "mode=dedicated", "-o", "idle_sleep=100us")


if __name__ == "__main__":
    unittest.main()
