#!/usr/bin/env python3
"""Runs a test as root under the kernel of a Debian release, and exits with its status. Needs neither root nor KVM.

The guest has no network card. It sees this machine's files, and its changes to them stay in its memory. It gets the
working directory, PATH, and the variables whose names begin with BOWLINE."""

import argparse
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

import debian_parts
import emulator
import guest_image


def make_initramfs(work: pathlib.Path, modules: pathlib.Path, command: list[str]) -> pathlib.Path:
    root = work / "root"
    shutil.copytree(modules, root / "modules")
    shutil.copy(debian_parts.busybox(), root)
    shutil.copy(guest_image.HERE / "on_kernel_init.sh", root / "init")
    variables = [f"{name}={value}" for name, value in os.environ.items() if name.startswith("BOWLINE")]
    variables += [f"PATH={os.environ['PATH']}:/usr/sbin", "BOWLINE_TEST_SLOWNESS=10", "BOWLINE_TEST_DRIVERS=virtual"]
    apart = str(guest_image.HERE.parent / "apart.sh")
    (root / "command").write_text(shlex.join(["env", "-C", os.getcwd(), *variables, apart, *command]))
    return guest_image.pack(root)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("release", help="such as bookworm")
    parser.add_argument("test")
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if lack := emulator.lack():
        print(f"left out: {lack}")
        return 77
    kernel = debian_parts.kernel(options.release)
    status = None
    with tempfile.TemporaryDirectory(prefix="bowline-cards.") as work:
        initramfs = make_initramfs(pathlib.Path(work), kernel / "veths", [options.test, *options.arguments])
        command = [*emulator.command(emulator.QEMU, kernel, initramfs), "-virtfs",
                   "local,path=/,mount_tag=files,security_model=none,readonly=on,multidevs=remap"]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                              errors="replace") as qemu:
            for line in qemu.stdout:
                print(line, end="", flush=True)
                status = re.search(r"@status (\d+);", line) or status
    if not status:
        print("FAILED: the guest has ended before the test")
    return int(status[1]) if status else 1


if __name__ == "__main__":
    sys.exit(main())
