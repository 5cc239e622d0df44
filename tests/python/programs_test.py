"""The programs of the manual, the examples and the benchmark, as processes."""

import os
import pathlib
import re
import signal
import subprocess
import sys
import unittest

import bowline
from nodes import PATIENCE, Case, poll_until

ROOT = pathlib.Path(__file__).parents[2]
# Runs a script whose engines do not take a peer for dead when it gets no core for a second.
PATIENTLY = "-c", """import bowline, functools, runpy, sys
bowline.Engine = functools.partial(bowline.Engine, suspect_after="60s")
del sys.argv[0]
runpy.run_path(sys.argv[0], run_name="__main__")"""


class Programs(Case):
    def start(self, *arguments, python=sys.executable):
        process = self.enterContext(subprocess.Popen([python, *map(str, arguments)], stdout=subprocess.PIPE, text=True,
                                                     env=dict(os.environ, XDG_RUNTIME_DIR=self.folder)))
        self.addCleanup(process.kill)
        return process

    def output_of(self, process):
        output = process.communicate(timeout=PATIENCE)[0]
        self.assertEqual(process.returncode, 0)
        return output

    def block(self, number):
        blocks = re.findall(r"```python\n(.*?)```", (ROOT / "docs/learn/PYTHON.md").read_text(), re.DOTALL)
        self.assertEqual(len(blocks), 10, "each needs a test")
        return blocks[number]


class Manual(Programs):
    def start_block(self, number):
        return self.start_program(self.block(number))

    def start_from_reference(self, heading):
        section = (ROOT / "docs/reference/PYTHON.md").read_text().split(f"### {heading}\n")[1]
        return self.start_program(re.search(r"```python\n(.*?)```", section, re.DOTALL)[1])

    def start_program(self, text):
        return self.start("-c", text.replace(
            'device="host"', f'device="host:{self.folder}/g", suspect_after="60s", control_socket="none"').replace(
            '"journal"', f'"{self.folder}/journal"'))

    def test_both_clients_talk_to_the_server(self):
        self.start_block(0)
        self.assertEqual(self.output_of(self.start_block(1)), "b'HELLO'\n")
        self.assertEqual(self.output_of(self.start_block(2)), "[b'ONE', b'TWO']\nb'three'\n")

    def test_the_subscriber_gets_the_price(self):
        self.assertEqual([*map(self.output_of, [self.start_block(3), self.start_block(4)])],
                         ["", "md.xnas 1 7 b'ACME 101.25'\n"])

    def test_each_task_shows_its_own_subscription(self):
        desk = self.start_from_reference("A loop over one subscription")
        with self.node("feed", device=f"host:{self.folder}/g") as feed:
            for name in "md.x", "fills":
                topic = feed.publish(name, hold_for_all=True)
                topic.wait_for_subscribers(1, PATIENCE)
                topic.send(name.encode())
                topic.close()
            poll_until(feed, lambda _: desk.poll() is not None)
        self.assertEqual(sorted(self.output_of(desk).splitlines()), ["fills has b'fills'", "md.* has b'md.x'"])

    def test_the_relay_passes_a_gap_on(self):
        self.start_from_reference("Relaying a feed")
        with self.node("feed", device=f"host:{self.folder}/g") as feed:
            topic = feed.publish("xnas", timestamps=True)
            topic.send(b"one")
            topic.send_with_ingest_events(b"five", bowline.JournalIngestGap(2, 4, None))
            feed.subscribe("copy", start="first")
            items = poll_until(feed, lambda items: any(getattr(it, "data", None) == b"five" for it in items))
        self.assertEqual([it.data if hasattr(it, "data") else (it.first, it.last) for it in items
                          if hasattr(it, "data") or it.kind is bowline.EventKind.INGEST_GAP], [b"one", (2, 4), b"five"])

    def test_the_strategy_gets_its_symbols_until_the_topic_ends(self):
        self.assertEqual([*map(self.output_of, [self.start_block(5), self.start_block(6)])],
                         ["", "1 ACME 101.25\n3 ACME 101.30\n"])

    def test_the_order_is_in_the_journal(self):
        self.assertEqual(self.output_of(self.start_block(7)), "")
        self.assertRegex(self.output_of(self.start_block(8)), r"^20\d\d-.*\+00:00 1 b'buy 100 ACME'\n$")


class Testing(Programs):
    def test_pytest_runs_the_simulated_world(self):
        (file := pathlib.Path(self.folder, "test_counting.py")).write_text(self.block(9))
        pytest = self.start("-m", "pytest", file, python="/usr/bin/python3")  # the one that Debian's pytest belongs to
        self.assertIn("3 passed", self.output_of(pytest))


class Examples(Programs):
    def test_hello(self):
        a, b = (self.start(*PATIENTLY, ROOT / "examples/python/hello.py", name, f"host:{self.folder}/g")
                for name in "ab")
        self.assertEqual([*map(self.output_of, (a, b))], ["message 1: hello from b\n", "message 1: hello from a\n"])

    def test_prices(self):
        command = *PATIENTLY, ROOT / "examples/python/prices.py", "--device", f"host:{self.folder}/g"
        # A test that is started in the background ignores SIGINT, and so would the server.
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        server = self.start(*command)
        self.assertEqual(self.output_of(self.start(*command, "ACME", "X")), "ACME 101.25\nX unknown\n")
        server.send_signal(signal.SIGINT)
        self.assertEqual(self.output_of(server), "")


class Benchmark(Programs):
    def test_it_compares_every_way(self):
        output = self.output_of(self.start(ROOT / "bench/python/against_pyzmq.py", "--rounds", 1, "--batches", 4,
                                           python="/usr/bin/python3"))  # the one that Debian's pyzmq belongs to
        self.assertEqual(re.findall(r"(?m)^(\w+), .*?\s[\d,]+ +\d+\.\d\d ", output), ["pyzmq"] * 2 + ["bowline"] * 3)


if __name__ == "__main__":
    unittest.main()
