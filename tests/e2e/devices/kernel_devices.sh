#!/usr/bin/env bash
# Devices on kernel interfaces: jumbo frames, fanout groups, XDP's modes, and an interface that stops sending.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
enter_own_network "$@"
need_command tc setpriv prlimit
random_file "$work/file" $((1 << 20))

# jumbo KIND INTERFACE_MTU MTU CARRIED [REGEX]: a file passes; the sender runs with CARRIED and says REGEX.
jumbo() {
    [[ $1 == tap ]] || cable "$2"
    start b on "$1:if_b" b cat --from a -o "mtu=$3"
    input=$work/file start a on "$1:if_a" a cat --to b --wait 5min -o "mtu=$3" -o log_level=info
    [[ $1 != tap ]] || bridge_taps
    finish_ok a 30
    finish_ok b 10
    same_file "$work/file" "$work/b.out"
    says a "MTU $4," || fail "it does not run with an MTU of $4"
    says a "${5:-.}" || fail "it does not say '$5'"
    [[ $1 == tap ]] || ip link del if_a
}

jumbo_with_little_locked_memory() {
    wrap='prlimit --memlock=4194304 setpriv --bounding-set -ipc_lock' jumbo af_packet 9000 9000 9000
}

# Two nodes that are both process 1, on one interface. Each must see every broadcast.
same_pid() {
    local node
    cable
    for node in a b; do
        wrap='unshare --pid --kill-child' start "$node" on af_packet:if_a "$node" node
    done
    for node in a b; do
        await_node "$node"
    done
    (($(ss --packet --extended | grep -o 'fanout(id:[0-9]*' | sort -u | wc -l) == 2)) || fail "they share a fanout group"
    ip address add 10.77.0.9/24 dev if_b
    for node in "$address_a" "$address_b"; do
        ping -c 1 -w 10 "$node" >/dev/null || fail "$node does not answer"
    done
    for node in a b; do
        "$BOWLINE" ctl --socket "$work/$node.sock" stop >/dev/null
        finish_ok "$node" 10
    done
    ip link del if_a
}

# The number that the driver would choose, 1 ^ 600, belongs to another program's group on another interface.
fanout_id_taken() {
    cable 1500 600
    start other python3 -uc '
import signal, socket
SOL_PACKET, PACKET_FANOUT = 263, 18
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
s.bind(("if_b", 3))
s.setsockopt(SOL_PACKET, PACKET_FANOUT, 1 ^ 600)
print("joined")
signal.pause()'
    await_text other joined
    start b on af_packet:if_b b echo
    wrap='unshare --pid --kill-child' start a on af_packet:if_a a ping b --count 3
    finish_ok a 20
    stop_node b
    kill_hard other
    ip link del if_a
}

# With a full socket buffer the driver waits, on the worker's thread.
interface_stops_sending() {
    cable
    tc qdisc add dev if_a root tbf rate 8bit burst 4k limit 100m
    start b on af_packet:if_b b cat --from a
    input=$work/file ends_with 1 'within|silent|time' \
        on "$1" a cat --to b --timeout 1s -o congestion=fixed
    kill -KILL "${pids[b]}" 2>/dev/null || true # it ends by itself if the CLOSE got through
    finish b 10
    ip link del if_a
}

xdp_on() { { ip link show "$1" || fail "there is no interface $1"; } | grep -o 'xdp[a-z]*' | head -1 || true; }
has_no_xdp() { [[ -z $(xdp_on "$1") ]]; }

# The program runs in the mode that was asked for, and is gone after the node, however that ends.
generic_xdp() {
    cable
    start b on af_xdp:if_b,xdp_mode=generic b node
    await_node b
    [[ $(xdp_on if_b) == xdpgeneric ]] || fail "the mode is '$(xdp_on if_b)'"
    kill_hard b
    wait_for 20 "the program to go" has_no_xdp if_b
    ip link del if_a
    cable
    start b on af_xdp:if_b,xdp_mode=generic b cat --from a
    input=$work/file start a on af_xdp:if_a,xdp_mode=generic a cat --to b --wait 5min
    finish_ok a 30
    finish_ok b 10
    same_file "$work/file" "$work/b.out"
    has_no_xdp if_a || fail "the program is left: $(ip link show if_a)"
    ip link del if_a
    ends_with 2 'is for a veth' on af_xdp:lo,xdp_mode=generic a node
}

cases=(generic_xdp 'jumbo af_packet 1960 1960 1960' 'jumbo af_packet 9216 9216 9216' jumbo_with_little_locked_memory
    'jumbo af_xdp 3450 9000 3438 cannot.carry.mtu' 'jumbo af_xdp 9000 9000 9000 af_packet.instead'
    'jumbo af_packet 4000 auto 4000' 'jumbo pcap 9000 9000 9000' 'jumbo tap - 9000 1500 cannot.carry.mtu' same_pid fanout_id_taken
    'interface_stops_sending af_packet:if_a,qdisc_bypass=0,framecnt=128' 'interface_stops_sending pcap:if_a,phy_mac=1')
run_cases "$@"
