#!/usr/bin/env bash
# On `udp`, a backlog passes the kernel in batches, whatever its sizes and however many subscribers read it.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights network
need_command ip

BOWLINE_LIBRARY=$(dirname "$BOWLINE")/../engine/libbowline.so.1
export BOWLINE BOWLINE_LIBRARY PYTHONPATH=$source_root/python PYTHONDONTWRITEBYTECODE=1
cd "$work"
unshare --net sh -c 'ip link set lo up && exec "$@"' sh /usr/bin/python3 "$source_root/tests/e2e/udp/udp_batches.py"
