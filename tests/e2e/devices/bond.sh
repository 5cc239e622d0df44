#!/usr/bin/env bash
# A bond of two veths, on two switches that are joined and that pass a group only to those who have reported it.
#
#   a: a0 ── switch0 ── if_b: b
#      a1 ── switch1 ─┘
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
enter_own_network "$@"
need_command bridge curl
small=(-o hugepages=off -o window=64 -o held_max=16 -o packet_pool=2048)
ip link set lo up

plug() {
    printf '%s\n' "link add $1 up type veth peer name port_$1" "link set port_$1 master $2 up" \
        "link set port_$1 type bridge_slave mcast_flood off" | ip -batch -
}
echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
# Nobody asks again for an hour, so a switch knows only what the node has reported by itself.
for n in 0 1; do
    ip link add "switch$n" up type bridge mcast_query_response_interval 10 mcast_query_interval 360000 \
        mcast_startup_query_count 1 mcast_startup_query_interval 360000 mcast_membership_interval 720000 mcast_querier 1
done
ip link add trunk0 master switch0 up type veth peer name trunk1
ip link set trunk1 master switch1 up
bridge link set dev trunk0 mcast_router 2
bridge link set dev trunk1 mcast_router 2
plug a0 switch0
plug a1 switch1
plug if_b switch0

bond_of() { echo "bond:$1:a0${2:-}+$1:a1${2:-}"; }

# members_are STATE0 STATE1: each is active, backup or down.
members_are() {
    [[ $("$BOWLINE" ctl --socket "$work/a.sock" peers --json | python3 -Sc 'import json, sys
print(*("active" if m["active"] else "backup" if m["up"] else "down" for m in json.load(sys.stdin)["bond"]))') == "$*" ]]
}
await_members() { wait_for 20 "the members to be $*" members_are "$@"; }

more_lines_arrive() {
    wait_for 30 "more lines to arrive" lines_in "$work/$1.out" "$(($(wc -l <"$work/sent") + 501))"
}
numbered_lines() {
    local next=0
    until [[ -e $work/enough || ! -d $work ]]; do
        seq -f %0100.0f "$next" "$((next + 199))"
        next=$((next + 200))
        sleep 0.01
    done | tee "$work/sent" >"$work/pipe"
}
begin_lines() {
    rm -f "$work"/{pipe,enough}
    mkfifo "$work/pipe"
    : >"$work/sent"
    start lines numbered_lines
}

# stream FROM TO KIND [OPTIONS]: every line arrives once, although each cable is pulled and a member is replaced.
stream() {
    local port
    local -A device=([a]=$(bond_of "${@:3}") [b]=af_packet:if_b)
    port=$(free_port)
    local -A more=([a]="metrics=127.0.0.1:$port" [b]=metrics=none)
    begin_lines
    start "$2" on "${device[$2]}" "$2" cat --from "$1" --wait 5min "${small[@]}" -o "${more[$2]}"
    input=$work/pipe start "$1" on "${device[$1]}" "$1" cat --to "$2" --lines --wait 5min "${small[@]}" -o "${more[$1]}"
    await_node a b
    await_members active backup
    more_lines_arrive "$2"
    ip link set port_a0 down
    await_members down active
    more_lines_arrive "$2"
    await_text a "switched over from '$3:a0.*' to '$3:a1"
    curl -s "http://127.0.0.1:$port/metrics" >"$work/metrics"
    grep -q "^bowline_bond_member_up{device=\"$3:a0.*\"} 0" "$work/metrics" || fail "the metrics do not show the member"
    grep -q "^bowline_bond_member_active{device=\"$3:a1.*\"} 1" "$work/metrics" || fail "the metrics name no active one"
    "$BOWLINE" ctl --socket "$work/a.sock" peers | grep -E "^$3:a1\S* +yes +yes" >/dev/null || fail "ctl shows no members"
    ip link set port_a0 up
    await_members backup active
    ip link del a1
    await_members active down
    more_lines_arrive "$2"
    plug a1 switch1
    await_members active backup
    ip link set port_a0 down
    await_members down active
    more_lines_arrive "$2"
    step "  both cables are pulled"
    ip link set port_a1 down
    wait_for 20 "device_link_up = 0" counter_is a device_link_up 0
    ip link set port_a0 up
    more_lines_arrive "$2"
    ip link set port_a1 up
    counter_is a device_switch_overs 4 || fail "the switch-overs are not counted"
    touch "$work/enough"
    finish_ok lines 20
    finish_ok a 30
    finish_ok b 30
    same_file "$work/sent" "$work/$2.out"
}

round=0 # each has its own groups, since a switch keeps those of the last node for a while
is_in_group() { bridge mdb show | grep "port port_$1 grp 239\.9\.$round\." >/dev/null; }
multicast_packets() { "$BOWLINE" ctl --socket "$work/a.sock" counters --json | json_field counters.multicast_a_packets; }
has_more_multicast_than() { (($(multicast_packets) > $1)); }
multicast_goes_on() { wait_for 30 "packets by multicast" has_more_multicast_than $(($(multicast_packets) + 100)); }

# groups KIND: both switches learn the group, also one whose cable was out.
groups() {
    local multicast=(-o "multicast=239.9.$((++round)).0/24")
    begin_lines
    start a on "$(bond_of "$1")" a sub md --lines --from first "${small[@]}" "${multicast[@]}"
    input=$work/pipe start b on af_packet:if_b b pub md --lines --wait-for 1 --hold-for a --hold-limit 5min \
        "${small[@]}" "${multicast[@]}"
    await_node a
    wait_for 30 "a report on the active member" is_in_group a0
    wait_for 30 "a report on the backup" is_in_group a1
    multicast_goes_on
    ip link del a0
    await_members down active
    multicast_goes_on
    plug a0 switch0
    wait_for 30 "a report on the member that is back" is_in_group a0
    ip link set port_a1 down
    await_members active down
    multicast_goes_on
    ip link set port_a1 up
    touch "$work/enough"
    finish_ok lines 20
    finish_ok b 30
    wait_for 30 "all lines" lines_in "$work/a.out" "$(wc -l <"$work/sent")"
    stop_node a
    same_file "$work/sent" "$work/a.out"
}

# trial KIND: the NIC trial's steps for a shared interface, for multicast and for a bond, whose pause it measures.
trial() {
    local words=(--trial --time 100ms --wait 5min -o mtu=576 -o multicast=239.9.0.0/24 "${small[@]}")
    local report=$work/report/nic-trial.json
    start b on af_packet:if_b b bench --responder "${words[@]}" --output "$work/report"
    start a on "$(bond_of "$1")" a bench "${words[@]}" --output "$work/report"
    wait_for 120 "the trial to ask for a cable" says a 'pull the cable'
    wait_for 60 "the trial's traffic" counter_is a device_rx_packets '[0-9]{3,}'
    ip link set port_a0 down
    finish_ok a 120
    finish_ok b 30
    ip link set port_a0 up
    [[ $(json_field switch_over.verdict <"$report") == passed ]] || fail "the switch-over was not checked"
    [[ $(json_field multicast.verdict <"$report") == passed ]] || fail "multicast was not checked"
    says a 'tick to trade, plain  *p50' || fail "tick to trade was not measured"
    [[ $(json_field responder.driver <"$report") == *'driver arguments iface=if_b,'* ]] || fail "no driver arguments"
    step "  the pause was $(($(json_field switch_over.pause_ns <"$report") / 1000)) us"
    if checks_timing; then
        at_least 100000000 "$(json_field switch_over.pause_ns <"$report")" || fail "the pause is too long"
    fi
}

cases=('stream a b af_xdp' 'stream b a af_packet' 'groups af_xdp' 'groups af_packet' 'trial af_xdp')
run_cases "$@"
