"""Finds out what this machine and this build can do."""

import os
import pathlib
import subprocess
from typing import Optional

from .nodes import answers, on_memif
from .processes import Processes


def place_of(cpu: int) -> tuple[str, str]:
    """The CPU's socket and core."""
    folder = pathlib.Path(f"/sys/devices/system/cpu/cpu{cpu}/topology")
    try:
        return (folder / "physical_package_id").read_text(), (folder / "core_id").read_text()
    except OSError:
        return "", str(cpu)


def two_cpus() -> tuple[int, int]:
    """Prefers two cores of one socket. They are the same CPU if this process may use only one."""
    first, *others = sorted(os.sched_getaffinity(0))
    place = place_of(first)
    return first, min(others, key=lambda cpu: (place_of(cpu) == place, place_of(cpu)[0] != place[0]), default=first)


class Machine:
    def __init__(self) -> None:
        self.cpus = two_cpus()
        # A container's quota may allow fewer than it has CPUs.
        self.cores = int(subprocess.check_output(["tools/tasks/jobs.sh", "cores"]))
        self.dpdk_refusal: Optional[str] = None

    def why_no_dpdk(self, processes: Processes) -> str:
        """Is empty if a node starts on a DPDK device. A crash is a failure, and not a reason to go without."""
        if self.dpdk_refusal is None:
            socket = processes.folder / "trial.sock"
            trial = processes.node("trial", "echo", *on_memif(processes.folder / "trial")[1],
                                   "-o", f"control_socket={socket}").may_end([1, 2])
            processes.wait("DPDK to start", lambda: trial.has_ended() or answers(socket))
            if not trial.has_ended():
                trial.kill()
                self.dpdk_refusal = ""
            elif "built without" in (said := "".join(trial.error_lines()[-1:])):
                self.dpdk_refusal = "this build has no DPDK"
            else:
                self.dpdk_refusal = f"DPDK does not start here ({said})"
        return self.dpdk_refusal
