#!/usr/bin/env bash
# Operates two nodes with external views over memif: `bowline ctl` installs views, excludes, readmits, rotates, closes,
# forgets, shows state and stops. The nodes report each effect.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
let_nodes_sleep_longer

# ctl a|b COMMAND…: must succeed; output goes to $work/ctl.out.
ctl() {
    local node=$1
    shift
    "$BOWLINE" ctl --socket "$work/$node.sock" "$@" >"$work/ctl.out" 2>"$work/ctl.err" ||
        fail "bowline ctl ($node) $* ended with status $?: $(cat "$work/ctl.err")"
}

# refused STATUS WORDS a|b COMMAND…
refused() {
    local expected=$1 words=$2 node=$3 status=0
    shift 3
    "$BOWLINE" ctl --socket "$work/$node.sock" "$@" >"$work/ctl.out" 2>"$work/ctl.err" || status=$?
    ((status == expected)) || fail "bowline ctl ($node) $* ended with status $status, expected $expected"
    grep -Eqi -- "$words" "$work/ctl.err" || fail "bowline ctl ($node) $* says: $(cat "$work/ctl.err")"
}

# field a|b COMMAND EXPRESSION: evaluates a Python expression on the JSON reply, `answer`.
field() {
    ctl "$1" --json "$2"
    python3 -S -c 'import json, sys; answer = json.load(open(sys.argv[1])); print(eval(sys.argv[2]))' "$work/ctl.out" "$3"
}

# is_field VALUE a|b COMMAND EXPRESSION
is_field() {
    [[ $(field "$2" "$3" "$4") == "$1" ]]
}

start b on_memif b node --json -o views=external -o suspect_after=5min
start a on_memif a node --json -o views=external -o suspect_after=5min
await_node a b
[[ $(stat -c %a "$work/a.sock") == 600 ]] || fail "the control socket has mode $(stat -c %a "$work/a.sock"), expected 600"

step "before the first view nobody is in view"
is_field 0 a view 'len(answer["view"]["members"])' || fail "a member before any view: $(cat "$work/ctl.out")"
is_field external a view 'answer["view"]["views"]' || fail "not external: $(cat "$work/ctl.out")"

step "install-view: both nodes, at both ends; the peers come up"
ctl a install-view a b
grep -q '^view [1-9]' "$work/ctl.out" || fail "install-view does not print the view: $(cat "$work/ctl.out")"
ctl b install-view b a
await_event a view_changed member_count=2
says a 'view [0-9]+ is installed: b joined; 2 members' || fail "a does not say who has joined"
await_event a peer_up peer=b
await_event b peer_up peer=a
is_field True a peers 'answer["peers"][0]["up"] and answer["peers"][0]["in_view"]' || fail "peers: $(cat "$work/ctl.out")"
incarnation=$(field b view 'answer["view"]["self"]["incarnation"] or sys.exit("b has no incarnation")')
is_field "$incarnation" a view 'answer["view"]["members"][0]["incarnation"]' ||
    fail "a has another incarnation for b than b itself"
ctl a peers
grep -Eq '^PEER +ADDRESS' "$work/ctl.out" || fail "no table of peers: $(cat "$work/ctl.out")"
grep -Eq "^b +$address_b +yes +yes" "$work/ctl.out" || fail "b is not in the table: $(cat "$work/ctl.out")"

step "exclude: peer_down (excluded) here; readmission: up again"
ctl a exclude b
await_event a peer_down peer=b down=excluded
says a "peer 'b' is down: it is not in the view" || fail "a does not say why b is down"
is_field 0 a view 'len(answer["view"]["members"])' || fail "b is still a member: $(cat "$work/ctl.out")"
is_field True a peers 'answer["peers"][0]["associated"]' || fail "exclusion ended the association: $(cat "$work/ctl.out")"
ctl a install-view b
times=2 await_event a peer_up peer=b

step "rotate: the next conn-id"
before=$(field a connections 'answer["connections"][0]["send"]["conn_id"]')
ctl a rotate b
wait_for 20 "conn-id $((before + 1))" is_field $((before + 1)) a connections 'answer["connections"][0]["send"]["conn_id"]'

step "close: the connections close, the peers stay up"
ctl a close b
wait_for 20 "a's connection to be closed" is_field closed a connections 'answer["connections"][0]["send"]["state"]'
is_field True a peers 'answer["peers"][0]["up"]' || fail "closing took the peer down: $(cat "$work/ctl.out")"
ctl a connections
grep -Eq '^b +closed' "$work/ctl.out" || fail "connections: $(cat "$work/ctl.out")"

step "counters, and what they count from a reset on"
(($(field a counters 'answer["counters"]["rx_packets"]') > 0)) || fail "no packet counted: $(cat "$work/ctl.out")"
(($(field a counters 'answer["counters"]["rotations"]') >= 1)) || fail "no rotation counted: $(cat "$work/ctl.out")"
ctl a counters --reset
grep -Eq '^rotations +[1-9]' "$work/ctl.out" || fail "counters: $(cat "$work/ctl.out")"
is_field 0 a counters 'answer["counters"]["rotations"]' || fail "rotations after a reset: $(cat "$work/ctl.out")"

step "forget: the association is made anew"
before=$(field a counters 'answer["counters"]["control_associations"]')
ctl a forget b
more_associations() {
    (($(field a counters 'answer["counters"]["control_associations"]') > before))
}
wait_for 20 "another association" more_associations
wait_for 20 "b to be up at a" is_field True a peers 'answer["peers"][0]["up"]'

step "what is wrong is said, with the right exit status"
refused 2 "no peer 'x' is configured.*known peers: b" a rotate x
refused 2 "no peer 'x' is configured.*known peers: b" a install-view b x
refused 2 "named twice" a install-view b b
refused 1 "no node listens here" nobody peers
"$BOWLINE" ctl --socket "$work/a.sock" >/dev/null 2>&1 && fail "no command, and no error"
b_is "memif:$work/other.sock,role=server"
status=0
"$BOWLINE" node "${node_options[@]}" >"$work/second.out" 2>"$work/second.err" || status=$?
((status == 1)) || fail "a second node at b's control socket ended with status $status, expected 1"
says second "$work/b.sock: another process listens here" || fail "the second node says: $(cat "$work/second.err")"
python3 -S - "$work/a.sock" <<'PY' || fail "a does not withstand bad requests"
import json, socket, sys
for request in (b"\n", b"{}\n", b"\xff\xfe\n", b"[" * 1000 + b"\n", b'{"command":"rotate","peer":7}\n', b"x" * 70000):
    with socket.socket(socket.AF_UNIX) as s:
        s.settimeout(10)
        s.connect(sys.argv[1])
        s.sendall(request)
        answer = json.loads(s.makefile().readline())
        assert answer["ok"] is False and answer["error"], answer
PY

step "kill -9, and the same node again at the same socket"
kill_hard b
start b on_memif b node --json -o views=external -o suspect_after=5min
await_event b started
is_field 0 b view 'answer["view"]["id"]' || fail "a new process has an old view: $(cat "$work/ctl.out")"

step "stop: in order"
ctl b stop
finish_ok b 20
ctl a stop
finish_ok a 20
says a "'a' has stopped" || fail "a did not stop in order"
[[ ! -e $work/a.sock && ! -e $work/b.sock ]] || fail "a control socket is left behind"

step "a closed connection leaves a tombstone, by which the next one goes on"
mkfifo "$work/pipe"
start b on_memif b cat --from a --lines -o suspect_after=5min
input=$work/pipe start a on_memif a cat --to b --lines --wait 5min -o suspect_after=5min
exec 3>"$work/pipe"
printf 'one\n' >&3
wait_for 20 "the first line" lines_in "$work/b.out" 1
is_field open b connections 'answer["connections"][0]["receive"]["state"]' || fail "not open: $(cat "$work/ctl.out")"
first=$(field b connections 'answer["connections"][0]["receive"]["conn_id"]')
# A close that finds a message unacknowledged reopens at once. Message 1 announces the transfer.
wait_for 20 "the ack" is_field 2 a connections 'answer["connections"][0]["send"]["acknowledged_message"]'
ctl a close b
wait_for 20 "the tombstone" is_field tombstone b connections 'answer["connections"][0]["receive"]["state"]'
printf 'two\n' >&3
wait_for 20 "the second line" lines_in "$work/b.out" 2
is_field $((first + 1)) b connections 'answer["connections"][0]["receive"]["conn_id"]' ||
    fail "the conn-id after $first is another: $(cat "$work/ctl.out")"
exec 3>&-
finish_ok a 20
finish_ok b 20
[[ $(cat "$work/b.out") == $'one\ntwo' ]] || fail "b got: $(cat "$work/b.out")"

step "pings go on while their connections are rotated and closed: none is lost, none comes twice"
start b on_memif b echo
start a on_memif a ping b --time 1h --rate 2000 --wait 5min --json
await_node a b
wait_for 20 "pings" is_field True a connections 'answer["connections"][0]["send"]["acknowledged_message"] > 100'
before=$(field a connections 'answer["connections"][0]["send"]["conn_id"]')
for word in "a rotate b" "b rotate a" "b close a" "a close b" "a rotate b"; do
    read -ra words <<<"$word"
    ctl "${words[@]}"
done
wait_for 20 "later conn-ids" is_field True a connections "answer['connections'][0]['send']['conn_id'] >= $before + 2"
enough=$(field a connections 'answer["connections"][0]["send"]["acknowledged_message"] + 1000')
wait_for 30 "more pings" is_field True a connections "answer['connections'][0]['send']['acknowledged_message'] > $enough"
interrupt_ping a
ctl b stop
finish_ok b 20
