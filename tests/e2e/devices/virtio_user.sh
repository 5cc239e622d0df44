#!/usr/bin/env bash
# A peer that we did not write: both nodes are on virtio-user, and dpdk-testpmd forwards between two vhost ports.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
need_command dpdk-testpmd
small=(-o hugepages=off -o window=64 -o held_max=16 -o packet_pool=4096 -o idle_sleep=1ms -o give_up=10min
    -o retain_time=10min -o suspect_after=5min)

# start_switch QUEUES [OPTIONS_OF_THE_PORTS]: it polls without a pause, so it runs only while nothing else wants to.
start_switch() {
    [[ -n ${2:-} ]] || rm -f "$work"/vhost_[ab]
    XDG_RUNTIME_DIR=$work start switch nice -n 19 dpdk-testpmd --lcores='(0,1)@'"($(taskset -cp $$ | sed 's/.* //'))" \
        --no-huge -m 256 --no-pci --no-shconf --no-telemetry \
        --vdev "net_vhost0,iface=$work/vhost_a,queues=$1${2:-}" --vdev "net_vhost1,iface=$work/vhost_b,queues=$1${2:-}" \
        -- --forward-mode=io --rxq="$1" --txq="$1" --total-num-mbufs=4096 --mbuf-size=10240 --no-mlockall \
        --no-flush-rx --disable-link-check --stats-period=3600
    [[ -n ${2:-} ]] || wait_for 60 "the switch's sockets" test -S "$work/vhost_b"
}

port_of() { echo "net_virtio_user0,path=$work/vhost_$1${2:-}"; }

numbered_lines() {
    local next=0
    until [[ -e $work/enough || ! -d $work ]]; do
        seq -f %0300.0f "$next" "$((next + 99))"
        next=$((next + 100))
        sleep 0.02
    done | tee "$work/sent" >"$work/pipe"
}
begin_lines() {
    rm -f "$work"/{pipe,enough}
    mkfifo "$work/pipe"
    : >"$work/sent"
    start lines numbered_lines
}
more_lines_arrive() {
    wait_for 60 "more lines to arrive" lines_in "$work/b.out" "$(($(wc -l <"$work/sent") + 201))"
}
end_lines() {
    touch "$work/enough"
    finish_ok lines 20
    finish_ok a 60
}

# restart_switch ARGUMENTS…
restart_switch() {
    kill_hard switch
    wait_for 30 "device_link_up = 0" counter_is a device_link_up 0
    start_switch "$@"
    more_lines_arrive
}

# unicast WORKERS MTU [OPTIONS_OF_THE_DEVICE [OPTIONS_OF_THE_PORTS]]. With two workers, the peer belongs to the second.
unicast() {
    local options=("${small[@]}" -o "workers=$1" -o "mtu=$2" -o log_level=info --wait 5min) name
    (($1 == 1)) || options+=(-o mode=dedicated --peer absent=10.77.0.3)
    rm -f "$work"/vhost_[ab]
    start_switch "$1" "${4:-}"
    begin_lines
    start b on "$(port_of b "${3:-}")" b cat --from a "${options[@]}"
    input=$work/pipe start a on "$(port_of a "${3:-}")" a cat --to b --lines "${options[@]}"
    more_lines_arrive
    for name in a b; do
        says "$name" "net_virtio_user, MTU $2,.*checksums by the device.*queues=$1" || fail "$name has no offloads"
    done
    restart_switch "$1" "${4:-}"
    end_lines
    # a has its confirmation, so b has written everything. b may wait on, because the switch drops what is left in the
    # ring of a port that closes, such as a's last ack and its farewell.
    kill -KILL "${pids[b]}" 2>/dev/null || true
    finish b 60
    ((status == 0 || status == 128 + 9)) || fail "b ended with status $status"
    same_file "$work/sent" "$work/b.out"
    kill_hard switch
}

multicast_packets() { "$BOWLINE" ctl --socket "$work/b.sock" counters --json | json_field counters.multicast_a_packets; }
has_more_multicast_than() { (($(multicast_packets) > $1)); }

# topic unicast|multicast
topic() {
    local options=("${small[@]}")
    [[ $1 == unicast ]] || options+=(-o multicast=239.9.0.0/24)
    start_switch 1
    begin_lines
    start b on "$(port_of b)" b sub md --lines --from first "${options[@]}"
    input=$work/pipe start a on "$(port_of a)" a pub md --lines --wait-for 1 --hold-for b --hold-limit 10min "${options[@]}"
    more_lines_arrive
    restart_switch 1
    [[ $1 == unicast ]] || wait_for 60 "packets by multicast" has_more_multicast_than $(($(multicast_packets) + 20))
    end_lines
    wait_for 30 "all lines" lines_in "$work/b.out" "$(wc -l <"$work/sent")"
    stop_node b
    same_file "$work/sent" "$work/b.out"
    kill_hard switch
}

cases=('unicast 1 1500' 'unicast 2 9000' 'unicast 1 1500 ,packed_vq=1' 'unicast 1 1500 ,server=1 ,client=1'
    'topic unicast' 'topic multicast')
run_cases "$@"
