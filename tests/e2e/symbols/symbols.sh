#!/usr/bin/env bash
# The options of `bowline pub` and `bowline sub` for symbols, conflation and times, on one machine. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline

make_ticks "$work/ticks" 10000

step "initial values come from the journal after a restart, and do not move the position"
input=$work/ticks start feed by_name feed pub md --lines --keyed --timestamps -o "journal=$work/journal" --linger 0
finish_ok feed 60
open_input feed
input=$work/feed.in start feed by_name feed pub md --lines --keyed --timestamps -o "journal=$work/journal" \
    --restore-latest --linger 0
subscribe late by_name late sub md --key S0 --key S37 --key NEW --initial-values --count 3 --times
wait_for 60 "the initial values" lines_in "$work/late.out" 2
await_event late initial_values_complete topic=md
wait_for 60 "the position" grep -q ':10001$' "$work/late.place"
pour feed printf 'S1 a\nNEW b\nS0 c\n'
finish_ok late 60
[[ $(cut -d' ' -f3,7- "$work/late.out" | sort -n | xargs) == "9901 S37 9901 10000 S0 10000 10002 NEW b" ]] ||
    fail "late has: $(<"$work/late.out")"
[[ $(<"$work/late.place") == *:10003 ]] || fail "the position is $(<"$work/late.place")"
[[ $(figure late messages)/$(figure late initial_values)/$(figure late filtered) == 3/2/1 ]] ||
    fail "late reports: $(<"$work/late.err")"

step "--times"
read -r _ _ _ sent arrived latency _ < <(tail -n 1 "$work/late.out")
((latency == $(date -d "$arrived" +%s%N) - $(date -d "$sent" +%s%N) && latency > -1000000000 && latency < 60000000000)) ||
    fail "the times are $sent $arrived $latency"
read -r _ _ _ earlier _ latency _ <"$work/late.out"
[[ $earlier == 2*Z && $earlier < $sent && $latency == - ]] || fail "an initial value has the times $earlier and $latency"

step "a recorder keeps the send times"
start copy by_name copy sub md --from first --journal "$work/copy"
await_journal "$work/copy" md 10003
stop copy
for folder in journal copy; do
    await_journal "$work/$folder" md 10003
    "$BOWLINE" journal cat "$work/$folder" md --lines --send-times >"$work/$folder.times"
done
[[ $(tail -n 2 "$work/copy.times") == "$sent NEW b"* ]] || fail "the recording ends with: $(tail -n 2 "$work/copy.times")"
same_file "$work/journal.times" "$work/copy.times"

step "patterns that overlap"
start both by_name both sub md '*' --key S0
fails both 2 "no two patterns may match the same topic"
close_input feed
finish_ok feed 60

step "a subscriber that applies back-pressure stores its position, although it wants none of the messages"
subscribe risk by_name risk sub md --key NONE --until-end
input=$work/ticks start feed by_name feed pub md --lines --keyed --history 64KiB --wait-for 1 --hold-for risk --hold-limit 5min
finish_ok feed 60
finish_ok risk 60
[[ $(<"$work/risk.place") == *:10001 ]] || fail "the position is $(<"$work/risk.place")"
is_empty "$work/risk.out" || fail "risk has had messages of other keys"

step "a reader that pauses gets the last prices without the stale ones, and that is no failure"
subscribe_slowly screen by_name screen sub md --conflate-after 1ms --count 10000
input=$work/ticks start feed by_name feed pub md --lines --keyed --wait-for 1 --linger 0 --stay --json
await_event feed summary
sleep 0.05 # the lag
release screen
await_number screen 10000
stop feed
finish_ok screen 60
finish_ok screen-reader 30
has_last_prices "$work/ticks" screen || fail "the screen does not have the last prices"
# A pipe of the usual size would hold thousands of lines.
shown=$(wc -l <"$work/screen.out")
((shown < 1000 && shown + $(figure screen conflated) == 10000)) || fail "$shown lines, and: $(<"$work/screen.err")"

end_of_quick_part "$@"

step "the largest number of symbols, and one more"
seq 2097153 >"$work/too-many"
head -n -1 "$work/too-many" >"$work/most"
start picky by_name picky sub md --key-file "$work/too-many"
fails picky 2 "too-many: line 2097153: a subscription has at most 2097152 message keys"
start picky by_name picky sub md --key-file "$work/most" --lines --until-end
input=$work/too-many start feed by_name a pub md --lines --keyed --keys-max 2097152 --keyed-message-max 8 \
    --wait-for 1 --hold-for picky --hold-limit 5min -o "journal=$work/large"
wait_for 300 "the feed" gone feed
fails feed 1 "line 2097153 of standard input has a new key, .* several topics"
finish_ok picky 60
same_file "$work/most" "$work/picky.out"

step "a replay of two publishers has all their messages, even beyond the limit on message keys"
printf '2097153\n7\n' >"$work/two"
input=$work/two start feed by_name b pub md --lines --keyed --linger 0 -o "journal=$work/large"
finish_ok feed 60
start seven by_name seven sub md --key 7 --lines --until-end
start feed by_name feed pub --replay "$work/large" --speed max --keyed-message-max 8 --wait-for 1 --hold-for seven --json
finish_ok feed 300
finish_ok seven 60
(($(count_events feed too_many_keys) == 1)) || fail "the replay does not report the limit"
# The message beyond the limit has no message key, so every subscriber gets it.
[[ $(xargs <"$work/seven.out") == "7 2097153 7" ]] || fail "seven has: $(head "$work/seven.out")"
