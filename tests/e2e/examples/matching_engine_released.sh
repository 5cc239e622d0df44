#!/usr/bin/env bash
# The example matching_engine of version 0.4.0, for tests/released/examples.sh: the standby takes over, and both engines
# make the same trades. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"

run_as() {
    start "$1" env --chdir "$work" "${EXAMPLES:?}/matching_engine" "$1" "host:$work/exchange"
}
run_as primary
run_as standby
run_as trader
wait_for 60 "trades" lines_in "$work/standby.out" 1000
kill_hard primary
finish_ok trader 120
run_as primary
for name in primary standby; do
    wait_for 60 "all trades of $name" lines_in "$work/$name.out" 16092
    kill -TERM "${pids[$name]}"
    finish_ok "$name" 30
done
same_file "$work/primary.out" "$work/standby.out"
