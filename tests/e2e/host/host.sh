#!/usr/bin/env bash
# Many processes on `device = "host"`, and `bowline share`. Arguments go to unittest, such as `-k killed`.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights network users
need_command ip unshare setpriv ping python3 tshark

# Dozens of members import the package, so it is compiled once.
mkdir "$work/python"
cp -r "$source_root/python/bowline" "$work/python"
python3 -S -m compileall -q "$work/python"
export BOWLINE TMPDIR=$work PYTHONPATH=$work/python:$source_root/tests/e2e/etcd
chmod 755 "$work"
# /dev/shm has no room at all. With a PID namespace, no process outlives the test.
unshare --net --pid --mount-proc --kill-child \
    sh -c 'mount -t tmpfs -o ro tmpfs /dev/shm && mount -t tmpfs tmpfs /run && exec "$@"' sh \
    python3 -B "$source_root/tests/strict_unittest.py" discover -v --buffer \
    -s "$source_root/tests/e2e/host" -p '*_test.py' "$@"
