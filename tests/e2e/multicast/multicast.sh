#!/usr/bin/env bash
# Sixteen subscribers behind a snooping switch cost the publisher about as many bytes as one, also when each loses
# packets. Those that stop hearing the group get unicast, and come back. All write the same lines.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/switch.sh"
need_bowline

feed=n17
all=(n{1..16})
lines=15000
switch_make "$feed" "${all[@]}"

# measure SUBSCRIBERS…: sets $bytes to what a round costs the publisher.
measure() {
    local before
    begin_counting "$feed" "$@"
    before=$(bytes_from "$feed")
    pour_lines "$feed" "$lines" "$@"
    bytes=$(($(bytes_from "$feed") - before))
    restore_clock
}
# costs_at_most PERCENT: of what one subscriber has cost.
costs_at_most() {
    measure "${all[@]}"
    step "  $bytes bytes: $((bytes * 1000 / for_one)) thousandths"
    ((bytes * 100 <= for_one * $1)) || fail "sixteen subscribers cost more than $1% of one"
}
lose_percent() {
    switch_rules "iifname $feed meta l4proto udp numgen random mod 100 < $1 counter name lost drop" "${@:2}"
}

# The subscribers share the slowed clock, so that they do not repeat a request for a repair that the machine has delayed.
step "one subscriber"
start_feed "$feed" af_packet:eth0 "${all[*]}"
with_test_clock start_subscriber n1 af_packet:eth0 "$feed"
measure n1
for_one=$bytes
step "  $for_one bytes for $((lines * 100))"

step "sixteen, of which fifteen have had to catch up"
with_test_clock start_subscriber n2 af_packet:eth0 "$feed"
for name in "${all[@]:2}"; do
    kernel_has "$name" "$name"
    with_test_clock start_subscriber "$name" udp "$feed"
done
costs_at_most 110

step "each loses 1%"
lose_percent 1
costs_at_most 135
(($(switch_count lost) > 0)) || fail "the switch has dropped nothing: this shows nothing"

step "four are cut off from the group in mid-stream, while 5% are lost both ways"
deaf=(n2 n3 n4 n5)
lose_percent 5 "oifname $feed meta l4proto udp numgen random mod 100 < 5 drop" \
    "oifname { n2, n3, n4, n5 } ip daddr ${groups[4]} numgen inc mod 1000000000 >= 400 drop"
pour_lines "$feed" 5000 "${all[@]}"
switch_rules "oifname { n2, n3, n4, n5 } ip daddr ${groups[4]} drop"
have_fallen_out() {
    pour_lines "$feed" 1 "${all[@]}"
    are_served unheard "$feed" "${deaf[@]}"
}
wait_for 120 "unicast to those four" have_fallen_out
await_multicast "$feed" n1 "${all[@]:5}"
pour_lines "$feed" 2000

step "they hear it again in mid-stream"
switch_rules
pour_lines "$feed" 5000
needs_no_copy "$feed" "${all[@]}"

end_feed "$feed" "${all[@]}"
step "$(sha256 "$work/$feed.sent") at all sixteen"
