"""What an operator gets from a running node: signals, its output, telemetry and metrics. Run in the project's folder.
Usage: operating_test.py BOWLINE [CASE...]
"""

import calendar
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port
from timing import checks_timing, let_idle_nodes_sleep_longer

BOWLINE = ""
PATIENCE = 60  # seconds
UNRULY = os.fsdecode(b"x\nforged\x1b[2J\xff")
ESCAPED = r"x\nforged\x1b[2J\xff"


def bowline(*arguments):
    return subprocess.run([BOWLINE, *arguments], capture_output=True, errors="replace", timeout=PATIENCE, check=False)


def configuration(peers=(), **keys):
    keys = {"name": "a", "device": "net_null0,no-rx=1", "address": "10.0.0.1/8", "window": 64, "hugepages": "off",
            "suspect_after": "1min", **keys}
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items()) + "".join(
        f'[[peer]]\nname = {json.dumps(name)}\naddress = "10.1.{i // 250}.{i % 250 + 1}"\n' for i, name in enumerate(peers))


def exact_ns(text):
    seconds, fraction = re.fullmatch(r"(.*)\.(\d{9})Z", text).groups()
    return calendar.timegm(time.strptime(seconds, "%Y-%m-%dT%H:%M:%S")) * 10**9 + int(fraction)


class Node:
    """A subcommand with a control socket; both of its outputs go to one file."""

    def __init__(self, stem, arguments, hangup, stdin):
        self.socket = f"{stem}.sock"
        self.log = pathlib.Path(f"{stem}.log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["env", f"--{hangup}-signal=HUP", BOWLINE, *arguments, "-o", f"control_socket={self.socket}"],
                stdin=subprocess.PIPE, stdout=log, stderr=log, text=True)
        with self.process.stdin:
            self.process.stdin.write(stdin)

    def lines(self):
        return self.log.read_text(errors="replace").split("\n")[:-1]

    def says(self, text):
        """Waits for a line with this text, and returns it."""
        deadline = time.monotonic() + PATIENCE
        while True:
            over = self.process.poll() is not None or time.monotonic() > deadline
            if found := [line for line in self.lines() if text in line]:
                return found[0]
            assert not over, f"no {text!r} in {self.lines()[-5:]}"
            time.sleep(0.02)

    def await_event(self, kind):
        """Waits for a JSON event, and returns it."""
        return json.loads(self.says(f'"kind":"{kind}"'))

    def ask(self, *command):
        return json.loads(bowline("ctl", "--socket", self.socket, "--json", *command).stdout)

    def hang_up(self):
        self.process.send_signal(signal.SIGHUP)

    def polling_seconds(self):
        """CPU time of the main thread, which unlike wall time does not depend on the machine's load."""
        pid = self.process.pid
        user, system = pathlib.Path(f"/proc/{pid}/task/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def stop(self):
        self.process.terminate()
        try:
            return self.process.wait(PATIENCE)
        finally:
            self.process.kill()


class NodeTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "a.toml"

    def start(self, *arguments, stem="a", hangup="default", stdin=""):
        node = Node(self.folder / stem, arguments, hangup, stdin)
        self.addCleanup(node.stop)
        return node

    def node(self, *options, stem="a", **keys):
        self.file.write_text(configuration(**keys))
        node = self.start("node", "--config", self.file, *options, stem=stem)
        node.says("started")
        return node

    def pair(self, subcommand, hangup="default"):
        """The subcommand, without a file, and a node that has met it."""
        memif = f"memif:{self.folder}/{subcommand}.memif"
        witness = self.node("--json", peers=["b"], device=f"{memif},role=server")
        other = self.start(subcommand, "--name", "b", "--address", "10.1.0.1/8", "--peer", "a=10.0.0.1",
                           "--device", f"{memif},role=client", "-o", "hugepages=off", "-o", "suspect_after=1min",
                           stem="b", hangup=hangup)
        witness.await_event("peer_up")
        deadline = time.monotonic() + PATIENCE
        while not any(peer["up"] for peer in other.ask("peers").get("peers", [])):
            self.assertLess(time.monotonic(), deadline)
        return other, witness


class Hangup(NodeTest):
    def test_stops_a_command_in_order(self):
        for subcommand in ("node", "echo"):
            other, witness = self.pair(subcommand)
            other.hang_up()
            self.assertEqual(other.process.wait(PATIENCE), 0)
            self.assertFalse(os.path.exists(other.socket))
            witness.stop()

    def test_is_ignored_under_nohup(self):
        other, witness = self.pair("node", hangup="ignore")
        other.hang_up()
        witness.stop()
        other.says("peer 'a' is down")
        self.assertTrue(other.ask("peers")["ok"])

    def test_does_not_take_a_drained_pipe_for_an_empty_file(self):
        node = self.start("node", "--config", "/dev/stdin", stdin=configuration(["b"]))
        node.says("started")
        node.hang_up()
        node.says("cannot be read again")
        self.assertEqual([peer["name"] for peer in node.ask("peers")["peers"]], ["b"])


class Output(NodeTest):
    def test_view_lines_say_what_changed(self):
        peers = [f"p{i}" for i in range(100)]
        node = self.node(peers=peers, views="external")
        node.ask("install-view", *peers[:99])
        self.assertRegex(node.says("view 1 "), ": p0, p1, p2, p3, p4, p5, p6, p7 and 91 more joined; 100 members$")
        node.ask("install-view", *peers[1:])
        self.assertRegex(node.says("view 2 "), ": p99 joined; p0 left; 100 members$")

    def test_log_format_covers_every_line(self):
        node = self.node(peers=["b"], views="external", log_format="json")
        node.ask("install-view", "b")
        self.assertEqual(node.await_event("view_changed")["joined"], ["b"])
        second = bowline("node", "--config", self.file, "-o", f"control_socket={node.socket}")
        self.assertNotEqual(second.returncode, 0)
        self.assertIn("is already running", json.loads(second.stderr)["message"])
        node.stop()
        self.assertTrue(node.lines())
        for line in node.lines():
            self.assertLessEqual({"time", "level", "node", "message"}, set(json.loads(line)))

    def test_log_format_follows_a_reload(self):
        node = self.node()
        self.file.write_text(configuration(log_format="json"))
        node.hang_up()
        self.assertEqual(json.loads(node.says("read again"))["kind"], "reloaded")

    def test_events_have_one_spelling_and_an_exact_time(self):
        other, witness = self.pair("node")
        other.stop()
        witness.await_event("peer_down")
        decisions = witness.ask("events")["events"]
        witness.stop()
        events = [json.loads(line) for line in witness.lines() if line.startswith("{")]
        self.assertEqual({event["event"]: event["kind"] for event in events},
                         {"started": "started", "PeerUp": "peer_up", "PeerDown": "peer_down",
                          "ViewChanged": "view_changed", "stopped": "stopped"})
        for event in events + decisions:
            self.assertEqual(exact_ns(event["time"]), event["time_ns"])
        self.assertIsInstance(next(e for e in decisions if e["event"] == "associated")["incarnation"], str)

    def test_text_is_escaped(self):
        self.file = self.folder / UNRULY
        node = self.node()
        self.file.unlink()
        node.hang_up()
        self.assertIn(ESCAPED, node.says("stays as it is"))
        for command in (["ctl", "peers"], ["stat", "--once"], ["capture", "out"]):
            self.assertIn(ESCAPED, bowline(*command, "--socket", self.file).stderr)
        self.assertIn("must be UTF-8", bowline("capture", self.file, "--socket", node.socket).stderr)

    def test_json_survives_bytes_that_are_not_utf8(self):
        self.file = self.folder / UNRULY
        node = self.node("--json")
        self.file.unlink()
        node.hang_up()
        self.assertIn("forged", node.await_event("reload_failed")["error"])
        self.assertEqual(node.stop(), 0)

    def test_ctl_escapes_what_a_node_answers(self):
        path = str(self.folder / "mock.sock")
        server = self.enterContext(socket.create_server(path, family=socket.AF_UNIX))
        server.settimeout(PATIENCE)
        for command in ("peers", "events"):
            with subprocess.Popen([BOWLINE, "ctl", "--socket", path, command], stdout=subprocess.PIPE, text=True) as ctl:
                with server.accept()[0] as client:
                    client.recv(4096)
                    client.sendall(json.dumps({"ok": True, command: [{"name": "x\n\x1b"}]}).encode() + b"\n")
                self.assertIn(r"x\n\x1b", ctl.stdout.read())


class Monitoring(NodeTest):
    def test_stat_shows_nothing_of_topics_for_a_node_without_any(self):
        node = self.node()
        self.assertEqual(node.ask("topics"),
                         {"ok": True, "node": "a", "published": [], "subscriptions": [], "feeds": [], "journals": [],
                          "multicast": None, "cancelled": []})
        stat = ("stat", "--socket", node.socket, "--once", "--interval", "50ms")
        self.assertEqual(len(bowline(*stat).stdout.splitlines()), 1)
        self.assertEqual(list(json.loads(bowline(*stat, "--json").stdout)), ["node", "view", "peers"])

    def test_every_counter_is_documented(self):
        page = pathlib.Path("docs/reference/COUNTERS.md").read_text()
        self.assertEqual(page, bowline("keys", "--counters").stdout, "bowline keys --counters > docs/reference/COUNTERS.md")
        listed = {name for cell in re.findall(r"^\| (`.*?) \|", page, re.MULTILINE) for name in re.findall(r"\w+", cell)}
        counters = self.node(mode="dedicated", idle_sleep="1ms").ask("counters")["counters"]
        self.assertEqual({name.replace("queue_0", "queue_N") for name in counters}, listed)

    def test_metrics_quote_labels_and_show_the_link_as_a_gauge(self):
        endpoint = f"127.0.0.1:{free_port()}"
        node = self.node(peers=['b"\\'], metrics=endpoint)
        node.ask("counters", "--reset")
        self.assertEqual(node.ask("counters")["counters"]["device_link_up"], 1)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://{endpoint}/metrics", timeout=PATIENCE) as answer:
            lines = answer.read().decode().splitlines()
        self.assertIn(r'bowline_peer_up{peer="b\"\\"} 0', lines)
        self.assertIn("# TYPE bowline_device_link_up gauge", lines)
        self.assertIn("# HELP bowline_rx_stray_bad_udp_checksum_total Packets with a wrong UDP checksum.", lines)


class ManyPeers(NodeTest):
    def test_a_reload_with_ten_thousand_peers_takes_less_than_peers_wait(self):
        peers = [f"peer-{i}" for i in range(10_000)]
        node = self.node(peers=peers, views="external")
        self.file.write_text(configuration([*peers, "new"], views="external"))
        before = node.polling_seconds()
        node.hang_up()
        node.says("1 changed, 0 refused")
        used = node.polling_seconds() - before
        node.ask("install-view", "a")
        node.says("view 1 ")  # so the turn with the reload is over
        # Both bound the reload's work from above: the first includes idle polling, the second waiting for a CPU.
        if checks_timing():
            turns = next(timing for timing in node.ask("timings")["timings"] if timing["what"] == "turn")
            self.assertLess(min(used, turns["max_ns"] / 1e9), 1)

    def test_telemetry_hands_out_long_answers_in_pages(self):
        # The first page ends at the limit on entries, the second at the limit on bytes.
        peers = ["x-y", "x.y"] + [f"p{i}" for i in range(520)] + [f"{i:032}" for i in range(520)]
        name = f"paged{os.getpid()}"
        node = self.node(peers=peers, name=name, telemetry="on", views="external")
        node.ask("install-view", *peers[1:])
        node.says("view 1 ")
        runtime = os.environ.get("RUNTIME_DIRECTORY") or (
            "/var/run" if os.getuid() == 0 else os.environ.get("XDG_RUNTIME_DIR", "/tmp"))
        client = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        client.settimeout(PATIENCE)
        client.connect(f"{runtime}/dpdk/{name}/dpdk_telemetry.v2")
        size = json.loads(client.recv(1024))["max_output_len"]

        def ask(command):
            client.send(command.encode())
            return json.loads(client.recv(size))[command.partition(",")[0]]

        def names(command):
            page = ask(command)
            return page[:-1] + names(page[-1].removeprefix("more: ")) if page[-1].startswith("more: ") else page

        self.assertEqual(names("/bowline/peers"), peers)
        self.assertEqual(names(ask("/bowline/view")["more"]), peers[1:])
        timings = ask("/bowline/timings")
        while "more" in timings:
            timings.update(ask(timings.pop("more")))
        self.assertEqual([timing["peer"] for key, timing in timings.items() if key.startswith("rtt_")], peers)


if __name__ == "__main__":
    BOWLINE = sys.argv.pop(1)
    let_idle_nodes_sleep_longer()
    unittest.main()
