#!/usr/bin/env bash
# A node with two workers on af_packet, one queue pair each (the kernel spreads packets by fanout). Four peers flood it
# concurrently through a lossy bridge. Then one peer dies and restarts, and the node stops cleanly.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
need_bowline
need_rights network
net_make

readonly spokes=(p1 p2 p3 p4) # all on namespace b's interface, each with its own address
address_of() {
    printf '10.77.0.1%s' "${1#p}"
}

hub() {
    local spoke peers=()
    for spoke in "${spokes[@]}"; do
        peers+=(--peer "$spoke=$(address_of "$spoke")")
    done
    exec ip netns exec "$net-a" env --default-signal=INT "$BOWLINE" sink --json --name hub --address 10.77.0.1/24 \
        --device af_packet:eth0 "${peers[@]}" -o mode=dedicated -o workers=2 -o "control_socket=$work/hub.sock"
}

# spoke NAME ARGUMENTS…: floods the hub; succeeds only if every message arrives once, in order and intact.
# Its window is fixed, because the default treats 5% loss as congestion and would no longer flood.
spoke() {
    local name=$1 size=200
    shift
    [[ $name != p4 ]] || size=3000 # spans several packets
    exec ip netns exec "$net-b" env --default-signal=INT "$BOWLINE" flood hub --json --size "$size" --name "$name" \
        --address "$(address_of "$name")/24" --device af_packet:eth0 --peer hub=10.77.0.1 --wait 5min -o retain_time=5min \
        -o congestion=fixed "$@"
}

# counter NAME: prints the hub's counter, summed over its workers.
counter() {
    "$BOWLINE" ctl --socket "$work/hub.sock" counters | awk -v name="$1" '$1 == name { found = $2 } END { print found + 0 }'
}

flood_all() {
    local name
    for name in "${spokes[@]}"; do
        start "$name" spoke "$name" --count "$1"
    done
    for name in "${spokes[@]}"; do
        finish_ok "$name" 90
        [[ $(figure "$name" messages) == "$1" ]] || fail "$name: $(figure "$name" messages) messages arrived, not $1"
    done
}

start hub hub
for loss in 0 5; do
    net_loss "$loss"
    flood_all 20000
    step "$loss% loss: four peers, 20,000 messages each"
done
admitted=$(counter data_packets_admitted)
seen=$(counter rx_packets) # before the queues' counters, since all of them may still grow
received=$(($(counter queue_0_rx_packets) + $(counter queue_1_rx_packets)))
((admitted > 0 && received >= admitted)) || fail "the queues have received $received packets, of which $admitted were admitted"
((seen > 0 && received >= seen)) || fail "the workers have seen $seen packets, and the queues $received"
step "on the queues: $(counter queue_0_rx_packets) and $(counter queue_1_rx_packets) packets; handed over: \
$(counter queue_0_handed_over) and $(counter queue_1_handed_over)"

more_admitted() {
    (($(counter data_packets_admitted) > admitted + 1000))
}
start p1 spoke p1 --time 1h
start p2 spoke p2 --count 200000
wait_for 30 "floods to be under way" more_admitted
kill_hard p1
start p1 spoke p1 --count 5000
finish_ok p1 60
finish_ok p2 90
step "a peer was killed and came again; its neighbour noticed nothing"

kill -INT "${pids[hub]}"
finish_ok hub 10
floods=$(count_events hub flood)
((floods >= 10 && $(count_events hub flood misplaced=0) == floods)) || fail "the hub reports: $(<"$work/hub.out")"
