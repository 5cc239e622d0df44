#!/usr/bin/env bash
# `bowline topics` in a host group with two publishers, a subscriber, a node without topics and a peer that is missing.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline

export odd='md.{"a\b"}'

# in_group NAME SUBCOMMAND ARGUMENTS…
in_group() {
    exec "$BOWLINE" "${@:2}" --name "$1" --device "host:$work/group" -o suspect_after=1min
}

# list ARGUMENTS…: into $work/list and $work/complaints.
list() {
    (in_group "lister-$BASHPID" topics --interval "${interval:-50ms}" "$@") >"$work/list" 2>"$work/complaints"
}

# is_true FILE EXPRESSION: in Python, of the last whole line of JSON. `topics` and `states` are by name.
is_true() {
    python3 -S - "$@" <<'PY'
import json, os, sys
lines = open(sys.argv[1]).read().split("\n")[:-1] or sys.exit(1)
answer, odd = json.loads(lines[-1]), os.environ["odd"]
topics = {it["name"]: it for it in answer["topics"]}
states = {it["name"]: it["state"] for it in answer["nodes"]}
sys.exit(not eval(f"({sys.argv[2]})"))
PY
}

# watched EXPRESSION
watched() {
    wait_for 60 "a list in which $1" is_true "$work/watch.out" "$1"
}

has_line() {
    tr -s ' ' <"$work/list" | grep -Fx -- "$1" >/dev/null || fail "no line '$1' in: $(cat "$work/list")"
}

# exits_with STATUS TEXT ARGUMENTS…
exits_with() {
    local status=0
    list "${@:3}" || status=$?
    ((status == $1)) || fail "topics ${*:3} has exited with $status: $(cat "$work/complaints")"
    grep -- "$2" "$work/complaints" >/dev/null || fail "no '$2' in: $(cat "$work/complaints")"
}

step "wrong arguments, and a group without nodes"
exits_with 2 "has an empty part" 'md..x'
interval=0s exits_with 2 "--interval 0: must be from 1ms to 1h"
exits_with 1 "no other node was found" --timeout 50ms

step "--watch follows the nodes as they come"
start watch in_group watch topics --watch --json --interval 100ms --timeout 200ms
mkfifo "$work/ticks" "$work/orders"
exec 3<>"$work/ticks" 4<>"$work/orders"
input=$work/ticks start feed in_group feed pub "$odd" --lines
input=$work/orders start gateway in_group gateway pub orders --lines -o "journal=$work/journal"
start screen in_group screen sub 'md.>' --lines --from first
start idle in_group idle node
seq 10 >&3
seq 3 >&4
watched 'answer["complete"] and states == dict.fromkeys(["feed", "gateway", "idle", "screen"], "answered")
    and len(topics) == 2 and topics["orders"]["journal"]["synced"] == 3 and topics["orders"]["subscribers"] == []
    and topics[odd]["journal"] is None and topics[odd]["subscribers"] == [
        {"name": "screen", "handled": 10, "lag": 0, "up": True, "holds": False, "blocks": False, "replays": False,
         "missed": 0}]'

step "the tables, and a pattern"
peers=(--peer feed --peer gateway --peer screen --peer idle --timeout 1min)
list "${peers[@]}" --subscribers || fail "the list is incomplete: $(cat "$work/complaints")"
has_line "$odd feed 10 0 1 0 - - -"
has_line "orders gateway 3 0 0 - - writing 0"
has_line "$odd feed screen yes 10 0 no no no 0"
list "${peers[@]}" --json 'md.*' || fail "the list is incomplete: $(cat "$work/list")"
is_true "$work/list" 'list(topics) == [odd] and answer["kind"] == "summary"' || fail "wrong: $(cat "$work/list")"

step "a peer that is not running is named"
exits_with 1 "cannot reach 'absent'" --peer absent --timeout 100ms

step "a stopped subscriber does not answer, and its lag grows"
kill -STOP "${pids[screen]}"
wait_for 20 "the subscriber to stand still" grep -q '^State:.T' "/proc/${pids[screen]}/status"
seq 11 100 >&3
watched 'not answer["complete"] and states["screen"] == "pending" and topics[odd]["subscribers"][0]["lag"] == 90'
exits_with 1 "cannot reach .*'screen'" --timeout 100ms # which it has never met
kill -CONT "${pids[screen]}"
watched 'states["screen"] == "answered" and topics[odd]["subscribers"][0]["lag"] == 0'

step "a topic that is being published has a rate"
has_rate() {
    seq 100 >&3
    is_true "$work/watch.out" 'odd in topics and (topics[odd]["msgs_per_s"] or 0) > 0'
}
wait_for 60 "a rate" has_rate

kill -INT "${pids[watch]}"
finish_ok watch 20
