#!/usr/bin/env bash
# Nodes on `udp` that share one machine, as a user without capabilities.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
enter_own_network "$@"
need_command tshark
prepare_unprivileged
ip link set lo up
random_file "$work/file" 3000000

# at NAME ADDRESS SUBCOMMAND ARGUMENTS…: becomes this node.
at() {
    unprivileged "$3" --device udp --name "$1" --address "$2" -o "control_socket=$work/$1.sock" "${@:4}"
}

# on_loopback a|b SUBCOMMAND ARGUMENTS…: on ports 7001 and 7002 of $loopback.
on_loopback() {
    local ip=${loopback:-127.0.0.1}
    [[ $1 == b ]] || at a "$ip:7001" "$2" --peer "b=$ip:7002" "${@:3}"
    at b "$ip:7002" "$2" --peer "a=$ip:7001" "${@:3}"
}

datagrams_delivered() {
    awk '$1 == "Udp:" && $2 ~ /^[0-9]/ { print $2 }' /proc/net/snmp | number "the delivered datagrams"
}

ipv6() {
    loopback='[::1]' transfer on_loopback "$work/file" 60
}

without() {
    transfer on_loopback "$work/file" 60 -o "device=udp,$1"
}

# No usual net.core.rmem_max has room for this one.
the_largest_window() {
    transfer on_loopback "$work/file" 60 -o window=16384 -o congestion=fixed
}

ten_nodes() {
    local i j peers
    for i in {0..9}; do
        peers=()
        for j in {0..9}; do
            ((i == j)) || peers+=(--peer "n$j=127.0.0.1:710$j")
        done
        start "n$i" at "n$i" "127.0.0.1:710$i" node --json "${peers[@]}" -o suspect_after=5min
    done
    for i in {0..9}; do
        for j in {0..9}; do
            ((i == j)) || await_event "n$i" peer_up "peer=n$j"
        done
    done
    for i in {0..9}; do
        stop_node "n$i"
    done
}

# Left to itself, the kernel would answer from 127.0.0.1, which is nobody whom the pinging node knows.
replies_come_from_the_address_that_was_asked() {
    local asked
    start echo at b :7002 echo --peer a=127.0.0.1:7001
    for asked in 127.0.0.5 127.0.0.6; do
        start ping at a 127.0.0.1:7001 ping b --peer "b=$asked:7002" --count 100 --json
        finish_ok ping 60
        [[ $(figure ping count) == 100 ]] || fail "$(figure ping count) answers to 100 pings at $asked"
    done
    stop_node echo
}

keys() {
    local name peer
    local -A public=() port=([a]=7001 [b]=7002)
    for name in a b; do
        public[$name]=$(unprivileged key new "$work/$name.key")
    done
    for name in a b; do
        peer=$(tr ab ba <<<"$name")
        printf '%s\n' "name = '$name'" "device = 'udp'" "address = ':${port[$name]}'" "key = '$work/$name.key'" '[[peer]]' \
            "name = '$peer'" "address = '127.0.0.1:${port[$peer]}'" "public_key = '${public[$peer]}'" >"$work/$name.toml"
    done
    transfer with_key "$work/file" 60
}
with_key() {
    unprivileged "$2" --config "$work/$1.toml" "${@:3}"
}

# a is in b's group, and c is not.
host_beside_it() {
    start echo on_loopback b echo --peer c=127.0.0.1:7003 -o "host=$work/group"
    start ping on_loopback a ping b --count 2000 -o "host=$work/group"
    finish_ok ping 60
    counter_is b host_rx_packets '[0-9]{4,}' || fail "the neighbour's pings have not come through shared memory"
    local before
    before=$(datagrams_delivered)
    start ping at c 127.0.0.1:7003 ping b --peer b=127.0.0.1:7002 --count 200
    finish_ok ping 60
    (($(datagrams_delivered) >= before + 400)) || fail "the other node's pings have not come through the kernel"
    stop_node echo
}

# A device that cannot wake its program is polled a thousand times a second.
a_waiting_program_sleeps_and_is_woken() {
    local before began per_second
    start waiter env "PYTHONPATH=$source_root/python" "BOWLINE_LIBRARY=$build_root/engine/libbowline.so.1" python3 -B -c '
import bowline, select
with bowline.Engine(name="b", device="udp", address=":7002", peers={"a": "127.0.0.1:7001"}, control_socket="none") as engine:
    while select.select([engine], [], []):
        for item in engine.poll():
            if isinstance(item, bowline.Message):
                item.peer.send(item.data)'
    start ping on_loopback a ping b --count 2000 --json
    finish_ok ping 60
    await_long_sleeps waiter 2500
    if checks_timing; then
        before=$(times_asleep waiter)
        began=${EPOCHREALTIME//[!0-9]/}
        sleep 2
        per_second=$((($(times_asleep waiter) - before) * 1000000 / (${EPOCHREALTIME//[!0-9]/} - began)))
        ((per_second > 0 && per_second < 400)) || fail "an idle program goes to sleep $per_second times a second"
    fi
    kill_hard waiter
    start idle on_loopback a node
    await_long_sleeps idle 5000
    kill_hard idle
}

several_workers() {
    local i peers=()
    for i in 1 2 3 4; do
        peers+=(--peer "p$i=127.0.0.1:720$i")
    done
    start hub at hub 127.0.0.1:7200 sink "${peers[@]}" -o mode=dedicated -o workers=2 -o idle_sleep=1ms
    for i in 1 2 3 4; do
        start "p$i" at "p$i" "127.0.0.1:720$i" flood hub --peer hub=127.0.0.1:7200 --count 5000 --size $((i * i * 150)) --json
    done
    for i in 1 2 3 4; do
        finish_ok "p$i" 90
        [[ $(figure "p$i" messages) == 5000 ]] || fail "p$i: $(figure "p$i" messages) messages arrived, not 5000"
    done
    ends_with 1 'in use' at other 127.0.0.1:7200 node "${peers[@]}" -o mode=dedicated -o workers=2
    stop_node hub
}

capture() {
    local way
    start echo on_loopback b echo
    start ping on_loopback a ping b --rate 500 --time 1h
    await_node a
    "$BOWLINE" capture "$work/a.pcapng" --socket "$work/a.sock" --peer b --count 1000 >"$work/capture.out"
    "$source_root/tests/wireshark/dissect.sh" -n -r "$work/a.pcapng" -d udp.port==7001,bowline \
        -Y 'bowline && !_ws.malformed' -T fields -e ip.src -e udp.srcport -e udp.dstport >"$work/ways" 2>"$work/tshark.err"
    lines_in "$work/ways" 1000 || fail "only $(wc -l <"$work/ways") of 1000 captured packets are Bowline's"
    for way in '7001.7002' '7002.7001'; do
        grep -q "^127.0.0.1.$way$" "$work/ways" || fail "the capture has no packet with the ports $way"
    done
    kill_hard ping
    stop_node echo
}

# Written in place, since the file is mounted.
b_is_at() {
    printf '127.0.0.1 localhost\n%s\n' "${1:+$1 node-b}" >"$work/hosts"
}

# The name is unknown at first, and later means another address.
a_peer_by_name_that_moves() {
    local address
    b_is_at ''
    echo 'hosts: files' >"$work/nsswitch.conf"
    mount --bind "$work/hosts" /etc/hosts
    [[ ! -e /etc/nsswitch.conf ]] || mount --bind "$work/nsswitch.conf" /etc/nsswitch.conf
    start a at a 127.0.0.1:7001 node --peer b=node-b:7002 -o suspect_after=3s
    await_text a 'node-b'
    for address in 127.0.0.7 127.0.0.8; do
        b_is_at "$address"
        start b at b "$address:7002" node --json --peer a=127.0.0.1:7001
        await_event b peer_up peer=a
        kill_hard b
    done
    stop_node a
}

# The whole window waits in the socket, and none of it is dropped there.
a_stopped_handler_loses_nothing() {
    start sink on_loopback b sink -o suspect_after=1min
    start flood on_loopback a flood b --count 30000 --size 1400 --json -o suspect_after=1min
    wait_for 30 "the flood to be under way" counter_is b rx_packets '[0-9]{3,}'
    kill -STOP "${pids[sink]}"
    wait_for 30 "the sender to time out, or to be done" sender_has_given_its_all
    kill -CONT "${pids[sink]}"
    finish_ok flood 90
    [[ $(figure flood messages) == 30000 ]] || fail "$(figure flood messages) messages arrived, not 30000"
    counter_is b device_rx_missed 0 || fail "the socket has dropped packets of a window that should fit"
    stop_node sink
}
sender_has_given_its_all() {
    gone flood || counter_is a timeouts '[1-9][0-9]*'
}

# Its port answers with ICMP errors until the next one has it.
a_killed_handler_is_replaced() {
    start echo on_loopback b echo
    start a on_loopback a node --json -o suspect_after=3s
    await_event a peer_up peer=b
    kill_hard echo
    await_event a peer_down peer=b
    start b on_loopback b node --json
    await_event b peer_up peer=a
    stop_node a
    stop_node b
}

cases=(ipv6 'without gso=off' 'without gro=off' the_largest_window ten_nodes replies_come_from_the_address_that_was_asked
    keys host_beside_it a_waiting_program_sleeps_and_is_woken several_workers capture a_stopped_handler_loses_nothing
    a_killed_handler_is_replaced a_peer_by_name_that_moves)
run_cases "$@"
