"""Runs a command, and fails if the processes of this PID namespace have used more memory than a limit.

    situation_memory.py MIB COMMAND…

Twice a second, it adds up their anonymous and shared memory, and the huge pages that have been reserved since the
start. Unlike the limit of a control group, this also tells how close the command came.
"""

import collections
import contextlib
import pathlib
import re
import subprocess
import sys

POOL = pathlib.Path("/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages")


def huge_kib() -> int:
    return int(POOL.read_text()) * 2048 if POOL.exists() else 0


def kib_by_program() -> collections.Counter[str]:
    used: collections.Counter[str] = collections.Counter()
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # it has ended
            figures = re.findall(r"Pss_(?:Anon|Shmem): +(\d+)", (process / "smaps_rollup").read_text())
            used[(process / "comm").read_text(errors="replace").strip()] += sum(map(int, figures))
    return used


def main() -> int:
    limit_mib, huge_before = int(sys.argv[1]), huge_kib()
    peak: collections.Counter[str] = collections.Counter()
    with subprocess.Popen(sys.argv[2:]) as command:
        while command.returncode is None:
            used = kib_by_program()
            used["huge pages"] = max(huge_kib() - huge_before, 0)
            if used.total() > peak.total():
                peak = used
            with contextlib.suppress(subprocess.TimeoutExpired):
                command.wait(0.5)
    fits = peak.total() >> 10 <= limit_mib
    largest = ", ".join(f"{name} {kib >> 10}" for name, kib in peak.most_common(4))
    print(f"{'' if fits else 'FAILED: '}The peak was {peak.total() >> 10} of {limit_mib} MiB ({largest}).")
    return command.returncode if fits else 1


if __name__ == "__main__":
    sys.exit(main())
