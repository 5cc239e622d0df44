#!/usr/bin/env bash
# doctor, stat, capture, record and replay on udp, between two ports of one address.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/diagnose.sh"
need_bowline
let_nodes_sleep_longer

# In a network of its own every port is free, and no name server can be asked.
need_own_network "$@"

# on_udp a|b SUBCOMMAND ARGUMENTS…: a has a wildcard, and knows b by a host name.
on_udp() {
    local node=$1 subcommand=$2 options=(--address 127.0.0.1:7728 --peer a=127.0.0.1:7727)
    shift 2
    [[ $node == b ]] || options=(--peer b=localhost:7728)
    exec "$BOWLINE" "$subcommand" --name "$node" --device udp -o "control_socket=$work/$node.sock" \
        -o suspect_after=1min "${options[@]}" "$@"
}
medium=on_udp

step "commands name a peer that has never come up"
for command in "sub md" "sub md --journal $work/copy" "pub md --wait-for 1" "cat --from a"; do
    read -ra words <<<"$command"
    ! (on_udp b "${words[@]}" --timeout 50ms) </dev/null 2>"$work/alone.err" || fail "$command has succeeded"
    says alone "peer 'a' \(127.0.0.1:7727\) has not come up.*'b'.* among its peers" || fail "$command does not name a"
done

step "doctor: a peer that is not there, a name without an address, a window beyond the kernel's limit"
diagnose 0 --wait 100ms --peer c=nowhere.invalid -o window=16384 -o mtu=9000
finds start good "port 7727 is free"
finds "peer b: name" good "localhost is 127.0.0.1"
finds "peer b: handshake" unreachable "127.0.0.1 port 7728"
[[ $mend == *"--address 127.0.0.1 --peer a=THIS_MACHINE:7727 --device udp -o port=7728" ]] || fail "it advises: $mend"
finds "peer c: name" unreachable "nowhere.invalid"
finds "socket buffer" slows "net.core.rmem_max is [0-9]+, which limits the window"
[[ $mend == "sysctl -w net.core.rmem_max="[1-9]* ]] || fail "it advises: $mend"
lacks "$work/report" -E 'hugepages|privilege|memlock' || fail "it asks for what udp does not need"

step "an address that the machine does not have"
diagnose 0 --wait 100ms --address 192.0.2.1
finds address unreachable "no interface of this machine has 192.0.2.1"

step "a peer that answers, and a port that it has taken"
start b on_udp b node
await_node b
diagnose 0 --wait 20s
finds "peer b: handshake" good "'b' answers on port 7728"
diagnose 1 -o port=7728 --address 0.0.0.0
finds start stops "it is in use"

step "stat and capture tell two peers of one address apart"
start a on_udp a node --json --peer c=127.0.0.1:7729 --peer d=nowhere.invalid
await_event a peer_up peer=b
"$BOWLINE" stat --socket "$work/a.sock" --once >"$work/stat.out"
says stat '^b ' || fail "stat does not show b"
start capture "$BOWLINE" capture "$work/d.pcapng" --socket "$work/a.sock" --peer d
finish capture 20
says capture "has no address yet" || fail "a peer without an address is captured"
"$BOWLINE" capture "$work/b.pcapng" --socket "$work/a.sock" --peer b --count 6 >"$work/capture.out"
kill -TERM "${pids[a]}" "${pids[b]}"
finish_ok a 10
finish_ok b 10

step "replay of that capture, to record"
start record on_udp a record "$work/record.pcapng" --from b --json
start replay on_udp b replay "$work/b.pcapng" --to a --json --wait 1min
finish_ok replay 60
finish_ok record 30
messages=$(figure record messages)
((messages >= 6 && messages == $(figure replay count))) || fail "$messages messages were recorded"
python3 - "$work/b.pcapng" "$work/record.pcapng" <<'END' || fail "a capture has the wrong addresses or ports"
import pathlib, socket, struct, sys
captured, recorded = (pathlib.Path(path).read_bytes() for path in sys.argv[1:])
here = socket.inet_aton("127.0.0.1")
assert struct.pack(">HH", 7727, 7728) in captured or struct.pack(">HH", 7728, 7727) in captured
assert here + struct.pack(">HH", 7727, 7729) not in captured
assert here + bytes(4) + struct.pack(">HH", 9, 9) in recorded
END
