#!/usr/bin/env bash
# Five of six subscribers lose multicast while a feed of 5 Mbit/s goes on. The publisher's link has 16 Mbit/s, so their
# streams fall behind, and could never catch up. They must return to multicast and share the repairs of their holes.
# Usage: multicast_recovery.sh [NODES…]    Those nodes run $OLD_BOWLINE. n9 publishes, and n1 to n6 subscribe.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/switch.sh"
need_bowline
need_command tc python3

feed=n9
all=(n{1..6})
deaf=("${all[@]:1}")
old_nodes=" $* "
held=
real_clock=1
switch_make "$feed" "${all[@]}"

is_old() {
    [[ $old_nodes == *" $1 "* ]]
}
# with_its_release FUNCTION NODE ARGUMENTS…
with_its_release() {
    if is_old "$2"; then BOWLINE=$OLD_BOWLINE "$@"; else "$@"; fi
}
# Up to 500 lines of 1,200 bytes a second. It makes up for no delay, so a busy machine causes no burst.
tick() {
    exec python3 -S - "$work/$feed" <<'END'
import os, sys, time
with open(sys.argv[1] + ".in", "wb", 0) as pipe, open(sys.argv[1] + ".sent", "wb", 0) as copy:
    number = 0
    while not os.path.exists(sys.argv[1] + ".enough"):
        lines = b"".join(b"%01199d\n" % (number + it) for it in range(5))
        number += copy.write(lines) // 1200
        pipe.write(lines)
        time.sleep(0.01)
END
}
lines_sent() {
    echo $(($(stat -c %s "$work/$feed.sent") / 1200))
}
has_sent() {
    (($(lines_sent) >= $1))
}
# have_all_but LINES SUBSCRIBERS…
have_all_but() {
    local subscriber number=$(($(lines_sent) - $1))
    for subscriber in "${@:2}"; do
        has_passed "$subscriber" "$number" || return 1
    done
}
is_live() {
    are_served multicast "$feed" "${all[@]}" && have_all_but 250 "${all[@]}"
}

step "six subscribers get the feed by multicast"
for name in "$feed" "${all[@]}"; do
    kernel_has "$name" "$name"
done
with_its_release start_feed "$feed" udp "${all[*]}" -o multicast_rate=1500KiB
for name in "${all[@]}"; do
    with_its_release start_subscriber "$name" udp "$feed"
done
await_multicast "$feed" "${all[@]}"
# An old publisher needs room for all streams.
is_old "$feed" || in_ns "$feed" tc qdisc add dev eth0 root tbf rate 16mbit burst 32k limit 200k ||
    leave_out "needs the queueing discipline tbf"
wait_for 30 "$feed to open its input" is_kept_open "$feed"
start ticker tick
wait_for 120 "the first lines" has_sent 500
wait_for 120 "all to read the feed" is_live

step "five hear no multicast for 1,000 lines"
switch_rules "oifname { n2, n3, n4, n5, n6 } ip daddr ${groups[4]} drop"
wait_for 120 "unicast to those five" are_served unheard "$feed" "${deaf[@]}"
wait_for 120 "1,000 more lines" has_sent $(($(lines_sent) + 1000))
wait_for 120 "n1 to keep up meanwhile" have_all_but 250 n1

step "they hear it again, and catch up while the feed goes on"
switch_rules
wait_for 120 "all to be back on multicast and up to date" is_live

step "all lose every sixteenth packet"
# The rule reads the low byte of the seqno, and the timestamp, which is 0 unless the packet is a repair.
switch_rules "ip daddr ${groups[4]} @th,160,8 & 15 == 0 @th,256,32 == 0 meta length > 600 counter name lost drop"
wait_for 120 "500 more lines" has_sent $(($(lines_sent) + 500))
wait_for 120 "all to be up to date" is_live
(($(switch_count lost) > 0)) || fail "the switch has dropped nothing: this shows nothing"
switch_rules

if ! is_old "$feed"; then
    answered=$(counter_of "$feed" multicast_tx_repairs)
    shared=$(counter_of "$feed" multicast_tx_shared_repairs)
    step "  $answered requests were answered, with $shared repairs by multicast"
    ((shared > 0)) || fail "no repair was shared"
fi
for name in "${all[@]}"; do
    (($(counter_of "$name" multicast_rx_malformed) == 0)) || fail "$name has taken packets for malformed"
done

: >"$work/$feed.enough"
finish_ok ticker 60
poured[$feed]=$(lines_sent)
end_feed "$feed" "${all[@]}"
step "all six have the same ${poured[$feed]} lines"
