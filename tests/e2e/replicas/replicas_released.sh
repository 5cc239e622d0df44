#!/usr/bin/env bash
# A node of release 0.3.0, which is built from the history, in a group that has a replicated topic.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline

build_release 60450b6
old() { BOWLINE=$OLD_BOWLINE "$@"; }
replicated=(-o 'replicas=orders=r1,r2,r3' -o suspect_after=1min)
make_ticks "$work/ticks" 1000

step "an old node subscribes to every topic, and r1 also publishes an ordinary one"
subscribe old old by_name old sub '>' --from first
subscribe audit by_name audit sub orders --from first
open_input r1
input=$work/r1.in start r1 by_name r1 pub md --lines --json -o "journal=$work/r1" "${replicated[@]}" \
    -o "control_socket=$work/r1.sock"
for name in r2 r3; do
    start "$name" by_name "$name" node --json -o "journal=$work/$name" "${replicated[@]}"
done
await_event r1 subscriber_joined subscriber=old

step "the replicated topic commits, also after its leader has been replaced"
open_input gateway
input=$work/gateway.in start gateway by_name gateway pub orders --lines --submit --json
pour gateway seq 1 500
await_number audit 500
"$BOWLINE" ctl --socket "$work/r1.sock" hand-over orders r2 >/dev/null
await_event r2 leadership_gained topic=orders
pour gateway seq 501 1000
close_input gateway
finish_ok gateway 60
await_number audit 1000

step "the old node has the ordinary topic, and has noticed nothing of the other"
pour r1 cat "$work/ticks"
await_number old 1000
stop old
accounts_for "$work/ticks" old
lacks "$work/old.err" 'orders\|peer_down.*"r[123]"' || fail "it reports: $(<"$work/old.err")"
