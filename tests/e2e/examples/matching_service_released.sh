#!/usr/bin/env bash
# The example matching_engine of version 0.5.0, for tests/released/examples.sh: the standby goes on alone, the primary
# returns from a snapshot, and each order is accepted once or expires. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"

run_as() {
    start "$1" env --chdir "$work" "${EXAMPLES:?}/matching_engine" "$1" "host:$work/exchange"
}
has_accepted() {
    (($(grep -c accepted "$work/trader.out") >= $1))
}
await_orders() {
    wait_for 120 "600 more orders" has_accepted $(($(grep -c accepted "$work/trader.out") + 600))
}
run_as primary
run_as standby
run_as trader
await_orders
stop primary
await_orders
run_as primary
wait_for 60 "a start from a snapshot" says primary 'matching from order [0-9]+01 on'
await_orders
for name in trader primary standby; do
    stop "$name"
done
awk '$1 == "sent" { print $2 }' "$work/trader.out" >"$work/sent"
awk '$3 == "accepted," { print $2 } $1 == "expired" { for (n = $2; n <= $3; n++) print n }' "$work/trader.out" |
    sort -n >"$work/decided"
same_file "$work/sent" "$work/decided"
