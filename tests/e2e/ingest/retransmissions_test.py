"""Ingests that fill their holes. retransmissions.sh runs this in a network of its own.

The exchange has kernel sockets in a second network, so Linux checks the requests' headers, and answers ARP.
"""

import contextlib
import ctypes
import os
import socket
import struct
import subprocess
import time
import unittest
from collections.abc import Iterator

import exchange
from ingest_test import A, B, BOWLINE, OWN, OWN_MAC, Nodes, ip

HEADER = struct.Struct(">10sQH")
SESSION = b"SESSION 42"
START = 1 << 40
FAR, SECOND, BEYOND = exchange.SOURCE, "10.9.0.8", "10.8.0.9"
OWN6, FAR6 = "fd09::1", "fd09::9"
XDP = "af_xdp:own0,xdp_mode=generic"
LIBC = ctypes.CDLL(None)
CLONE_NEWNET = 0x40000000


def mold(first: int, count: int = 1) -> bytes:
    """The tests count from START."""
    return HEADER.pack(SESSION, START + first, count) + b"".join(struct.pack(">HQ", 8, first + i) for i in range(count))


def at(address: str, port: int) -> str:
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


@contextlib.contextmanager
def new_network() -> Iterator[str]:
    """Yields the path of the old one. The new one lasts as long as a socket that is made meanwhile."""
    with open("/proc/self/ns/net") as old:
        assert LIBC.unshare(CLONE_NEWNET) == 0
        try:
            yield f"/proc/{os.getpid()}/fd/{old.fileno()}"
        finally:
            assert LIBC.setns(old.fileno(), CLONE_NEWNET) == 0


class Requests(Nodes):
    def setUp(self) -> None:
        super().setUp()
        self.servers = {}
        self.own, self.far = OWN, FAR
        with new_network() as old:
            subprocess.run(["nsenter", f"--net={old}", "ip", "link", "set", "far0", "netns", str(os.getpid())],
                           check=True)
            subprocess.run(["ethtool", "-K", "far0", "tx", "off"], check=True, capture_output=True)
            ip("link set far0 up")
            for address in FAR, SECOND, BEYOND, FAR6:
                ip(f"address add {address}/24 dev far0" + (" nodad" if address == FAR6 else ""))
                server = socket.socket(socket.AF_INET6 if address == FAR6 else socket.AF_INET, socket.SOCK_DGRAM)
                self.servers[address] = server
                server.bind((address, 26478))
                server.settimeout(60)

    def doCleanups(self) -> None:
        super().doCleanups()
        for server in self.servers.values():  # last, because `own0` goes with their network
            server.close()

    def send(self, datagram: bytes) -> None:
        self.servers[self.far].sendto(datagram, (self.own, 5002))

    def output(self) -> bytes:
        return (self.work / "feed.out").read_bytes()

    def launch(self, device: str, keys: str, *options: str) -> None:
        if device.endswith("udp"):
            ip(f"address replace {self.own}/24 dev own0" + (" nodad" if self.own == OWN6 else ""))
        if device.startswith("share "):
            self.start("share", "share", "--device", device.split()[1], "--host", f"{self.work}/group",
                       "--sleep-after", "1ms")
            device = f"host:{self.work}/group"
        self.start("feed", "sub", "x", "--json", "--name", "feed", "--device", device, *options,
                   *(() if device == "udp" else ("--address", f"{self.own}/24")),
                   "-o", f"control_socket={self.work}/feed.sock",
                   "-o", f"ingest=x format=moldudp64 lines={at(self.own, 5002)} {keys}")

    def begin(self, device: str, keys: str, *options: str) -> None:
        self.launch(device, keys, *options)
        self.until("the start", lambda: "topic_started" in self.said("feed") or
                   self.assertIsNone(self.processes["feed"].poll(), self.said("feed")))
        self.until("the first datagram", lambda: self.output() or self.send(mold(0)))

    def answer(self, server: str) -> tuple[int, int, int]:
        """With at most three messages, after a stranger's answer. Returns the request's number, count and port."""
        request, client = self.servers[server].recvfrom(100)
        session, first, count = HEADER.unpack(request)
        self.assertEqual(session, SESSION)
        if server == FAR:
            self.servers[BEYOND].sendto(mold(first - START)[:-1] + b"!", client)
        self.servers[server].sendto(mold(first - START, min(count, 3)), client)
        return first - START, count, client[1]

    def check_recovery(self, device: str, *options: str, server: str = FAR, keys: str = "", before: str = "") -> int:
        """Of two holes, of which only a heartbeat shows the second. Returns the port that has asked."""
        if server == FAR6:
            self.own, self.far = OWN6, FAR6
        self.begin(device, f"request_servers={before}{at(server, 26478)} retransmission_wait=10s {keys}", *options)
        self.send(mold(6))
        self.send(mold(9, 0))
        asked = set()
        while (7, 2) not in asked:
            first, count, port = self.answer(server)
            asked.add((first, count))
        self.assertEqual(asked, {(1, 5), (4, 2), (7, 2)})
        self.until("the heartbeat", lambda: self.output().endswith(mold(9, 0)))
        self.assertEqual(self.output(), mold(0) + mold(1, 3) + mold(4, 2) + mold(6) + mold(7, 2) + mold(9, 0))
        self.assertEqual(self.stop("feed"), 0)
        self.assertEqual(self.gaps(), [])
        return port

    def test_udp_and_a_port_that_is_taken(self) -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as rival:
            rival.bind((OWN, self.check_recovery("udp")))
            self.launch("udp", f"request_servers={FAR}:26478")
            self.assertNotEqual(self.processes["feed"].wait(60), 0)
            self.assertIn("unless 'retransmission_lines' has an address", self.said("feed"))
            self.assertEqual(self.check_recovery("udp", server=SECOND, keys=f"retransmission_lines={OWN}:6000"), 6000)

    def test_udp_with_ipv6_in_dedicated_mode(self) -> None:
        self.check_recovery("udp", "-o", "mode=dedicated", "-o", "idle_sleep=100us", server=FAR6)

    def test_udp_with_prefault_and_a_dead_first_server(self) -> None:
        self.check_recovery("udp", "-o", "prefault=on", before=f"{SECOND}:26478,")

    def test_af_packet_through_a_gateway_with_keys_in_dedicated_mode(self) -> None:
        subprocess.run([BOWLINE, "key", "new", str(self.work / "feed.key")], check=True, capture_output=True)
        self.check_recovery("af_packet:own0", "-o", f"gateway={FAR}", "-o", "key=feed.key", "-o", "mode=dedicated",
                            "-o", "idle_sleep=100us", server=BEYOND)

    def test_af_xdp(self) -> None:
        self.check_recovery(XDP)

    def test_af_xdp_with_ipv6(self) -> None:
        self.check_recovery(XDP, server=FAR6)

    def test_share_on_udp(self) -> None:
        self.check_recovery("share udp")

    def test_share_on_af_xdp(self) -> None:
        self.check_recovery(f"share {XDP}")

    def test_dead_servers_give_a_gap_and_one_warning_each(self) -> None:
        self.begin("udp", f"request_servers={FAR}:26478,{BEYOND}:26478 retransmission_wait=1s")
        begin = time.monotonic()
        self.send(mold(6))
        self.until("the gap", self.gaps)
        self.assertTrue(0.9 < time.monotonic() - begin < 10)
        self.assertEqual(self.gaps(), [range(START + 1, START + 6)])
        self.until("the warning", lambda: f"server {FAR}:26478 has not answered" in self.said("feed"))
        self.assertEqual(self.said("feed").count(f"server {BEYOND}:26478 cannot be reached: Network is unr"), 1)

    def test_the_pace_holds_in_an_outage(self) -> None:
        self.begin("udp", f"request_servers={FAR}:26478 request_rate=100 retransmission_wait=10s")
        begin = time.monotonic()
        self.send(mold(9000))
        for count in range(1, 41):
            self.answer(FAR)
            self.assertLessEqual(count, 8 + 101 * (time.monotonic() - begin))


class Frames(Nodes):
    def await_frame(self, part: bytes) -> int:
        """Returns its VLAN."""
        while True:
            data, ((*_, auxiliary),), *_ = self.wires[0].recvmsg(2000, 100)
            if part in data:
                return int(struct.unpack_from("H", auxiliary, 16)[0])

    def test_a_server_on_a_vlan_is_resolved_ahead_and_until_it_answers(self) -> None:
        self.wires[0].setsockopt(263, 8, 1)  # SOL_PACKET, PACKET_AUXDATA
        self.wires[0].settimeout(60)
        self.start_feed("af_packet:own0", [f"x format=moldudp64 lines={A} request_servers={FAR}:26478 "
                                           f"retransmission_wait=10s retransmission_lines={OWN}:6000"], "-o", "vlan=7")
        own, far, far_mac = socket.inet_aton(OWN), socket.inet_aton(FAR), b"\2\0\0\0\0\x09"
        self.assertEqual(self.await_frame(own + bytes(6) + far), 7)
        for number in 0, 2:
            self.wires[0].send(exchange.frame(A, mold(number), vlan=7))
        self.until("the warning", lambda: f"cannot be reached: {FAR} does not answer ARP" in self.said("feed"))
        self.wires[0].send(OWN_MAC + far_mac + bytes.fromhex("8100 0007 0806 0001 0800 0604 0002") +
                           far_mac + far + OWN_MAC + own)
        self.assertEqual(self.await_frame(mold(1)[:HEADER.size]), 7)
        self.wires[0].send(exchange.frame(f"{OWN}:6000", mold(1), vlan=7, mac=OWN_MAC))
        self.until("the datagrams", lambda: (self.work / "feed.out").read_bytes() == mold(0) + mold(1) + mold(2))

    def test_a_third_line_fills_a_hole_of_another_format(self) -> None:
        third = "224.67.0.201:16642"
        self.start_feed("udp", [f"x format=iex-tp lines={A},{B} retransmission_lines={third} retransmission_wait=10s"])
        day = [exchange.segment(number, 1) for number in range(1, 4)]
        for line in A, B:
            for datagram in day[::2]:
                self.wires[0].send(exchange.frame(line, datagram))
        self.until("the hole", lambda: [it["packets"] for it in self.ingests()[0]["lines"]] == [2, 2, 0])
        self.wires[0].send(exchange.frame(third, day[1]))
        self.expect(day)
        self.assertEqual(self.gaps(), [])

    def test_a_capture_has_retransmissions_and_asks_nobody(self) -> None:
        frames = [(ms * 10**6, exchange.frame(line, mold(number)))
                  for ms, line, number in ((0, A, 0), (1, A, 2), (100, f"{OWN}:6000", 1), (101, A, 4), (900, A, 5))]
        exchange.write_capture(self.work / "day.pcap.gz", frames, 10**18)
        self.start("feed", "sub", "x", "--until-end", "--json", "--name", "feed", "--device", f"host:{self.work}/group",
                   "-o", f"ingest=x format=moldudp64 lines={A} capture=day.pcap.gz speed=max "
                         f"request_servers={FAR}:26478 retransmission_lines={OWN}:6000")
        self.processes["feed"].wait(60)
        self.assertEqual((self.work / "feed.out").read_bytes(), b"".join(map(mold, (0, 1, 2, 4, 5))))
        self.assertEqual(self.gaps(), [range(START + 3, START + 4)])
        self.assertNotIn("request server", self.said("feed"))


if __name__ == "__main__":
    unittest.main()
