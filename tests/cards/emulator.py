"""The emulated machine that run.py and on_kernel.py have in common. The variable QEMU names another emulator."""

import os
import pathlib
import shlex
import shutil

QEMU = shlex.split(os.environ.get("QEMU", "qemu-system-x86_64"))
SECONDS_MAX = 1100


def lack() -> str:
    """Why this machine cannot run a guest; empty if it can."""
    if os.uname().machine != "x86_64":
        return "needs x86, since the emulated machine runs this one's programs"
    if not shutil.which(QEMU[0]) or not shutil.which("apt-get"):
        return "needs Debian, and its package qemu-system-x86"
    return ""


def command(qemu: list[str], kernel: pathlib.Path, initramfs: pathlib.Path, parameters: str = "") -> list[str]:
    """The guest's console is the standard input and output. `parameters` are for its kernel."""
    return [
        "timeout", "--foreground", str(SECONDS_MAX), *qemu, "-machine", "q35", "-accel", "tcg,thread=multi",
        "-cpu", "Nehalem", "-smp", "2", "-m", "2048", "-nodefaults", "-no-user-config", "-no-reboot",
        "-display", "none", "-serial", "stdio", "-kernel", str(kernel / "vmlinuz"), "-initrd", str(initramfs),
        # no_timer_check and tsc=reliable: on a busy host the kernel would take its timers for broken.
        # maxcpus=1: the kernel patches its code while it boots, and QEMU may let another CPU run a stale breakpoint.
        "-append", "console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests no_timer_check tsc=reliable "
                   f"init_on_alloc=0 maxcpus=1 {parameters}"]
