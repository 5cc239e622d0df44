#!/usr/bin/env bash
# af_xdp beside other programs that read a feed, and on drivers that differ from a veth's.
# Node a is on if_a. The other end of the cable, if_b, is a port of a snooping switch in the namespace `far`.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
enter_own_network "$@"
need_command ethtool nsenter bridge setpriv cc
let_nodes_sleep_longer
start far unshare --net sleep infinity
wait_for 10 "the far namespace" bash -c "[[ ! /proc/${pids[far]}/ns/net -ef /proc/self/ns/net ]]"
in_far=(nsenter "--net=/proc/${pids[far]}/ns/net")
small=(-o hugepages=off -o window=64 -o held_max=16 -o packet_pool=2048 -o rx_descriptors=2048)
ingest=(-o 'ingest=feed format=none lines=233.1.1.1:5000')
warning='takes 233.1.1.1:5000 away from another program'

ip link add if_a numtxqueues 4 numrxqueues 4 up type veth peer name if_b netns "${pids[far]}"
printf '%s\n' 'address add 10.77.0.100/24 dev if_a' 'address add fd77::100/64 dev if_a nodad' | ip -batch -
printf '%s\n' 'link add switch up type bridge' 'link set if_b master switch up' 'link set if_b type bridge_slave fastleave on' \
    'address add 10.77.0.2/24 dev switch' 'route add 224.0.0.0/4 dev switch' | "${in_far[@]}" ip -batch -
"${in_far[@]}" ethtool -K if_b tx off >/dev/null
start feed "${in_far[@]}" bash -c 'while echo tick >/dev/udp/233.1.1.1/5000; do sleep 0.05; done'

# listen PORT [GROUP]: an ordinary program, as the process `other`.
listen() {
    start other python3 -Suc '
import socket, struct, sys
port, group, index = int(sys.argv[1]), sys.argv[2], socket.if_nametoindex("if_a")
s = socket.socket(socket.AF_INET6 if ":" in group else socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("", port))
if ":" in group:
    s.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, struct.pack("16si", socket.inet_pton(s.family, group), index))
else:
    s.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, struct.pack("8si", socket.inet_aton(group), index))
print("joined")
while s.recv(100):
    print("tick")' "$1" "${2:-233.1.1.1}"
    await_text other joined
}

hears() { wait_for 60 "$1 to hear the feed" lines_in "$work/$1.out" $(($(wc -l <"$work/$1.out") + ${2:-3})); }
switch_has_group() { [[ $("${in_far[@]}" bridge mdb) == *233.1.1.1* ]]; }
switch_lacks_group() { ! switch_has_group; }
kernel_has_group() { [[ $(ip maddress show dev if_a) == *233.1.1.1* ]]; }

# read_feed DEVICE|share [OPTIONS…]
read_feed() {
    local device=$1
    if [[ $device == share ]]; then
        device=host:$work/group
        start share "$BOWLINE" share --device af_xdp:if_a --host "$work/group" --hugepages off --sleep-after 1ms
    fi
    start a on "$device" a sub feed --lines "${small[@]}" "${ingest[@]}" "${@:2}"
    wait_for 60 "the feed" says a tick
}

stop_reading() {
    stop_node a
    [[ $1 != share ]] || stop_node share
}

# doctor_warns LINE ADDRESS
doctor_warns() {
    "$BOWLINE" doctor --name a --device af_xdp:if_a --address "$2" "${small[@]}" -o "ingest=feed format=none lines=$1" \
        >"$work/doctor.out" || true
    grep -qF "takes $1 away from another program" "$work/doctor.out"
}

warns() {
    listen 5000
    read_feed af_xdp:if_a
    await_text a "$warning.*use udp or af_packet:if_a"
    stop_node a
    read_feed share
    await_text share "$warning"
    stop_reading share
    step "  the advice"
    read_feed af_packet:if_a
    hears other
    stop_node a
    kill_hard other
    step "  a program that comes later"
    read_feed af_xdp:if_a
    ! says a "$warning" || fail "it warns of nobody"
    listen 5000
    await_text a "$warning"
    stop_node a
    kill_hard other
}

doctor() {
    listen 5000
    doctor_warns 233.1.1.1:5000 10.77.0.1/24 || fail "no warning for a group"
    doctor_warns 10.77.0.100:5000 10.77.0.100/24 || fail "no warning for the kernel's address"
    ! doctor_warns 233.1.1.1:5001 10.77.0.1/24 || fail "a warning for another port"
    ! doctor_warns 233.1.1.2:5000 10.77.0.1/24 || fail "a warning for another group"
    kill_hard other
    listen 5000 ff15::7
    doctor_warns '[ff15::7]:5000' fd77::1/64 || fail "no warning in IPv6"
    kill_hard other
}

# leaves DEVICE|share: the switch stops the group at the first leave that it hears.
leaves() {
    read_feed "$1"
    wait_for 20 "the kernel to join" kernel_has_group
    listen 5001
    hears a 50 # by then, all repetitions of the joins have been sent
    kill_hard other
    hears a 10
    switch_has_group || fail "the other program has ended the node's feed"
    listen 5001
    stop_reading "$1"
    switch_has_group || fail "the node has ended the other program's feed"
    kill_hard other
    wait_for 20 "the last one to leave" switch_lacks_group
}

# odd_driver RING BUFFERS [WARNING]
odd_driver() {
    cc -shared -fPIC -o "$work/odd_driver.so" "$source_root/tests/e2e/devices/odd_driver.c"
    wrap="env LD_PRELOAD=$work/odd_driver.so ODD_QUEUES=4 ODD_RING=$1" read_feed af_xdp:if_a
    says a "bound with $2 buffers" || fail "a driver would not find $2 buffers"
    ! says a "bound with 0 buffers" || fail "a queue is bound without buffers"
    (($(grep -c 'bound with' "$work/a.err") >= 4)) || fail "a queue has no socket"
    says a "${3:-}" || fail "it does not say why it copies"
    stop_node a
}

# The rings alone take more than this `memory`.
small_memory() {
    cc -shared -fPIC -o "$work/odd_driver.so" "$source_root/tests/e2e/devices/odd_driver.c"
    wrap="env LD_PRELOAD=$work/odd_driver.so ODD_QUEUES=4 ODD_RING=8192" read_feed af_xdp:if_a \
        -o hugepages=off -o memory=128MiB -o packet_pool=4096
    says a "bound with 10304 buffers" || fail "the rings are not filled"
    stop_node a
}

# Loopback refuses the program as ice does with jumbo frames.
large_mtu() {
    start a on af_xdp:lo a node "${small[@]}"
    await_text a 'running on af_packet instead'
    stop_node a
}

many_queues() {
    ip link add wide numtxqueues 64 numrxqueues 64 up type veth
    start a on af_xdp:wide a node "${small[@]}"
    wait_for 60 "a warning" says a "64 queues take about .* of the kernel's memory"
    kill_hard a
}

refusals_of_linux_5_10() {
    wrap="prlimit --memlock=65536 $1" ends_with 1 'limit on locked memory, which is 64 KiB' on af_xdp:if_a a node "${small[@]}"
    wrap="prlimit --memlock=8388608 $1" ends_with 1 "verifier says 'R[0-9] pointer .*CAP_PERFMON" on af_xdp:if_a a node "${small[@]}"
}

# Those of the manual. The verifier is stricter without CAP_PERFMON, and differs from kernel to kernel.
privileges() {
    local only='setpriv --bounding-set -all,+net_raw,+net_admin,+bpf,+ipc_lock,+dac_override'
    if [[ $(uname -r) == 5.* ]]; then
        [[ $(uname -r) != 5.10.* ]] || refusals_of_linux_5_10 "$only"
        only="prlimit --memlock=8388608 $only,+perfmon"
    fi
    wrap=$only read_feed af_xdp:if_a
    ! says a libbpf || fail "libbpf has printed"
    stop_node a
}

cases=(warns doctor 'leaves af_xdp:if_a' 'leaves af_packet:if_a' 'leaves share' 'odd_driver 1024 3136'
    'odd_driver 16384 2112 ethtool.-G' small_memory large_mtu many_queues privileges)
run_cases "$@"
