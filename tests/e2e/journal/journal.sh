#!/usr/bin/env bash
# `bowline pub` and `bowline sub` with a journal: history, restarts of either end, recorders, and replay.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
enter_own_network "$@"

total=20000
half=$((total / 2))
make_ticks "$work/ticks" "$total"
head -n "$half" "$work/ticks" >"$work/morning"
tail -n "$half" "$work/ticks" >"$work/afternoon"

# feed_from MEDIUM DIR OPTIONS…: publishes what is poured into `a`, with a memory that holds little of it.
feed_from() {
    open_input a
    input=$work/a.in start a "$1" a pub md.xnas --lines --history 64KiB -o "journal=$2" "${@:3}"
}
end_feed() {
    close_input a
    finish_ok a 60
}
kill_feed() {
    kill_hard a
    close_input a
}

for medium in by_name on_udp; do
    step "$medium: a restarted publisher goes on with the next number, and a late subscriber has history and then the rest"
    input=$work/morning start a "$medium" a pub md.xnas --lines -o "journal=$work/$medium" --json
    finish_ok a 60
    [[ $(figure a first) == 1 && $(figure a synced) == "$half" ]] || fail "pub reports: $(<"$work/a.err")"
    epoch=$(figure a epoch)
    noon=$(date -u +%FT%T.%NZ)
    feed_from "$medium" "$work/$medium" --deliver synced --json
    start b "$medium" b sub md.xnas --lines --from first --count "$total"
    wait_for 60 "the morning" lines_in "$work/b.out" "$half"
    pour a cat "$work/afternoon"
    finish_ok b 60
    end_feed
    same_file "$work/ticks" "$work/b.out"
    [[ $(figure a epoch) == "$epoch" && $(figure a first) == $((half + 1)) && $(figure a messages) == "$half" &&
        $(figure a synced) == "$total" ]] || fail "pub reports: $(<"$work/a.err")"
done
day=$work/on_udp

step "from a time, and from a number"
start a by_name a pub md.xnas -o "journal=$day" --stay --json
for from in "$noon" $((half + 1)); do
    start b by_name b sub md.xnas --lines --from "$from" --count "$half"
    finish_ok b 60
    same_file "$work/afternoon" "$work/b.out"
done
start b by_name b sub md.xnas --lines --from '2 days ago' --count 1
finish_ok b 60
head -n 1 "$work/ticks" | cmp - "$work/b.out" || fail "a time before the first message does not begin with that"
stop_publisher a

step "of two slow subscribers, the one that may replay misses nothing"
feed_from by_name "$work/slow" --stay --json --linger 0
subscribe_slowly patient by_name patient sub md.xnas --from first
subscribe_slowly hasty by_name hasty sub md.xnas --from first --when-behind gap
for name in patient hasty; do
    await_event "$name" topic_started
done
pour a cat "$work/ticks"
close_input a
await_event a summary
for name in patient hasty; do
    release "$name"
    await_number "$name" "$total"
    end_subscriber "$name"
    accounts_for "$work/ticks" "$name"
done
(($(figure patient messages) == total && $(figure hasty missed) > 0)) || fail "wrong gaps"

step "a subscriber fails if the publisher stops with messages still to come, and has them later"
# The default window would take the whole replay.
subscribe_slowly left by_name left sub md.xnas --from first --until-end --wait 5min -o window=8
await_number left 1
stop_publisher a
release left
fails left 1 "messages have not come; they are in the publisher's journal"
finish_ok left-reader 30
(($(figure left messages) + $(figure left deferred) == total)) || fail "left reports: $(<"$work/left.err")"
start a by_name a pub md.xnas -o "journal=$work/slow" --stay --json
resubscribe left by_name left sub md.xnas
await_number left "$total"
end_subscriber left
accounts_for "$work/ticks" left
stop_publisher a

step "a subscriber and a recorder follow a publisher that is killed; so is the recorder"
recorder=(recorder by_name recorder sub 'md.>' --journal "$work/copy" --json)
feed_from by_name "$work/desk"
subscribe follower by_name follower sub md.xnas --from first
start "${recorder[@]}"
pour a cat "$work/morning"
for folder in desk copy; do
    await_journal "$work/$folder" md.xnas "$half"
done
await_number follower "$half"
kill_feed
kill_hard recorder
feed_from by_name "$work/desk"
await_event follower topic_started "first=$((half + 1))" replaces=false
cp -a "$work/desk" "$work/desk-at-noon"
pour a cat "$work/afternoon"
start "${recorder[@]}"
await_number follower "$total"
accounts_for "$work/ticks" follower
await_journal "$work/copy" md.xnas "$total"
journal_is "$work/copy" md.xnas "$work/ticks"

step "a power cut takes the afternoon back: both say so, and the copy is as the publisher's again"
kill_feed
feed_from by_name "$work/desk-at-noon"
pour a echo evening
cat "$work/morning" - <<<evening >"$work/short-day"
for name in follower recorder; do
    await_event "$name" topic_rewound "first=$((half + 1))" "last=$total"
done
wait_for 60 "the evening" says follower "^a md.xnas $((half + 1)) evening"
await_journal "$work/copy" md.xnas $((half + 1))
for name in follower recorder; do
    kill -TERM "${pids[$name]}"
    fails "$name" 1 "has taken back $half messages"
done
end_feed
journal_is "$work/copy" md.xnas "$work/short-day"

step "the recorder's folder starts a publisher, and a subscriber of the old one goes on"
feed_from by_name "$work/copy"
pour a echo night
start follower by_name follower sub md.xnas --lines --position-file "$work/follower.place" --count 1
finish_ok follower 60
end_feed
[[ $(<"$work/follower.out") == night ]] || fail "the follower goes on with $(<"$work/follower.out")"
echo night >>"$work/short-day"
journal_is "$work/copy" md.xnas "$work/short-day"

step "of a publisher without a journal, a recorder keeps the gaps, and each run as a log of its own"
recorder=(recorder by_name recorder sub '>' --journal "$work/plain" --json -o 'journal_topics=md.*')
echo first >"$work/one"
input=$work/one start news by_name news pub news --lines --stay --json
start "${recorder[@]}" --count 1
input=$work/one start a by_name a pub md.xnas --lines --stay --json
finish_ok recorder 60
stop_publisher a
input=$work/ticks start a by_name a pub md.xnas --lines --history 64KiB --stay --json
await_event a summary
start "${recorder[@]}"
await_journal "$work/plain" md.xnas "$total"
kill -TERM "${pids[recorder]}"
fails recorder 1 '^bowline sub: missed'
stop_publisher a
stop_publisher news
journal_accounts_for "$work/plain" md.xnas "$work/ticks"
((lacking == $(figure recorder missed))) || fail "the copy lacks $lacking messages"
"$BOWLINE" journal list "$work/plain" >"$work/list.out"
[[ $(awk 'NR > 1 { printf "%s %s,", $1, $5 }' "$work/list.out") == "md.xnas 1,md.xnas $total," ]] ||
    fail "the folder has: $(<"$work/list.out")"

step "a recorder keeps no more than it may"
start a by_name a pub md.xnas -o "journal=$day" --stay --json
start recorder by_name recorder sub md.xnas --journal "$work/small" -o journal_segment_bytes=64KiB \
    -o journal_retain_bytes=64KiB
await_journal "$work/small" md.xnas "$total"
has_retired() { ! journal_has "$work/small" md.xnas 1; }
wait_for 60 "the oldest file to go" has_retired
stop recorder
stop_publisher a

step "replay: all topics in their order, at their pace, with their keys"
printf 'ACME 100\nBOLT 7\nACME 101\n' >"$work/quotes"
input=$work/quotes start a by_name a pub quotes --lines --keyed -o "journal=$work/two"
finish_ok a 60
says a '^synced up to message 3 ' || fail "pub does not say what is synced"
sleep 0.5 # the pace that is to be kept
input=$work/one start a by_name a pub news --lines -o "journal=$work/two"
finish_ok a 60
start b by_name b sub '>' --lines --from first --count 4
start a by_name a pub --replay "$work/two" --speed 2 --wait-for 1 --stay --json
finish_ok b 60
sort "$work/quotes" "$work/one" | cmp - <(sort "$work/b.out") || fail "not everything is replayed"
await_event a summary topic=quotes
seconds=$(figure a seconds topic=quotes)
at_least "$seconds" 0.25 || fail "half a second at twice the speed took $seconds s"
start b by_name b sub quotes --lines --when-behind latest --count 2
finish_ok b 60
tail -n 2 "$work/quotes" | cmp - "$work/b.out" || fail "the keys are lost"
stop_publisher a

step "replay: from a time into another journal; one with a gap; none"
start a by_name a pub 'md.*' --replay "$day" --speed max --from "$noon" -o "journal=$work/again"
finish_ok a 60
journal_is "$work/again" md.xnas "$work/afternoon"
start a by_name a pub --replay "$work/plain" --speed max
fails a 1 "the journal lacks $lacking messages"
start a by_name a pub orders --replay "$day"
fails a 1 "no topic there matches 'orders'"
start a by_name a pub --replay "$day" --from 1000000
fails a 1 "the journal ends with message"
start a by_name a pub --replay "$day" -o "journal=$day/."
fails a 2 "would get each message twice"

step "a capture goes into a journal behind what that has"
start b by_name b record "$work/feed.pcapng" --topic quotes --wait 5min
start a by_name a pub quotes --replay "$work/two" --wait-for 1 --hold-for all --hold-limit 5min
finish_ok a 60
finish_ok b 60
start a by_name a replay "$work/feed.pcapng" --topic quotes --speed max -o "journal=$work/two" --json
finish_ok a 60
(($(figure a count) == 3)) || fail "replay reports: $(<"$work/a.out")"
cat "$work/quotes" "$work/quotes" >"$work/twice"
journal_is "$work/two" quotes "$work/twice"
