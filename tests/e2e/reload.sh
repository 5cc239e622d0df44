#!/usr/bin/env bash
# SIGHUP has a running node read its configuration again: peers that are added, removed or back, and the log's level and
# format take effect at once, what needs a restart is refused by name, and a file with a mistake changes nothing.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/nodes.sh"
need_bowline

# configure PEERS LINE…: writes a's file with these additions to its fixed part; PEERS is a list of NAME=ADDRESS.
configure() {
    local peer peers=$1
    shift
    {
        printf '%s\n' "name = 'a'" "device = 'memif:$work/memif.sock,role=client'" "address = '$address_a/24'" \
            "control_socket = '$work/a.sock'" "peers_max = 2" "$@"
        for peer in $peers; do
            printf '%s\n' "[[peer]]" "name = '${peer%=*}'" "address = '${peer#*=}'"
        done
    } >"$work/a.toml"
}

# reload PEERS LINE…: reloads a with this configuration and saves its response in $work/reloaded.
reloads=0
reload() {
    configure "$@"
    reloads=$((reloads + 1))
    kill -HUP "${pids[a]}"
    wait_for 10 "the node to read its configuration" has_reloaded
}
has_reloaded() {
    grep '"event":"reload' "$work/a.out" >"$work/reloaded" || true
    lines_in "$work/reloaded" "$reloads"
}
answers() {
    tail -n 1 "$work/reloaded" | grep -Eq -- "$1" || fail "expected $1: $(tail -n 1 "$work/reloaded")"
}

# said N REGEX: whether a has printed at least N matching lines.
said() {
    (($(grep -Ec -- "$2" "$work/a.out") >= $1))
}

# knows NAMES: checks the peers that a lists.
knows() {
    local names
    names=$("$BOWLINE" ctl --socket "$work/a.sock" --json peers |
        python3 -c 'import json, sys; print(*[peer["name"] for peer in json.load(sys.stdin)["peers"]])')
    [[ $names == "$1" ]] || fail "a has the peers '$names', expected '$1'"
}

configure ''
start a "$BOWLINE" node --json --config "$work/a.toml"
wait_for 20 "node a" says a '"event":"started"'
start b on_memif b node --json
wait_for 20 "the network" says a "greets from $address_b, which is the address of no configured peer"

step "the same again"
reload ''
answers '"changed":\[\],"refused":\[\]'

step "a peer that is added is met"
reload "b=$address_b"
answers "\"changed\":\\[\"peer 'b' at $address_b is new\"\\],\"refused\":\\[\\]"
wait_for 20 "b to be up" said 1 '"event":"PeerUp","peer":"b"'
wait_for 20 "a to be up at b" says b '"event":"PeerUp","peer":"a"'
knows b

step "a peer that is removed goes down at both ends, and an operator does not see it any more"
reload ''
answers "\"changed\":\\[\"peer 'b' is gone\"\\]"
wait_for 10 "b to leave a's view" said 1 '"event":"PeerDown","peer":"b","down":"excluded"'
wait_for 10 "b to be told" says b '"event":"PeerDown","peer":"a","down":"stopped"'
knows ''

step "and comes back"
reload "b=$address_b"
wait_for 20 "b to be up again" said 2 '"event":"PeerUp","peer":"b"'
knows b

step "there is room for so many peers, those included that were removed; beyond them nothing changes"
reload "c=10.77.0.3 d=10.77.0.4"
answers "\"reload_failed\".*no room for peer 'd': this engine has 2 peer slots.*1 of them.*peers_max"
knows b

step "the log's level and format; what cannot change is refused by name, and again the next time"
for changed in "\"log_level: warning -> info\",\"log_format: plain -> json\",\"peer 'c' at 10.77.0.3 is new\"" ''; do
    reload "b=$address_b c=10.77.0.3" "log_level = 'info'" "log_format = 'json'" "mtu = 1400"
    answers "\"changed\":\\[$changed\\],\"refused\":\\[\"mtu: 1500 -> 1400\"\\]"
done
kill -TERM "${pids[b]}"
finish_ok b 10
wait_for 10 "a word on the peer" says a "peer 'b' at $address_b is down"
python3 - "$work/a.err" <<'END' || fail "the log is not what it should be: $(cat "$work/a.err")"
import datetime, json, sys
lines = [json.loads(line) for line in open(sys.argv[1]) if line.startswith("{")]
down = next(line for line in lines if "is down" in line["message"])
assert list(down) == ["time", "level", "node", "message"], down
assert (down["level"], down["node"]) == ("info", "a"), down
age = datetime.datetime.now(datetime.timezone.utc) - datetime.datetime.fromisoformat(down["time"].replace("Z", "+00:00"))
assert abs(age.total_seconds()) < 60, down
END

step "a mistake changes nothing, and is said with its place"
reload '' "log_level = 'loud'"
answers '"reload_failed".*a.toml:6:.*log_level.*loud'
knows 'b c'

step "ctl reload does the same, and the node says so"
"$BOWLINE" ctl --socket "$work/a.sock" reload >"$work/ctl" 2>&1 && fail "the mistake was accepted"
grep -q 'a.toml:6:.*log_level.*loud' "$work/ctl" || fail "ctl does not say where: $(<"$work/ctl")"
wait_for 10 "the node's word" said 2 '"reload_failed".*loud'
configure "b=$address_b"
"$BOWLINE" ctl --socket "$work/a.sock" reload >"$work/ctl"
wait_for 10 "the node's word" said 1 "\"reloaded\".*peer 'c' is gone"
knows b

step "plain text says what to do"
kill -TERM "${pids[a]}"
finish_ok a 10
configure ''
rm "$work/a.out" # or the last process's line could pass for this one's
start a "$BOWLINE" node --config "$work/a.toml"
wait_for 20 "node a" says a 'has started'
configure '' "mtu = 1400"
kill -HUP "${pids[a]}"
wait_for 10 "the refusal" says a 'refused: mtu: 1500 -> 1400: cannot change while running; restart to apply'
kill -TERM "${pids[a]}"
finish_ok a 10
