#!/usr/bin/env bash
# Bonds whose paths fail while their links stay up. The arguments go to bond_paths_test.py.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
need_command bridge ethtool nsenter tc
enter_own_network "$@"
mount -t sysfs sysfs /sys
ip link set lo up
BOWLINE=$BOWLINE TMPDIR=$work PYTHONPATH=$source_root/tests:$source_root/tests/e2e/ingest PYTHONDONTWRITEBYTECODE=1 \
    python3 "$source_root/tests/strict_unittest.py" "$(dirname "$0")/bond_paths_test.py" "$@"
