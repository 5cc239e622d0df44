#!/usr/bin/env bash
# Runs exchange.py with the example matching_engine and the given options: docs/internals/CHAOS.md. BOWLINE chooses the
# command, and EXAMPLES the folder of the examples.
chaos=$(dirname "$0")
# shellcheck source=tests/e2e/helpers/lib.sh
source "$chaos/../e2e/helpers/lib.sh"
need_bowline
need_rights mounts network
need_command ip nft etcd losetup nsenter mkfs.ext4
losetup --find >/dev/null || leave_out "needs a loop device"
enter_own_mounts "$@"

BOWLINE=$BOWLINE python3 -B "$chaos/exchange.py" "$work" "${EXAMPLES:?}/matching_engine" \
    --power-cuts 20 --forced-leaders 12 "$@"
