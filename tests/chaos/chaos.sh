#!/usr/bin/env bash
# The short runs of continuous integration: `chaos.sh host` or `chaos.sh network`. Each medium gets a seed with keys and
# one without, and one of the two has expire_after.
chaos=$(dirname "$0")
# shellcheck source=tests/e2e/helpers/lib.sh
source "$chaos/../e2e/helpers/lib.sh"
need_bowline

case ${1:-} in
    host) options=(--seeds 1..2) ;;
    network)
        need_rights network
        need_command ip nft
        options=(--network --seeds 3..4)
        ;;
    *) fail "expected host or network" ;;
esac
"$chaos/driver.py" "${options[@]}" --seconds 10 --bowline "$BOWLINE" \
    --node "${CHAOS_NODE:-$build_root/tests/chaos/chaos-node}"
