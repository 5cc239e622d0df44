#!/usr/bin/env bash
# An interface is deleted and created again in the middle of a stream: every line arrives once, and in order.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
enter_own_network "$@"

# Numbered lines, until $work/enough exists.
feed() {
    local next=0
    until [[ -e $work/enough || ! -d $work ]]; do
        seq "$next" "$((next + 499))"
        next=$((next + 500))
        sleep 0.02
    done | tee "$work/sent" >"$work/pipe"
}

# begin_stream DEVICE_A DEVICE_B OPTIONS…
begin_stream() {
    rm -f "$work"/{pipe,enough}
    mkfifo "$work/pipe"
    : >"$work/sent" # flows may read it before tee has started
    start feed feed
    start b on "$2" b cat --from a --wait 5min -o retain_time=5min "${@:3}"
    input=$work/pipe start a on "$1" a cat --to b --lines --wait 5min -o retain_time=5min "${@:3}"
    await_node a b
}

# Waits for a line that has not been sent yet.
flows() {
    wait_for 20 "more lines to arrive" lines_in "$work/b.out" "$(($(wc -l <"$work/sent") + 501))"
}

end_stream() {
    touch "$work/enough"
    finish_ok feed 20
    finish_ok a 20
    finish_ok b 20
    same_file "$work/sent" "$work/b.out"
}

# recreated KIND MODE [WORKERS [OPTIONS_OF_A]]
recreated() {
    cable 1500 500
    begin_stream "$1:if_a${4:-}" "$1:if_b" -o "mode=$2" -o "workers=${3:-1}" --peer absent=10.77.0.3
    flows
    ip link del if_a
    await_text a "interface 'if_a' is gone"
    wait_for 10 "device_link_up = 0" counter_is a device_link_up 0
    cable 1600 501
    flows
    # At once, and under the same index.
    ip link del if_a
    cable 1500 501
    flows
    wait_for 10 "device_reopened = 2" counter_is a device_reopened 2
    wait_for 10 "device_link_up = 1" counter_is a device_link_up 1
    end_stream
    ip link del if_a
}

# Each AF_XDP socket takes 2,048 packets out of the pool, which would be empty after four of them.
xdp_keeps_its_packets() {
    local round
    cable
    begin_stream af_xdp:if_a af_packet:if_b -o window=64 -o held_max=16 -o packet_pool=2048
    for round in 1 2 3 4; do
        ip link del if_a
        cable
        wait_for 20 "reopening $round" counter_is a device_reopened "$round"
    done
    flows
    ip link del if_a
    cable 9000
    await_text a 'running on af_packet instead'
    flows
    end_stream
    ip link del if_a
}

# The outage lasts until the peer is suspected.
new_mac_and_small_mtu() {
    cable
    begin_stream af_packet:if_a af_packet:if_b -o log_level=info
    flows
    ip link del if_a
    await_text a 'view [0-9]+ is installed: .*left'
    cable 1000
    await_text a "has an MTU of 1000.*ip link set dev if_a mtu 1500"
    ip link set if_a mtu 1500
    ip link set if_b mtu 1500
    flows
    # b has learned two addresses for a so far.
    ip link set if_a address 02:00:00:00:00:aa
    wait_for 10 "b to learn the new address" counter_is b control_arp_learned '([3-9]|[1-9][0-9]+)'
    flows
    end_stream
    ip link del if_a
}

tap_deleted() {
    begin_stream tap:if_a tap:if_b -o "mode=$1"
    bridge_taps
    flows
    ip link del if_a
    await_text a "interface 'if_a' is gone"
    bridge_taps
    flows
    wait_for 10 "device_reopened = 1" counter_is a device_reopened 1
    end_stream
}

# The driver refuses packets meanwhile, and must leave them fit for another try.
tap_down() {
    begin_stream tap:if_a tap:if_b
    bridge_taps
    for _ in 1 2 3; do
        flows
        ip link set if_a down
        wait_for 10 "device_link_up = 0" counter_is a device_link_up 0
        ip link set if_a up
    done
    flows
    end_stream
}

memif_folder_removed() {
    local memif=memif:$work/folder/s
    mkdir "$work/folder"
    begin_stream "$memif,role=client" "$memif,role=server" -o "mode=$1"
    flows
    mv "$work/folder" "$work/removed"
    await_text b 'socket or lock file is gone'
    flows
    mkdir "$work/folder"
    wait_for 10 "device_reopened = 1" counter_is b device_reopened 1
    flows
    end_stream
    rm -r "$work"/{folder,removed}
}

cases=('recreated af_packet inline' 'recreated af_packet dedicated 2' 'recreated af_xdp dedicated 1 ,xdp_mode=generic'
    'recreated pcap inline'
    xdp_keeps_its_packets new_mac_and_small_mtu 'tap_deleted dedicated' tap_down 'memif_folder_removed inline')
run_cases "$@"
