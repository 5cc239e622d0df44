#!/usr/bin/env bash
# Ingests on every kind of device, in a network of their own. The arguments go to ingest_test.py, such as `-k Udp`.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
need_rights network xdp
enter_own_network "$@"
mount -t sysfs sysfs /sys
BOWLINE=$BOWLINE TMPDIR=$work python3 "$(dirname "$0")/ingest_test.py" "$@"
