"""What an engine does to the process that houses it, and what it says when that process is at a limit."""

import pathlib
import re
import resource
import signal
import socket

from cluster import NUMBERS, ip
from house import House
from servers import wait_for

FAULTS = {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGTRAP, signal.SIGSYS}


class Everything(House):
    def landlord_with_everything(self, device=None, **options):
        """Its etcd accepts calls and never answers."""
        etcd = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.metrics = ("127.0.0.1", 20000 + next(NUMBERS))
        return self.landlord(device, metrics="%s:%d" % self.metrics, telemetry="on", views="etcd", cluster="c",
                             etcd_timeout="100ms", etcd=f"http://127.0.0.1:{etcd.getsockname()[1]}", **options)

    def visit(self, landlord):
        """Connects to all its services, and starts a capture."""
        scrape = self.enterContext(socket.create_connection(self.metrics))
        scrape.sendall(b"GET /metrics")
        telemetry = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        telemetry.connect("/run/dpdk/n1/dpdk_telemetry.v2")
        self.assertIn(b"pid", telemetry.recv(1000))
        capture = self.folder / "capture.pcapng"
        self.command("capture", capture, "--socket", landlord.socket)
        wait_for("the capture", lambda: capture.exists() and capture.stat().st_size)


class Children(Everything):
    def test_inherit_nothing_of_the_services(self):
        landlord = self.landlord_with_everything(start="start-among-children")
        self.visit(landlord)
        self.assertEqual(landlord.do("wait"), "waited")
        self.assertEqual(landlord.do("inherited"), "")
        landlord.do("stop")
        self.assertEqual(landlord.do("inherited"), "")

    def test_inherit_nothing_of_a_reopened_interface(self):
        for kind in ("af_packet", "af_xdp", "pcap", "tap"):
            with self.subTest(kind):
                name = "tapa" if kind == "tap" else self.cable(kind)[0]
                landlord = self.landlord(f"{kind}:{name}", start="start-among-children")
                self.assertEqual(landlord.do("inherited"), "")
                ip(f"link delete {name}")
                if kind != "tap":
                    self.cable(kind)
                wait_for("the new port", lambda: self.counter(landlord.socket, "device_reopened"))
                self.assertEqual(landlord.do("inherited"), "")
                landlord.kill()

    def test_inherit_nothing_of_a_memif_that_has_connected(self):
        for ours, theirs in (("server", "client"), ("client", "server")):
            with self.subTest(ours):
                memif = f"memif:{self.folder}/{ours},role="
                landlord = self.landlord(memif + ours)
                peer = self.node(2, memif + theirs)
                self.meets(landlord.socket)
                self.assertEqual(landlord.do("inherited"), "")
                peer.kill()
                landlord.kill()


class State(Everything):
    def test_every_thread_leaves_signals_to_the_program(self):
        landlord = self.landlord_with_everything()
        self.visit(landlord)
        pid, masks = landlord.process.pid, {}
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            try:
                masks[int(task.name)] = int(re.search(r"SigBlk:\s*(\w+)", (task / "status").read_text())[1], 16)
            except (FileNotFoundError, ProcessLookupError):
                pass  # a resolver that has ended
        self.assertEqual(masks.pop(pid), 0)
        self.assertGreater(len(masks), 10)
        for mask in masks.values():
            unblocked = {number for number in signal.valid_signals() if not mask >> number - 1 & 1}
            self.assertEqual(unblocked - FAULTS, {signal.SIGKILL, signal.SIGSTOP})

    def test_nothing_of_the_process_changes(self):
        landlord = self.landlord_with_everything("tap:tap0", wrap=("prlimit", "--nofile=512:1024"), start=None)
        before = landlord.do("state").split()
        self.assertEqual(landlord.do("start"), "started")
        self.assertEqual(landlord.do("state").split(), before)
        landlord.do("stop")
        self.assertEqual(landlord.do("state").split(), before)

    def test_a_tap_needs_no_signal(self):
        landlord = self.landlord("tap:tap1", wrap=("env", "--block-signal"))
        self.node(2, "af_packet:tap1")
        self.meets(landlord.socket)

    def test_a_scraper_that_hangs_up_does_not_kill_it(self):
        landlord = self.landlord(metrics="[::1]:9464")
        for _ in range(10):
            with socket.create_connection(("::1", 9464)) as scrape:
                scrape.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        with socket.create_connection(("::1", 9464)) as scrape, scrape.makefile() as answer:
            scrape.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
            self.assertIn("bowline_answering 1", answer.read())
        self.assertEqual(landlord.do("stop"), "stopped")

    def test_metrics_on_every_ipv6_address(self):
        self.landlord(metrics="[::]:9465")
        socket.create_connection(("::1", 9465)).close()


class Limits(House):
    def sweep(self, limit, values, words, device=None, user=None):
        """Raises the limit until the engine starts with all its services. Until then every error names it."""
        for value in values:
            landlord = self.landlord(device, start=None, metrics="127.0.0.1:9466")
            landlord.do("state")  # it has been loaded
            used = int(pathlib.Path(f"/proc/{landlord.process.pid}/statm").read_text().split()[0]) * 4096
            resource.prlimit(landlord.process.pid, limit, (value + (used if limit == resource.RLIMIT_AS else 0),) * 2)
            if user:
                landlord.do(f"user {user}")
            said = landlord.do("start")
            status, log = landlord.finish()
            self.assertEqual(status, 0, f"at {value}: {said} {log}")
            if said == "started" and "running without" not in log:
                return self.assertNotEqual(value, values[0])
            self.assertIn(words, said + log, f"at {value}")
        self.fail("it never starts")

    def test_threads(self):
        self.sweep(resource.RLIMIT_NPROC, range(1, 20), "ulimit -u", user=24101)

    def test_descriptors(self):
        self.sweep(resource.RLIMIT_NOFILE, range(4, 40), "ulimit -n")

    def test_address_space(self):
        self.sweep(resource.RLIMIT_AS, [0, *(int(1.5 ** step) << 20 for step in range(4, 25))], "ulimit -v")

    def test_locked_memory(self):
        wrap = ("prlimit", "--memlock=4194304", "setpriv", "--bounding-set=-ipc_lock")
        landlord = self.landlord(start=None, wrap=wrap)
        self.assertEqual(landlord.do("lock"), "done")
        self.assertIn("ulimit -l", landlord.do("start"))

    def test_file_size(self):
        self.sweep(resource.RLIMIT_FSIZE, [4096, 1 << 20, 1 << 26], "ulimit -f", f"memif:{self.folder}/m,role=client")

    def test_a_capture_ends_at_the_limit_and_the_program_lives(self):
        landlord = self.landlord(heartbeat="1ms")
        self.node(2)
        self.meets(landlord.socket)
        resource.prlimit(landlord.process.pid, resource.RLIMIT_FSIZE, (4096, 4096))
        self.ends(self.command("capture", self.folder / "capture.pcapng", "--socket", landlord.socket), 1, "ulimit -f")
        self.assertEqual(landlord.do("stop"), "stopped")

    def test_calls_without_memory_return(self):
        self.assertEqual(self.landlord().do("starve"), "1111111, then fine")

    def test_wait_without_descriptors(self):
        landlord = self.landlord()
        limits = resource.prlimit(landlord.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(landlord.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        self.assertIn("ulimit -n", landlord.do("wait"))
        resource.prlimit(landlord.process.pid, resource.RLIMIT_NOFILE, limits)
        self.assertEqual(landlord.do("wait"), "waited")
        self.assertTrue(self.answer(landlord.socket, "view"))
