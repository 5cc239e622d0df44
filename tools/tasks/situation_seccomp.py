"""Becomes a command that may not make namespaces, nor the other system calls below, as under Docker's default profile.

    situation_seccomp.py COMMAND…
"""

import ctypes
import errno
import os
import signal
import sys

REFUSED = """add_key bpf get_mempolicy io_uring_setup kcmp keyctl mbind migrate_pages mount move_pages perf_event_open
    personality pidfd_getfd pivot_root process_madvise set_mempolicy setns umount2 unshare userfaultfd""".split()
ALLOW, FAIL = 0x7FFF0000, 0x00050000 | errno.EPERM


def main() -> None:
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
    for name in REFUSED:
        if seccomp.seccomp_rule_add(rules, FAIL, seccomp.seccomp_syscall_resolve_name(name.encode()), 0) != 0:
            sys.exit(f"libseccomp does not know the system call {name}: install version 2.5.1 or later")
    if seccomp.seccomp_load(rules) != 0:
        sys.exit("this kernel refuses a filter of system calls: it needs CONFIG_SECCOMP_FILTER")
    for ignored_by_python in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])


if __name__ == "__main__":
    main()
