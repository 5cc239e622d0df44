"""When a node cannot start, its error names the real obstacle, and `bowline doctor` names the same one.
Usage: obstacles_test.py BOWLINE
"""

import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import rights  # noqa: E402

BOWLINE = ""
PATIENCE = 60  # seconds
USER, OTHER_USER = 24301, 24302


class StartTest(unittest.TestCase):
    user = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")))
        self.folder.chmod(0o1777)
        # Another user may be unable to enter the build directory, but can run a program that is already open.
        self.program = self.enterContext(open(BOWLINE, "rb")).fileno()

    def launch(self, command, *options, through=(), **settings):
        settings = {"name": "a", "device": f"host:{self.folder}", "control_socket": "none", "peers_max": 4, **settings}
        words = [word for name, value in settings.items() for word in ("-o", f"{name}={value}")]
        process = self.enterContext(subprocess.Popen(
            [*through, f"/proc/self/fd/{self.program}", command, "--json", *options, *words], pass_fds=[self.program],
            user=self.user, group=self.user, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def stops(self, obstacle, *options, **settings):
        self.assertRegex(self.launch("node", *options, **settings).communicate(timeout=PATIENCE)[1], obstacle)
        report = json.loads(self.launch("doctor", *options, **settings).communicate(timeout=PATIENCE)[0])
        self.assertFalse(report["starts"])
        self.assertRegex(" ".join(it["reason"] for it in report["checks"] if it["verdict"] == "stops"), obstacle)


class AnyUser(StartTest):
    def new_key(self):
        subprocess.run([BOWLINE, "key", "new", self.folder / "key"], check=True, capture_output=True)
        return self.folder / "key"

    def test_a_trial_that_succeeds_leaves_no_files(self):
        doctor = self.launch("doctor", device=f"host:{self.folder}/group", control_socket=self.folder / "a.sock",
                             key=self.new_key(), key_log=self.folder / "log", mode="dedicated", workers=2)
        last = json.loads(doctor.communicate(timeout=PATIENCE)[0])["checks"][-1]
        self.assertEqual((last["check"], last["verdict"], doctor.returncode), ("trial start", "good", 0))
        self.assertEqual(os.listdir(self.folder), ["key"])

    def test_a_control_socket_without_a_folder(self):
        self.stops("the control socket's folder", control_socket=self.folder / "missing/a.sock")

    def test_the_control_socket_of_another_node(self):
        self.assertIn("started", self.launch("node", name="b", control_socket=self.folder / "s").stdout.readline())
        self.stops("another process listens here", control_socket=self.folder / "s")

    def test_a_metrics_port_that_is_taken(self):
        with socket.create_server(("127.0.0.1", 0)) as holder:
            self.stops("Address already in use", metrics=f"127.0.0.1:{holder.getsockname()[1]}")

    def test_a_key_log_that_is_a_link(self):
        (self.folder / "log").symlink_to("elsewhere")
        self.stops("must not be a symbolic link", key=self.new_key(), key_log=self.folder / "log")

    def test_cpus_that_the_machine_lacks(self):
        self.stops("may not run on that CPU|CPU 1023 is not one of those", mode="dedicated", cpus=1023)
        self.stops("1023.* this process may use", "--cpu", "1023", mode="dedicated")

    def test_limits_of_the_process(self):
        self.stops("ulimit -f", through=["prlimit", "--fsize=1"])
        self.stops("ulimit -n", through=["prlimit", "--nofile=9"])
        self.stops("no address space", through=["prlimit", f"--as={2 << 30}"], message_max="1GiB")

    def test_a_wrong_environment_variable(self):
        self.stops("BOWLINE_ADDRESS_PROBE_MS", through=["env", "BOWLINE_ADDRESS_PROBE_MS=soon"])

    def test_other_files_in_the_place_of_a_host_group_or_its_socket(self):
        (self.folder / "10.0.0.1@7727").touch()
        self.stops("another file has that name", address="10.0.0.1/24")
        (self.folder / "link").symlink_to("missing")
        self.stops("create its target", device=f"host:{self.folder}/link")


class OrdinaryUser(StartTest):
    user = USER

    def setUp(self):
        rights.need(self, "users")
        super().setUp()

    def dead_socket(self, name, mode):
        path = self.folder / name
        with socket.socket(socket.AF_UNIX) as dead:
            dead.bind(str(path))
        path.chmod(mode)
        os.chown(path, OTHER_USER, OTHER_USER)
        return path

    def test_another_users_dead_socket(self):
        sticky = f"belongs to user {OTHER_USER}, and its folder has the sticky bit"
        self.dead_socket("10.0.0.1@7727", 0o666)
        self.stops(sticky, address="10.0.0.1/24")
        self.stops(sticky, control_socket=self.dead_socket("open", 0o666))
        self.stops(f"mode 600, user {OTHER_USER}", control_socket=self.dead_socket("closed", 0o600))

    def test_the_folder_that_lacks_a_right_is_named(self):
        outer = self.folder / "outer"
        outer.mkdir(0o700)
        self.stops(f"may not enter the folder '{outer}'", device=f"host:{outer}/inner/group")
        outer.chmod(0o755)
        self.stops(f"may not write to the folder '{outer}'", device=f"host:{outer}/group")

    def test_a_private_host_group_whose_folder_is_another_users(self):
        prefix = f"/tmp/bowline-host-{USER}-"
        with tempfile.TemporaryDirectory(prefix=prefix) as taken:
            self.stops("belongs to another user", device=f"host:{taken.removeprefix(prefix)}")

    def test_one_thread_too_few(self):
        self.stops("ulimit -u", through=["prlimit", "--nproc=4"])
        self.assertIn("started", self.launch("node", through=["prlimit", "--nproc=5"]).stdout.readline())


if __name__ == "__main__":
    BOWLINE = sys.argv.pop(1)
    unittest.main()
