#!/usr/bin/env bash
# A subscriber of ten symbols gets exactly their messages through loss, a kill and a replay, and the others do not cross
# the network.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/feed.sh"
need_bowline
need_rights network

total=24000
quarter=$((total / 4))
awk -v n="$total" 'BEGIN { for (i = 1; i <= n; i++) printf "S%d %058d\n", (i * 37 + int(i / 1000)) % 1000, i }' >"$work/ticks"
awk '$1 ~ /^S(10[0-9])$/ { print "a md", NR, $0 }' "$work/ticks" >"$work/wanted"
wanted=$(wc -l <"$work/wanted")
printf '\xef\xbb\xbfS100\r\n\r\n' >"$work/symbols"
printf ' S10%d \r\n' {1..8} >>"$work/symbols"
ten=(--key-file "$work/symbols" --key S109)

# node a|b SUBCOMMAND ARGUMENTS…
node() {
    local addresses=(--address 10.77.0.1 --peer b=10.77.0.2)
    [[ $1 == a ]] || addresses=(--address 10.77.0.2 --peer a=10.77.0.1)
    exec ip netns exec "$net-$1" "$BOWLINE" "${@:2}" --name "$1" --device udp "${addresses[@]}" -o suspect_after=1min
}
# pour_quarter N
pour_quarter() {
    pour a sed -n "$((($1 - 1) * quarter + 1)),$(($1 * quarter))p" "$work/ticks"
}
net_make
in_ns a ip address add 10.77.0.1/24 dev eth0
in_ns b ip address add 10.77.0.2/24 dev eth0

step "5% loss, and a kill -9 after which the subscriber's position is only in the journal"
net_loss 5
open_input a
input=$work/a.in start a node a pub md --lines --keyed --history 64KiB -o "journal=$work/journal" --stay --json --linger 0
subscribe b node b sub md --from first "${ten[@]}"
pour_quarter 1
await_number b "$quarter"
pour_quarter 2
kill_hard b
pour_quarter 3
resubscribe b node b sub md --from first "${ten[@]}"
pour_quarter 4
close_input a
await_number b "$total"
end_subscriber b
same_file "$work/wanted" "$work/b.out"
(($(count_events b topic_gap) == 0)) || fail "b reports a gap"

step "the whole day from the journal"
await_event a summary
# Few packets carry ten symbols, so replay until some have been dropped.
replay_with_loss() {
    start b node b sub md --from first "${ten[@]}" --lines --label --json --count "$wanted"
    finish_ok b 60
    same_file "$work/wanted" "$work/b.out"
    (($(net_count dropped_a) > 0))
}
wait_for 120 "the bridge to drop a packet" replay_with_loss
last=$(awk 'END { print $3 }' "$work/wanted")
[[ $(figure b positions) =~ :([0-9]+)\' ]] || fail "b has no position: $(<"$work/b.err")"
# The engine may have filtered a few more than the position at which --count has stopped.
read_ahead=$((wanted + $(figure b filtered)))
((BASH_REMATCH[1] > last && BASH_REMATCH[1] <= read_ahead + 1 && read_ahead <= total)) ||
    fail "b does not account for the messages before its position: $(<"$work/b.err")"
kill_hard a

step "the bytes on the wire, in both directions"
# carry_feed MESSAGES OPTIONS…: sets $bytes.
carry_feed() {
    net_loss 0
    start b node b sub md --lines --json --until-end "${@:2}"
    input=$work/ticks start a node a pub md --lines --keyed --wait-for 1 --hold-for b --hold-limit 5min
    finish_ok a 60
    finish_ok b 60
    (($(figure b messages) == $1 && $(figure b filtered) == total - $1)) || fail "b reports: $(<"$work/b.err")"
    bytes=$(in_ns s nft list counters | awk '$1 == "packets" { sum += $4 } END { print sum }')
}
carry_feed "$total"
whole=$bytes
carry_feed "$wanted" "${ten[@]}"
step "1% of the symbols take $bytes bytes, and the whole feed $whole"
((bytes > 0 && bytes * 100 <= whole * 3)) || fail "that is more than 3%"
