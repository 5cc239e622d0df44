"""Bonds on switches that fail without dropping a link. bond_paths.sh runs this in a network of its own.

    a0 ── switch0 ── up0 ── down0 ─┐
    a1 ── switch1 ── up1 ── down1 ─┴─ core ── b0, in a second network
"""

import collections
import contextlib
import json
import os
import pathlib
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request
from collections.abc import Callable
from typing import Any

from exchange import frame
from timing import checks_timing

BOWLINE = os.environ["BOWLINE"]
PEER_BOWLINE = os.environ.get("OLD_BOWLINE", BOWLINE)
PACKET, XDP = "bond:af_packet:a0+af_packet:a1", "bond:af_xdp:a0+af_xdp:a1"
SMALL = "-o hugepages=off -o window=64 -o held_max=16 -o packet_pool=4096"
A, B = "233.1.1.1:5000", "233.1.1.2:5000"
SO_TIMESTAMP, SOL_PACKET, PACKET_IGNORE_OUTGOING = 29, 263, 23
REQUEST_SERVER = """
import socket
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(("10.9.0.2", 26478))
while True:
    request, client = server.recvfrom(100)
    server.sendto(request + b"\\0\\1x", client)
"""


def run(command: str) -> None:
    subprocess.run(command.split(), check=True, stdout=subprocess.DEVNULL)


def cut(end: str) -> None:
    """That end of a trunk drops all that it should send."""
    run(f"tc qdisc add dev {end} root pfifo limit 0")


def mend(end: str) -> None:
    run(f"tc qdisc delete dev {end} root")


def mac_of(member: int) -> str:
    return pathlib.Path(f"/sys/class/net/a{member}/address").read_text().strip()


def mold(number: int) -> bytes:
    return struct.pack(">10sQHHc", b"SESSION 42", number, 1, 1, b"x")


class Switches(unittest.TestCase):
    def setUp(self) -> None:
        self.work = pathlib.Path(tempfile.mkdtemp())
        self.processes: dict[str, Any] = {}
        pathlib.Path("/proc/sys/net/ipv6/conf/default/disable_ipv6").write_text("1")
        far = self.start("far", ["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE)
        self.until("the second network", lambda: self.output("far"))
        self.far = f"nsenter --net=/proc/{far.pid}/ns/net"
        self.addCleanup(run, "ip link delete group 1")
        for switch in "core", "switch0", "switch1":
            run(f"ip link add {switch} group 1 up type bridge mcast_snooping 0")
        for n in 0, 1:
            run(f"ip link add port{n} group 1 master switch{n} up type veth peer name a{n}")
            run(f"ip link add up{n} group 1 master switch{n} up type veth peer name down{n}")
            run(f"ip link set down{n} master core up")
            run(f"ip link set a{n} up")
            # Unlike a veth, a NIC would not take the other member's frames.
            run(f"bridge fdb add {mac_of(n)} dev down{n} master static sticky")
        run(f"ip link add port_b group 1 master core up type veth peer name b0 netns {far.pid}")
        run(f"{self.far} ip link set b0 up")
        run(f"{self.far} ethtool -K b0 tx off")

    def start(self, name: str, words: list[str], **pipes: Any) -> Any:
        with open(self.work / f"{name}.out", "wb") as out, open(self.work / f"{name}.err", "wb") as err:
            process = self.processes[name] = subprocess.Popen(words, stderr=err, cwd=self.work, bufsize=0,
                                                              **{"stdout": out, **pipes})
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def shared(self, device: str) -> str:
        self.start("share", f"{BOWLINE} share --device {device} --host ./group --sleep-after 1ms".split())
        return "host:./group"

    def output(self, name: str) -> bytes:
        return (self.work / f"{name}.out").read_bytes()

    def said(self, name: str = "a") -> str:
        return (self.work / f"{name}.err").read_text()

    def until(self, what: str, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + 60 * int(os.environ.get("BOWLINE_TEST_SLOWNESS", 1))
        while not condition():
            self.assertLess(time.monotonic(), deadline, f"{what}: " + "".join(map(self.said, self.processes)))
            time.sleep(0.02)

    def bowline(self, words: str) -> str:
        return subprocess.run([BOWLINE, *words.split()], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              cwd=self.work, check=False).stdout

    def ctl(self, words: str, node: str = "a") -> str:
        return self.bowline(f"ctl --socket ./{node}.sock {words}")

    def await_paths(self, wanted: str) -> None:
        """The active member's is in capitals."""
        self.until(wanted, lambda: wanted.split() == [it["path"].upper() if it["active"] else it["path"]
                                                      for it in json.loads(self.ctl("peers --json"))["bond"]])


class Streams(Switches):
    """b sends numbered lines to a all the time."""

    def begin(self, device: str, peer: str = "udp", net: str = "10.9.0.", both: str = "", own: str = "") -> None:
        if peer == "udp":
            run(f"{self.far} ip address add {net}2/24 dev b0" + (" nodad" if ":" in net else ""))
        self.a_options = (f"--name a --device {device} --address {net}1/24 --peer b={net}2 -o control_socket=./a.sock "
                          f"{both} {SMALL if device.startswith('bond') else ''}")
        a = self.start("a", f"{BOWLINE} cat --from b --wait 5min {self.a_options} {own}".split(),
                       stdout=subprocess.PIPE)
        b = self.start("b", (f"{self.far} {PEER_BOWLINE} cat --to a --lines --wait 5min --name b --device {peer} "
                             f"--address {net}2/24 --peer a={net}1 -o control_socket=./b.sock {both} "
                             f"{'' if peer == 'udp' else SMALL}").split(), stdin=subprocess.PIPE)
        self.sent, self.received, self.times = bytearray(), bytearray(), []
        self.enough = threading.Event()
        self.addCleanup(self.enough.set)

        def write() -> None:
            while not self.enough.wait(0.005):
                lines = b"".join(b"%099d\n" % (len(self.sent) + n) for n in range(40))
                self.sent += lines
                b.stdin.write(lines)
            b.stdin.close()

        def read() -> None:
            while data := a.stdout.read(1 << 20):
                self.received += data
                self.times.append(time.monotonic())

        for work in write, read:
            threading.Thread(target=work, daemon=True).start()
        self.flows()
        self.times.clear()
        self.flows()

    def flows(self) -> None:
        wanted = len(self.sent) + 40_000
        self.until("more lines", lambda: len(self.received) > wanted)

    def end(self) -> None:
        self.flows()
        times = self.times[:]
        pause = max(later - earlier for earlier, later in zip(times, times[1:]))
        print(f"{self.id()}: the longest pause was {pause * 1000:.0f} ms")
        # The second bound is still below what a peer takes to get over a wrong MAC address by itself.
        self.assertLess(pause, 1 if checks_timing() else 4.5)
        self.assertNotRegex(self.said("b"), "is free|another machine")
        self.enough.set()
        self.assertEqual([self.processes[name].wait(60) for name in "ab"], [0, 0])
        self.until("every line, once", lambda: self.received == self.sent)

    def check_both_directions(self) -> None:
        for end, before, after in ("up0", "UP up", "down UP"), ("down1", "up UP", "UP down"):
            self.await_paths(before)
            cut(end)
            self.flows()
            self.await_paths(after)
            mend(end)
        self.assertEqual(json.loads(self.ctl("counters --json"))["counters"]["device_switch_overs"], 2)
        self.end()

    def test_dead_paths_on_af_xdp(self) -> None:
        self.begin(XDP)
        self.check_both_directions()

    def test_dead_paths_with_ipv6(self) -> None:
        self.begin(XDP, net="fd09::")
        self.check_both_directions()

    def test_dead_paths_on_a_vlan(self) -> None:
        self.begin(XDP, "af_packet:b0", both="-o vlan=7")
        self.check_both_directions()

    def test_dead_paths_with_two_workers(self) -> None:
        self.begin(PACKET, "af_packet:b0", "fd09::", "-o vlan=7",
                   "--peer absent=fd09::3 -o mode=dedicated -o workers=2 -o idle_sleep=200us")
        self.check_both_directions()

    def test_dead_paths_behind_share(self) -> None:
        self.begin(self.shared(PACKET))
        cut("down0")
        self.end()

    def test_quick_switch_overs_are_no_address_conflict(self) -> None:
        self.begin(PACKET, "af_packet:b0", "fd09::")
        for member in 1, 0:
            self.assertRegex(self.ctl("switch-over"), rf"af_packet:a{member} +yes +yes +\w+ +yes")
            self.flows()
        run("ip link set port0 down")
        self.end()

    def test_a_peer_may_send_to_the_backup(self) -> None:
        self.begin(XDP)
        self.await_paths("UP up")
        run(f"{self.far} ip neighbour replace 10.9.0.1 dev b0 lladdr {mac_of(1)} nud reachable")
        self.flows()
        run("ip link set port1 down")
        self.end()

    def test_a_switch_that_answers_for_the_gateway_is_left_unless_the_operator_insists(self) -> None:
        for name in "core", "switch0", "switch1", "a0", "a1":
            pathlib.Path(f"/proc/sys/net/ipv4/conf/{name}/arp_ignore").write_text("1")
        run("ip address add 10.9.0.254/24 dev switch0")
        self.begin(PACKET + ",arp_ip_target=10.9.0.254", both="-o suspect_after=5min")
        self.await_paths("UP up")
        cut("up0")
        cut("down0")
        self.flows()
        self.await_paths("down UP")
        self.assertRegex(self.ctl("switch-over a0 --force"), r"af_packet:a0 +yes +yes")
        self.await_paths("UP down")
        self.ctl("switch-over auto")
        self.await_paths("down UP")
        self.assertIn("because that reaches more of the network", self.said())
        self.flows()
        self.times.clear()
        self.end()

    def test_arp_stays_below_the_switches_limit(self) -> None:
        """From the start on, with 80 absent peers, 40 hosts that ask, and a core switch that is away for a while."""
        wires = [socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0) for _ in range(2)]
        for n, wire in enumerate(wires):
            self.addCleanup(wire.close)
            wire.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
            wire.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
            wire.bind((f"port{n}", 3))  # a socket for ARP alone would get nothing from a bridge's port
        times: list[list[float]] = [[], []]

        def capture() -> None:
            with contextlib.suppress(OSError, ValueError):
                while True:
                    for wire in select.select(wires, [], [], 1)[0]:
                        got, stamps, _, _ = wire.recvmsg(100, 100)
                        if got[12:14] == b"\x08\x06":
                            seconds, microseconds = struct.unpack("qq", stamps[0][2])
                            times[wires.index(wire)].append(seconds + microseconds / 1e6)

        threading.Thread(target=capture, daemon=True).start()
        self.begin(PACKET, both="-o suspect_after=5min",
                   own=" ".join(f"--peer absent{n}=10.9.0.{100 + n}" for n in range(80)))
        self.await_paths("UP up")
        for n in range(40):
            run(f"{self.far} ip address add 10.9.0.{10 + n}/24 dev b0")
        for n in range(40):
            mac = bytes([2, 0, 0, 0, 1, n])
            wires[0].send(b"\xff" * 6 + mac + bytes.fromhex("0806 0001 0800 0604 0001") + mac
                          + bytes([10, 9, 0, 10 + n]) + bytes(6) + socket.inet_aton("10.9.0.1"))
        run("ip link set core down")
        self.await_paths("SUSPECT suspect")
        run("ip link set core up")
        self.await_paths("UP up")
        self.flows()
        self.times.clear()
        cut("up0")
        self.flows()
        self.await_paths("down UP")
        self.until("the log", lambda: "arp_rate_max" in self.said())
        self.end()
        for of_member in times:
            most = max(sum(first <= it <= first + 1 for it in of_member) for first in of_member)
            self.assertIn(most, range(5, 16))

    def test_operators_see_a_dead_backup_and_switch(self) -> None:
        self.begin(PACKET + ",primary=a1,updelay=200", own="-o metrics=127.0.0.1:9464")
        self.await_paths("up UP")
        cut("down0")
        self.await_paths("down UP")
        warning = "member 'af_packet:a0' has a link, but does not reach the network"
        self.until("the log", lambda: warning in self.said())
        self.assertIn(warning, self.bowline("doctor " + self.a_options))
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:9464/metrics") as page:
            self.assertIn(b'bowline_bond_member_path_down{device="af_packet:a0"} 1', page.read())
        self.assertRegex(self.ctl("switch-over a0"), "would be cut off.*--force")
        self.assertIn("name a0 or a1", self.ctl("switch-over a2"))
        self.assertIn("is no 'bond:'", self.ctl("switch-over", "b"))
        mend("down0")
        self.until("the log", lambda: "member 'af_packet:a0' reaches the network again" in self.said())
        self.ctl("switch-over a0")
        self.await_paths("UP up")
        self.ctl("switch-over auto")
        self.await_paths("up UP")
        self.assertIn("bond:DEVICE+DEVICE", self.bowline("devices"))
        self.end()


class Feeds(Switches):
    def setUp(self) -> None:
        super().setUp()
        self.wires = [socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0) for _ in range(2)]
        for n, wire in enumerate(self.wires):
            self.addCleanup(wire.close)
            wire.bind((f"port{n}", 3))
            wire.settimeout(60)

    def begin(self, device: str, ingest: str, options: str = "") -> None:
        self.start("a", (f"{BOWLINE} sub x --json --name a --device {device} --address 10.9.0.1/24 "
                         f"{options} -o control_socket=./a.sock -o").split() + [f"ingest=x {ingest}"])
        self.until("the start", lambda: "topic_started" in self.said())

    def report(self, member: int, kind: int = 0x22) -> tuple[str, bytes]:
        """The source and the body of the node's next IGMP report of that type."""
        while (got := self.wires[member].recv(2000))[23] != 2 or got[38] != kind:
            pass
        self.assertEqual(sum(struct.unpack(">12H", got[14:38])) % 0xFFFF, 0)
        self.assertEqual(got[6:12].hex(":"), mac_of(member))
        return socket.inet_ntoa(got[26:30]), got[42:14 + int.from_bytes(got[16:18], "big")]

    def frames_so_far(self, member: int) -> list[bytes]:
        frames = []
        while select.select([self.wires[member]], [], [], 0)[0]:
            frames.append(self.wires[member].recv(2000))
        return frames

    def send_on_both(self, datagram: bytes) -> None:
        for wire in self.wires:
            wire.send(frame(A, datagram))

    def check_one_copy(self, device: str) -> None:
        """The feed is already arriving when the node starts."""
        run("ip link set up1 down")
        enough = threading.Event()
        self.addCleanup(enough.set)

        def count() -> None:
            while not enough.wait(0.005):
                self.send_on_both(b"%d " % time.monotonic_ns())

        exchange = threading.Thread(target=count)
        exchange.start()
        self.begin(device, f"format=none lines={A}")
        self.assertEqual([self.report(member)[0] for member in (0, 1)], ["10.9.0.1", "0.0.0.0"])
        self.until("the feed", lambda: self.output("a"))
        enough.set()
        exchange.join()
        for member, wire in enumerate(self.wires):
            for datagram in b"x ", b"x ", b"y ", b"end%d " % member:
                wire.send(frame(A, datagram))
        self.until("the datagrams", lambda: self.output("a").count(b"end") == 2)
        counts = collections.Counter(self.output("a").split())
        self.assertEqual({word: times for word, times in counts.items() if times != 1}, {b"x": 2})
        self.assertIn(b"y", counts)

    def test_a_pause_of_the_node_makes_no_copy_late(self) -> None:
        run("ip link set up1 down")
        self.begin(PACKET, f"format=none lines={A}")
        self.wires[0].send(frame(A, b"x"))
        self.until("the datagram", lambda: self.output("a"))
        self.processes["a"].send_signal(signal.SIGSTOP)
        time.sleep(3)
        self.frames_so_far(0)
        self.processes["a"].send_signal(signal.SIGCONT)
        # A beacon shows that the bond has looked at its clock.
        self.until("a beacon", lambda: any(got[12:14].hex() == "88b6" for got in self.frames_so_far(0)))
        for datagram in b"x", b"y":
            self.wires[1].send(frame(A, datagram))
        self.until("the next datagram", lambda: self.output("a").endswith(b"y"))
        self.assertEqual(self.output("a"), b"xy")

    def test_a_feed_without_numbers_is_published_once(self) -> None:
        self.check_one_copy(PACKET)

    def test_a_feed_without_numbers_is_published_once_behind_share(self) -> None:
        self.check_one_copy(self.shared(PACKET))

    def check_separate_networks(self, options: str, paths: str) -> None:
        run("ip link set up1 down")
        run(f"{self.far} ip address add 10.9.0.2/24 dev b0")
        self.start("server", [*self.far.split(), sys.executable, "-c", REQUEST_SERVER])
        self.begin(PACKET + options, "format=moldudp64 request_servers=10.9.0.2:26478 retransmission_wait=10s lines="
                   f"{A}/interface=a0/source=10.9.0.8,{A}/interface=a0/source=10.9.0.9,"
                   f"{B}/interface=a1/address=10.8.0.1")
        join_of_a = "10.9.0.1", bytes.fromhex("00000001 05000002 e9010101 0a090008 0a090009")
        self.until("one record with both sources", lambda: self.report(0) == join_of_a)
        self.assertEqual(self.report(1), ("10.8.0.1", bytes.fromhex("00000001 04000000 e9010102")))
        # Only B's router speaks IGMPv2.
        self.wires[1].send(bytes.fromhex("01005e000001 020000000009 0800 4500001c 00000000 0102d9df 00000000 e0000001"
                                         "1101eefe 00000000").ljust(60, b"\0"))
        self.assertEqual(self.report(1, 0x16), ("10.8.0.1", socket.inet_aton("233.1.1.2")))
        run("ip link set port0 down")
        self.await_paths("unknown UNKNOWN")
        self.wires[1].send(frame(B, mold(1)))
        self.until("line B", lambda: self.output("a"))
        self.wires[0].getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
        self.frames_so_far(0)
        run("ip link set port0 up")
        self.await_paths(paths)
        self.assertEqual(self.report(0), join_of_a)
        self.wires[0].send(frame(A, mold(3), source="10.9.0.9"))
        self.until("the retransmission", lambda: self.output("a") == mold(1) + mold(2) + mold(3))

    def test_separate_networks(self) -> None:
        self.check_separate_networks(",primary=a0,arp_interval=0,updelay=0", "UNKNOWN unknown")
        self.assertNotIn("not reach", self.said())

    def test_separate_networks_without_options(self) -> None:
        """As 0.5.0 was configured. The peer is absent, and the exchange's network answers for its address."""
        run("ip link set up1 down")
        run("ip address add 10.9.0.2/24 dev switch1")
        for name in "core", "switch0", "a0", "a1":
            pathlib.Path(f"/proc/sys/net/ipv4/conf/{name}/arp_ignore").write_text("1")
        self.begin(PACKET, f"format=moldudp64 lines={A},{B}", "--peer b=10.9.0.2")
        self.until("the bond's word", lambda: "separate networks" in self.said())
        self.assertNotRegex(self.said(), "switched over|not reach")
        self.await_paths("UNKNOWN unknown")
        kinds = {(got[12:14].hex(), got[23]) for got in self.frames_so_far(1) if got[6:12].hex(":") == mac_of(1)}
        self.assertLessEqual(kinds, {("0800", socket.IPPROTO_IGMP)})
        for member, line in enumerate((A, B)):
            self.wires[member].send(frame(line, mold(member + 1)))
            self.until(line, lambda: self.output("a").endswith(mold(member + 1)))
        run("ip link set up1 up")
        self.await_paths("UP up")

    def test_probes_find_the_nodes_own_network(self) -> None:
        self.check_separate_networks("", "UP down")
        self.assertIn("primary=MEMBER,arp_interval=0", self.said())


if __name__ == "__main__":
    unittest.main()
