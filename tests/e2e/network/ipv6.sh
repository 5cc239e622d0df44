#!/usr/bin/env bash
# IPv6 against Linux: as a neighbour, as a switch that passes multicast only to those who ask for it, and as a router.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
let_nodes_sleep_longer
need_rights network
need_command ping python3 bridge tshark
[[ -d /proc/sys/net/ipv6 ]] || leave_out "needs a kernel with IPv6"
net_make

declare -A own=([a]="$address_a/24,fd77::a/64" [b]=fd77::b/64) peer=([a]=b=fd77::b [b]=a=fd77::a)

# on_ipv6 a|b SUBCOMMAND ARGUMENTS…
on_ipv6() {
    exec ip netns exec "$net-$1" "$BOWLINE" "$2" --name "$1" --address "${own[$1]}" --peer "${peer[$1]}" \
        --device af_packet:eth0 -o "control_socket=$work/$1.sock" "${@:3}"
}

# prints REGEX COMMAND…
prints() {
    ("${@:2}") >"$work/last.err" 2>&1 || true
    grep -Eq -- "$1" "$work/last.err"
}

expect() {
    prints "$@" || fail "${*:2} does not print '$1'"
}

set_kernel() {
    in_ns s sh -c "echo $2 >/proc/sys/net/ipv6/conf/$1"
}

# answers_query VERSION: asks anew each time, since a report that was due anyway also serves as the answer.
answers_query() {
    in_ns s ip link set dev bridge0 type bridge mcast_querier 0 mcast_mld_version "$1" mcast_query_response_interval 10
    in_ns s ip link set dev bridge0 type bridge mcast_querier 1
    (($(net_watched "version$1") > 0))
}

stop() {
    kill -TERM "${pids[$1]}"
    finish_ok "$1" 10
}

set_kernel all/forwarding 1
set_kernel bridge0/disable_ipv6 0
for address in fe80::9 fd77::9 fd78::9; do
    in_ns s ip address add "$address/64" dev bridge0 nodad
done
in_ns s ip address add 10.77.0.9/24 dev bridge0
mac_a=$(in_ns a cat /sys/class/net/eth0/address)

step "a node does not start on an address that the kernel has"
start taken ip netns exec "$net-a" env BOWLINE_ADDRESS_PROBE_MS=10000 "$BOWLINE" node --name a --device af_packet:eth0 \
    --address "$address_a/24,fd77::9/64" -o control_socket=none
finish taken 20
says taken "fd77::9 is already in use by" || fail "no word of the conflict"

step "the switch learns the node's group, and its queries of either version are answered"
start a on_ipv6 a node --peer kernel=fd77::9 -o mode=dedicated -o idle_sleep=1ms
await_node a
wait_for 20 "the switch to know the group" prints 'port_a grp ff02::1:ff00:a' in_ns s bridge mdb show
net_watch version2 'iifname "port_a" icmpv6 type mld2-listener-report @th,64,8 2'
net_watch version1 'iifname "port_a" icmpv6 type mld-listener-report'
# In this order: a host keeps to version 1 for minutes after such a query (RFC 3810 §8.2.1).
wait_for 20 "a report of version 2" answers_query 2
wait_for 20 "a report of version 1" answers_query 1

step "the kernel finds both addresses of the node, and takes its UDP checksums"
in_ns s ip neighbour flush dev bridge0
for size in 0 1 56 1451 1452; do
    expect ' 1 received' in_ns s ping -6 -c 1 -W 10 -M "do" -s "$size" fd77::a
done
expect ' 1 received' in_ns s ping -4 -c 1 -W 10 "$address_a"
expect "lladdr $mac_a" in_ns s ip neighbour show fd77::a
wait_for 20 "a greeting to reach the kernel" prints '^Udp6NoPorts\s+[1-9]' in_ns s cat /proc/net/snmp6
if prints 'InCsumErrors\s+[1-9]' in_ns s cat /proc/net/snmp6; then
    fail "the kernel counts wrong checksums"
fi

step "the kernel cannot take the node's address"
set_kernel bridge0/dad_transmits 60 # by default the node has only a second to object
in_ns s ip address add fd77::a/64 dev bridge0
wait_for 20 "duplicate address detection" prints dadfailed in_ns s ip address show dev bridge0
in_ns s ip address delete fd77::a/64 dev bridge0

step "doctor tells an engine from a kernel"
expect '^good +peer a: mtu +packets of 1500' on_ipv6 b doctor --wait 1min
says last "^good +IPv6 forwarding" || fail "doctor does not look at IPv6 forwarding"
in_ns b sh -c 'echo 1 >/proc/sys/net/ipv6/conf/all/forwarding'
expect 'ip -6 route add blackhole fd77::b' on_ipv6 b doctor --wait 100ms
in_ns b ip -6 route add blackhole fd77::b
expect '^good +IPv6 forwarding +is on' on_ipv6 b doctor --peer kernel=fd77::9
says last "peer kernel: handshake.*a kernel answers" || fail "doctor does not recognize the kernel"
in_ns b sh -c 'echo 0 >/proc/sys/net/ipv6/conf/all/forwarding'

step "ctl, a capture of one peer, and the dissector"
start b on_ipv6 b node -o mode=dedicated -o idle_sleep=1ms
wait_for 20 "b to answer" prints 'fd77::a' "$BOWLINE" ctl view --json --socket "$work/b.sock"
expect '"packets": ?[1-9]' "$BOWLINE" capture "$work/b.pcapng" --socket "$work/a.sock" --peer b --type heartbeat \
    --count 2 --time 20s --json
expect 'fd77::b.*HEARTBEAT' "$source_root/tests/wireshark/dissect.sh" -n -r "$work/b.pcapng"
stop a
stop b

step "record writes IPv6 datagrams"
start recorder on_ipv6 b record "$work/recorded.pcapng" --from a
start player on_ipv6 a replay "$work/b.pcapng" --to b --wait 1min
finish_ok player 30
finish_ok recorder 30
expect 'fd77::a.*fd77::b' tshark -n -o udp.check_checksum:TRUE -Y 'udp.checksum.status == 1' -r "$work/recorded.pcapng"

step "cat between two workers each, under loss"
random_file "$work/file" 1000000
net_loss 2
transfer on_ipv6 "$work/file" 60 --peer absent=fd77::c -o mode=dedicated -o workers=2 -o idle_sleep=1ms
net_loss 0

step "cat through a router with a link-local address"
own[b]=fd78::b/128 peer[a]=b=fd78::b
transfer on_ipv6 "$work/file" 60 -o gateway=fe80::9
expect '^Ip6OutForwDatagrams\s+[0-9]{3}' in_ns s cat /proc/net/snmp6

step "a node with both families talks IPv4 to one without IPv6"
own[b]=$address_b/24 peer[a]=b=$address_b peer[b]=a=$address_a
transfer on_ipv6 "$work/file" 60

step "a reload moves two peers to IPv6 without either going down"
own[b]=$address_b/24,fd77::b/64
# name_peer NODE PEER ADDRESS
name_peer() {
    printf '%s\n' "[[peer]]" "name = '$2'" "address = '$3'" >"$work/$1.toml"
}
name_peer a b "$address_b"
name_peer b a "$address_a"
for node in a b; do
    peer[$node]=absent=fd77::c
    start "$node" on_ipv6 "$node" node --json --config "$work/$node.toml" -o suspect_after=30s
done
for node in a b; do
    await_event "$node" peer_up
    net_watch "heartbeat_$node" "ip6 saddr fd77::$node udp dport 7727 @th,72,8 9"
done
name_peer a b fd77::b
name_peer b a fd77::a
kill -HUP "${pids[a]}" "${pids[b]}"
for node in a b; do
    wait_for 20 "heartbeats of $node in IPv6" prints '^[1-9]' net_watched "heartbeat_$node"
    (($(count_events "$node" peer_down) == 0)) || fail "$node has lost its peer"
done
