"""What stalls the application's thread, from the first message on.
Usage: steady_test.py STEADY_NODE BOWLINE [CASE...]
"""

import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).parents[2]))
from free_port import free_port  # noqa: E402

NODE, BOWLINE = sys.argv[1:3]
STALLS = ("page_faults", "allocations", "locks", "system_calls")
SKIPPED = 77


def count_in_machine(*names):
    counts = dict(line.split() for line in pathlib.Path("/proc/vmstat").read_text().splitlines())
    return sum(int(counts.get(name, 0)) for name in names)


def pages_moved():
    """How often the kernel has begun or ended moving a page. It does so to compact memory."""
    return count_in_machine("compact_isolated", "pgmigrate_success", "pgmigrate_fail")


def pages_reclaimed():
    return count_in_machine("pgsteal_file")


class Desk(unittest.TestCase):
    """The nodes a and b converse, and c may join a."""

    def start(self, device, **settings):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bowline-steady.")))
        self.flag = os.open(self.folder / "flag", os.O_RDWR | os.O_CREAT)
        stack.callback(os.close, self.flag)
        os.write(self.flag, b"\0")
        self.ports = {name: free_port() for name in "abc"}
        self.metrics = {name: free_port() for name in "ab"}
        self.device, self.shared_settings = device, settings
        self.nodes = {}
        self.reclaimed_before = pages_reclaimed()
        for name in "ab":
            own = [f"journal={self.folder}/{name}", "journal_topics=*.journaled", "journal_segment_bytes=1MiB",
                   f"metrics=127.0.0.1:{self.metrics[name]}", f"control_socket={self.folder}/{name}.sock"]
            self.nodes[name] = stack.enter_context(subprocess.Popen(
                [NODE, self.folder / "flag", *self.settings_of(name), *own],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
            stack.callback(self.nodes[name].kill)
        self.are_files_locked = all(node["are_files_locked"] for node in self.read_counts().values())

    def settings_of(self, name):
        # On a busy machine, one node may wait long for the other to begin a round.
        settings = [f"name={name}", "suspect_after=50s", "message_max=1MiB", "peers_max=4",
                    *(f"{key}={value}" for key, value in self.shared_settings.items())]
        if self.device == "host":
            return [*settings, f"device=host:{self.folder}/group"]
        if self.device == "udp":
            return [*settings, "device=udp", f"address=127.0.0.1:{self.ports[name]}",
                    *(f"peer={other}=127.0.0.1:{port}" for other, port in self.ports.items() if other != name)]
        own, other = ((1, "b=10.0.0.2"), (2, "a=10.0.0.1"))[name == "b"]
        return [*settings, f"device=memif:{self.folder}/memif", f"address=10.0.0.{own}/24", f"peer={other}",
                "hugepages=off"]

    def read_counts(self):
        lines = {name: node.stdout.readline() for name, node in self.nodes.items()}
        if not lines["a"] and self.nodes["a"].wait() == SKIPPED:
            print("counting system calls needs Linux 5.11")
            os._exit(SKIPPED)
        return {name: json.loads(line) for name, line in lines.items()}

    def converse(self, count, meanwhile=None, rate=0, in_flight=300):
        """Returns what each node has counted. The conversation lasts until `meanwhile` has returned."""
        os.pwrite(self.flag, b"\1" if meanwhile else b"\0", 0)
        moved_before = pages_moved()
        for node in self.nodes.values():  # neither may begin while the other polls without counting
            print(file=node.stdin, flush=True)
            node.stdout.readline()
        for node in self.nodes.values():
            print(count, rate, in_flight, file=node.stdin, flush=True)
        if meanwhile:
            meanwhile()
            os.pwrite(self.flag, b"\0", 0)
        counts = self.read_counts()
        self.moved = pages_moved() - moved_before
        if not self.are_files_locked:
            self.moved += pages_reclaimed() - self.reclaimed_before
        return counts

    def scrape(self):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for name, port in self.metrics.items():
            with opener.open(f"http://127.0.0.1:{port}/metrics") as answer:
                self.assertIn(f"{name}.journaled", answer.read().decode())
            subprocess.run([BOWLINE, "ctl", "--socket", f"{self.folder}/{name}.sock", "topics"], check=True,
                           stdout=subprocess.DEVNULL)

    def join(self):
        subprocess.run([NODE, self.folder / "flag", *self.settings_of("c")], check=True)

    def assert_no_stall(self, when, counts):
        """A thread that uses a page while the kernel moves it takes a page fault, and no program can prevent that.
        So each move during the conversation explains one fault. Mostly there is no move. Where the nodes may not lock
        their code in memory, so does each page of a file that the kernel has reclaimed since their start."""
        for name, counted in counts.items():
            if 0 < counted["page_faults"] <= self.moved:
                print(f"node {name}, {when}: {counted['page_faults']} page faults while the kernel moved or took pages")
                counted["page_faults"] = 0
            with self.subTest(node=name, when=when):
                self.assertEqual({kind: counted[kind] for kind in STALLS}, dict.fromkeys(STALLS, 0))

    def check_prefault(self, device, **settings):
        self.start(device, prefault="on", **settings)
        self.assert_no_stall("from the first message, while journal files roll over", self.converse(45_000))
        self.assertGreater(len(list(self.folder.glob("a/**/*.seg"))), 2)
        self.assert_no_stall("during a scrape", self.converse(1, self.scrape, rate=20_000))
        if device != "memif":  # which joins two processes
            counts = self.converse(1, self.join, rate=20_000)
            self.assertEqual(counts["a"]["joined"], 4)
            self.assert_no_stall("while a subscriber joins", counts)
        time.sleep(4.5)  # the pause is the input: without prefault, idle memory is given back within 4 s
        self.assert_no_stall("after idleness", self.converse(6_000))


class OnHost(Desk):
    def test_prefault_leaves_no_stall(self):
        self.check_prefault("host")

    def test_without_prefault_the_first_pages_of_a_log_are_ready(self):
        """Each node writes and reads 800 KB of two topics, which is 780 pages. Unicast and the code take some."""
        self.start("host")
        for counted in self.converse(9_000).values():
            self.assertLess(counted["page_faults"], 250)
            self.assertGreater(counted["page_faults"], 0, "the counter counts nothing")


class OnOtherDevices(Desk):
    def test_prefault_leaves_no_stall_on_udp(self):
        self.check_prefault("udp")

    def test_prefault_leaves_no_stall_on_memif(self):
        self.check_prefault("memif")

    def test_prefault_leaves_no_stall_in_dedicated_mode(self):
        self.check_prefault("host", mode="dedicated")


class KeepsAhead(Desk):
    """For a quiet machine, where the thread that touches pages gets its turns."""

    def check(self, device):
        """Each of the two topics has 20,000 messages a second, and goes once round its log.

        Few messages are in flight, because the thread does not touch packet buffers. With 300 in flight, a pause of
        one node makes the other use new buffers, which takes up to 200 faults whatever the thread does.
        """
        self.start(device)
        for name, counted in self.converse(200_000, rate=60_000, in_flight=60).items():
            print(f"{device}, node {name}: {counted['page_faults']} page faults in {counted['received']} messages")
            self.assertLess(counted["page_faults"], 2 * 2 * 200_000 / 3 / 1500)

    def test_on_host(self):
        self.check("host")

    def test_on_udp(self):
        self.check("udp")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
