#!/usr/bin/env bash
# What subscribers and submitters see when the last replica of a topic stops. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
need_bowline
need_command curl
total=50000

on_group() {
    exec "$BOWLINE" "${@:2}" --device "host:$work/group" --name "$1" -o suspect_after=1min
}
# replica NAME SUBCOMMAND ARGUMENTS…
replica() {
    start "$1" on_group "$@" --json -o "control_socket=$work/$1.sock" -o "journal=$work/$1" -o replicas=orders=r1,r2 \
        -o failover_after=1min
}
has_metric() {
    curl --noproxy '*' -sS "http://127.0.0.1:$1/metrics" | grep -qx -- "$2"
}

step "the last replica has read all that it wants, and waits for a subscriber that is behind"
port=$(free_port)
gateway_port=$(free_port)
replica r1 node
replica r2 sub orders --lines --from first --count "$total"
subscribe_slowly audit on_group audit sub orders --from first -o "metrics=127.0.0.1:$port"
start bounded on_group bounded sub orders --lines --from first --until-end --wait 1ms
open_input gateway
input=$work/gateway.in start gateway on_group gateway pub orders --lines --submit --json -o "metrics=127.0.0.1:$gateway_port"
pour gateway seq 10
await_event audit topic_started
wait_for 60 "the first orders" lines_in "$work/bounded.out" 10
wait_for 60 "the metric to show a leader" has_metric "$port" 'bowline_feed_has_leader{topic="orders"} 1'
kill -TERM "${pids[r1]}"
finish_ok r1 30
await_event r2 leadership_gained topic=orders
pour gateway seq 11 "$total"
await_event r2 summary
sleep 2 # the input: it is behind for longer than a stop of any other node waits
running r2 || fail "r2 has ended before audit has read all"
release audit
await_number audit "$total"
finish_ok r2 30

step "the subscribers and the submitter are told that no leader is left"
await_event audit leader_down topic=orders
await_event gateway leader_down topic=orders
says audit "topic 'orders' has no leader" || fail "the subscriber's log does not say so"
wait_for 10 "the subscriber's metric to show no leader" has_metric "$port" 'bowline_feed_has_leader{topic="orders"} 0'
wait_for 10 "the submitter's metric to show no leader" \
    has_metric "$gateway_port" 'bowline_submitter_has_leader{topic="orders"} 0'
finish bounded 30
((status == 1)) || fail "sub --until-end has ended with status $status"
says bounded "'orders' has had no leader for --wait" || fail "sub --until-end does not say why it has ended"
seq "$total" | cmp - "$work/bounded.out"

step "and that there is one again"
start r2 on_group r2 node -o "journal=$work/r2" -o replicas=orders=r1,r2 -o control_socket=none
await_event audit leader_up leader=r2
await_event gateway leader_up leader=r2
pour gateway echo $((total + 1))
await_number audit $((total + 1))
end_subscriber audit
seq $((total + 1)) >"$work/orders"
accounts_for "$work/orders" audit
