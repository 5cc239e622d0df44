#!/usr/bin/env bash
# SIGHUP has a running node read its configuration again: peers that are added, removed or back, and the log's level and
# format take effect at once, what needs a restart is refused by name, and a file with a mistake changes nothing.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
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

# reload KIND PEERS LINE…: reloads a with this configuration, and sets $answer to the event of that kind which follows.
reload() {
    local number=$(($(count_events a "$1") + 1))
    configure "${@:2}"
    kill -HUP "${pids[a]}"
    times=$number await_event a "$1"
    answer=$(events a "$1" | sed -n "${number}p")
}
answers() {
    grep -Eq -- "$1" <<<"$answer" || fail "expected $1: $answer"
}

# knows NAMES: checks the peers that a lists.
knows() {
    local names
    names=$("$BOWLINE" ctl --socket "$work/a.sock" --json peers |
        python3 -S -c 'import json, sys; print(*[peer["name"] for peer in json.load(sys.stdin)["peers"]])')
    [[ $names == "$1" ]] || fail "a has the peers '$names', expected '$1'"
}

configure ''
start a "$BOWLINE" node --json -o suspect_after=5min --config "$work/a.toml"
await_event a started
start b on_memif b node --json -o suspect_after=5min
wait_for 20 "the network" says a "greets from $address_b, which is the address of no configured peer"

step "the same again"
reload reloaded ''
answers '"changed":\[\],"refused":\[\]'

step "a peer that is added is met"
reload reloaded "b=$address_b"
answers "\"changed\":\\[\"peer 'b' at $address_b is new\"\\],\"refused\":\\[\\]"
await_event a peer_up peer=b
await_event b peer_up peer=a
knows b

step "a peer that is removed goes down at both ends, and an operator does not see it any more"
reload reloaded ''
answers "\"changed\":\\[\"peer 'b' is gone\"\\]"
await_event a peer_down peer=b down=excluded
await_event b peer_down peer=a down=stopped
knows ''

step "and comes back"
reload reloaded "b=$address_b"
times=2 await_event a peer_up peer=b
knows b

step "there is room for so many peers, with those that the same reload removes; beyond them nothing changes"
reload reload_failed "c=10.77.0.3 d=10.77.0.4"
answers "\"reload_failed\".*no room for peer 'd': this engine has 2 peer slots.*1 of them.*peers_max"
knows b

step "the log's level and format; what cannot change is refused by name, and again the next time"
for changed in "\"log_level: warning -> info\",\"log_format: plain -> json\",\"peer 'c' at 10.77.0.3 is new\"" ''; do
    reload reloaded "b=$address_b c=10.77.0.3" "log_level = 'info'" "log_format = 'json'" "mtu = 1400"
    answers "\"changed\":\\[$changed\\],\"refused\":\\[\"mtu: 1500 -> 1400\"\\]"
done
kill -TERM "${pids[b]}"
finish_ok b 10
wait_for 10 "a word on the peer" says a "peer 'b' at $address_b is down"
python3 -S - "$work/a.err" <<'END' || fail "the log is not what it should be: $(cat "$work/a.err")"
import datetime, json, sys
lines = [json.loads(line) for line in open(sys.argv[1]) if line.startswith("{")]
down = next(line for line in lines if "is down" in line["message"])
assert list(down) == ["time", "level", "node", "message"], down
assert (down["level"], down["node"]) == ("info", "a"), down
age = datetime.datetime.now(datetime.timezone.utc) - datetime.datetime.fromisoformat(down["time"].replace("Z", "+00:00"))
assert abs(age.total_seconds()) < 60, down
END

step "a mistake changes nothing, and is said with its place"
reload reload_failed '' "log_level = 'loud'"
answers '"reload_failed".*a.toml:6:.*log_level.*loud'
knows 'b c'

step "ctl reload does the same, and the node says so"
"$BOWLINE" ctl --socket "$work/a.sock" reload >"$work/ctl" 2>&1 && fail "the mistake was accepted"
grep -q 'a.toml:6:.*log_level.*loud' "$work/ctl" || fail "ctl does not say where: $(<"$work/ctl")"
times=3 await_event a reload_failed
(($(events a reload_failed | grep -c loud) == 2)) || fail "the node does not name the mistake again"
configure "b=$address_b"
reloads=$(count_events a reloaded)
"$BOWLINE" ctl --socket "$work/a.sock" reload >"$work/ctl"
times=$((reloads + 1)) await_event a reloaded
[[ $(events a reloaded) == *"peer 'c' is gone"* ]] || fail "the node does not say what has changed"
knows b

step "plain text says what to do"
kill -TERM "${pids[a]}"
finish_ok a 10
configure ''
start a "$BOWLINE" node --config "$work/a.toml"
wait_for 20 "node a" says a 'has started'
configure '' "mtu = 1400"
kill -HUP "${pids[a]}"
wait_for 10 "the refusal" says a 'refused: mtu: 1500 -> 1400: cannot change while running; restart to apply'
kill -TERM "${pids[a]}"
finish_ok a 10
