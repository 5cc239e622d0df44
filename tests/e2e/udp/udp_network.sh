#!/usr/bin/env bash
# Nodes on `udp` in two network namespaces, as a user without capabilities, on a network that has its faults.
# With OLD_BOWLINE, the command of a release, that also is the node on the other kind of device.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
need_rights network users xdp
need_command ethtool ss
prepare_unprivileged
net_make
random_file "$work/file" 3000000

# address add|delete a|b
address() {
    local name=address_$2
    in_ns "$2" ip address "$1" "${!name}/24" dev eth0
}
# checksum_offload on|off: on, as a veth has it at first, also lets trains cross in one piece.
checksum_offload() {
    local side
    for side in a b; do
        in_ns "$side" ethtool -K eth0 tx "$1" >/dev/null
    done
}
for side in a b; do
    address add "$side"
done

on_udp6() {
    local peer=b
    [[ $1 == a ]] || peer=a
    exec ip netns exec "$net-$1" "${as_user[@]}" "$2" --device udp --name "$1" --address "fd77::$1" \
        --peer "$peer=fd77::$peer" "${@:3}"
}

# Starts `cat` from a to b. What is written to descriptor 3 is sent.
start_stream() {
    rm -f "$work/pipe"
    mkfifo "$work/pipe"
    start receiver on_udp b cat --from a --lines -o suspect_after=5min --wait 5min
    input=$work/pipe start sender on_udp a cat --to b --lines -o suspect_after=5min --wait 5min
    exec 3>"$work/pipe"
}
# end_stream LINES: all of them have arrived, once and in order.
end_stream() {
    exec 3>&-
    finish_ok sender 60
    finish_ok receiver 60
    seq 1 "$1" | cmp - "$work/receiver.out" || fail "the receiver got something else than was sent"
}

# ipv4 OFFLOAD
ipv4() {
    checksum_offload "$1"
    transfer on_udp "$work/file" 60
}

ipv6() {
    local side
    checksum_offload on
    for side in a b; do
        in_ns "$side" sh -c 'echo 0 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6'
        in_ns "$side" ip address add "fd77::$side/64" dev eth0 nodad
    done
    transfer on_udp6 "$work/file" 60
}

# loss OFFLOAD: with it the bridge drops whole trains.
loss() {
    checksum_offload "$1"
    net_loss 10
    transfer on_udp "$work/file" 120
    (($(net_count dropped_a) > 0 && $(figure sender retransmits) > 0)) || fail "nothing was lost"
    net_loss 0
}

an_address_comes_late() {
    address delete a
    start_stream
    await_text sender "no interface of this machine has the address $address_a"
    address add a
    seq 1 100 >&3
    end_stream 100
}

an_address_goes_and_returns() {
    start_stream
    seq 1 100 >&3
    wait_for 20 "the first lines" lines_in "$work/receiver.out" 100
    address delete a
    seq 101 200 >&3
    await_text sender "no interface of this machine has the address $address_a"
    address add a
    end_stream 200
}

# has_hotline a|b ADDRESS
has_hotline() {
    [[ -n $(in_ns "$1" ss -Hun dst "$2") ]]
}

# Both are on wildcards, and each has a socket that is connected from the address that goes. One ping at a time:
# at a rate, those that pile up on a busy machine are a stream, for which no socket is connected.
a_conversation_outlives_its_address() {
    start echo on_udp b echo -o address=:7727 -o suspect_after=5min
    start ping on_udp a ping b --time 1h -o address=:7727 -o suspect_after=5min
    wait_for 30 "a's connected socket" has_hotline a "$address_b"
    wait_for 30 "b's connected socket" has_hotline b "$address_a"
    address delete a
    await_text ping "cannot send to $address_b"
    address add a
    wait_for 60 "the conversation to go on" has_hotline a "$address_b"
    kill_hard ping
    stop_node echo
}

a_firewall_forbids_it_for_a_while() {
    start_stream
    seq 1 100 >&3
    wait_for 20 "the first lines" lines_in "$work/receiver.out" 100
    in_ns a nft 'add table ip wall; add chain ip wall out { type filter hook output priority 0; policy drop; }'
    seq 101 200 >&3
    await_text sender "cannot send to $address_b port 7727: .*firewall"
    in_ns a nft delete table ip wall
    end_stream 200
}

the_route_is_narrower_than_mtu() {
    in_ns a ip route add "$address_b" dev eth0 mtu 1200
    start receiver on_udp b cat --from a
    input=$work/file start sender on_udp a cat --to b -o mtu=1500
    await_text sender "does not carry packets of 1[0-9]{3} bytes: lower mtu"
    kill_hard sender
    kill_hard receiver
    transfer on_udp "$work/file" 60 -o mtu=1200
    in_ns a ip route delete "$address_b"
}

# Some have no route, and the others never answer ARP.
unreachable_peers_hold_up_nobody() {
    local i peers=()
    for i in {10..109}; do
        peers+=(--peer "off$i=10.77.0.$i" --peer "far$i=10.78.0.$i")
    done
    start receiver on_udp b cat --from a
    input=$work/file start sender on_udp a cat --to b "${peers[@]}" -o window=64
    finish_ok sender 60
    finish_ok receiver 30
    same_file "$work/file" "$work/receiver.out"
}

# mixed a|b SUBCOMMAND ARGUMENTS…: node $raw_node is on $raw_device, and the other on udp.
mixed() {
    [[ $1 == "$raw_node" ]] || on_udp "$@"
    local node_options
    "${1}_is" "$raw_device:eth0"
    exec ip netns exec "$net-$1" "${OLD_BOWLINE:-$BOWLINE}" "$2" "${node_options[@]}" "${@:3}"
}

# against DEVICE NODE
against() {
    local raw_device=$1 raw_node=$2
    checksum_offload off
    address delete "$raw_node"
    transfer mixed "$work/file" 60
    address add "$raw_node"
}

# A node that uses no topics, or is too old for them, hears nothing of its peer's that it cannot read.
topics_pass_by() {
    local raw_device=af_packet raw_node=b
    checksum_offload off
    address delete b
    start b mixed b node
    start a mixed a sub 'md.>' -o log_level=info -o heartbeat=10ms
    await_text a "'b' at .* is up"
    wait_for 60 "a hundred heartbeats" counter_is b rx_packets '[0-9]{3,}'
    kill_hard a
    counter_is b rx_malformed_bad_type 0 || fail "b got packets of a type that it does not know"
    stop_node b
    address add b
}

# needs_finished_checksums DEVICE: between two ends of a veth nobody computes them, and only a kernel knows that.
needs_finished_checksums() {
    local raw_device=$1 raw_node=b
    checksum_offload on
    address delete b
    start b mixed b node
    start a mixed a node --json
    wait_for 20 "b to count wrong checksums" counter_is b rx_stray_bad_udp_checksum '[1-9][0-9]*'
    checksum_offload off
    await_event a peer_up peer=b
    stop_node a
    stop_node b
    address add b
}

cases=('ipv4 on' 'ipv4 off' 'loss on' 'loss off' an_address_comes_late an_address_goes_and_returns
    a_conversation_outlives_its_address a_firewall_forbids_it_for_a_while the_route_is_narrower_than_mtu
    unreachable_peers_hold_up_nobody 'against af_packet a' 'against af_packet b' 'needs_finished_checksums af_packet'
    topics_pass_by ipv6 'against af_xdp b')
run_cases "$@"
