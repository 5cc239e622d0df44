#!/usr/bin/env bash
# Membership through a real etcd, in a network namespace of its own. Arguments go to unittest, such as `-k password`.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
let_nodes_sleep_longer
need_rights network
need_command ip unshare python3 etcd openssl

export BOWLINE TMPDIR=$work PYTHONPATH=$source_root/tests
# With a PID namespace, no process outlives the test. libfaketime leaves files in /dev/shm.
unshare --net --pid --mount-proc --kill-child sh -c 'mount -t tmpfs tmpfs /dev/shm && exec "$@"' sh \
    python3 -B "$source_root/tests/strict_unittest.py" discover -v --buffer \
    -s "$source_root/tests/e2e/etcd" -p '*_test.py' "$@"
