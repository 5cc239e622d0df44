#!/usr/bin/env bash
# Multicast on each kind of device and in both families, IGMP and MLD against Linux's bridge, two clusters on one
# group, and lines A and B. Arguments choose among the cases at the end.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/switch.sh"
need_bowline
need_rights network xdp

switch_make n{1..6}
kernel_has n3 n3
kernel_has n6 n6 n16

# Those that were killed, or too late to say that they leave.
forget_members() {
    in_ns s bridge mdb show | awk '$6 ~ /^(239\.9|ff15:)/ { print "mdb del dev bridge0 port", $4, "grp", $6 }' |
        in_ns s bridge -force -batch - 2>/dev/null || true
}

# start_share MACHINE DEVICE
start_share() {
    start "share-$1" ip netns exec "$net-$1" "$BOWLINE" share --device "$2" --host "$work/$1.group" --hugepages off \
        --sleep-after 50us
}
end_share() {
    kill -TERM "${pids[share-$1]}"
    finish_ok "share-$1" 60
}

# devices FAMILY: a subscriber of each kind. n5 and n15 are behind one `share`, and n6 and n16 behind another.
devices() {
    family=$1
    local all=(n2 n3 n4 n5 n15 n6 n16)
    start_share n5 af_packet:eth0
    start_share n6 udp
    held="n2 n3 n4 n5 n6" start_feed n1 af_packet:eth0 "${all[*]}"
    start_subscriber n2 af_packet:eth0 n1
    start_subscriber n3 udp n1
    start_subscriber n4 af_xdp:eth0,xdp_mode=generic n1 -o window=64 -o held_max=16 -o packet_pool=2048
    for name in n5@n5 n15@n5 n6@n6 n16@n6; do
        start_subscriber "$name" "host:$work/${name#*@}.group" n1
    done
    needs_no_copy n1 "${all[@]}"

    step "  a member of each share leaves, the other share is killed, and a cable is pulled"
    for name in n15 n16; do
        kill -TERM "${pids[$name]}"
        finish_ok "$name" 60
        cmp "$work/n1.sent" "$work/$name.out"
    done
    all=(n2 n3 n4 n5 n6)
    kill_hard share-n6
    start_share n6 udp
    ip -n "$net-s" link set n2 down
    pour_lines n1 100 n3
    ip -n "$net-s" link set n2 up
    needs_no_copy n1 "${all[@]}"
    end_feed n1 "${all[@]}"
    end_share n5
    end_share n6
}

# leaves_at_stop NAME DEVICE [COMMAND…]: the command runs while the node subscribes. Unless it is told, the bridge
# remembers a member for an hour.
leaves_at_stop() {
    start_subscriber "$1" "$2" n1 --json
    await_event "$1" topic_started
    wait_for 60 "$1 to join" is_member "$1"
    "${@:3}"
    kill -TERM "${pids[$1]}"
    finish_ok "$1" 60
    wait_for 30 "$1 to leave" has_left "$1"
}
has_left() {
    ! is_member "$1"
}
# leaving FAMILY
leaving() {
    family=$1
    start_share n5 af_packet:eth0
    start_share n6 udp
    held='' start_feed n1 af_packet:eth0 "n2 n5 n6"
    leaves_at_stop n2 af_packet:eth0
    leaves_at_stop n5 "host:$work/n5.group"
    leaves_at_stop n6 "host:$work/n6.group"
    end_feed n1
    end_share n5
    end_share n6
}

# publisher FAMILY NAME DEVICE [DEVICE_OF_SHARE]: it sends with the configured TTL.
publisher() {
    family=$1
    local ttl=([4]='ip ttl' [6]='ip6 hoplimit')
    [[ -z ${4:-} ]] || start_share "$2" "$4"
    start_feed "$2" "$3" n2 -o multicast_ttl=7
    start_subscriber n2 af_packet:eth0 "$2"
    needs_no_copy "$2" n2
    has_ttl "$2" "${ttl[$1]}"
    end_feed "$2" n2
    [[ -z ${4:-} ]] || end_share "$2"
}
has_ttl() {
    begin_counting "$1" n2
    switch_rules "udp dport 7726 $2 != 7 drop"
    pour_lines "$1" 100 n2
    expect_no_copies
}
publishers() {
    publisher "$1" n3 udp
    publisher "$1" n5 "host:$work/n5.group" af_packet:eth0
    publisher "$1" n6 "host:$work/n6.group" udp
}

memif() {
    family=$1
    start_feed n1 "memif:$work/memif.sock,role=server" n2
    start_subscriber n2 "memif:$work/memif.sock,role=client" n1
    stays_on_multicast
    end_feed n1 n2
}
stays_on_multicast() {
    begin_counting n1 n2
    pour_lines n1 2000 n2
    are_served multicast n1 n2 || fail "n2 has fallen back to unicast"
    restore_clock
}

# At each end the other belongs to the second worker, while the first sends to groups and gets their packets.
workers() {
    family=4
    local two=(-o mode=dedicated -o workers=2 -o idle_sleep=100us)
    start_feed n6 udp "n2 n3" "${two[@]}"
    rm -f "$work/n3.place"
    start n3 on_switch n3 udp sub md.xnas --lines --from first --position-file "$work/n3.place" \
        --peer "n2=$(address_of n2)" --peer "n6=$(address_of n6)" "${two[@]}"
    needs_no_copy n6 n3
    end_feed n6 n3
}

keys() {
    family=4
    local name trusted=(-o "public_keys_file=$work/all.keys")
    for name in n6 n3; do
        "$BOWLINE" key new "$work/$name.key" --name "$name" >>"$work/all.keys"
    done
    start_feed n6 udp n3 -o "key=$work/n6.key" "${trusted[@]}"
    start_subscriber n3 udp n6 -o "key=$work/n3.key" "${trusted[@]}"
    pour_lines n6 100 n3
    are_served unicast n6 n3 || fail "a topic has not stayed unicast"
    end_feed n6 n3
    says n6 "with keys topics stay unicast" || fail "the start has not said that topics stay unicast"
}

# queries FAMILY: the bridge forgets the group, and learns it from an answer. Then it speaks the older version.
queries() {
    family=$1
    held='' start_feed n1 af_packet:eth0 n2
    leaves_at_stop n2 af_packet:eth0 answer_both_versions
    end_feed n1
}
answer_both_versions() {
    local group older
    ip -n "$net-s" link set bridge0 type bridge mcast_igmp_version 3 mcast_mld_version 2
    await_multicast n1 n2
    group=$(in_ns s bridge mdb show | awk '$4 == "n2" && $6 ~ /^(239\.9|ff15:)/ { print $6 }')
    # Only the older reports go to the group itself.
    older=([4]="ip protocol igmp ip daddr $group" [6]="icmpv6 type mld-listener-report ip6 daddr $group")
    # The third time, the unsolicited reports are over.
    for _ in 1 2 3; do
        in_ns s bridge mdb del dev bridge0 port n2 grp "$group"
        wait_for 60 "an answer to a query" is_member n2
    done
    in_ns s nft -f - <<END
table bridge reports
delete table bridge reports
table bridge reports {
    counter older { }
    chain prerouting {
        type filter hook prerouting priority 0; policy accept;
        iifname n2 ${older[$family]} counter name older
    }
}
END
    ip -n "$net-s" link set bridge0 type bridge mcast_igmp_version 2 mcast_mld_version 1
    wait_for 60 "a report of the older version" has_spoken_older
    needs_no_copy n1 n2
}
has_spoken_older() {
    in_ns s nft list counter bridge reports older | grep 'packets [1-9]' >/dev/null
}

# Both have a topic of the same name, and there is only one group.
clusters() {
    family=4
    local one=(-o multicast=239.9.0.1/32)
    start_feed n1 af_packet:eth0 n3 "${one[@]}"
    start_subscriber n3 udp n1 "${one[@]}"
    start_feed n6 udp n2 "${one[@]}"
    start_subscriber n2 af_packet:eth0 n6 "${one[@]}"
    both_need_no_copy
    end_feed n1 n3
    end_feed n6 n2
}
both_need_no_copy() {
    begin_counting n6 n2
    begin_counting n1 n3
    switch_rules
    pour_lines n1 5000
    pour_lines n6 5000 n2
    await_number n3 "${poured[n1]}"
    expect_no_copies
}

# lines 'WHAT IS ON A' DEVICE OPTIONS…: line A is cut in the middle of a burst.
lines() {
    family=4
    start_feed n1 af_packet:eth0 "n2 n3" "${@:3}"
    start_subscriber n2 af_packet:eth0 n1 "${@:3}"
    start_subscriber n3 "$2" n1 "${@:3}"
    outlasts_cut "$1"
    end_feed n1 n2 n3
}
outlasts_cut() {
    switch_rules
    begin_counting n1 n2 n3
    switch_rules "$1 numgen inc mod 1000000000 >= 500 counter name lost drop"
    pour_lines n1 15000 n2 n3
    step "  $(switch_count lost) packets lost on A, $(switch_count copies) sent again"
    (($(switch_count lost) > 1000)) || fail "line A was not cut"
    expect_no_copies
}
line_on_groups() {
    lines "ip daddr ${groups[4]}" udp -o multicast_b=239.9.1.0/24
}
line_on_vlan() {
    ip -n "$net-n3" address flush eth0
    lines "ether type ip udp dport 7726" af_packet:eth0 -o "multicast_b=${groups[4]}" -o multicast_b_vlan=20
    kernel_has n3 n3
}

cases=('devices 4' 'devices 6' 'publishers 4' 'publishers 6' 'memif 6' workers keys clusters line_on_groups
    line_on_vlan 'leaving 4' 'leaving 6' 'queries 4' 'queries 6')
for case in "$@"; do
    need_case "$case"
done
(($# == 0)) || cases=("$@")
for case in "${cases[@]}"; do
    step "$case"
    switch_rules
    forget_members
    $case
done
