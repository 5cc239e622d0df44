"""Finds out what this process may do, by trying it. The user id does not tell: root in a container lacks most rights.

    rights.py RIGHT…     fails and prints the reason if one of them is lacking
"""

import contextlib
import ctypes
import mmap
import os
import socket
import struct
import subprocess
import sys
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import unittest


def succeeds(*command: str) -> bool:
    with contextlib.suppress(FileNotFoundError):
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True).returncode == 0
    return False


def may_mount() -> bool:
    return succeeds("unshare", "--mount", "mount", "--no-mtab", "-t", "tmpfs", "tmpfs", "/run")


def may_make_networks() -> bool:
    """The tests of networks also mount, change the kernel's settings for a network, and open packet sockets."""
    try:
        socket.socket(socket.AF_PACKET, socket.SOCK_RAW).close()
    except OSError:
        return False
    return succeeds("unshare", "--mount", "--net", "sh", "-ec",
                    "mount --no-mtab -t sysfs sysfs /sys; ip link add type veth; test -w /proc/sys/net/ipv4/ip_forward")


def may_be_other_users() -> bool:
    return succeeds("setpriv", "--reuid=65533", "--regid=65533", "--clear-groups", "true")


def may_lock_memory() -> bool:
    """The pages would be locked when they are first used, so the trial takes no memory."""
    size, on_fault = 1 << 31, 1
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.c_void_p
    start = libc.mmap(None, ctypes.c_size_t(size), mmap.PROT_READ, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, None)
    area = ctypes.c_void_p(start), ctypes.c_size_t(size)
    status: int = libc.mlock2(*area, on_fault)
    libc.munmap(*area)
    return status == 0


def may_use_xdp() -> bool:
    """Creates a BPF map for XDP sockets."""
    bpf = 321 if os.uname().machine == "x86_64" else 280
    map_create, xskmap = 0, 17
    attributes = struct.pack("4I", xskmap, 4, 4, 1)
    descriptor = ctypes.CDLL(None).syscall(bpf, map_create, attributes, len(attributes))
    if descriptor < 0:
        return False
    os.close(descriptor)
    return may_lock_memory()


RIGHTS = {
    "mounts": (may_mount, "needs the right to make mount namespaces"),
    "network": (may_make_networks, "needs the right to make and configure network namespaces"),
    "users": (may_be_other_users, "needs the right to act as other users"),
    "locking": (may_lock_memory, "needs the right to lock 2 GiB of memory"),
    "xdp": (may_use_xdp, "needs a kernel with XDP sockets, and the rights to use BPF and to lock memory"),
}


def lacking(*rights: str) -> str:
    """The reason for the first of these rights that is lacking. Empty if none is."""
    return next((reason for probe, reason in [RIGHTS[right] for right in rights] if not probe()), "")


def need(case: "unittest.TestCase", *rights: str) -> None:
    from left_out import leave_out  # scripts should not wait for the import of unittest
    if reason := lacking(*rights):
        leave_out(case, reason)


def without_capabilities() -> list[str]:
    """A prefix for a command. Root may still read the tree, which can be another user's."""
    prefix = ["setpriv", "--bounding-set=-all,+dac_read_search", "--inh-caps=-all"]
    return prefix if succeeds(*prefix, "true") else []


if __name__ == "__main__":
    if why := lacking(*sys.argv[1:]):
        print(why)
        sys.exit(1)
