#!/usr/bin/env bash
# The engine as a guest in a program's process, and in a file system that others tidy. Arguments go to unittest, such as
# `-k signals`.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights network users
need_command ip unshare setpriv prlimit python3 readelf

export BOWLINE TMPDIR=$work PYTHONPATH=$source_root/python:$source_root/tests/e2e/etcd:$source_root/tests/e2e/host
chmod 755 "$work"
# With a PID namespace, no process outlives the test.
unshare --net --pid --mount-proc --kill-child \
    sh -c 'mount -t tmpfs tmpfs /run && ip link set lo up && exec "$@"' sh \
    python3 -B "$source_root/tests/strict_unittest.py" discover -v --buffer \
    -s "$source_root/tests/e2e/guest" -p '*_test.py' "$@"
