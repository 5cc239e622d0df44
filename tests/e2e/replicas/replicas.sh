#!/usr/bin/env bash
# Replicated topics on one machine, as an operator meets them. Needs no root. With `quick`, only the first steps.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/replica_set.sh"
need_bowline
need_command curl
examples=${EXAMPLES:-$build_root/examples}
list=r1,r2,r3
failover=1min

# orders FIRST LAST: submits those, and waits until the subscriber has them.
orders() {
    pour gateway seq "$1" "$2"
    await_number audit "$2"
}

step "three replicas, a submitter and a subscriber"
port=$(free_port)
replica r1 -o "metrics=127.0.0.1:$port"
replica r2
replica r3
subscribe audit on_group audit sub orders --from first
open_input gateway
input=$work/gateway.in start gateway on_group gateway pub orders --lines --submit --json
orders 1 1000
await_event r1 leadership_gained topic=orders
ctl r1 replicas | grep -Eq '^orders +r1 +[0-9a-f]{16} +1000 +1000 +2 +1$' || fail "ctl shows: $(ctl r1 replicas)"

step "the metrics that the alert rules name"
curl --noproxy '*' -sS "http://127.0.0.1:$port/metrics" >"$work/metrics"
check_metrics "$work/metrics"
grep -qx 'bowline_replica_committed_message{topic="orders"} 1000' "$work/metrics" || fail "the commit mark is wrong"
grep -o 'bowline_replica_[a-z_]*' "$source_root/monitoring/alerts.yml" | while read -r name; do
    grep -q "^$name{" "$work/metrics" || fail "a replica lacks $name"
done

step "a hand-over, and a replica that is replaced"
refuses r2 "'r1' leads it" hand-over orders r3
refuses r1 "is no replica's name" add-replica orders r8,r9
refuses r1 "'r9' is not one of its replicas" hand-over orders r9
pour gateway seq 1001 5000
ctl r1 hand-over orders r2 >/dev/null
orders 5001 6000
await_in_sync r2 r1 r3
ctl r2 replace-replica orders r3 r4 >/dev/null
kill_hard r3
list=r1,r2,r4
replica r4
orders 6001 7000
await_in_sync r2 r4
ctl r2 hand-over orders r4 >/dev/null
orders 7001 8000

step "the submitter ends once all is committed, and the subscriber has each order once"
close_input gateway
finish_ok gateway 60
[[ $(figure gateway committed) == 8000 ]] || fail "the gateway reports $(figure gateway committed) as committed"
seq 8000 >"$work/orders"
end_subscriber audit
accounts_for "$work/orders" audit
[[ $(count_events audit topic_started) == 1 && $(figure audit gaps) == 0 ]] || fail "the subscriber has seen more than a pause"

step "an order that expires is reported by its number, and is not in the topic"
echo stale | (on_group gateway pub orders --lines --submit --expire-after 1ns) 2>"$work/refusal" && fail "it was committed"
grep -q "messages 8001 to 8001 have expired, and are not in 'orders'" "$work/refusal" || fail "pub says: $(cat "$work/refusal")"
grep -q "except 1 that expired" "$work/refusal" || fail "the summary counts it as committed: $(cat "$work/refusal")"

step "another node goes on from that position file, and the files of a replica are sound"
echo 8001 | (on_group gateway pub orders --lines --submit --expire-after 1min)
[[ $(on_group other sub orders --lines --count 1 --position-file "$work/audit.place" 2>"$work/other.err") == 8001 ]] ||
    fail "another node does not go on at 8001"
! says other gap || fail "another node reports a gap"
for name in r1 r2 r4; do
    kill_hard "$name"
done
[[ $("$BOWLINE" journal cat "$work/r4" orders --lines --submitters --from 8001) == "'gateway' 8001 8001" ]] ||
    fail "the journal does not show the submitter"
"$BOWLINE" journal verify "$work/r4" >"$work/verify.out"
! says verify 'not part of the journal' || fail "verify does not know a replica's files"

step "the example: through kills and a replaced machine, the gateways get each report once"
mkdir "$work/exchange"
BOWLINE=$BOWLINE python3 -B "$(dirname "$0")/../../chaos/exchange.py" "$work/exchange" "$examples/matching_engine" \
    --on-host --kills 2 --partitions 1

end_of_quick_part "$@"
failover=250ms

step "too few replicas commit nothing, and say so"
replica r1
wait_for 60 "the explanation" shows r1 'nothing is committed, because 2 replicas must be up'
echo 8002 | (on_group gateway pub orders --lines --submit --timeout 1s) 2>"$work/refusal" && fail "one of three has committed"
grep -q "no leader of 'orders'" "$work/refusal" || fail "pub says: $(cat "$work/refusal")"
replica r2
replica r4
await_in_sync r1 r1 r2 r4

step "a submitter that is killed does not count as one"
open_input doomed
input=$work/doomed.in start doomed on_group doomed pub orders --lines --submit
wait_for 60 "the submitter to count" shows r1 '"submitters":1'
kill_hard doomed
wait_for 60 "the submitter not to count" shows r1 '"submitters":0'

step "a record that is lost is made again"
rm "$work"/group/replica-records/*.json
wait_for 60 "a new record" compgen -G "$work/group/replica-records/*.json" >/dev/null
echo 8002 | (on_group gateway pub orders --lines --submit)

step "copies of all folders are not trusted until an operator forces a leader"
for name in r1 r2 r4; do
    kill_hard "$name"
done
for name in r1 r2 r4; do
    mv "$work/$name" "$work/old"
    cp -a "$work/old" "$work/$name"
    rm -r "$work/old"
    replica "$name"
done
wait_for 60 "the explanation" shows r1 'no in-sync copy is left'
best=$(ctl r1 replicas | awk '$NF == "best" { print $2 }')
ctl "$best" force-leader orders >/dev/null
echo 8003 | (on_group gateway pub orders --lines --submit)
(on_group late sub orders --lines --from first --count 8003) | cmp - <(seq 8003)

step "replicas that disagree about the list create no record"
for name in r1 r2 r4; do
    kill_hard "$name"
done
rm -r "$work"/{group,r1,r2}
list=r1,r2 replica r1
list=r1,r2,r3 replica r2
wait_for 60 "the explanation" shows r1 "'r2' and this node disagree"
shows r1 '"leader":null' || fail "r1 has a leader"
