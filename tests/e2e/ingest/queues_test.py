"""What a paused node keeps of a burst, and what it says about drops and deaf lines. ingest_queues.sh runs this."""

import os
import pathlib
import re
import signal
import socket
import subprocess
import unittest
import urllib.request

from exchange import SOURCE, frame, segment
from ingest_test import A, B, BOWLINE, OWN, Nodes, ip

XDP = "af_xdp:own0,xdp_mode=generic"
FEED = f"x format=iex-tp lines={A},{B} wait=1s"
DEDICATED = "-o", "mode=dedicated", "-o", "idle_sleep=100us"
NODE = "--name", "feed", "--address", f"{OWN}/24"


class Bursts(Nodes):
    def listen(self, device: str, *options: str) -> None:
        self.start_feed(device, [FEED], "-o", "hugepages=off", *options)
        self.await_report(socket.inet_aton(B.split(":")[0]))

    def burst(self, count: int, lines: tuple[str, ...] = (A, B), paused: str = "feed") -> list[bytes]:
        """Sent while that process is stopped."""
        day = [segment(number, 1) for number in range(1, count + 1)]
        process = self.processes[paused]
        process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, process.pid, os.WSTOPPED)
        try:
            for datagram in day:
                for line in lines:
                    self.wires[0].send(frame(line, datagram))
        finally:
            process.send_signal(signal.SIGCONT)
        return day

    def check_kept(self, device: str, *options: str, count: int = 16_300) -> None:
        """The count leaves a little room for the kernel's own frames."""
        self.listen(device, *options)
        self.expect(self.burst(count))
        self.until("both lines", lambda: [it["packets"] for it in self.ingests()[0]["lines"]] == [count, count])
        self.assertNotIn("dropped", self.said("feed"))

    def test_af_packet(self) -> None:
        self.check_kept("af_packet:own0")

    def test_af_xdp(self) -> None:
        self.check_kept(XDP, "-o", "packet_pool=2048")

    def test_a_bond_in_dedicated_mode(self) -> None:
        self.check_kept("bond:af_packet:own0+af_packet:own1", *DEDICATED)

    def test_the_setting_lengthens_the_queue_and_the_inbox(self) -> None:
        self.check_kept(XDP, "-o", "rx_descriptors=65536", *DEDICATED, count=25_000)

    def test_the_setting_enlarges_the_sockets(self) -> None:
        self.check_kept("udp", "-o", "rx_descriptors=16384", count=25_000)

    def test_a_dedicated_worker_keeps_the_burst_while_the_owner_is_blocked(self) -> None:
        node = subprocess.Popen([BOWLINE, "sub", "x", *NODE, "--device", "af_packet:own0", *DEDICATED,
                                 "-o", f"ingest={FEED}", "-o", f"control_socket={self.work}/feed.sock"],
                                stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        with node:
            try:
                self.await_report(socket.inet_aton(B.split(":")[0]))
                for number in range(1, 30_001):  # its output fills the pipe
                    self.wires[0].send(frame(A, segment(number, 1)))
                self.until("the worker", lambda: re.search(r"device_rx_packets\D+3\d{4}", self.ctl("counters")))
                self.assertEqual(self.ingests()[0]["dropped"], 0)
            finally:
                node.kill()

    def check_counted(self, device: str, count: int, *options: str) -> None:
        self.listen(device, "-o", "rx_descriptors=256", *options)
        self.burst(count, (A,))
        self.until("the count", lambda: (it := self.ingests()[0])["device_dropped"] + it["lines"][0]["packets"] in
                   range(count, count + 50))
        self.until("the warning", lambda: re.search("dropped .* raise 'rx_descriptors'", self.said("feed")))
        self.assertEqual(self.ingests()[0]["dropped"], 0)

    def test_af_packet_counts_its_drops(self) -> None:
        self.check_counted("af_packet:own0", 1000)

    def test_af_xdp_counts_its_drops(self) -> None:
        self.check_counted(XDP, 1000)

    def test_udp_counts_the_drops_of_each_line(self) -> None:
        self.check_counted("udp", 30_000, "-o", "metrics=127.0.0.1:9464")
        a, b = self.ingests()[0]["lines"]
        drops = 30_000 - a["packets"]
        self.assertEqual((a["device_dropped"], b["device_dropped"]), (drops, 0))
        self.assertRegex(self.ctl("ingests"), rf"{A} .* {drops} +feed")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open("http://127.0.0.1:9464/metrics") as page:
            metrics = page.read().decode()
        line = f'{{topic="x",line="{A}"}}'
        for sample in (f"line_device_dropped_total{line} {drops}", f"line_for_retransmissions{line} 0",
                       f"line_malformed_total{line} 0", f'topic_device_dropped_total{{topic="x"}} {drops}',
                       'topic_live{topic="x"} 1', 'topic_duplicates_total{topic="x"} 0'):
            self.assertIn(f"bowline_ingest_{sample}\n", metrics)

    def share(self, descriptors: int) -> str:
        self.start("share", "share", "--device", "af_packet:own0", "--host", f"{self.work}/group",
                   "--sleep-after", "1ms", "-o", f"rx_descriptors={descriptors}")
        return f"host:{self.work}/group"

    def test_share_keeps_the_burst_for_a_member(self) -> None:
        self.check_kept(self.share(16_384), count=8000)

    def test_share_tells_of_its_drops(self) -> None:
        self.listen(self.share(256))
        self.burst(500, paused="share")
        self.until("the warning", lambda: re.search(r"7\d\d frames were dropped by the device", self.said("share")))


class Warnings(Nodes):
    def doctor(self, device: str, *options: str, line: str = A, within: str = "") -> str:
        """It ends with a trial start, which has to succeed."""
        done = subprocess.run([*within.split(), BOWLINE, "doctor", *NODE, "--device", device, "--json",
                               "-o", f"ingest=x format=none lines={line}", "-o", "hugepages=off", *options],
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_the_default_yields_to_limits(self) -> None:
        limited = "prlimit --memlock=8388608 setpriv --bounding-set=-ipc_lock"
        self.assertRegex(self.doctor("af_packet:own0", within=limited), "= 2048 instead of 32768: .*ulimit -l")
        small = "-o", "packet_pool=2048", "-o"
        self.assertIn("raise 'memory'", self.doctor(XDP, *small, "memory=64MiB"))
        self.assertIn("has 32768 descriptors", self.doctor(XDP, *small, "memory=256MiB"))

    def test_a_memif_takes_what_it_can(self) -> None:
        self.start_feed(f"memif:{self.work}/memif,role=client", [FEED], "-o", "rx_descriptors=32768",
                        "-o", "log_level=info")
        self.assertRegex(self.said("feed"), "(?s)holds 16384 packets instead of 32768.*rsize=14")

    def test_rmem_max(self) -> None:
        ip(f"address add {OWN}/24 dev own0")
        large = "-o", "rx_descriptors=262144", "-o", "mtu=1500"
        self.assertNotIn("each line's buffer", self.doctor("udp", *large))
        self.assertIn("net.core.rmem_max=402653184",
                      self.doctor("udp", *large, within="setpriv --bounding-set=-net_admin"))

    def test_doctor_agrees_with_the_kernel_about_rp_filter(self) -> None:
        ip(f"address add {OWN}/24 dev own0")
        ip("address add 10.9.1.1/24 dev own1")
        for mode, route, drops in (1, "own0", True), (1, "own1", False), (2, "own0", False), (2, "", True):
            ip(f"route replace default dev {route}" if route else "route delete default")
            pathlib.Path("/proc/sys/net/ipv4/conf/own1/rp_filter").write_text(str(mode))
            kernels = subprocess.run("ip route get 10.9.1.1 from 10.77.0.7 iif own1".split(), capture_output=True)
            self.assertEqual(kernels.returncode != 0, drops)
            for source in "", "/source=10.77.0.7":
                self.assertEqual("rp_filter" in self.doctor("udp", line=f"{A}{source}/interface=own1"), drops)

    def test_doctor_finds_a_line_without_an_interface(self) -> None:
        ip(f"address add {OWN}/24 dev own0")
        self.assertIn("has no such interface", self.doctor("udp", line=f"{A}/interface=own9"))
        self.assertNotIn("cannot be joined", self.doctor("udp"))

    def test_a_deaf_ingest_says_so_and_its_advice_helps(self) -> None:
        pathlib.Path("/proc/sys/net/ipv4/conf/all/rp_filter").write_text("1")
        self.start_feed("udp", [f"x format=none lines={A}/source={SOURCE}/interface=own1"], "-o", "log_level=info")
        self.wires[1].send(frame(A, segment(1, 1)))
        self.until("the warning", lambda: "has heard none of its lines" in self.said("feed"))
        advice, = re.findall(r"sysctl -w .*rp_filter=\d", self.said("feed"))
        subprocess.run(advice.split(), check=True, capture_output=True)
        self.wires[1].send(frame(A, segment(2, 1)))
        self.expect([segment(2, 1)])
        self.until("the relief", lambda: "hears a line now" in self.said("feed"))

    def test_node_logs_a_gap_once_and_malformed_datagrams_by_that_name(self) -> None:
        ip(f"address add {OWN}/24 dev own0")
        self.start("feed", "node", *NODE, "--device", "udp", "-o", f"control_socket={self.work}/feed.sock",
                   "-o", f"ingest=x format=iex-tp lines={A}")
        self.until("the start", self.ingests)
        for datagram in b"short", segment(1, 2), segment(5, 1):
            self.wires[0].send(frame(A, datagram))
        self.until("the gap", lambda: self.ingests()[0]["gaps"])
        self.stop("feed")
        said = self.said("feed") + (self.work / "feed.out").read_text()
        self.assertEqual(len(re.findall(r"3( to |\.\.)4", said)), 1, said)
        self.assertIn("ignored 1 malformed", said)


if __name__ == "__main__":
    unittest.main()
