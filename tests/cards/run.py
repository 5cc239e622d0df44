#!/usr/bin/env python3
"""Runs one script of cases/ in a guest with emulated network cards. Needs neither root nor KVM.

A case names its cards in a comment, `# cards: e1000e virtio`. The guest gets two of each, joined by a cable and
bound to vfio-pci, and runs the script once for each pair, with the functions of lib.sh. With `# iommu: no` they are
bound to uio_pci_generic instead. With `# spare: yes` a third card is on the same hub. With `# driver: kernel` they
keep Linux's own drivers, and the case also has lib_kernel.sh. The variable QEMU names another emulator."""

import argparse
import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import threading

import debian_parts
import emulator
import guest_image
from emulator import QEMU

MODELS = {
    "e1000": "e1000",
    "e1000e": "e1000e",
    "igb": "igb",  # from QEMU 8.0 on
    "vmxnet3": "vmxnet3",
    "virtio": "virtio-net-pci,disable-legacy=on,iommu_platform=on",
    "virtio-queues": "virtio-net-pci,disable-legacy=on,iommu_platform=on,mq=on,vectors=10",
    "virtio-1400": "virtio-net-pci,disable-legacy=on,iommu_platform=on,host_mtu=1400",
    "virtio-legacy": "virtio-net-pci,disable-legacy=off,disable-modern=on",
    "virtio-without-iommu": "virtio-net-pci,disable-legacy=on",
}
# igb has a zero-copy mode from Linux 6.14 on.
RECENT_KERNEL = "trixie-backports"
OWN_NETWORK = ["unshare", "--map-root-user", "--net"]
BOOT_SECONDS_MAX = 120


class Monitor:
    """Does what the guest asks for on its console: its hands on cables and slots."""

    def __init__(self, connection, devices):
        self.file = connection.makefile("rw")
        self.devices = devices
        self.call("qmp_capabilities", {})

    def call(self, command, arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=self.file, flush=True)
        for answer in map(json.loads, self.file):
            if "return" in answer or "error" in answer:
                return answer.get("return", answer.get("error"))
        return "QEMU has ended"

    def serve(self, request, address):
        name, device = self.devices[address]
        line = {"pull": f"set_link {name} off", "connect": f"set_link {name} on", "remove": f"device_del {name}",
                "insert": f"device_add {device}"}[request]
        return " ".join(str(self.call("human-monitor-command", {"command-line": line})).split()) or "done"


def hardware(cards, each):
    """Returns QEMU's options, and by PCI address each card's name and description. Each has a hot-plug slot."""
    options, devices = [], {}
    for pair, card in enumerate(cards):
        for n in range(each * pair + 1, each * (pair + 1) + 1):
            device = f"{MODELS[card]},id=card{n},bus=slot{n},netdev=cable{n},mac=52:54:00:00:00:{n:02x},romfile="
            devices[f"0000:{n:02x}:00.0"] = (f"card{n}", device)
            cable = f"hubport,hubid={pair}"
            if card == "virtio-queues":  # a hub has only one queue
                cable = f"tap,queues=4,script={guest_image.HERE}/plug.sh,downscript=no"
            options += ["-device", f"pcie-root-port,id=slot{n},chassis={n},addr={n:#x}",
                        "-netdev", f"{cable},id=cable{n}", "-device", device]
    return options, devices


def run_guest(work, program, bowline, case, cards, settings):
    """Shows the console, and returns the cards on which the case has passed, or None if the kernel did not boot."""
    iommu, each = settings.get("iommu") != "no", 3 if settings.get("spare") == "yes" else 2
    use = settings.get("driver", "dpdk")
    kernel = debian_parts.kernel(RECENT_KERNEL if use == "kernel" else None)
    options, devices = hardware(cards, each)
    addresses = list(devices)
    driver = "kernel" if use == "kernel" else "vfio-pci" if iommu else "uio_pci_generic"
    table = "".join(f"{card} {driver} {' '.join(addresses[each * n:each * (n + 1)])}\n" for n, card in enumerate(cards))
    ours, theirs = socket.socketpair()
    command = [
        *(OWN_NETWORK if "virtio-queues" in cards else []),
        *emulator.command(program, kernel, guest_image.make_initramfs(work, bowline, case, table, kernel / use),
                          "intel_iommu=on hugepages=512"),
        "-chardev", f"socket,id=monitor,fd={theirs.fileno()}", "-mon", "monitor,mode=control",
        *(["-device", "intel-iommu,intremap=on"] if iommu else []), *options]
    passed = None
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, errors="replace",
                          pass_fds=[theirs.fileno()]) as qemu:
        boot_limit = threading.Timer(BOOT_SECONDS_MAX, qemu.terminate)
        try:
            boot_limit.start()
            theirs.close()
            monitor = Monitor(ours, devices)
            for line in qemu.stdout:
                print(line, end="", flush=True)
                if request := re.search(r"@host (\w+) (\S+);", line):
                    print(monitor.serve(*request.groups()), file=qemu.stdin, flush=True)
                elif "@booted;" in line:
                    boot_limit.cancel()
                    passed = []
                elif card := re.search(r"@passed (\S+);", line):
                    passed.append(card[1])
        finally:
            boot_limit.cancel()
            qemu.terminate()
    return passed


def run_case(*arguments):
    """The emulated kernel can hang before its first process. Nothing of ours has run then, so it gets a second try."""
    for _ in range(2):
        with tempfile.TemporaryDirectory(prefix="bowline-cards.") as work:
            if (passed := run_guest(pathlib.Path(work), *arguments)) is not None:
                return passed
        print("The guest's kernel did not boot.", flush=True)
    return []


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("case", help="a name in cases/, or the path of a script")
    parser.add_argument("--bowline", default=guest_image.HERE.parents[1] / "build/tools/bowline", type=pathlib.Path)
    parser.add_argument("--card", action="append", choices=MODELS, help="instead of those that the case names")
    options = parser.parse_args()
    case = pathlib.Path(options.case) if options.case.endswith(".sh") else guest_image.HERE / f"cases/{options.case}.sh"
    for file in (case, options.bowline):
        if not file.is_file():
            parser.error(f"there is no file {file}")
    if lack := emulator.lack():
        print(f"left out: {lack}")
        return 77
    settings = dict(re.findall(r"^# (cards|driver|iommu|spare): (.*)$", case.read_text(), re.MULTILINE))
    cards = options.card or settings["cards"].split()
    make_tap = [*OWN_NETWORK, "ip", "tuntap", "add", "mode", "tap"]
    if "virtio-queues" in cards and subprocess.run(make_tap).returncode != 0:
        print("left out: virtio-queues needs a user namespace and /dev/net/tun")
        cards.remove("virtio-queues")
    if not cards:
        return 77
    passed, need_backport = [], []
    if '"igb"' not in debian_parts.output(*QEMU, "-device", "help"):
        need_backport = [card for card in cards if card == "igb" or settings.get("driver") == "kernel"]
    if others := [card for card in cards if card not in need_backport]:
        passed += run_case(QEMU, options.bowline, case, others, settings)
    if need_backport:
        passed += run_case(debian_parts.backported_qemu(), options.bowline, case, need_backport, settings)
    if failed := [card for card in cards if card not in passed]:
        print(f"FAILED: on {', '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
