#!/usr/bin/env bash
# Replicas that an operator forces, removes or forbids. Needs no root.
# Guards R29, R36, R38, R41.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/replica_set.sh"
need_bowline
failover=2s
with=()

# Makes the replica take a new id, although it has lost nothing.
copy_journal() {
    mv "$work/$1" "$work/old"
    cp -a "$work/old" "$work/$1"
    rm -r "$work/old"
}
# r1 leads, and dies with 500 orders of `gateway` that were never committed, behind 100 that were.
leave_tail_on_r1() {
    new_set r1,r2,r3
    ctl "$(leader_by r1)" hand-over orders r1 >/dev/null
    open_input gateway
    input=$work/gateway.in start gateway on_group gateway pub orders --lines --submit
    pour gateway seq 100
    wait_for 60 "the first orders" shows r1 '"committed":100,'
    await_in_sync r1 r2 r3
    kill_replicas r2 r3
    pour gateway seq -f 'uncommitted %g' 500
    wait_for 60 "r1 to store the rest" has_stored r1 600
    kill_replicas gateway r1
    close_input gateway
    replicas r2 r3
}
has_stored() {
    [[ $("$BOWLINE" journal cat "$work/$1" orders --lines 2>/dev/null | wc -l) == "$2" ]]
}
# permit NAMES: only these replicas may publish.
permit() {
    printf '[[permission]]\ntopics = "orders"\npublish = ["gateway", %s]\nsubscribe = ["*"]\n' "$1" >"$work/rules.toml"
}
reload_all() {
    local name
    for name in r1 r2 r3; do
        ctl "$name" reload >/dev/null
    done
}

step "the longest log is not the best, and what is discarded is kept aside"
leave_tail_on_r1
seq 101 200 | submit other
kill_replicas r2 r3
rm -r "$work/r3"
copy_journal r2
replicas r1 r2
wait_for 60 "the advice" shows r1 "does not hear 'r3',.* start a new replica under its name"
replicas r3
wait_for 60 "the advice" shows r1 "force-leader orders. on 'r2'"
[[ $(ctl r1 replicas | awk '$NF == "best" { print $2 }') == r2 ]] || fail "ctl shows: $(ctl r1 replicas)"
refuses r1 "'r2' has a better copy" force-leader orders
ctl r2 force-leader orders >/dev/null
await_in_sync r2 r1 r3
read_orders 200 | cmp - <(seq 200)
"$BOWLINE" journal cat "$work"/r1/discarded/* orders --lines | cmp - <(seq -f 'uncommitted %g' 500)
"$BOWLINE" journal verify "$work/r1" >"$work/verify.out"
! says verify 'not part of the journal' || fail "verify does not know a replica's files"

step "a worse copy is forced on request, and the running submitter is told what it has lost"
leave_tail_on_r1
open_input gateway
input=$work/gateway.in start gateway on_group gateway pub orders --lines --submit --json
pour gateway seq 101 800
wait_for 60 "the commits" shows r2 '"committed":800,'
kill_replicas r2 r3
rm -r "$work/r3"
copy_journal r2
replicas r1 r2
wait_for 60 "the advice" shows r1 "does not hear 'r3',"
ctl r1 force-leader orders --discard-better-copy >/dev/null
wait_for 60 "the report" says gateway 'submissions 101 to 800 may be missing'
await_event gateway submissions_uncertain first=101 last=800
close_input gateway
finish gateway 60
((status == 1)) || fail "pub has ended with status $status"

step "a replica that is removed and added again catches up"
new_set r1,r2,r3
ctl "$(leader_by r1)" hand-over orders r1 >/dev/null
ctl r1 remove-replica orders r3 >/dev/null
seq 100 | submit gateway
ctl r1 add-replica orders r3 >/dev/null
await_in_sync r1 r3
wait_for 60 "r3 to catch up" has_stored r3 100

step "a dead replica does not keep the leader awake"
kill_hard r3
echo 101 | submit gateway
await_long_sleeps r1 2000

step "a replica that the rules forbid gets no later order"
permit '"r1", "r2", "r3"'
with=(--config "$work/rules.toml")
new_set r1,r2,r3
ctl "$(leader_by r1)" hand-over orders r1 >/dev/null
echo 1 | submit gateway
refuses r1 "'r9' may not publish it" add-replica orders r9
permit '"r1", "r2"'
ctl r1 reload >/dev/null
echo 2 | submit gateway
wait_for 60 "the explanation" shows r1 "the replica 'r3' may not publish it"
has_stored r3 1 || fail "r3 has got an order without permission"

step "a leader that the rules forbid resigns, and says why"
permit '"r1", "r2", "r3"'
reload_all
await_in_sync r1 r2 r3
permit '"r2", "r3"'
reload_all
echo 3 | submit gateway
wait_for 60 "the explanation" shows r1 'this node may not publish it'
[[ $(leader_by r2) != r1 ]] || fail "r1 still leads"
has_stored r1 2 || fail "r1 has got an order without permission"

step "a reader whose replica is forbidden fails only if no other one serves it"
permit '"r1", "r2", "r3"'
reload_all
for name in r1 r2 r3; do
    await_in_sync "$(leader_by r2)" "$name"
done
ctl "$(leader_by r2)" hand-over orders r1 >/dev/null
wait_for 60 "r1 to lead" shows r1 '"leader":"r1"'
reads_from() {
    [[ $(ctl reader topics --json) =~ \"publisher\":\"$1\",\"state\":\"open\" ]]
}
reads_nothing() {
    ! reads_from 'r[123]'
}
start_reader() {
    start reader on_group reader sub orders --json --lines --from first -o "control_socket=$work/reader.sock"
    await_node reader
    wait_for 60 "the reader to open the topic" reads_from "$1"
}
start_reader r1
permit '"r2", "r3"'
reload_all
await_event reader publisher_denied
echo "the last order" | submit gateway
wait_for 60 "the order" grep -q "the last order" "$work/reader.out"
kill -TERM "${pids[reader]}"
finish_ok reader 60
start_reader 'r[23]'
permit '"r9"'
reload_all
for name in r2 r3; do
    wait_for 60 "$name to take the rules" shows "$name" 'this node may not publish it'
done
wait_for 60 "the reader to be refused" reads_nothing
kill -TERM "${pids[reader]}"
finish reader 60
((status == 1)) || fail "sub has ended with status $status"
