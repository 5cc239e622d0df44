#!/usr/bin/env bash
# The example market_data of version 0.3.0, for tests/released/examples.sh: one publisher and four subscribers. All end
# with the same final prices, although one is paused all day and gets fewer updates. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
program=${EXAMPLES:?}/market_data

# subscribe I…
subscribe() {
    local i
    for i in "$@"; do
        start "subscriber$i" "$program" subscribe "subscriber$i" "host:$work/market"
    done
}
start publisher "$program" publish 4 "host:$work/market"
subscribe 1 2 3
for i in 1 2 3; do
    wait_for 30 "subscriber $i" says "subscriber$i" "^reading md.prices"
done
kill -STOP "${pids[subscriber3]}"
# The publisher starts once all four have joined.
subscribe 4
for i in 1 2 4; do
    finish_ok "subscriber$i" 60
done
kill -CONT "${pids[subscriber3]}"
finish_ok subscriber3 30
finish_ok publisher 30

sum=$(grep -o 'sum of the last prices [1-9][0-9]*$' "$work/publisher.out") || fail "the publisher does not say what it sent"
for i in {1..4}; do
    says "subscriber$i" "$sum\$" || fail "subscriber $i has other last prices: $(<"$work/subscriber$i.out"), not $sum"
done
read -r messages _ <"$work/subscriber3.out"
at_least 49999 "$messages" || fail "the stopped subscriber was sent $messages of 50000 prices"
