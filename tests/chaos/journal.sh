#!/usr/bin/env bash
# Runs journal_driver.py with the given options, in a mount namespace of its own: docs/internals/CHAOS.md.
# BOWLINE, BOWLINE_LIBRARY and BOWLINE_PACKAGE choose the command, the library and the directory of the Python package.
chaos=$(dirname "$0")
# shellcheck source=tests/e2e/helpers/lib.sh
source "$chaos/../e2e/helpers/lib.sh"
need_bowline
need_rights mounts network
need_command ip nft losetup nsenter setpriv mkfs.ext4 mkfs.xfs
losetup --find >/dev/null || leave_out "needs a loop device"
for kind in ext4 xfs; do
    grep -qw "$kind" /proc/filesystems || modprobe --dry-run "$kind" || leave_out "needs a kernel with $kind"
done
enter_own_mounts "$@"

export BOWLINE BOWLINE_LIBRARY=${BOWLINE_LIBRARY:-$build_root/engine/libbowline.so.1}
export PYTHONPATH=${BOWLINE_PACKAGE:-$source_root/python}
# The programs start dozens of times. They share compiled modules, which stay out of the source tree.
export PYTHONPYCACHEPREFIX=$work PYTHONDONTWRITEBYTECODE=
python3 "$chaos/journal_driver.py" "$@"
