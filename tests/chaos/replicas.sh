#!/usr/bin/env bash
# Runs replica_driver.py with the given options: docs/internals/CHAOS.md. BOWLINE chooses the command.
chaos=$(dirname "$0")
# shellcheck source=tests/e2e/helpers/lib.sh
source "$chaos/../e2e/helpers/lib.sh"
need_bowline
need_rights network
need_command curl ip nft etcd

BOWLINE=$BOWLINE unshare --mount python3 -B "$chaos/replica_driver.py" "$work" "$@"
