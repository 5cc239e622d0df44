"""A node under mlockall(), and under the limits of control groups, which are made-up files in a mount namespace."""

import json
import os
import pathlib
import subprocess
import sys
import unittest

from commands import PATIENCE, Commands

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import rights  # noqa: E402
from left_out import leave_out  # noqa: E402

MIB = 1 << 20
# The usual hard limit. Heap and stacks count against it, so they are kept small.
UNDER_A_LIMIT = ("env", "MALLOC_ARENA_MAX=1", "prlimit", f"--memlock={8 * MIB}", f"--stack={MIB // 4}",
                 *rights.without_capabilities())

# Prints how many MiB the engine has made resident, and how many of the shared ones are locked.
LOCKING_PROGRAM = """
import ctypes, re, sys, bowline
def figure(text, name):
    return sum(map(int, re.findall(name + r": +(\\d+)", text))) >> 10
def resident():
    return figure(open("/proc/self/status").read(), "VmRSS")
device = sys.argv[1]
bowline.symbol_key("loads the library")
assert ctypes.CDLL(None).mlockall(2) == 0  # MCL_FUTURE
before = resident()
more = {"address": "10.0.0.1/24", "hugepages": "off", "memory": "1GiB"} if device == "null" else {}
with bowline.Engine(name="a", device=device, control_socket="none", peers_max=2, **more) as engine:
    topic = engine.publish("md", history_bytes=1 << 29)
    for _ in range(256):
        topic.send(bytes(1 << 16))
    mappings = re.split(r"(?m)^(?=[0-9a-f]+-)", open("/proc/self/smaps").read())
    print(resident() - before, sum(figure(it, "Locked") for it in mappings if "bowline-host" in it))
"""


class AddressSpace(Commands):
    def test_unused_peer_slots_reserve_nothing_for_long_messages(self):
        program = ("import bowline\n"
                   f"bowline.Engine(name='a', device='host:{self.folder}/group', control_socket='none', "
                   "peers_max=4096).stop()")
        done = subprocess.run(["prlimit", f"--as={4 << 30}", sys.executable, "-c", program],
                              capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)


class LockedMemory(Commands):
    def measure(self, device, through=()):
        done = subprocess.run([*through, sys.executable, "-c", LOCKING_PROGRAM, device],
                              capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        return map(int, done.stdout.split())

    def test_only_what_is_used_is_locked(self):
        rights.need(self, "locking")
        resident, locked = self.measure(f"host:{self.folder}/group")
        self.assertLess(resident, 400)
        self.assertGreaterEqual(locked, 16)

    def test_the_same_holds_for_the_memory_of_dpdk(self):
        rights.need(self, "locking")
        self.assertLess(next(self.measure("null")), 600)

    def test_reserved_memory_does_not_count_against_a_limit(self):
        if not rights.succeeds(*UNDER_A_LIMIT, "true"):
            leave_out(self, "needs the right to lock 8 MiB of memory")
        self.assertLess(next(self.measure(f"host:{self.folder}/group", through=UNDER_A_LIMIT)), 400)


class ControlGroups(Commands):
    def setUp(self):
        rights.need(self, "mounts")
        super().setUp()

    def doctor(self, membership, files, mount=""):
        """Returns the findings by their names. `mount` is a line of /proc/self/mountinfo, without its two ids."""
        made = self.folder / str(len(os.listdir(self.folder)))
        for path, text in {"cgroup": membership, "mountinfo": f"2 1 {mount}",
                           **{f"tree/{path}": text for path, text in files.items()}}.items():
            (made / path).parent.mkdir(parents=True, exist_ok=True)
            (made / path).write_text(f"{text}\n")
        script = ('mount --bind "$0/tree" /sys/fs/cgroup && mount --bind "$0/cgroup" /proc/$$/cgroup && '
                  'mount --bind "$0/mountinfo" /proc/$$/mountinfo && exec "$@"')
        doctor = self.start("doctor", "--json", "--name", "a", *self.on_host, "-o", "prefault=on", "-o", "peers_max=1",
                            "-o", "message_max=1KiB", "-o", "control_socket=none",
                            through=("unshare", "--mount", "sh", "-c", script, made))
        return {it["check"]: it for it in json.loads(doctor.communicate(timeout=PATIENCE)[0])["checks"]}

    def test_prefault_finds_the_tightest_limit(self):
        service = "0::/system.slice/desk.service"
        for case in (
                (service, {"system.slice/desk.service/memory.max": 10 * MIB, "system.slice/memory.max": "max"}),
                (service, {"system.slice/desk.service/memory.high": 10 * MIB}),
                (service, {"system.slice/desk.service/memory.max": 900 * MIB, "system.slice/memory.max": 910 * MIB,
                           "system.slice/memory.stat": f"anon {800 * MIB}\nfile 7\nshmem {100 * MIB}"}),
                ("0::/", {"memory.max": 10 * MIB}),
                ("5:cpu:/\n4:memory:/a:b\n0::/", {"memory/a:b/memory.limit_in_bytes": 20 * MIB,
                                                  "memory/a:b/memory.stat": f"rss 0\ntotal_rss {10 * MIB}"}),
                ("4:memory:/docker/1", {"memory/memory.stat": f"hierarchical_memory_limit {10 * MIB}"}),
                ("4:blkio,memory:/docker/1/app", {"both/app/memory.limit_in_bytes": 10 * MIB},
                 "0:9 /docker/1 /sys/fs/cgroup/both rw shared:1 - cgroup cgroup rw,blkio,memory")):
            with self.subTest(case):
                self.assertRegex(self.doctor(*case)["trial start"]["reason"], "'prefault' needs .* only 9 MiB")

    def test_the_limits_of_other_groups_do_not_count(self):
        found = self.doctor("4:memory,cpu:/a\n0::/a", {
            "a/memory.max": "max", "a/cpu.max": "max 100000", "b/memory.max": MIB, "b/cpu.max": "1000 100000",
            "memory/a/memory.limit_in_bytes": 2**63 - 4096, "cpu/a/cpu.cfs_quota_us": -1,
            "cpu/a/cpu.cfs_period_us": 100000})
        self.assertEqual((found["trial start"]["verdict"], found.get("cpu quota")), ("good", None))

    def test_doctor_tells_of_a_cpu_quota(self):
        for case in (("0::/a/b", {"a/cpu.max": "25000 50000", "a/b/cpu.max": "90000 100000"}),
                     ("3:cpu,cpuacct:/a", {"cpu/a/cpu.cfs_quota_us": 25000, "cpu/a/cpu.cfs_period_us": 50000})):
            found = self.doctor(*case)["cpu quota"]
            self.assertEqual(found["verdict"], "slows")
            self.assertRegex(found["reason"], "/a has a CPU quota of 0.5 CPUs.* 50 ms")
        self.assertEqual(self.doctor("0::/", {"cpu.max": "999000000 100000"})["cpu quota"]["verdict"], "good")


if __name__ == "__main__":
    unittest.main()
