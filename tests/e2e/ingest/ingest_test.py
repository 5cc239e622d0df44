"""Ingests as their users meet them. ingest.sh runs this in a network of its own.

With BOWLINE_IEX_CAPTURE, the tests of two lines send that capture instead of a generated day.
"""

import contextlib
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import threading
import time
import unittest
import unittest.mock
import urllib.request
from collections.abc import Callable
from typing import Any

import exchange
from exchange import frame, segment

BOWLINE = os.environ["BOWLINE"]
CAPTURE = os.environ.get("BOWLINE_IEX_CAPTURE")
A, B = "224.67.0.199:16642", "224.67.0.200:16642"
OWN = "10.9.0.1"
OWN_MAC = bytes([2, 0, 0, 0, 0, 1])


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


class Nodes(unittest.TestCase):
    """The node has `own0` and `own1`. Their other ends, `far0` and `far1`, are the exchange's."""

    def setUp(self) -> None:
        self.work = pathlib.Path(tempfile.mkdtemp())
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.wires = []
        for index in 0, 1:
            ip(f"link add own{index} address 02:00:00:00:0{index}:01 up type veth peer name far{index}")
            self.addCleanup(ip, f"link delete own{index}")
            ip(f"link set far{index} up")
            pathlib.Path(f"/proc/sys/net/ipv4/conf/own{index}/rp_filter").write_text("0")
            self.wires.append(socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)))
            self.addCleanup(self.wires[-1].close)
            self.wires[-1].bind((f"far{index}", 0))
        pathlib.Path("/proc/sys/net/ipv4/conf/all/rp_filter").write_text("0")

    def start(self, name: str, *arguments: str) -> None:
        with open(self.work / f"{name}.out", "wb") as out, open(self.work / f"{name}.err", "wb") as err:
            self.processes[name] = subprocess.Popen([BOWLINE, *arguments], stdout=out, stderr=err, cwd=self.work)
        self.addCleanup(self.stop, name)

    def stop(self, name: str) -> int:
        self.processes[name].terminate()
        return self.processes[name].wait(60)

    def said(self, name: str) -> str:
        return (self.work / f"{name}.err").read_text()

    def until(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + 60 * int(os.environ.get("BOWLINE_TEST_SLOWNESS", 1))
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"{what}: " + "".join(map(self.said, self.processes)))
            time.sleep(0.01)

    def ctl(self, *words: str) -> str:
        return subprocess.run([BOWLINE, "ctl", "--socket", str(self.work / "feed.sock"), *words], capture_output=True,
                              text=True, check=False).stdout

    def ingests(self) -> list[dict[str, Any]]:
        return list(json.loads(self.ctl("ingests", "--json") or "{}").get("ingests", []))

    def start_feed(self, device: str, ingests: list[str], *options: str) -> None:
        """The node subscribes to its own topics."""
        if device == "udp":
            ip(f"address add {OWN}/24 dev own0")
        self.start("feed", "sub", ">", "--json", "--name", "feed", "--device", device, "--address", f"{OWN}/24",
                   "-o", f"control_socket={self.work}/feed.sock", *options,
                   *(word for ingest in ingests for word in ("-o", f"ingest={ingest}")))
        self.until("the start", lambda: self.said("feed").count('"kind":"topic_started"') == len(ingests) or
                   self.assertIsNone(self.processes["feed"].poll(), self.said("feed")))

    def preloaded(self, name: str) -> contextlib.AbstractContextManager[object]:
        source, library = pathlib.Path(__file__).with_name(f"{name}.c"), self.work / f"{name}.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        return unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(library))

    def await_report(self, *parts: bytes, wire: int = 0) -> None:
        """Until an IGMP report that has all those bytes reaches the exchange."""
        self.wires[wire].settimeout(60)
        while not ((got := self.wires[wire].recv(2000))[23:24] == b"\2" and all(part in got[38:] for part in parts)):
            pass

    def received(self, name: str = "feed") -> list[bytes]:
        return exchange.split((self.work / f"{name}.out").read_bytes())

    def expect(self, datagrams: list[bytes], name: str = "feed") -> None:
        self.until("the datagrams", lambda: len(self.received(name)) >= len(datagrams))
        self.assertEqual(self.received(name), datagrams)

    def gaps(self) -> list[range]:
        lines = (json.loads(line) for line in self.said("feed").splitlines() if '"ingest_gap"' in line)
        return [range(it["first"], it["last"] + 1) for it in lines]

    def send_day(self, day: list[bytes], lost: int, reader: str, wire_of_b: int = 0) -> None:
        """At the frames' own pace, but never far ahead of the reader, whose machine may be busy."""
        out = self.work / f"{reader}.out"
        sizes = [0]
        for index, datagram in enumerate(day):
            sizes.append(sizes[-1] + (len(datagram) if index != lost and exchange.numbers_of(datagram) else 0))
        begin = time.monotonic_ns()
        for count, (at, data) in enumerate(exchange.on_two_lines(day, [A, B], lost)):
            if count % 32 == 0 and out.stat().st_size < (least := sizes[max(at // 200_000 - 100, 0)]):
                self.until("the reader", lambda: out.stat().st_size >= least)
                begin = time.monotonic_ns() - at
            if (early := begin + at - time.monotonic_ns()) > 0:
                time.sleep(early / 1e9)
            self.wires[wire_of_b if data[5] == 200 else 0].send(data)

    def check_two_lines(self, device: str, *options: str, reader: str = "feed", wire_of_b: int = 0,
                        meanwhile: Callable[[], None] = lambda: None) -> None:
        day = exchange.captured_day(CAPTURE) if CAPTURE else exchange.generated_day(1000)
        lost = -1 if CAPTURE else 777
        # On a busy machine, the exchange pauses for longer than the default wait.
        self.start_feed(device, [f"iex.tops format=iex-tp lines={A},{B} wait=1s"], *options)
        meanwhile()
        self.await_report(socket.inet_aton("224.67.0.200"), wire=wire_of_b)
        self.send_day(day, lost, reader, wire_of_b)
        expected = [it for index, it in enumerate(day) if index != lost and exchange.numbers_of(it)]
        self.until("the last datagram", lambda: expected[-1] in self.received(reader)[-200:])
        self.assertTrue([it for it in self.received(reader) if exchange.numbers_of(it)] == expected, self.said("feed"))
        if CAPTURE:
            print(device, "messages", exchange.numbers_of(expected[0])[0], "to", exchange.numbers_of(expected[-1])[-1])
            print(self.ctl("ingests"))
            return
        missing = exchange.numbers_of(day[lost])
        self.assertEqual(self.gaps(), [missing])
        self.until("the log", lambda: f"the exchange's numbers {missing[0]} to {missing[-1]}" in self.said("feed"))
        ingest = self.ingests()[0]
        self.assertEqual((ingest["gaps"], ingest["missed"], ingest["restarts"]), (1, len(missing), 0))
        a, b = ingest["lines"]
        self.assertTrue(a["wins"] > 0 and b["wins"] > 0 and a["lost"] > len(missing) < b["lost"], ingest)

    def check_kinds_of_lines(self, device: str, *options: str, ready: Callable[[], None] = lambda: None) -> None:
        """A line with a source, a unicast line, and bad datagrams among them."""
        lines = [f"232.1.1.1:5001/source={exchange.SOURCE}", f"{OWN}:5002"]
        self.start_feed(device, [f"x format=iex-tp lines={','.join(lines)} wait=1s"], *options)
        ready()
        self.await_report(b"\5\0\0\1" + socket.inet_aton("232.1.1.1") + socket.inet_aton(exchange.SOURCE))
        good = [segment(number, 1) for number in range(1, 5)]
        for data in (frame(lines[0], segment(1, 2), source="10.9.0.8"), frame("232.1.1.1:5003", segment(1, 3)),
                     frame(lines[0], segment(1, 4), udp_sum=b"no"), frame(lines[0], good[0][:39]),
                     frame(lines[0], good[0]), frame(lines[0], segment(1 << 50, 1)),
                     frame(lines[0], good[1], padding=5), frame(lines[1], good[2], mac=OWN_MAC),
                     frame(lines[0], good[3], udp_sum=None)):
            self.wires[0].send(data)
        self.expect(good)
        ingest = self.ingests()[0]
        self.assertEqual((ingest["wild"], ingest["gaps"], [it["wins"] for it in ingest["lines"]]), (1, 0, [3, 1]))
        self.assertGreater(ingest["lines"][0]["malformed"], 0)


class Udp(Nodes):
    def test_two_lines_reach_another_node(self) -> None:
        def start_reader() -> None:
            self.start("reader", "sub", "iex.tops", "--json", "--name", "reader", "--device", "udp",
                       "--address", f"{OWN}:7728", "--peer", f"feed={OWN}:7727")
            self.until("the reader", lambda: "topic_started" in self.said("reader"))
        self.check_two_lines("udp", "--peer", f"reader={OWN}:7728", "-o", "metrics=127.0.0.1:9464", reader="reader",
                             meanwhile=start_reader)
        self.assertRegex(self.ctl("ingests"), rf"iex.tops +{B} +\d+ +\d+ +\d+ +0 +-")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:9464/metrics") as page:
            metrics = page.read().decode()
        for name in "silence_seconds", "packets_total":
            self.assertIn(f'bowline_ingest_line_{name}{{topic="iex.tops",line="{B}"}}', metrics)
        self.assertIn(f'bowline_ingest_topic_gaps_total{{topic="iex.tops"}} {0 if CAPTURE else 1}', metrics)

    def test_dedicated_mode(self) -> None:
        self.check_two_lines("udp", "-o", "mode=dedicated", "-o", "idle_sleep=100us")

    def test_kinds_of_lines(self) -> None:
        self.check_kinds_of_lines("udp")

    def test_one_group_on_two_interfaces_and_hundreds_of_groups(self) -> None:
        many = [f"233.1.{index // 200}.{index % 200 + 1}:{6000 + index % 7}" for index in range(300)]
        self.start_feed("udp", [f"ab format=iex-tp lines={A}/interface=own0,{A}/interface=own1 wait=1s",
                                f"many format=none lines={','.join(many)}"])
        sent = [segment(number, 1) for number in range(1, 4)]
        for wire, datagram in zip((0, 1, 0), sent):
            self.wires[wire].send(frame(A, datagram))
        self.expect(sent)
        self.assertEqual([it["wins"] for it in self.ingests()[0]["lines"]], [2, 1])
        for line in many:
            self.wires[0].send(frame(line, sent[0]))
        self.expect(sent + sent[:1] * len(many))

    def test_a_sleeping_node_ends_a_wait_and_journals_the_feed(self) -> None:
        ip(f"address add {OWN}/24 dev own0")
        self.start("feed", "node", "--json", "--name", "feed", "--device", "udp", "--address", OWN,
                   "-o", "journal=journal", "-o", f"control_socket={self.work}/feed.sock",
                   "-o", f"ingest=x format=iex-tp lines={A},{B} wait=200ms")
        self.until("the start", self.ingests)
        sent = [segment(1, 2), segment(5, 1), segment(1, 1, session=8), segment(2, 1, session=8)]
        for datagram in sent:
            self.wires[0].send(frame(A, datagram))
        self.until("the new session", lambda: self.ingests()[0]["restarts"] == 1)
        self.assertEqual(self.stop("feed"), 0)
        events = [json.loads(line) for line in (self.work / "feed.out").read_text().splitlines() if "ingest_" in line]
        self.assertEqual([(it["kind"], it["topic"], it["first"], it["last"]) for it in events],
                         [("ingest_gap", "x", 3, 4), ("ingest_restarted", "x", 1, 5)])
        stored = subprocess.check_output([BOWLINE, "journal", "cat", str(self.work / "journal"), "x"])
        self.assertEqual(exchange.split(stored), sent)

    def test_a_flood_does_not_starve_the_nodes_own_traffic(self) -> None:
        ip(f"address add {OWN}/24 dev own0")
        self.start("feed", "echo", "--name", "feed", "--device", "udp", "--address", OWN, "--peer", f"ping={OWN}:7728",
                   "-o", f"control_socket={self.work}/feed.sock",
                   "-o", f"ingest=x format=none lines={A} history=64KiB")
        self.until("the start", self.ingests)
        self.start("ping", "ping", "feed", "--count", "200", "--name", "ping", "--device", "udp",
                   "--address", f"{OWN}:7728", "--peer", f"feed={OWN}:7727")
        data = frame(A, segment(1, 1))
        while self.processes["ping"].poll() is None:
            for _ in range(1000):
                self.wires[0].send(data)
        self.assertEqual(self.processes["ping"].returncode, 0, self.said("ping"))
        self.assertGreater(self.ingests()[0]["lines"][0]["wins"], 0)


class Dpdk(Nodes):
    def test_two_lines_on_af_packet(self) -> None:
        self.check_two_lines("af_packet:own0")

    def test_two_lines_on_af_xdp(self) -> None:
        self.check_two_lines("af_xdp:own0,xdp_mode=generic")

    def test_a_line_on_each_member_of_a_bond(self) -> None:
        self.check_two_lines("bond:af_packet:own0+af_packet:own1", wire_of_b=1)

    def test_kinds_of_lines_pass_the_xdp_filter(self) -> None:
        with self.preloaded("slow_filter"):
            self.check_kinds_of_lines("af_xdp:own0,xdp_mode=generic")
        self.assertIn("the filter is slow", self.said("feed"))

    def test_kinds_of_lines_on_a_node_with_keys(self) -> None:
        subprocess.run([BOWLINE, "key", "new", str(self.work / "feed.key")], check=True, capture_output=True)
        self.check_kinds_of_lines("af_packet:own0", "-o", "key=feed.key")

    def test_a_vlan_for_each_line(self) -> None:
        self.start_feed("af_packet:own0", [f"x format=iex-tp lines={A}/vlan=7,{A}/vlan=8 wait=1s"])
        good = [segment(1, 1), segment(2, 1)]
        for vlan, datagram in (0, segment(1, 5)), (9, segment(1, 6)), (7, good[0]), (8, good[1]):
            self.wires[0].send(frame(A, datagram, vlan=vlan))
        self.expect(good)
        self.assertEqual([it["wins"] for it in self.ingests()[0]["lines"]], [1, 1])


class Share(Nodes):
    def share(self, device: str, *options: str) -> str:
        if device == "udp":
            ip(f"address add {OWN}/24 dev own0")
        self.start("share", "share", "--device", device, "--host", str(self.work / "group"), "--sleep-after", "1ms",
                   *options)
        return f"host:{self.work}/group"

    def check_start_during_a_feed(self, device: str, *options: str) -> None:
        """The feed has no numbers, so nothing would recognize a copy. Another interface has the same group."""
        enough = threading.Event()

        def send() -> None:
            while not enough.wait(0.02):
                self.wires[0].send(frame(A, b"%d " % time.monotonic_ns()))
                self.wires[1].send(frame(A, b"foreign "))

        sender = threading.Thread(target=send)
        sender.start()
        self.addCleanup(sender.join)
        self.addCleanup(enough.set)
        with self.preloaded("slow_start"):
            shared = self.share(device, *options)
        self.start_feed(shared, [f"x format=none lines={A}"])
        out = self.work / "feed.out"
        self.until("the feed", out.read_bytes)
        enough.set()
        self.wires[0].send(frame(A, b"end "))
        self.until("the last datagram", lambda: b"end" in out.read_bytes())
        words = out.read_bytes().split()
        self.assertNotIn(b"foreign", words)
        self.assertCountEqual(words, set(words))
        self.assertIn("the start is slow", self.said("share"))

    def test_a_start_during_a_feed(self) -> None:
        self.check_start_during_a_feed("af_packet:own0")

    def test_a_start_during_a_feed_with_two_queues(self) -> None:
        self.check_start_during_a_feed("af_packet:own0", "--queues", "2")

    def test_a_start_during_a_feed_on_a_complete_device_string(self) -> None:
        self.check_start_during_a_feed("net_af_packet0,iface=own0")

    def test_a_start_during_a_feed_on_pcap(self) -> None:
        self.check_start_during_a_feed("pcap:own0")

    def test_kinds_of_lines_on_udp(self) -> None:
        table = pathlib.Path("/proc/net/udp")
        self.check_kinds_of_lines(self.share("udp"), ready=lambda: self.until(
            "the sockets", lambda: all(f":{port:04X} " in table.read_text() for port in (5001, 5002))))

    def test_kinds_of_lines_on_af_packet(self) -> None:
        self.check_kinds_of_lines(self.share("af_packet:own0"))


class Capture(Nodes):
    def play(self, keys: str, *options: str, feed_format: str = "iex-tp") -> int:
        self.start("feed", "sub", "x", "--until-end", "--json", "--name", "feed", "--device", f"host:{self.work}/group",
                   "-o", f"ingest=x format={feed_format} lines={A},{B} capture=day.pcap.gz {keys}", *options)
        return self.processes["feed"].wait(60)

    def test_any_speed_gives_the_same_messages(self) -> None:
        day = exchange.generated_day(3000)
        exchange.write_capture(self.work / "day.pcap.gz", exchange.on_two_lines(day, [A, B], 777), 10**18)
        results = []
        for keys, least_seconds in ("speed=max history=64KiB", 0), ("speed=1x", 0.6):
            begin = time.monotonic()
            self.assertEqual(self.play(keys), 0, self.said("feed"))
            self.assertGreater(time.monotonic() - begin, least_seconds)
            self.assertEqual(self.gaps(), [exchange.numbers_of(day[777])])
            results.append(self.received())
        self.assertTrue(results[0] == results[1])
        self.assertTrue([it for it in results[0] if exchange.numbers_of(it)] ==
                        [it for it in day if it != day[777] and exchange.numbers_of(it)])

    def test_a_wrong_format_or_node_gets_a_warning(self) -> None:
        day = exchange.generated_day(3000)
        exchange.write_capture(self.work / "day.pcap.gz", exchange.on_two_lines(day, [A, B], 777), 10**18)
        self.play("speed=max", "-o", "ingest=z format=none lines=239.1.1.1:5000 node=fed", feed_format="mdp3")
        self.assertIn("check that the feed has the format mdp3", self.said("feed"))
        self.assertIn("ingest 'z' is left to the node 'fed'", self.said("feed"))

    def test_a_unicast_line_of_another_machine_gets_a_warning(self) -> None:
        self.start_feed("udp", ["x format=none lines=192.0.2.77:5000"])
        self.assertIn("the line 192.0.2.77:5000 is neither a multicast group nor an address", self.said("feed"))

    def test_a_source_on_a_node_that_is_no_peer_gets_a_warning(self) -> None:
        self.start_feed("udp", ["x format=moldudp64 lines=itch@fed2"])
        self.assertIn("ingest 'x' has a source on 'fed2', which is neither this node nor", self.said("feed"))

    def test_a_message_has_the_time_of_its_capture(self) -> None:
        exchange.write_capture(self.work / "day.pcap.gz", [(123, frame(A, segment(1, 1)))], 10**18)
        self.assertEqual(self.play("speed=max", "--lines", "--times"), 0, self.said("feed"))
        self.assertIn(b"2001-09-09T01:46:40.000000123", (self.work / "feed.out").read_bytes())

    def test_a_missing_or_foreign_capture_is_explained(self) -> None:
        self.assertNotEqual(self.play(""), 0)
        self.assertIn("the ingest for 'x': 'day.pcap.gz': No such file", self.said("feed"))
        exchange.write_capture(self.work / "day.pcap.gz", [(0, frame("233.9.9.9:99", segment(1, 1)))], 0)
        self.assertEqual(self.play(""), 1)
        self.assertIn("its first goes to 233.9.9.9:99", self.said("feed"))


if __name__ == "__main__":
    unittest.main()
