#!/usr/bin/env bash
# Bursts, drops and lines that are not heard. The arguments go to queues_test.py, such as `-k Bursts`.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
need_rights network xdp
enter_own_network "$@"
mount -t sysfs sysfs /sys
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/queues_test.py" "$@"
