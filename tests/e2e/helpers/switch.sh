# shellcheck shell=bash disable=SC2154 # work, pids and status come from lib.sh
# A feed by multicast among machines n1, n2, …, which are network namespaces on a bridge that snoops, queries, and passes
# a group only to those who have reported it. Node nN has 10.77.0.N or fd77::N, as $family is 4 or 6. Sourced after
# lib.sh and feed.sh.

net=bl$$
family=4
machines=()
declare -A groups=([4]=239.9.0.0/24 [6]=ff15::900/120) prefixes=([4]=24 [6]=64)
declare -A poured=() # lines, by publisher

# — the network —

in_ns() {
    ip netns exec "$net-$1" "${@:2}"
}

# switch_make MACHINES…: builds the network, and deletes it on exit.
switch_make() {
    need_rights network
    need_command ip bridge nft ethtool
    [[ -n ${real_clock:-} ]] || make_slow_clock
    local machine
    machines=("$@")
    on_exit switch_delete
    printf "netns add $net-%s\n" s "$@" | ip -batch - || leave_out "needs network namespaces, which this kernel or container refuses"
    in_ns s sh -c 'echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad'
    {
        # In hundredths of a second. The querier counts once the first answers are due.
        echo link add bridge0 type bridge mcast_igmp_version 3 mcast_mld_version 2 mcast_query_response_interval 30 \
            mcast_query_interval 100 mcast_startup_query_interval 100 mcast_last_member_interval 20 \
            mcast_membership_interval 360000
        echo link set bridge0 up
        for machine in "$@"; do
            echo link add "$machine" type veth peer name eth0 netns "$net-$machine"
            echo link set "$machine" addrgenmode none
            echo link set "$machine" master bridge0 up
            echo link set "$machine" type bridge_slave mcast_flood off
        done
        echo link set bridge0 type bridge mcast_querier 1
    } | ip -n "$net-s" -batch -
    for machine in "$@"; do
        # With checksum offload the kernel sends invalid checksums over veth, and the engine verifies them.
        in_ns "$machine" sh -c 'echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad && ethtool -K eth0 tx off >/dev/null &&
            ip link set eth0 up'
    done
    switch_rules
}

switch_delete() {
    printf "netns delete $net-%s\n" s "${machines[@]}" | ip -force -batch - 2>/dev/null
}

# kernel_has MACHINE NODES…: for those on `udp`.
kernel_has() {
    local node
    for node in "${@:2}"; do
        echo "address add 10.77.0.${node#n}/24 dev eth0"
        echo "address add fd77::${node#n}/64 dev eth0 nodad"
    done | ip -n "$net-$1" -batch -
}

# switch_rules [RULES…]: replaces what nftables does to each copy of a frame that the bridge forwards, and resets the
# counters. A rule may end in `counter name lost drop`. `copies` counts the full packets that are sent by unicast.
# shellcheck disable=SC2120 # the scenarios pass some
switch_rules() {
    in_ns s nft -f - <<END
table bridge bowline
delete table bridge bowline
table bridge bowline {
    counter copies { }
    counter lost { }
    chain forward {
        type filter hook forward priority 0; policy accept;
        ether daddr & 01:00:00:00:00:00 == 00:00:00:00:00:00 meta length > 600 counter name copies
        $(printf '%s\n' "$@")
    }
}
END
}

switch_count() {
    in_ns s nft list counter bridge bowline "$1" | awk '$1 == "packets" { print $2 }' | number "the counter $1"
}

# bytes_from MACHINE: all that it has put on the wire, by its port's counter.
bytes_from() {
    in_ns s cat "/sys/class/net/$1/statistics/rx_bytes" | number "the bytes from $1"
}

# is_member MACHINE: whether the bridge passes it a group of the feed.
is_member() {
    in_ns s bridge mdb show | grep -E "port $1 grp (239\.9\.|ff15:)" >/dev/null
}

# — the publishers' clock —
#
# A publisher sends by unicast to a subscriber that has not answered for 0.2 s, and a busy machine can delay a subscriber
# for that long. So while a test counts packets, it slows the publishers' clock, which turns that limit into 10 s. A test that
# counts none may set $real_clock, and then runs on any build.

make_slow_clock() {
    need_command cc nm
    nm --dynamic "$BOWLINE" | grep injected_clock >/dev/null ||
        leave_out "needs the release build: mold links the command so that no clock can be preloaded"
    cc -shared -fPIC -o "$work/slow_clock.so" "$source_root/tests/e2e/helpers/slow_clock.c"
    restore_clock
}
# These must not truncate the file, which the publishers have mapped.
slow_clock() {
    echo 1 1<>"$work/clock"
}
restore_clock() {
    echo 0 1<>"$work/clock"
}
with_test_clock() {
    if [[ -n ${real_clock:-} ]]; then "$@"; else SLOW_CLOCK=$work/clock LD_PRELOAD=$work/slow_clock.so "$@"; fi
}

# — the nodes —

address_of() {
    if ((family == 4)); then echo "10.77.0.${1#n}"; else echo "fd77::${1#n}"; fi
}

# on_switch NAME[@MACHINE] DEVICE SUBCOMMAND ARGUMENTS…
on_switch() {
    exec ip netns exec "$net-${1#*@}" "$BOWLINE" "$3" --name "${1%@*}" --device "$2" \
        --address "$(address_of "${1%@*}")/${prefixes[$family]}" -o "multicast=${groups[$family]}" \
        -o "control_socket=$work/${1%@*}.sock" -o hugepages=off -o give_up=10min -o retain_time=10min \
        -o suspect_after=5min "${@:4}"
}

# start_feed NAME[@MACHINE] DEVICE 'SUBSCRIBERS' [OPTIONS…]: publishes what pour_lines gives it, and holds for those in
# $held, or else for all.
start_feed() {
    local name=${1%@*} subscriber options=()
    for subscriber in $3; do
        options+=(--peer "$subscriber=$(address_of "$subscriber")")
    done
    for subscriber in ${held-all}; do
        options+=(--hold-for "$subscriber")
    done
    poured[$name]=0
    : >"$work/$name.sent"
    open_input "$name"
    input=$work/$name.in start "$name" with_test_clock on_switch "$1" "$2" pub md.xnas --lines --history 64MiB \
        --hold-limit 10min -o multicast_rate=20MiB "${options[@]}" "${@:4}"
}

# start_subscriber NAME[@MACHINE] DEVICE PUBLISHER [OPTIONS…]
start_subscriber() {
    rm -f "$work/${1%@*}.place"
    start "${1%@*}" on_switch "$1" "$2" sub md.xnas --lines --from first --position-file "$work/${1%@*}.place" \
        --peer "$3=$(address_of "$3")" "${@:4}"
}

# pour_lines PUBLISHER COUNT SUBSCRIBERS…: lines of 100 bytes, no two the same. Waits until those have them.
pour_lines() {
    local subscriber
    seq -f "$1 %096.0f" $((poured[$1] + 1)) $((poured[$1] + $2)) | tee -a "$work/$1.sent" >"$work/$1.more"
    pour "$1" cat "$work/$1.more"
    poured[$1]=$((poured[$1] + $2))
    for subscriber in "${@:3}"; do
        await_number "$subscriber" "${poured[$1]}"
    done
}

# are_served WAY PUBLISHER SUBSCRIBERS…: as `ctl topics` has it.
are_served() {
    local topics subscriber
    topics=$("$BOWLINE" ctl --socket "$work/$2.sock" --json topics 2>/dev/null) || return 1
    for subscriber in "${@:3}"; do
        [[ $topics =~ \"peer\":\ ?\"$subscriber\"[^}]*\"way\":\ ?\"$1\" ]] || return 1
    done
}

await_multicast() {
    wait_for 120 "multicast from $1 to ${*:2}" are_served multicast "$@"
}

# counter_of NAME COUNTER
counter_of() {
    "$BOWLINE" ctl --socket "$work/$1.sock" counters | awk -v name="$2" '$1 == name { n = $2 } END { print n + 0 }'
}

# begin_counting PUBLISHER SUBSCRIBERS…: waits until each has all lines, is served by multicast, and has received a new
# packet that way. The publisher of an idle topic does not know whether a group still passes. Leaves the clock slow.
begin_counting() {
    local subscriber
    local -A packets_before=()
    await_node "$@"
    for subscriber in "${@:2}"; do
        packets_before[$subscriber]=$(counter_of "$subscriber" multicast_a_packets)
    done
    wait_for 120 "packets by multicast from $1 to ${*:2}" multicast_passes "$@"
}
multicast_passes() {
    local subscriber
    restore_clock
    await_multicast "$@"
    pour_lines "$1" 1 "${@:2}"
    for subscriber in "${@:2}"; do
        (($(counter_of "$subscriber" multicast_a_packets) > packets_before[$subscriber])) || return 1
    done
    slow_clock
    are_served multicast "$@"
}

# expect_no_copies: ends the counting.
expect_no_copies() {
    (($(switch_count copies) == 0)) || fail "$(switch_count copies) packets were sent by unicast"
    restore_clock
}

# needs_no_copy PUBLISHER SUBSCRIBERS…
needs_no_copy() {
    begin_counting "$@"
    switch_rules
    pour_lines "$1" 2000 "${@:2}"
    expect_no_copies
}

# end_feed PUBLISHER SUBSCRIBERS…: each must have written exactly what was poured.
end_feed() {
    local name
    for name in "${@:2}"; do
        await_number "$name" "${poured[$1]}"
    done
    close_input "$1"
    finish_ok "$1" 120
    for name in "${@:2}"; do
        kill -TERM "${pids[$name]}"
    done
    for name in "${@:2}"; do
        finish_ok "$name" 60
        cmp "$work/$1.sent" "$work/$name.out" || fail "$name has not got what $1 has published"
    done
}
