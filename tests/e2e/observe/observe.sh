#!/usr/bin/env bash
# Observability of two running nodes: events, timings, stall reasons, DPDK telemetry, Prometheus metrics, `bowline stat`
# on a terminal, and crash dumps.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_command curl dpdk-telemetry.py
export RUNTIME_DIRECTORY=$work # for DPDK's telemetry, since /run may be the machine's

ctl() {
    local node=$1
    shift
    "$BOWLINE" ctl --socket "$work/$node.sock" "$@"
}

# holds a|b COMMAND EXPRESSION: whether a Python expression is true of the JSON reply.
holds() {
    ctl "$1" --json "$2" >"$work/answer" &&
        python3 -S -c 'import json, sys; answer = json.load(open(sys.argv[1])); sys.exit(not eval(sys.argv[2]))' \
            "$work/answer" "$3"
}

# in_file FILE REGEX
in_file() {
    grep -Eqs -- "$2" "$1"
}

# on_terminal STEPS… -- SUBCOMMAND ARGUMENTS…: see terminal.py.
on_terminal() {
    local steps=()
    while [[ $1 != -- ]]; do
        steps+=("$1")
        shift
    done
    TERM=${term:-xterm} python3 "$(dirname "$0")/../helpers/terminal.py" "${steps[@]}" -- "$BOWLINE" "${@:2}"
}

port=$(free_port)
# The reason `no_answer` lasts only until the silent peer is excluded, so the nodes must not exclude each other.
start_pings() {
    start b on_memif b echo -o suspect_after=5min
    start a on_memif a ping b --time 1h --rate 2000 --wait 5min -o suspect_after=5min \
        -o "metrics=127.0.0.1:$port" -o telemetry=on --peer c=10.77.0.3
    await_node a b
    wait_for 20 "pings" holds a peers 'answer["peers"][0]["acknowledged_message"] > 200'
}
start_pings

step "why a peer stalls: nobody answers for c's address"
wait_for 20 "b not to stall" holds a peers 'answer["peers"][0]["stalled"] is None' # may lag on a busy machine
holds a peers 'answer["peers"][1]["stalled"] == "neighbour"' || fail "c does not: $(cat "$work/answer")"
ctl a peers | grep -Eq '^c .* neighbour$' || fail "the table does not say why c stalls: $(ctl a peers)"

step "events: what has been decided, and what comes"
holds a events '[e["event"] for e in answer["events"] if e["peer"] == "b"][:2] == ["associated", "opened"]' ||
    fail "events: $(cat "$work/answer")"
start follower "$BOWLINE" ctl --socket "$work/a.sock" events --follow
wait_for 20 "the events that there are" in_file "$work/follower.out" ' b associated incarnation='
ctl a rotate b >"$work/rotate"
wait_for 20 "the rotation" in_file "$work/follower.out" ' b rotated conn_id=1$'
kill -INT "${pids[follower]}"
finish_ok follower 10

step "timings: round trips, waiting, turns"
holds a timings '{t["what"] for t in answer["timings"]} == {"rtt", "send_queue", "send_ring", "turn"}' ||
    fail "timings: $(cat "$work/answer")"
wait_for 60 "a hundred samples of each" holds a timings 'all(t["count"] > 100 and 0 < t["p50_ns"] <= t["p99_ns"] <= t["max_ns"]
    for t in answer["timings"] if t["what"] == "turn" or t["peer"] == "b")'

step "DPDK's telemetry, with DPDK's own client"
telemetry() {
    printf '%s\n' "$@" | python3 -S "$(command -v dpdk-telemetry.py)" -f a >"$work/answer"
}
telemetry /
for command in peers peer connections view counters timings events; do
    in_file "$work/answer" "\"/bowline/$command\"" || fail "/bowline/$command is not listed: $(cat "$work/answer")"
done
telemetry /bowline/peers
[[ $(cat "$work/answer") == '{"/bowline/peers": ["b", "c"]}' ]] || fail "/bowline/peers: $(cat "$work/answer")"
telemetry /bowline/connections,b
python3 -S - "$work/answer" <<'PY' || fail "/bowline/connections,b: $(cat "$work/answer")"
import json, sys
answer = json.load(open(sys.argv[1]))["/bowline/connections"]
assert answer["peer"] == "b" and answer["send"]["conn_id"] > 0 and answer["receive"]["packets"] > 100, answer
PY
telemetry /bowline/connections,nobody
in_file "$work/answer" 'error.*name a peer' || fail "an unknown peer: $(cat "$work/answer")"
telemetry /bowline/peer,b /bowline/{view,counters,timings,events}
python3 -S - "$work/answer" <<'PY' || fail "an answer is missing or empty: $(cat "$work/answer")"
import json, sys
answers = [list(json.loads(line).values())[0] for line in open(sys.argv[1])]
assert len(answers) == 5 and all(answers)
PY

step "Prometheus' metrics"
curl --silent --fail --max-time 10 "http://127.0.0.1:$port/metrics" >"$work/metrics" || fail "no metrics"
in_file "$work/metrics" '^bowline_peer_messages_accepted_total\{peer="b"\} [1-9]' || fail "no counter of b"
in_file "$work/metrics" '^bowline_peer_stalled\{peer="c",reason="neighbour"\} 1' || fail "no reason for c"
in_file "$work/metrics" '^bowline_rtt_seconds_bucket\{peer="b",le="\+Inf"\} [1-9]' || fail "no histogram of round trips"
in_file "$work/metrics" '^# TYPE bowline_turn_seconds histogram' || fail "no histogram of turns"
check_metrics "$work/metrics"
status=0
b_is "null"
"$BOWLINE" node "${node_options[@]}" -o control_socket=none -o "metrics=127.0.0.1:$port" >"$work/second.out" 2>"$work/second.err" || status=$?
{ ((status == 1)) && says second "metrics = '127.0.0.1:$port': cannot listen there"; } ||
    fail "a second endpoint at the same port: status $status, $(cat "$work/second.err")"

step "bowline stat: as text, as JSON, and on a terminal"
stat_shows_traffic() {
    "$BOWLINE" stat --socket "$work/a.sock" --once --interval 200ms >"$work/stat" || fail "stat --once fails"
    in_file "$work/stat" '^b +yes +[1-9][0-9]+ ' || return 1
    "$BOWLINE" stat --socket "$work/a.sock" --once --json --interval 200ms >"$work/stat" || fail "stat --json fails"
    python3 -S - "$work/stat" <<'PY'
import json, sys
b = json.load(open(sys.argv[1]))["peers"][0]
sys.exit(not (b["name"] == "b" and b["sent_per_s"] > 100 and b["received_per_s"] > 100 and b["srtt_ns"] > 0))
PY
}
if checks_timing; then
    stat_shows_traffic || fail "stat: $(cat "$work/stat")"
else
    wait_for 60 "an interval in which both nodes have run" stat_shows_traffic
fi
status=0
"$BOWLINE" stat --socket "$work/a.sock" </dev/null >"$work/stat" 2>&1 || status=$?
{ ((status == 2)) && in_file "$work/stat" 'no terminal: add --once'; } || fail "stat without a terminal: $(cat "$work/stat")"
on_terminal 'size 24 80' 'see neighbour' 'see [n name]' 'press s' 'see [s sent]' 'press \x1bOB' 'see neighbour' \
    'size 3 20' 'see PEER' 'size 1 1' 'see q' 'size 24 200' 'see [s sent]' 'press q' -- stat --socket "$work/a.sock" --interval 100ms ||
    fail "stat on a terminal ended with status $?"
status=0
term=nothing on_terminal -- stat --socket "$work/a.sock" >"$work/stat" || status=$?
((status == 1)) || fail "stat on a terminal that nobody knows ended with status $status"

step "a process that crashes leaves its events, and who watches it sees it go and come back"
# A crash prints only the latest events, and on a busy machine most of them are stalls, which name no peer.
ctl b rotate a >"$work/rotate"
wait_for 20 "b to rotate" holds b events 'any(e["event"] == "rotated" for e in answer["events"][-100:])'
start watcher on_terminal 'see 1 peers' "run kill -SEGV ${pids[b]}" 'see its process has died' "run touch $work/seen" \
    'see 1 peers' 'press q' -- stat --socket "$work/b.sock" --interval 100ms
finish b 20
((status == 128 + 11)) || fail "b ended with status $status, expected that of SIGSEGV"
in_file "$work/b.err" 'the latest events of worker 0' || fail "b says nothing of its events"
in_file "$work/b.err" '^  -[0-9.]+s a [a-z_]+ [a-z_]+=' || fail "b does not say whom it knew: $(cat "$work/b.err")"
wait_for 20 "the watcher to see it" test -e "$work/seen"
start b on_memif b echo
finish_ok watcher 30
finish a 30
((status == 1)) || fail "a, whose peer has crashed, ended with status $status"
kill_hard b

step "an application that does not read is told apart from a network that does not answer"
rm "$work/b.out"
mkfifo "$work/b.out"
exec 3<>"$work/b.out" # read-write, so that neither end blocks
start b on_memif b cat --from a -o window=64
random_file "$work/input" 8000000
input=$work/input start a on_memif a cat --to b --wait 5min -o window=64
await_node a b
wait_for 20 "a to know why" holds a peers 'answer["peers"][0]["stalled"] == "peer_not_reading"'
wait_for 20 "b to know why" holds b peers 'answer["peers"][0]["stalled"] == "not_reading"'
head -c 8000000 <&3 >"$work/output"
finish_ok a 30
finish_ok b 30
exec 3>&-
same_file "$work/input" "$work/output"

end_of_quick_part "$@"
rm "$work/b.out"
start_pings

step "events: thousands of them push out the oldest, and the rest stays in order"
python3 -S - "$work/a.sock" <<'PY' || fail "events after many rotations"
import json, socket, sys
with socket.socket(socket.AF_UNIX) as s:
    s.settimeout(30)
    s.connect(sys.argv[1])
    lines = s.makefile("rw")
    def ask(**request):
        lines.write(json.dumps(request) + "\n")
        lines.flush()
        answer = json.loads(lines.readline())
        assert answer["ok"], answer
        return answer
    begin = ask(command="events")["next"]
    # Rotations merge when the worker is short of CPU, so count the events, not the commands.
    while ask(command="events")["next"][0] < begin[0] + 3000:
        for _ in range(500):
            ask(command="rotate", peer="b")
    page = ask(command="events", after=begin)
    rotated = [e["conn_id"] for e in page["events"] if e["event"] == "rotated"]
    assert 1000 < len(page["events"]) < 1024 and page["missed"] > 1000, (len(page["events"]), page["missed"])
    assert rotated == list(range(rotated[0], rotated[0] + len(rotated))), rotated
    assert len(ask(command="events", after=[10**15])["events"]) > 1000, "a number of another process"
PY

step "more silent clients of the metrics than server threads"
exec 4<>"/dev/tcp/127.0.0.1/$port" 5<>"/dev/tcp/127.0.0.1/$port" 6<>"/dev/tcp/127.0.0.1/$port"
curl --silent --fail --max-time 20 "http://127.0.0.1:$port/metrics" >/dev/null || fail "silent clients keep others out"
exec 4>&- 5>&- 6>&-

step "a peer that stands still gives no answer, and goes on"
kill -STOP "${pids[b]}"
wait_for 20 "a to know why" holds a peers 'answer["peers"][0]["stalled"] == "no_answer"'
wait_for 20 "the watchdog" holds a counters 'answer["counters"]["peer_stalls"] >= 1'
kill -CONT "${pids[b]}"
wait_for 20 "pings again" holds a peers 'answer["peers"][0]["stalled"] is None'
wait_for 20 "the stall to be seen at b" holds b events 'any(e["event"] == "stalled" for e in answer["events"])'
