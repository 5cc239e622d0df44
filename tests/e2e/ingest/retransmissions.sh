#!/usr/bin/env bash
# Ingests that fill their holes, on every kind of device. The arguments go to retransmissions_test.py.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
need_command ethtool
need_rights network xdp
enter_own_network "$@"
mount -t sysfs sysfs /sys
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/retransmissions_test.py" "$@"
