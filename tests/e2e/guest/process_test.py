"""What an engine does to the process that houses it, and what it says when that process is at a limit."""

import contextlib
import pathlib
import re
import resource
import signal
import socket
import subprocess

from cluster import BOWLINE, NUMBERS, ip
from house import House
from servers import wait_for

FAULTS = {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGTRAP, signal.SIGSYS}
NO_HOOKS = ("env", "BOWLINE_DPDK_HOOKS=Off")


class Everything(House):
    def landlord_with_everything(self, device=None, etcd_timeout="100ms", **options):
        """Its etcd accepts calls and never answers."""
        etcd = self.etcd_listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.metrics = ("127.0.0.1", 20000 + next(NUMBERS))
        return self.landlord(device, metrics="%s:%d" % self.metrics, telemetry="on", views="etcd", cluster="c",
                             etcd_timeout=etcd_timeout, etcd=f"http://127.0.0.1:{etcd.getsockname()[1]}", **options)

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
    def test_inherit_nothing_while_the_engine_starts(self):
        self.assertEqual(self.landlord(telemetry="on", start=None).do("start-among-children"), "started")

    def test_inherit_nothing_of_the_services(self):
        # Each new attempt to reach etcd makes two descriptors of an old libcurl inheritable for a moment. So the first
        # attempt fails, which ends the start, and the second lasts for the rest of the test.
        landlord = self.landlord_with_everything(etcd_timeout="60s", start=None)
        self.etcd_listener.settimeout(60)
        landlord.tell("start")
        self.etcd_listener.accept()[0].close()
        self.assertEqual(landlord.reply(), "started")
        self.enterContext(self.etcd_listener.accept()[0])
        self.visit(landlord)
        # The HTTP server accepts in order, so this answer shows that it has set close-on-exec on both connections.
        scrape = self.enterContext(socket.create_connection(self.metrics))
        scrape.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        self.assertTrue(scrape.recv(1))
        self.assertEqual(landlord.do("wait"), "waited")
        self.assertEqual(landlord.do("inherited"), "")
        landlord.do("stop")
        self.assertEqual(landlord.do("inherited"), "")

    def test_inherit_nothing_of_a_reopened_interface(self):
        for kind in ("af_packet", "af_xdp", "pcap", "tap"):
            with self.subTest(kind):
                name = "tapa" if kind == "tap" else self.cable(kind)[0]
                # libpcap has no hooks, and does not tell its eventfd.
                start = "start" if kind == "pcap" else "start-among-children"
                allowed = ("", "anon_inode:[eventfd]") if kind == "pcap" else ("",)
                landlord = self.landlord(f"{kind}:{name}", start=start)
                self.assertIn(landlord.do("inherited"), allowed)
                ip(f"link delete {name}")
                if kind != "tap":
                    self.cable(kind)
                wait_for("the new port", lambda: self.counter(landlord.socket, "device_reopened"))
                self.assertIn(landlord.do("inherited"), allowed)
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


class Hooks(Everything):
    LIBRARIES = ("landlord", "libcivetweb", "libcrypto", "libcurl", "libnuma", "librte_eal")

    def hooked(self, landlord):
        """Those of LIBRARIES in which an import from the C library leads into Bowline."""
        process = pathlib.Path(f"/proc/{landlord.process.pid}")
        files = {}
        for start, end, path in re.findall(r"^(\w+)-(\w+) .*? (/.*)", (process / "maps").read_text(), re.M):
            files[path] = range(files[path].start if path in files else int(start, 16), int(end, 16))
        paths = {pathlib.Path(path).name.split(".")[0]: path for path in files}
        found = set()
        with open(process / "mem", "rb", buffering=0) as memory:
            for name in self.LIBRARIES + (("libpcap",) if "libpcap" in paths else ()):  # a driver loads it
                table = subprocess.check_output(["readelf", "--relocs", "--wide", paths[name]], text=True)
                slots = re.findall(r"^(\w+) +\w+ R_(?:X86_64|AARCH64)_(?:JUMP_SLOT|GLOB_DAT) .*@GLIBC_", table, re.M)
                self.assertTrue(slots, name)
                for slot in slots:
                    memory.seek(files[paths[name]].start + int(slot, 16))
                    if int.from_bytes(memory.read(8), "little") in files[paths["libbowline"]]:
                        found.add(name)
        return found

    def assert_children_get_no_messages(self, landlord):
        inherited = landlord.do("inherited")
        self.assertIn("pipe:", inherited, "the pipe of DPDK's interrupt thread shows that the hooks are off")
        self.assertNotRegex(inherited, "memfd|socket|/dev/")

    def test_only_dpdk_has_them(self):
        self.assertEqual(self.hooked(self.landlord_with_everything()), {"librte_eal"})

    def test_there_are_none_unless_dpdk_starts(self):
        self.assertEqual(self.hooked(self.landlord(metrics="127.0.0.1:9467")), set())

    def test_turned_off_there_are_none_and_the_process_is_restored(self):
        landlord = self.landlord("null", wrap=("prlimit", "--nofile=512:1024", *NO_HOOKS), start=None)
        before = landlord.do("state").split()
        self.assertEqual(landlord.do("start"), "started")
        self.assertEqual(self.hooked(landlord), set())
        self.assertEqual(landlord.do("state").split(), before)

    def test_turned_off_children_get_no_messages_of_an_interface(self):
        self.assert_children_get_no_messages(self.landlord(f"af_packet:{self.cable()[0]}", wrap=NO_HOOKS))

    def test_turned_off_children_get_no_messages_of_a_memif(self):
        memif = f"memif:{self.folder}/m"
        server = self.landlord(memif, wrap=NO_HOOKS)
        client = self.landlord(memif, wrap=NO_HOOKS, name="n2", address="10.0.0.2/24", peer="n1=10.0.0.1")
        for landlord in (server, client):
            self.meets(landlord.socket)
            self.assert_children_get_no_messages(landlord)

    def test_turned_off_af_packet_names_the_privilege_that_it_needs(self):
        wrap = ("setpriv", "--bounding-set=-net_admin", *NO_HOOKS)
        self.assertIn("CAP_NET_ADMIN", self.landlord(f"af_packet:{self.cable()[0]}", wrap, start=None).do("start"))

    def test_a_wrong_value_is_refused(self):
        landlord = self.landlord("null", wrap=("env", "BOWLINE_DPDK_HOOKS=no"), start=None)
        self.assertIn("BOWLINE_DPDK_HOOKS: expected on or off", landlord.do("start"))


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

    def test_a_memif_client_that_hangs_up_does_not_kill_it(self):
        memif = f"memif:{self.folder}/m,role="
        landlord = self.landlord(memif + "server")
        for _ in range(3):
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as client:
                client.shutdown(socket.SHUT_RD)  # the server's greeting fails, however soon it is sent
                client.connect(f"{self.folder}/m")
        self.node(2, memif + "client")
        self.meets(landlord.socket)
        self.ends(landlord, 0)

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


class ThreadsWithoutMemory(Everything):
    ALL = 1 << 60
    SMALL = 8192  # os::has_spare_memory() gets its larger block, so memory runs out in the middle of a step

    @contextlib.contextmanager
    def shortage(self, landlord, below, threads):
        """Refuses memory to the engine's threads until the block has ended and this many have asked for some."""
        landlord.do(f"refuse-below {below}")
        yield
        wait_for(f"{threads} threads without memory", lambda: int(landlord.do("refused-threads")) >= threads)
        landlord.do("refuse-below 0")

    def test_their_first_steps_wait(self):
        for below in (self.ALL, self.SMALL):
            with self.subTest(below):
                landlord = self.landlord(start=None)
                with self.shortage(landlord, below, 3):  # control, control socket and host group
                    self.assertEqual(landlord.do("start"), "started")
                peer = self.node(2)
                self.meets(landlord.socket)
                self.ends(landlord, 0)
                peer.kill()

    def test_all_services_go_on_afterwards(self):
        landlord = self.landlord_with_everything(f"af_packet:{self.cable('shortage')[0]}", log_format="json")
        wait_for("the first steps", lambda: self.counter(landlord.socket, "turns"))
        with self.shortage(landlord, self.ALL, 5):  # control, control socket, metrics, etcd and device
            self.assertEqual(self.answer(landlord.socket, "view"), {})
            with socket.create_connection(self.metrics) as scrape:
                scrape.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
                self.assertEqual(scrape.recv(1), b"")
        failures = wait_for("the counters", lambda: self.counter(landlord.socket, "etcd_failures"))
        wait_for("another call to etcd", lambda: (self.counter(landlord.socket, "etcd_failures") or 0) > failures)
        self.visit(landlord)

    def test_a_report_fails_alone(self):
        landlord = self.landlord()
        with self.shortage(landlord, self.SMALL, 1):
            wait_for("the error", lambda: "ulimit -v" in landlord.do("members"))
        wait_for("the members", lambda: landlord.do("members") == "listed")

    def test_the_engine_stops_meanwhile(self):
        landlord = self.landlord()
        landlord.do(f"refuse-below {self.ALL}")
        self.assertEqual(landlord.do("stop"), "stopped")

    def test_a_change_that_is_half_done_is_reported(self):
        landlord = self.landlord()
        peer = self.node(2)
        self.meets(landlord.socket)
        with self.shortage(landlord, self.SMALL, 1):
            peer.process.terminate()
            error = landlord.do("await-stop-request")
        self.assertRegex(error, "restart the engine.*ulimit -v")
        self.assertEqual((landlord.do("wait"), landlord.do("members")), (error, error))
        self.ends(landlord, 0)

    def test_a_command_whose_engine_fails_exits_with_an_error(self):
        faults = self.folder / "faults.so"
        source = pathlib.Path(__file__).parents[1] / "helpers" / "faulty_machine.c"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", faults, source], check=True)
        for name in ("echo", "node"):
            with self.subTest(name):
                shortage, control = self.folder / f"{name}.short", self.folder / f"{name}.sock"
                program = ("env", f"LD_PRELOAD={faults}", "FAULT=memory", f"FAULT_FILE={shortage}", BOWLINE)
                command = self.command(name, *self.as_node(1, 2), "-o", f"control_socket={control}", program=program)
                peer = self.node(2)
                self.meets(control)
                shortage.touch()
                peer.process.terminate()
                self.ends(command, 1, "ulimit -v")
                peer.kill()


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
