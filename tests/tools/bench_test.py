"""A short `bowline bench` run: it measures, writes both report files, and warns of what distorts the results. Between
two hosts, which are network namespaces here, it measures through the device that it is given.

Usage: bench_test.py BOWLINE
"""

import contextlib
import glob
import json
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Any, Callable

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import rights  # noqa: E402
from left_out import leave_out  # noqa: E402

BOWLINE = ""
NAMESPACES = "/run/netns/bowline-bench*"
MUST_HAVE_ALL = os.environ.get("CI") == "true" or os.environ.get("BOWLINE_REQUIRE_ALL") == "1"


def bench(*args, prefix=(), **more):
    return subprocess.run([*prefix, BOWLINE, "bench", *args], capture_output=True, text=True, timeout=600,
                          stdin=subprocess.DEVNULL, check=False, **more)


def report_in(folder):
    with open(os.path.join(folder, "report.json"), encoding="utf-8") as file:
        report = json.load(file)
    with open(os.path.join(folder, "index.html"), encoding="utf-8") as file:
        return report, file.read()


class BenchTest(unittest.TestCase):
    def test_what_it_refuses(self):
        done = bench("--limit", "/nowhere/limit")
        self.assertEqual(done.returncode, 2)
        self.assertIn("/nowhere/limit", done.stderr)
        for wrong, named in [(["--cpus", "0,0"], "--cpus"), (["--pairs", "0"], "--pairs"),
                             (["--journal-folder", "/nowhere"], "/nowhere"),
                             (["--only", "tcp"], "udp"), (["--responder"], "device"),
                             (["--peer", "b=10.0.0.2"], "device"), (["--compare", "X=/nowhere"], "no program"),
                             (["--only", "host", "--compare", "X=/bin/true"], "cold-start or comparison"),
                             (["--device", "null", "--address", "10.0.0.1/24"], "--peer"),
                             (["--device", "null", "--address", "10.0.0.1/24", "--peer", "b=10.0.0.2", "--peer",
                               "c=10.0.0.3"], "--peer"),
                             (["--device", "null", "--address", "10.0.0.1/24", "--peer", "b"], "--peer")]:
            with self.subTest(wrong):
                done = bench(*wrong)
                self.assertEqual(done.returncode, 2, done.stderr)
                self.assertIn(named, done.stderr)

    def test_af_xdp_is_left_out_with_the_reason(self):
        without_sockets = [] if rights.lacking("network") else ["setpriv", "--bounding-set=-net_raw"]
        done = bench("--only", "af_xdp", prefix=without_sockets)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, "left out: .*af_xdp.*(CAP_NET_RAW|need root|namespace|netns)")

    def test_a_udp_peer_repeats_its_first_ping(self):
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", 0))
            server.settimeout(5)
            port = str(server.getsockname()[1])
            with subprocess.Popen([peer_program("udp"), "ping", "--address", "127.0.0.1", "--port", port]) as client:
                try:
                    self.assertEqual(server.recv(2048), server.recv(2048))
                finally:
                    client.kill()

    def test_a_report_of_one_pair(self):
        of_the_living = glob.glob(NAMESPACES)
        with tempfile.TemporaryDirectory() as folder:
            scratch = os.path.join(folder, "scratch")
            os.mkdir(scratch)
            output = os.path.join(folder, "report")
            done = bench("--quick", "--pairs", "1", "--time", "25ms", "--output", output,
                         env=dict(os.environ, TMPDIR=scratch))
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(os.listdir(scratch), [], "it leaves nothing behind")
            report, page = report_in(output)
        self.assertLessEqual(set(glob.glob(NAMESPACES)), set(of_the_living), "network namespaces are left")
        self.check(report, done.stdout)
        self.assertIn("</html>", page)
        for result in report["results"]:
            self.assertIn(result["name"], page)
            self.assertIn(result["name"], done.stdout)

    def check(self, report, printed):
        self.assertTrue(report["complete"])
        self.assertTrue(report["machine"]["cpu"])
        self.assertTrue(report["build"]["compiler"])
        self.assertIn("pairs discarded", printed)
        self.assertIn("fewer than 5 valid pairs", " ".join(report["warnings"]))
        self.assertTrue(report["journal"]["cases"], report["warnings"])
        self.assertGreater(report["scale"]["points"][-1]["active_ns"], 0)
        media = {result["medium"] for result in report["results"]}
        self.assertLessEqual({"host", "memif", "virtio", "udp"}, media)
        if MUST_HAVE_ALL:
            self.assertLessEqual({"veth", "af_xdp", "bridge"}, media, report["warnings"])
        if "veth" not in media:
            self.assertIn("left out: veth", " ".join(report["warnings"]))
        for result in report["results"]:
            with self.subTest(result["name"]):
                self.assertGreaterEqual(len(result["pairs"]), 1)
                for pair in result["pairs"]:
                    self.check_pair(result, pair)
                for peer in result["peers"]:
                    self.assertEqual(peer.get("failure"), None)
                    self.assertTrue(peer["samples"] == 0 or peer["setting"])

    def check_pair(self, result, pair):
        if result["medium"] != "device":
            self.assertEqual(len(pair["core_distance_ns"]), 4)
            least, most = min(pair["core_distance_ns"]), max(pair["core_distance_ns"])
            self.assertEqual(pair["discarded"], most > min(2 * least, 2000))
            self.assertEqual(pair["cores"] in [each["cores"] for each in result["classes"]], not pair["discarded"])
        if result["kind"] == "one way":
            self.assertGreater(pair["engine"]["msgs_per_s"], 0)
            self.assertGreater(pair["raw"]["packets_per_s"], 0)
            self.assertEqual(pair["engine"]["size"], result["size"])
        else:
            self.assertGreater(pair["engine"]["rtt_ns"]["p50"], 0)
            self.assertGreater(pair["raw"]["rtt_ns"]["p50"], 0)
        has_topic = result["name"] in [f"{medium} {kind} 64 B" for medium in ("host", "memif", "virtio")
                                       for kind in ("round trip", "one way")]
        self.assertEqual(pair["topic"] is not None, has_topic)
        if has_topic:
            self.assertGreater(pair["topic"]["topic"]["messages"], 0)
            self.assertEqual("one_stopped" in pair["topic"], result["name"] == "host one way 64 B")
        self.assertEqual(pair["engine"].get("working_set", 0), result["working_set"])
        self.assertEqual(pair["raw"]["size"], result["raw_frame_bytes"])


class UdpTest(unittest.TestCase):
    def test_only_udp_and_without_privileges_over_loopback(self):
        as_user = rights.without_capabilities()
        with tempfile.TemporaryDirectory() as output:
            done = bench("--only", "udp", "--pairs", "1", "--time", "50ms", "--output", output, prefix=as_user)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            report, page = report_in(output)
        self.assertEqual([result["name"] for result in report["results"]],
                         ["udp round trip 64 B", "udp one way 64 B", "udp one way 1344 B"])
        self.assertIn("udp was measured over loopback instead of veth", report["warnings"])
        for result in report["results"]:
            self.assertEqual(result["pairs"][0]["raw"]["size"], result["size"])
            self.assertIn(result["name"], page)


class VirtioTest(unittest.TestCase):
    def test_the_raw_device_unicast_and_a_topic(self):
        with tempfile.TemporaryDirectory() as output:
            done = bench("--only", "virtio", "--pairs", "1", "--time", "20ms", "--output", output)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            report, page = report_in(output)
        self.assertEqual([result["name"] for result in report["results"]],
                         ["virtio round trip 64 B", "virtio one way 64 B", "virtio one way 1344 B"])
        for result in report["results"]:
            pair = result["pairs"][0]
            self.assertEqual(pair["raw"]["device"]["driver"], "net_virtio_user")
            self.assertGreater(pair["engine"].get("count") or pair["engine"]["msgs_per_s"], 0)
            self.assertTrue(result["size"] != 64 or pair["topic"]["topic"]["messages"] > 0)
            self.assertIn(result["name"], page)


class TickToTradeTest(unittest.TestCase):
    def test_every_tick_gets_its_order_on_both_media(self):
        with tempfile.TemporaryDirectory() as output, tempfile.TemporaryDirectory() as journals:
            done = bench("--only", "tick-to-trade", "--pairs", "1", "--time", "20ms", "--output", output,
                         "--journal-folder", journals)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(os.listdir(journals), [])
            report, page = report_in(output)
        results = report["tick_to_trade"]["results"]
        self.assertEqual([result["name"] for result in report["results"] + results],
                         ["memif tick to trade 64 B", "virtio tick to trade 64 B"])
        for result in results:
            self.assertIn(result["name"], page)
            self.assertEqual(result["pairs"][0]["engine"]["node"]["feeds"], 1)
            for sample in (result["pairs"][0]["raw"], result["pairs"][0]["engine"]):
                self.assertEqual(sample["orders"], sample["datagrams"])
                self.assertTrue(0 < sample["rtt_ns"]["p50"] <= sample["rtt_ns"]["p99.9"])
            # A desk fails unless its features are at work. On a busy machine, its samples may all be discarded.
            desk, = result["peers"]
            self.assertEqual((desk["name"], desk.get("failure")), ("desk", None))
            self.assertTrue(desk["samples"] == 0 or desk["last_sample"]["node"]["vlan"] != 0)


class JournalTest(unittest.TestCase):
    def test_only_the_journal_in_the_folder_that_is_given(self):
        with tempfile.TemporaryDirectory() as output, tempfile.TemporaryDirectory() as disk:
            done = bench("--quick", "--only", "journal", "--pairs", "1", "--time", "10ms", "--output", output,
                         "--journal-folder", disk)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(os.listdir(disk), [])
            report, page = report_in(output)
        self.assertEqual(report["results"], [])
        self.assertEqual([case["name"] for case in report["journal"]["cases"]], [
            "journal rate 64 B", "journal rate 1KiB", "journal send to synced 64 B", "journal replay 64 B",
            "journal replay 1KiB", "journal replay 64 B, within the node", "journal replay 1KiB, within the node",
            *(f"journal of 160MiB, {what}" for what in (
                "start after a crash", "finding a number", "finding a time", "memory"))], report["warnings"])
        for case in report["journal"]["cases"]:
            self.assertGreater(case["ratio"]["median"], 0, case)
            self.assertIn(case["name"], page)
            self.assertIn(case["name"], done.stdout)
        self.assertIn("journal rate 1KiB", done.stderr, "it shows its progress")

    def test_only_durable_messages(self):
        with tempfile.TemporaryDirectory() as output:
            done = bench("--only", "durable", "--pairs", "1", "--time", "10ms", "--output", output)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            report, page = report_in(output)
        self.assertIsNone(report["journal"])
        cases = {case["name"]: case for case in report["durable"]["cases"]}
        for name in ("round trip with journals, p50", "commit in memory, p99", "commit in memory, rate",
                     "synced commit, p50 beside the disk",
                     *(["commit in memory on udp, p50"] if shutil.which("etcd") else [])):
            self.assertIn(name, cases, report["warnings"])
            self.assertGreater(cases[name]["ratio"]["median"], 0)
            self.assertIn(name, page)
            self.assertIn(name, done.stdout)


def peer_program(name):
    return os.path.join(os.path.dirname(BOWLINE), "..", "bench", "peers", f"peer-{name}")


class HarnessTest(unittest.TestCase):
    """The cold start of the peer programs, without `bowline bench` around it."""

    def start(self, role, folder, *more):
        child = subprocess.Popen(
            [peer_program("bowline"), role, "--provider", f"host:{folder}", "--cold-start", f"{folder}/ready",
             "--wait", "60", *more], stdout=subprocess.PIPE, text=True, env=dict(os.environ, XDG_RUNTIME_DIR=folder))
        self.addCleanup(child.communicate)
        self.addCleanup(child.kill)
        return child

    def figures_of(self, client, server):
        figures = json.loads(client.communicate(timeout=120)[0])
        server.terminate()
        self.assertEqual((client.returncode, server.wait(timeout=60)), (0, 0))
        return figures

    def test_every_message_is_timed_and_a_journal_is_removed(self):
        with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as disk:
            for way in ([], ["--topic", "--prefault", "--journal", disk]):
                server = self.start("serve", folder, *way)
                figures = self.figures_of(self.start("ping", folder, "--rate", "20000", "--time", "20ms", *way), server)
                os.remove(f"{folder}/ready")
                self.assertEqual((figures["count"], figures["lost"]), (400, 0))
                self.assertEqual(sum(count for _, count in figures["histogram_ns"]), 400)
                self.assertTrue(1 <= figures["histogram_ns"][-1][0] / figures["rtt_ns"]["max"] <= 1.01)
                self.assertEqual(os.listdir(disk), [])

    def test_a_stall_counts_against_every_message_that_it_delays(self):
        with tempfile.TemporaryDirectory() as folder, socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", 0))
            server.settimeout(60)
            with subprocess.Popen([peer_program("socket"), "ping", "--own-address", "127.0.0.1", "--own-port", "0",
                                   "--port", str(server.getsockname()[1]), "--cold-start", folder, "--rate", "1000",
                                   "--time", "20ms", "--wait", "60"], stdout=subprocess.PIPE) as client:
                pings = b""
                while len(pings) < 20 * 66:  # all are sent although none is answered; each has two bytes of length
                    datagram, address = server.recvfrom(65536)
                    pings += datagram
                time.sleep(0.05)  # the stall
                for at in range(0, len(pings), 66):
                    server.sendto(pings[at:at + 6] + b"\2" + pings[at + 7:at + 66], address)  # its kind becomes pong
                figures = json.loads(client.communicate(timeout=60)[0])
        self.assertEqual(figures["count"], 20)
        self.assertGreater(figures["histogram_ns"][0][0], 50e6)
        self.assertGreater(figures["rtt_ns"]["max"], 68e6)

    def test_a_cold_start_needs_a_rate(self):
        done = subprocess.run([peer_program("bowline"), "ping", "--cold-start", "x"], capture_output=True, text=True,
                              timeout=60, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("--rate", done.stderr)


def write_script(path: str, text: str) -> str:
    with open(path, "w", encoding="utf-8") as file:
        file.write(f"#!/bin/sh\n{text}\n")
    os.chmod(path, 0o755)
    return path


def processes_that_name(folder: str) -> list[str]:
    found = []
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        with contextlib.suppress(OSError), open(path, encoding="utf-8", errors="replace") as file:
            found += [line for line in [file.read()] if folder in line]
    return found


class SideBySideTest(unittest.TestCase):
    def wait_until(self, holds: Callable[[], object], what: str) -> None:
        latest = time.monotonic() + 40
        while not holds():
            self.assertLess(time.monotonic(), latest, what)
            time.sleep(0.02)

    def interrupt(self, folder: str, signals: list[signal.Signals]) -> None:
        """The second case waits for a program that never answers and ignores SIGTERM, while the others are stopped."""
        stuck = write_script(f"{folder}/stuck", f"""
            case "$*" in *"--size 64"*) exec echo '{{"skip":true}}';; esac
            trap '' TERM
            echo >/dev/shm/${{3##*/}}-stuck
            [ $1 = serve ] || echo /dev/shm/${{3##*/}}-stuck >{folder}/shared
            exec tail -f $0""")
        os.mkdir(f"{folder}/scratch")
        namespaces = glob.glob(NAMESPACES)
        with open(f"{folder}/out", "wb") as out, open(f"{folder}/err", "wb") as err:
            run = subprocess.Popen([BOWLINE, "bench", "--only", "comparison", "--pairs", "1", "--time", "5ms",
                                    "--output", folder, "--compare", f"Stuck={stuck}"], stdout=out, stderr=err,
                                   env=dict(os.environ, TMPDIR=f"{folder}/scratch"), start_new_session=True)
        self.addCleanup(run.wait)
        self.addCleanup(run.kill)
        note = pathlib.Path(folder, "shared")
        self.wait_until(lambda: note.exists() and note.read_text(), "the second case begins")
        shared = pathlib.Path(note.read_text().strip())
        self.addCleanup(shared.unlink, missing_ok=True)
        self.assertIn("case 2 of 8, host round trip 1KiB", pathlib.Path(folder, "err").read_text())
        self.assertIn("host round trip 64 B", pathlib.Path(folder, "out").read_text())
        for number in signals:
            os.killpg(run.pid, number)
        status = run.wait(timeout=30)
        report, page = report_in(folder)
        self.assertEqual([result["name"] for result in report["comparison"]["results"]], ["host round trip 64 B"])
        self.assertFalse(report["complete"])
        self.assertIn("incomplete", page)
        self.assertLessEqual(set(glob.glob(NAMESPACES)), set(namespaces), "network namespaces are left")
        self.wait_until(lambda: not processes_that_name(folder), "processes are left")
        if signals != [signal.SIGKILL]:
            self.assertEqual((status, os.listdir(f"{folder}/scratch"), shared.exists()), (1, [], False))

    def test_a_run_that_is_ended_keeps_its_results_and_leaves_nothing_behind(self) -> None:
        for signals in ([signal.SIGTERM], [signal.SIGHUP, signal.SIGINT], [signal.SIGKILL]):
            with self.subTest(signals), tempfile.TemporaryDirectory() as folder:
                self.interrupt(folder, signals)

    def test_the_cold_start_and_the_comparison_with_two_outside_programs(self):
        with tempfile.TemporaryDirectory() as output, tempfile.TemporaryDirectory() as disk:
            # On udp, the first is a program that knows nothing of turns.
            programs = {"bare": 'case "$*" in *"--provider udp"*)\n'
                                f'unset BOWLINE_BENCH_TURNS; exec {peer_program("socket")} "$@";; esac\n'
                                f'exec {peer_program("log")} "$@"',
                        "wrong": """echo '{"rtt_ns":7,"msgs_per_s":"many"}'"""}
            for name, text in programs.items():
                write_script(f"{output}/{name}", text)
            done = bench("--only", "cold-start,comparison", "--pairs", "1", "--time", "20ms", "--output", output,
                         "--journal-folder", disk, "--compare", f"<Bare>={output}/bare", "--compare",
                         f"Wrong={output}/wrong")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(os.listdir(disk), [])
            report, page = report_in(output)
            files = {os.path.basename(path) for path in glob.glob(f"{output}/*.hgrm")}
        cold, comparison = report["cold_start"]["results"], report["comparison"]["results"]
        self.assertEqual((report["results"], report["journal"]), ([], None))
        self.assertEqual([result["medium"] for result in cold], ["host", "memif", "udp"])
        self.assertEqual(len(comparison), 8)
        self.assertRegex(" ".join(report["warnings"]), "Wrong failed: its output has no valid 'rtt_ns/p50'")
        self.assertNotIn("<Bare>", page)
        for result in cold + comparison:
            self.assertIn(result["name"], page)
            self.assertIn(result["name"], done.stdout)
            self.assertEqual([(peer["name"], peer["failure"]) for peer in result["peers"]
                              if "failure" in peer and peer["name"] != "Wrong"], [])
        for result in cold:
            self.assertEqual(result["pairs"][0]["engine"]["count"], 400)
        # Busy cores leave no valid sample, and so no distribution.
        self.assertEqual(len(files), sum(len(result["distributions"]) for result in cold))


def mixed_size(number: int, least: int, most: int) -> int:
    """The formula of bench/peers/README.md."""
    product = number * 0x9E3779B97F4A7C15 % 2**64
    fraction = (product ^ product >> 32) * 0x9E3779B97F4A7C15 % 2**64 >> 32
    return least + (fraction * (most - least + 1) >> 32)


def record(kind: int, number: int, size: int) -> bytes:
    """A message of bench/limit/message.hpp after its length, as the bare socket sends it."""
    return struct.pack("<HII", size, 0x1317ECB1, kind) + (struct.pack("<Q", number) * size)[:size - 8]


class TrafficTest(unittest.TestCase):
    def test_every_case_with_a_program_that_knows_the_options_and_one_that_does_not(self) -> None:
        with tempfile.TemporaryDirectory() as output:
            new = write_script(f"{output}/new", f'case "$*" in *"--provider udp"*) exec {peer_program("socket")} "$@";;'
                                                f' esac; exec {peer_program("log")} "$@"')
            old = write_script(f"{output}/old", f'echo "$*" >>{output}/asked; exit 2')
            done = bench("--only", "traffic", "--pairs", "1", "--time", "10ms", "--output", output, "--no-peers",
                         "--compare", f"New={new}", "--compare", f"Old={old}")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(pathlib.Path(output, "asked").read_text(), "options\n")
            report, page = report_in(output)
        results = report["traffic"]["results"]
        mixed = ["unicast", "topic", "unicast, all 64 B", "topic, all 64 B"]
        self.assertEqual({case["name"]: [case["engine_name"], *(peer["name"] for peer in case["peers"])]
                          for case in report["results"] + results}, {
            "host one way 32 to 96 B": [*mixed, "New"], "host one way 64 B, 4 subscribers": ["topic", "New"],
            "memif one way 32 to 96 B": mixed,
            "udp one way 32 to 96 B": [*mixed, "New"], "udp one way 64 B, 4 subscribers": ["topic", "New"],
            "memif tick to trade 64 B, rare orders": ["plain"], "memif tick to trade 64 B, after silence": ["plain"],
            "memif one way 64 B, dedicated mode": ["unicast", "inline, shared core", "dedicated sender, shared core",
                                                   "dedicated receiver, shared core"]})
        self.assertIn("left out: mixed sizes: Old: its answer to `options` does not name --size-min",
                      report["warnings"])
        for case in results:
            with self.subTest(case["name"]):
                self.assertIn(case["name"], page)
                self.assertIn(case["name"], done.stdout)
                self.assertEqual([peer["failure"] for peer in case["peers"] if "failure" in peer], [])
                self.check_samples(case, case["pairs"][0]["raw"], case["pairs"][0]["engine"])

    def check_samples(self, case: dict[str, Any], raw: dict[str, Any], engine: dict[str, Any]) -> None:
        """On a busy machine, the samples of the peers may all be discarded."""
        if case["kind"] == "one way":
            self.assertEqual(engine["lost"], 0)
            self.assertEqual("to 4 nodes" in engine["setting"], case["subscribers"] == 4)
            self.assertGreater(raw["packets_per_s"], 0)
            for peer in (peer for peer in case["peers"] if peer["samples"] and peer["is_bowline"]):
                self.assertEqual(peer["lost"]["max"], 0, peer["name"])
                self.assertEqual("mode=dedicated" in peer["setting"], "dedicated sender" in peer["name"])
        for sample in (raw, engine) if "tick to trade" in case["name"] else ():
            self.assertEqual(sample["orders"], sample["ticks"])
            self.assertGreater(sample["count"], 0)
            without_order = sample["datagrams"] - sample["orders"]
            self.assertEqual((without_order > 0, without_order % 999), ("rare orders" in case["name"], 0))

    def test_the_server_counts_only_whole_messages_of_the_right_size_that_every_subscriber_has(self) -> None:
        sizes = {number: mixed_size(number, 32, 96) for number in range(1, 21)}
        flood = [record(3, number, size) for number, size in sizes.items()]
        damaged = next(number for number, size in sizes.items() if number > 2 and size % 8 != 0)
        flawed = list(flood)
        flawed[damaged - 1] = flood[damaged - 1][:-1] + b"\xff"
        flawed[1] = record(3, 2, sizes[2] + 1 if sizes[2] < 96 else 95)
        with tempfile.TemporaryDirectory() as folder, socket.socket(type=socket.SOCK_DGRAM) as client:
            client.bind(("127.0.0.1", 0))
            client.settimeout(60)
            port = client.getsockname()[1]
            server = subprocess.Popen(
                [peer_program("socket"), "serve", "--own-address", "127.0.0.2", "--own-port", str(port), "--port",
                 str(port), "--size", "96", "--size-min", "32", "--subscribers", "2", "--cold-start", f"{folder}/up"])
            self.addCleanup(server.wait)
            self.addCleanup(server.kill)
            while not os.path.exists(f"{folder}/up"):
                self.assertIsNone(server.poll())
                time.sleep(0.01)
            for address, records in (("127.0.0.2", flood), ("127.0.0.3", flawed)):
                client.sendto(b"".join(records) + record(4, 20, 64), (address, port))
            self.assertEqual(struct.unpack_from("<BxxxQQQ", client.recv(2048), 6),
                             (5, 20, 18, sum(sizes.values()) - sizes[2] - sizes[damaged]))

    def test_what_the_programs_refuse(self) -> None:
        for name, wrong, named in [("socket", ["--size-min", "31"], "--size-min must be from 32 to --size"),
                                   ("socket", ["--size-min", "65"], "--size-min must be from 32 to --size"),
                                   ("socket", ["--subscribers", "17"], "--subscribers"),
                                   ("bowline", ["--subscribers", "2"], "--subscribers needs --topic"),
                                   ("trade", ["--rare-orders", "--desk", "x"], "excludes")]:
            with self.subTest(wrong):
                done = subprocess.run([peer_program(name), "flood", *wrong], capture_output=True, text=True,
                                      timeout=60, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(named, done.stderr)


class ProductsTest(unittest.TestCase):
    """Builds the adapters with their linters, and runs each in every case. It needs Maven's and Cargo's registries."""

    def test_each_product_takes_part_on_its_media(self):
        script = os.path.join(os.path.dirname(__file__), "../../bench/products.sh")
        environment = dict(os.environ, BUILD=os.path.dirname(os.path.dirname(BOWLINE)), JVM_SAMPLES="1",
                           _JAVA_OPTIONS="-DwarmUpMsMax=1 -XX:+TieredCompilation -XX:TieredStopAtLevel=1",
                           RUSTC_WORKSPACE_WRAPPER="clippy-driver", CLIPPY_ARGS="-Dwarnings")
        # Cargo would not run clippy on a crate that it has built already.
        for built in glob.glob(f"{environment['BUILD']}/bench/products/target/release/.fingerprint/bowline-peer-*"):
            shutil.rmtree(built)
        with tempfile.TemporaryDirectory() as output:
            done = subprocess.run([script, "--pairs", "1", "--time", "20ms", "--output", output, "--no-peers"],
                                  capture_output=True, text=True, env=environment, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            report, page = report_in(output)
        has_rust = "left out: iceoryx2" not in done.stderr
        # Debian 12's CMake is too old for Aeron in C, so even MUST_HAVE_ALL does not demand it.
        aerons = ["Aeron"] * (1 if "left out: Aeron" in done.stderr else 2)
        on_udp = ["Aeron", "JGroups", *aerons[1:]]
        expected = {"host": ["Bowline"] * 3 + aerons + ["iceoryx2"] * has_rust, "memif": [], "udp": on_udp,
                    "bridge": on_udp}
        for part in filter(None, (report[name] for name in ("cold_start", "comparison", "goodput", "traffic"))):
            for result in part["results"]:
                others = [peer for peer in result["peers"] if peer["name"][0].isupper() or "iceoryx" in peer["name"]]
                self.assertEqual([peer["name"].split()[0] for peer in others],
                                 [name for name in expected[result["medium"]]
                                  if name not in ("JGroups", "Bowline") or result["subscribers"] == 1])
                self.assertIn(result["name"], page)
                for peer in result["peers"]:
                    self.assertNotIn("failure", peer, result["name"])
                for peer in (peer for peer in others if peer["samples"]):
                    self.assertEqual(peer["lost"]["max"], 0, (result["name"], peer["name"]))
                    self.assertEqual(peer["warmed_up"], "Java" in peer["name"] or "JGroups" in peer["name"])
        if not has_rust or not report["goodput"]:
            self.assertFalse(MUST_HAVE_ALL, (done.stderr, report["warnings"]))
            leave_out(self, "iceoryx2 needs a newer Rust, or goodput needs root")
        self.assertEqual([result["loss_percent"] for result in report["goodput"]["results"]], [0, 0.1, 1, 5])


def ip(*args):
    subprocess.run(["ip", *args], check=True, timeout=30)


class TwoHostsTest(unittest.TestCase):
    """Two namespaces, joined by one pair of interfaces and nothing else."""

    def setUp(self):
        rights.need(self, "network")
        self.spaces = [f"bowline-test-{os.getpid()}-{end}" for end in "ab"]
        for space in self.spaces:
            ip("netns", "add", space)
            self.addCleanup(ip, "netns", "delete", space)
        ip("-n", self.spaces[0], "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", self.spaces[1])
        for space in self.spaces:
            ip("-n", space, "link", "set", "eth0", "up")

    def host(self, end):
        return ["ip", "netns", "exec", self.spaces[end]]

    def respond(self, device="af_packet:eth0"):
        responder = subprocess.Popen(
            [*self.host(1), BOWLINE, "bench", "--responder", "--device", device, "--address", "10.0.0.2/24",
             "--peer", "a=10.0.0.1"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(responder.communicate)
        self.addCleanup(responder.kill)
        return responder

    def measure(self, output, *more, device="af_packet:eth0"):
        return bench("--quick", "--pairs", "1", "--time", "50ms", "--output", output, "--device", device,
                     "--address", "10.0.0.1/24", "--peer", "b=10.0.0.2", *more, prefix=self.host(0))

    def test_the_named_device_and_its_raw_limit(self):
        responder = self.respond()
        with tempfile.TemporaryDirectory() as output:
            done = self.measure(output)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            report, page = report_in(output)
        self.assertEqual({result["medium"] for result in report["results"]}, {"device"})
        self.assertEqual(report["device"]["driver"], "net_af_packet")
        for result in report["results"]:
            self.assertEqual(result["valid_pairs"], 1, result["name"])
        self.assertIn("Between two hosts", page)
        responder.send_signal(signal.SIGINT)
        out, err = responder.communicate(timeout=30)
        self.assertEqual((responder.returncode, err), (0, ""), out)

    def test_udp_and_its_bare_socket(self):
        for end, space in enumerate(self.spaces):
            ip("-n", space, "address", "add", f"10.0.0.{end + 1}/24", "dev", "eth0")
        self.respond("udp")
        with tempfile.TemporaryDirectory() as output:
            done = self.measure(output, device="udp")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            report = report_in(output)[0]
        self.assertEqual({(result["medium"], result["bare_socket"], result["valid_pairs"])
                          for result in report["results"]}, {("device", True, 1)})

    def test_nobody_answers(self):
        with tempfile.TemporaryDirectory() as output:
            done = self.measure(output, "--wait", "500ms")
        self.assertEqual(done.returncode, 1)
        self.assertIn("bowline bench --responder", done.stderr)


if __name__ == "__main__":
    BOWLINE = sys.argv.pop(1)
    unittest.main()
