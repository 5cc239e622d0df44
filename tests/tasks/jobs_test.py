"""tools/tasks/jobs.sh on made-up machines with 64 cores, and the number of jobs that ninja gets there."""

import os
import pathlib
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
GIB = 1 << 30


class Jobs(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("bin", {"nproc": "#!/bin/sh\necho 64", "ninja": '#!/bin/sh\necho "$2"'})
        self.set_available(256)

    def write(self, folder, files):
        (self.root / folder).mkdir(parents=True, exist_ok=True)
        for name, text in files.items():
            (self.root / folder / name).write_text(f"{text}\n")
            (self.root / folder / name).chmod(0o755)

    def set_available(self, gib):
        self.write("proc", {"meminfo": f"MemTotal: {512 << 20} kB\nMemAvailable:   {gib << 20} kB"})

    def number(self, script):
        env = {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "BOWLINE_JOBS_ROOT": self.root}
        return int(subprocess.check_output(["bash", "-ec", script], cwd=ROOT, env=env))

    def jobs(self, *calls):
        return [self.number(f"tools/tasks/jobs.sh {call}") for call in calls]

    def test_cores_or_memory_limit_the_jobs_and_one_always_runs(self):
        self.assertEqual(self.jobs("1000", "1000 1"), [64, 65])
        self.set_available(4)
        self.assertEqual(self.jobs("1000", "1000 1", "5000"), [4, 4, 1])

    def test_cgroup_v2_has_the_least_limit_on_its_path_and_cached_files_are_free(self):
        self.write("proc/self", {"cgroup": "0::/a/b"})
        self.write("sys/fs/cgroup/a/b", {"memory.max": "max", "memory.high": "max", "cpu.max": "max 100000"})
        self.assertEqual(self.jobs("cores", "memory"), [64, 256 << 10])
        self.write("sys/fs/cgroup/a", {"memory.max": 4 * GIB, "cpu.max": "250000 100000",
                                       "memory.stat": f"anon {GIB}\nfile {3 * GIB}\nshmem {GIB // 2}\nanon_thp {GIB}"})
        self.assertEqual(self.jobs("cores", "memory"), [3, 2560])
        self.write("sys/fs/cgroup/a", {"memory.high": GIB})
        self.assertEqual(self.jobs("memory", "1000"), [0, 1])

    def test_container_with_cgroup_v1_sees_its_own_as_the_topmost(self):
        self.write("proc/self", {"cgroup": "5:cpuset:/\n4:memory:/docker/1\n3:cpu,cpuacct:/docker/1\n0::/"})
        self.write("sys/fs/cgroup/memory", {"memory.limit_in_bytes": 9223372036854771712,
                                            "memory.stat": f"rss 5\nshmem {GIB}\ntotal_rss {GIB}\ntotal_shmem {GIB}"})
        self.write("sys/fs/cgroup/cpu", {"cpu.cfs_quota_us": -1, "cpu.cfs_period_us": 100000})
        self.assertEqual(self.jobs("cores", "memory"), [64, 256 << 10])
        self.write("sys/fs/cgroup/memory", {"memory.limit_in_bytes": 4 * GIB})
        self.write("sys/fs/cgroup/cpu", {"cpu.cfs_quota_us": 50000})
        self.assertEqual(self.jobs("cores", "memory"), [1, 2048])

    def test_a_build_in_4_gib_starts_few_compilers(self):
        self.set_available(4)
        for compiler, jobs in ("c++", 2), ("clang++-14", 3):
            self.write("b", {"build.ninja": f"rule cpp_COMPILER\n command = compiler.sh {compiler} $ARGS"})
            self.assertEqual(self.number(f"source tools/tasks/build.sh; compile '{self.root}/b'"), jobs)


if __name__ == "__main__":
    unittest.main()
