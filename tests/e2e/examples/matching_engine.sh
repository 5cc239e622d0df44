#!/usr/bin/env bash
# The example matching_engine under back-pressure, and its timer across a restart. `one` runs inline and `two` dedicated.
# `reports` commits only while its replicas r1 and r2 run. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline

configure() {
    cat >"$work/$1.toml" <<END
name = "$1"
mode = "$2"
idle_sleep = "1ms"
device = "host:$work/group"
journal = "$work/$1"
log_level = "info"
replicas = ["orders=one,two", "reports=r1,r2"]
failover_after = "1s"
END
}
start_engines() {
    start one "${EXAMPLES:?}/matching_engine" one "$work/one.toml"
    start two "$EXAMPLES/matching_engine" two "$work/two.toml"
}
# submit COUNT ORDER
submit() {
    seq "$1" | sed "s/.*/$2/" | "$BOWLINE" pub orders --lines --submit --name desk --device "host:$work/group" --timeout 60s
}
# Adds the standard input to the reports that are due, and waits for them.
expect_reports() {
    cat >>"$work/due"
    wait_for 60 "the reports" lines_in "$work/reader.out" "$(wc -l <"$work/due")"
    same_file "$work/due" "$work/reader.out"
}
has_snapshot() {
    says one "stored the snapshot after message $1" || says two "stored the snapshot after message $1"
}
configure one inline
configure two dedicated
for name in r1 r2; do
    configure "$name" inline
    start "$name" "$BOWLINE" node --config "$work/$name.toml"
done
start reader "$BOWLINE" sub reports --lines --from first --name reader --device "host:$work/group"
start_engines

step "orders are committed while the reports are not, and none is lost"
submit 1 "sell 1 100"
expect_reports <<<"1 accepted, 1 left"
kill -STOP "${pids[r1]}" "${pids[r2]}"
submit 9998 "sell 1 100"
kill -CONT "${pids[r1]}" "${pids[r2]}"
expect_reports < <(seq -f "%g accepted, 1 left" 2 9999)

step "one order has more reports than the buffer holds, and a snapshot follows them"
submit 1 "buy 9999 100"
expect_reports < <(seq -f $'%g filled 1 at 100\n10000 filled 1 at 100' 9999 && echo "10000 accepted, 0 left")
wait_for 60 "the snapshot" has_snapshot 10000

step "an order in a snapshot ends once"
submit 499 "sell 1 200"
submit 1 "buy 7 100 for 2000"
wait_for 60 "the snapshot" has_snapshot 10500
kill_hard one
kill_hard two
start_engines
expect_reports < <(seq -f "%g accepted, 1 left" 10001 10499 && printf '10500 %s, 7 left\n' accepted ended)
for name in one two; do
    wait_for 60 "the start of $name" says "$name" "from order 10501 on"
done
submit 1 "sell 7 100"
expect_reports <<<"10501 accepted, 7 left"
times=$("$BOWLINE" journal cat "$work/one" orders --lines --submitters | grep -c "service timer")
((times == 1)) || fail "the timer has fired $times times"
