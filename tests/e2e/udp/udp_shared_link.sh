#!/usr/bin/env bash
# Nodes on `udp` share a switch's slow port with their own replay, and with TCP. The port is so slow that a busy machine
# can still fill it. tests/network/ has the exact bounds, in virtual time.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
need_bowline
need_rights network
need_command ethtool tc
net_make
in_ns a ip address add 10.77.0.1/24 dev eth0
in_ns b ip address add 10.77.0.2/24 dev eth0

readonly port_mbit=10 share_mbit=2 shallow=30kb deep=250kb
export PYTHONPATH=$source_root/python PYTHONDONTWRITEBYTECODE=1 BOWLINE_LIBRARY=$build_root/engine/libbowline.so.1

# on SIDE ROLE ARGUMENTS…
on() {
    exec ip netns exec "$net-$1" python3 -S "$(dirname "$0")/udp_shared_link.py" "${@:2}"
}

# slow_down BUFFER: begins with an empty queue.
slow_down() {
    in_ns s tc qdisc delete dev port_b root 2>/dev/null || true
    in_ns s tc qdisc add dev port_b root tbf rate "${port_mbit}mbit" burst 16kb limit "$1" ||
        leave_out "needs the queueing discipline tbf"
}

# If the replay does not yield, orders wait 25 ms. On a very busy machine they can wait that long anyway, because bulk
# allows for jitter. So only the stage `timing` bounds the delay. The best of three tries counts.
order_beside_replay() {
    local mbit order_ms try
    for try in 1 2 3; do
        slow_down "$deep"
        start sender on a serve-replay "$work/journal-$try"
        start receiver on b read-replay
        finish_ok receiver 90
        finish_ok sender 90
        mbit=$(figure receiver mbit) order_ms=$(figure receiver order_ms)
        step "a replay takes $mbit of $port_mbit Mbit/s, and delays the median order by $order_ms ms"
        if at_least "$mbit" $((port_mbit * 8 / 10)) && { ! checks_timing || at_least 18 "$order_ms"; }; then
            return
        fi
    done
    missed+=("the replay leaves the port idle, or orders wait behind it")
}

# beside_tcp ALGORITHM BUFFER
beside_tcp() {
    local own tcp
    if ! (on a has-tcp "$1"); then
        leave_out_part "TCP with $1" "this kernel lacks it"
        return
    fi
    slow_down "$2"
    start receiver on b read-both "$share_mbit"
    await_event receiver listening
    start sender on a flood
    start tcp on a flood-tcp "$1"
    finish_ok receiver 180
    finish_ok sender 90
    finish_ok tcp 30
    own=$(figure receiver mbit) tcp=$(figure receiver tcp_mbit)
    step "with a buffer of $2, a flood takes $own of $port_mbit Mbit/s, and TCP with $1 takes $tcp"
    at_least "$own" "$share_mbit" || missed+=("$1 starves the flood in a buffer of $2")
    at_least "$tcp" "$share_mbit" || missed+=("the flood starves $1 in a buffer of $2")
}

missed=()
order_beside_replay
beside_tcp cubic "$deep"
if [[ ${1:-} != quick ]]; then
    beside_tcp cubic "$shallow"
    beside_tcp bbr "$deep"
    beside_tcp bbr "$shallow"
fi
((${#missed[@]} == 0)) || fail "$(printf '%s. ' "${missed[@]}")"
