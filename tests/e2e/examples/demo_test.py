"""`./run demo` as newcomers meet it. $BOWLINE is the demo's program."""

import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests"))
import rights  # noqa: E402
from left_out import leave_out  # noqa: E402

SCENES = ROOT / "tools/tasks/demo.sh"
LINES_OF_A_FIRST_BUILD = 10


def huge_pages():
    return [pool.read_text() for pool in sorted(pathlib.Path("/sys/kernel/mm/hugepages").glob("*/nr_hugepages"))]


class Demo(unittest.TestCase):
    def start(self, *command, **variables):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.pages = huge_pages()
        demo = self.enterContext(subprocess.Popen(
            ["env", "--default-signal", *command], env={**os.environ, "TMPDIR": self.folder, **variables},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", start_new_session=True))
        self.addCleanup(demo.terminate)
        return demo

    def finish(self, demo, status=0):
        """Returns the rest of the output. The demo must have left nothing behind."""
        output = demo.stdout.read()
        self.assertEqual(demo.wait(), status, output)
        self.assertRaises(ProcessLookupError, os.killpg, demo.pid, 0)
        self.assertEqual((os.listdir(self.folder), huge_pages()), ([], self.pages))
        return output

    def with_a_command_that(self, does):
        script = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "bowline"
        script.write_text(f'#!/bin/sh\n{does}\nexec "$REAL" "$@"\n')
        script.chmod(0o755)
        return {"BOWLINE": script, "REAL": os.environ["BOWLINE"]}

    def test_all_scenes_fit_on_two_screens(self):
        output = self.finish(self.start(ROOT / "run", "demo"))
        print(output)
        lines = output[output.index("\n1. "):].splitlines()
        self.assertLessEqual(len(lines), 80 - LINES_OF_A_FIRST_BUILD)
        self.assertEqual([line for line in output.splitlines() if len(line) > 100 or not line.isprintable()], [])
        self.assertEqual(re.findall(r"^(\d)\. ", output, re.MULTILINE), list("1234567"))
        self.assertIn("DPDK's memif", lines[2])
        if int(subprocess.check_output([ROOT / "tools/tasks/jobs.sh", "cores"])) < 2:
            leave_out(self, "the figures need two CPUs")
        self.assertEqual(len(re.findall(r"\d (µs|M/s) +[\d.]+ \1 +[\d.]+ \(", output)), 4)
        rights.need(self, "network")
        self.assertNotIn("Left out", output)

    def test_without_capabilities_and_on_one_cpu_it_names_what_it_leaves_out(self):
        cpu = str(max(os.sched_getaffinity(0)))
        output = self.finish(self.start(*rights.without_capabilities(), "taskset", "-c", cpu, SCENES, CI="true"))
        reasons = re.findall(r"Left out +(.*)", output)
        self.assertEqual(len(reasons), 2, output)
        self.assertIn("two CPUs", reasons[0])
        self.assertIn("rights of root", reasons[1])
        self.assertIn("Both survivors", output)

    def test_it_goes_on_where_dpdk_does_not_start(self):
        command = self.with_a_command_that('case "$*" in *memif:*) echo "no driver" >&2; exit 1; esac')
        output = self.finish(self.start(SCENES, "bypass", "speed", "loss", **command))
        self.assertRegex(output, r"(?s)DPDK does not start here \(no driver\).*UDP sockets.*once and in order")

    def test_a_wait_ends_when_any_process_fails(self):
        command = self.with_a_command_that('case "$*" in *"--name r"*) echo "no space" >&2; exit 1; esac')
        output = self.finish(self.start(SCENES, "failover", **command), 1)
        self.assertRegex(output, r"(?s)r\d: no space.*'failover' has failed: r\d ended with status 1")

    def test_a_wrong_message_fails_its_scene(self):
        command = self.with_a_command_that('case "$*" in *--from*) printf x; esac')
        for scene in ("bypass", "jgroups", "restart"):
            output = self.finish(self.start(SCENES, scene, **command), 1)
            self.assertRegex(output, "has not delivered each message|has other orders")

    def test_a_signal_ends_it_quietly(self):
        for send, number in ((os.killpg, signal.SIGINT), (os.kill, signal.SIGTERM)):
            demo = self.start(SCENES)
            self.assertTrue(any("Polling cores" in line for line in demo.stdout))
            send(demo.pid, number)
            self.assertNotRegex(self.finish(demo, 128 + number), "failed|Traceback")

    def test_it_checks_for_room_before_it_builds(self):
        rights.need(self, "mounts")
        small = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=20m tmpfs "$TMPDIR" && exec "$@"', "sh"]
        for command in ([ROOT / "run", "demo"], [SCENES]):
            self.assertRegex(self.finish(self.start(*small, *command), 1),
                             r"^The demo needs \d+ MiB in .*, which has 20 MiB free.\n.*TMPDIR=.*\n$")

    def test_a_tmpdir_that_cannot_name_a_device_is_not_used(self):
        for name in ("a b", "x" * 80):
            with tempfile.TemporaryDirectory(prefix=name) as folder:
                self.assertIn("uses /tmp", self.finish(self.start(SCENES, "restart", TMPDIR=folder)))

    def test_an_unknown_scene_is_refused(self):
        self.assertIn("no scene 'sped'", self.finish(self.start(SCENES, "sped"), 2))


if __name__ == "__main__":
    unittest.main()
