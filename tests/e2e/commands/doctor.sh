#!/usr/bin/env bash
# bowline doctor finds injected faults, and the commands it suggests fix them: wrong MTU, link down, peer absent, port
# blocked, a path that drops large packets, stale files.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/diagnose.sh"
need_bowline
enter_own_mounts "$@"

medium=on_memif

step "without options it checks the machine"
"$BOWLINE" doctor --json >"$work/report" || fail "doctor needs options"
finds cores slows "not pinned"

step "memif: nobody at the other end, then a node, which works on afterwards"
diagnose 0 --wait 300ms
finds link unreachable "no process is connected to memif"
start b on_memif b echo
await_node b
(on_memif b doctor --json) >"$work/report"
finds link unreachable "the running node has no link"
diagnose 0 --wait 1min
for layer in arp icmp handshake mtu; do
    finds "peer b: $layer" good
done
(on_memif a ping b --count 100) >"$work/ping.out" 2>"$work/ping.err" || fail "node b answers no more"
kill -TERM "${pids[b]}"
finish_ok b 10

may_or_leave_out "the checks of a network and of the machine" network || exit 0
net_make
medium=on_veth

step "an interface whose MTU is too small; the command that doctor names mends it"
ip -n "$net-a" link set dev eth0 mtu 1400
diagnose 1
finds mtu stops '1500.*1400'
in_ns a sh -c "${mend%% (*}"

step "an address that the kernel has, too; the same"
ip -n "$net-a" address add "$address_a/24" dev eth0
diagnose 0 --wait 100ms
finds "kernel address" slows "the kernel has $address_a on 'eth0'"
in_ns a sh -c "${mend%%,*}"

end_of_quick_part "$@"

step "a link that is down; the same"
ip -n "$net-a" link set dev eth0 down
diagnose 0
finds link unreachable "'eth0' is down"
in_ns a sh -c "$mend"
wait_for 10 "the bridge to forward again" net_forwards

step "a kernel that forwards; the same"
in_ns a sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
diagnose 0 --wait 100ms
finds forwarding slows "ip_forward is on for 'eth0'"
in_ns a sh -c "$mend"

step "a peer that is not there"
diagnose 0 --wait 300ms
finds link good
finds forwarding good
finds start good
finds "peer b: arp" unreachable "nobody on af_packet:eth0 has the address $address_b"

step "a peer that answers: packets of every size pass, and its application hears nothing"
start b on_veth b node --json -o suspect_after=5min
await_event b started
diagnose 0 --wait 1min
for layer in arp icmp handshake mtu; do
    finds "peer b: $layer" good
done
(($(count_events b peer_up) == 0)) || fail "doctor has made node b believe in a peer"

step "absent peers hold up neither the others nor the output"
absent=()
for i in {100..139}; do
    absent+=(--peer "p$i=10.77.0.$i")
done
start doctor ip netns exec "$net-a" "$BOWLINE" doctor --name a --address "$address_a/24" --device af_packet:eth0 \
    -o "control_socket=$work/a.sock" "${absent[@]}" --peer "b=$address_b" --wait 1h
wait_for 20 "the last peer's line" says doctor '^good +peer b: mtu'
kill -TERM "${pids[doctor]}"
finish doctor 10

step "a filter that drops its port"
in_ns s nft -f - <<END
table bridge doctor {
    chain forward {
        type filter hook forward priority 5; policy accept;
        udp dport 7727 drop
    }
}
END
diagnose 0 --wait 2s # b has this long to answer the ping, and the handshake waits it out
finds "peer b: icmp" good
finds "peer b: handshake" unreachable 'no engine answers at 10.77.0.2 port 7727'
in_ns s nft delete table bridge doctor

step "another machine with the same address"
ip -n "$net-b" address add "$address_a/24" dev eth0
diagnose 1 --wait 300ms
finds address stops "has the address $address_a, too"
ip -n "$net-b" address del "$address_a/24" dev eth0
diagnose 0 --wait 300ms
finds address good

step "a path that swallows large packets"
ip -n "$net-s" link set dev port_b mtu 1300
diagnose 0 --wait 1min
finds "peer b: handshake" good
finds "peer b: mtu" unreachable 'packets of 1500 bytes are lost.*up to 13[0-9][0-9] pass'
ip -n "$net-s" link set dev port_b mtu 1500

step "a node that is already running"
start a on_veth a node --json -o suspect_after=5min
await_event a peer_up
diagnose 0
finds node good "'a' is running"
finds "peer b" good

step "from another machine, with that node's address: its peer is not misled"
learned() {
    "$BOWLINE" ctl --socket "$work/b.sock" --json counters | json_field counters.control_arp_learned
}
ip -n "$net-s" link add port_c type veth peer name eth0
ip -n "$net-s" link set dev port_c master bridge0 up
ip -n "$net-s" link set dev eth0 up
wait_for 10 "the third port to forward" in_ns s grep -qx 3 /sys/class/net/port_c/brport/state
before=$(learned)
in_ns s "$BOWLINE" doctor --json --name a --address "$address_a/24" --peer "b=$address_b" --device af_packet:eth0 \
    -o "control_socket=$work/c.sock" --wait 5s >"$work/report" && fail "doctor would let an engine start on a taken address"
finds address stops "has the address $address_a, too"
(($(learned) == before)) || fail "b sends a's packets to doctor"
kill -TERM "${pids[a]}" "${pids[b]}"
finish_ok a 10
finish_ok b 10

step "a file of a dead process is named, and removed when asked to"
hide_hugetlbfs
mkdir "$work/pages"
mount -t hugetlbfs nodev "$work/pages" || leave_out "this kernel has no hugetlbfs"
on_exit umount "$work/pages"
dead=$work/pages/doctor-deadmap_0
: >"$dead"
diagnose 0 --wait 100ms
finds "stale files" slows "$dead"
: >"$dead" # every DPDK start clears the directory, including doctor's
diagnose 0 --wait 100ms --reclaim
finds "stale files" good "removed .*$dead"
[[ ! -e $dead ]] || fail "$dead is still there"
