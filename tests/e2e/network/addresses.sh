#!/usr/bin/env bash
# Addresses on a shared link: one that a node or a kernel has is refused and defended (RFC 5227), a restarted node gets
# its own back, and /32 addresses talk through an on-link gateway.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
let_nodes_sleep_longer
need_rights network
need_command ping
net_make

# A third host on the bridge.
on_exit ip netns delete "$net-c"
ip netns add "$net-c"
ip -n "$net-s" link add port_c type veth peer name eth0 netns "$net-c"
ip -n "$net-s" link set dev port_c master bridge0 up
ip -n "$net-c" link set dev eth0 up

mac_of() {
    in_ns "$1" cat /sys/class/net/eth0/address || fail "$1 has no MAC address"
}

# refused NAME ADDRESS HOLDER
refused() {
    finish "$1" 20
    ((status == 1)) || fail "$1 ended with status $status, expected 1"
    says "$1" "address $2 is already in use by $(mac_of "$3")" || fail "$1 does not name address and holder"
}

# With its probes, a takes 2.75 s to lose b.
start a on_veth a node --json -o suspect_after=2s
start b on_veth b node --json -o suspect_after=2s
await_event a peer_up

step "a second node with b's address is refused, and b is told"
for mode in inline dedicated; do
    # The first answer ends the probe; the long limit is for a machine too busy to run b.
    start twin ip netns exec "$net-c" env BOWLINE_ADDRESS_PROBE_MS=5000 "$BOWLINE" node --name b --device af_packet:eth0 \
        --address "$address_b/24" --peer "a=$address_a" -o "mode=$mode" -o "control_socket=$work/twin.sock"
    refused twin "$address_b" b
done
wait_for 10 "b's warning" says b "$(mac_of c) asked whether $address_b is free"
"$BOWLINE" ctl --socket "$work/b.sock" counters >"$work/counters"
grep -Eq 'control_address_defended\W+[1-9]' "$work/counters" || fail "b has not counted its defence"

step "b keeps its peer when a kernel takes the address without asking"
in_ns c ip address add "$address_b/24" dev eth0
# Nobody answers, so the kernel broadcasts its claim every second, for longer than it takes to lose a peer.
in_ns c sh -c 'echo 5 >/proc/sys/net/ipv4/neigh/eth0/mcast_solicit'
in_ns c ping -q -c 1 -W 5 10.77.0.99 >/dev/null || true
wait_for 20 "b to notice" says b "$address_b is used by another machine, too: $(mac_of c)"
(($(count_events a peer_down) == 0)) || fail "a lost b: $(cat "$work/a.out")"

step "an address that a kernel has is refused"
kill_hard b
BOWLINE_ADDRESS_PROBE_MS=10000 start b on_veth b node --json
refused b "$address_b" c
in_ns c ip address flush dev eth0

step "a killed node gets its address back, and comes up once"
await_event a peer_down
# Without b's HELLOs it is a that starts the handshake, while it still has the dead association.
in_ns s nft insert rule bridge bowline forward iifname port_b udp dport 7727 @th,72,8 1 drop
start b on_veth b node --json
await_event b peer_up
times=2 await_event a peer_up
kill -TERM "${pids[a]}"
finish_ok a 10
(($(count_events a peer_up) == 2)) || fail "b did not come up exactly once more: $(cat "$work/a.out")"
(($(count_events a peer_down) == 1)) || fail "the dead incarnation came up: $(cat "$work/a.out")"
kill_hard b
net_loss 0

step "/32 addresses reach each other through a gateway outside them"
in_ns c ip address add 192.0.2.1/32 dev eth0
in_ns c ip route add 10.77.0.0/24 dev eth0
in_ns c sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
net_watch routed 'iifname "port_c" udp dport 7727'
start a on_veth a node --json -o "address=$address_a/32" -o gateway=192.0.2.1
start b on_veth b node --json -o "address=$address_b/32" -o gateway=192.0.2.1
await_event a peer_up
(($(net_watched routed) > 0)) || fail "nothing passed the gateway"
