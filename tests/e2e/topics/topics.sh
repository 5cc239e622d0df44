#!/usr/bin/env bash
# `bowline pub` and `bowline sub` on host and udp: holding, slow and restarted subscribers, and each way to end.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
enter_own_network "$@"

with_keys() {
    on_udp "$@" -o "key=$work/$1.key" -o "public_keys_file=$work/all.keys"
}

total=40000
make_ticks "$work/ticks" "$total"
# Empty lines, and lines of several packets.
{
    head -n 20000 "$work/ticks"
    printf '\n\n%04080d\n%01500d\n' 1 2
} >"$work/mixed"
for node in a b; do
    "$BOWLINE" key new "$work/$node.key" --name "$node" >>"$work/all.keys"
done

step "everything arrives: on host and udp, inline and dedicated, and with keys"
for medium in by_name on_udp with_keys; do
    carry "$work/mixed" 60 "$medium"
    carry "$work/mixed" 60 "$medium" -o mode=dedicated -o idle_sleep=1ms
done

step "blocks, to a subscriber that ends with the publisher"
random_file "$work/file" 1000000
start b by_name b sub file --until-end --wait 5min
input=$work/file start a by_name a pub file --history 64KiB --wait-for 1 --hold-for all --hold-limit 5min --json
finish_ok a 60
finish_ok b 60
same_file "$work/file" "$work/b.out"
[[ $(figure a bytes) == 1000000 && $(figure a at_end) == 1 ]] || fail "pub reports: $(<"$work/a.err")"

step "a subscriber whose output is not read hurts only itself"
open_input feed
input=$work/feed.in start feed by_name feed pub md.xnas --lines --keyed --history 64KiB --hold-for risk \
    --hold-limit 5min --linger 0 --stay --json
subscribe risk by_name risk sub md.xnas
subscribe_slowly slow by_name slow sub 'md.*'
subscribe_slowly screen by_name screen sub '>' 'md.*' --when-behind latest
subscribe other by_name other sub 'md.*.trades' news
for name in risk slow screen; do
    await_event "$name" topic_started
done
pour feed cat "$work/ticks"
close_input feed
await_event feed summary
for name in risk slow screen; do
    release "$name"
    await_number "$name" "$total"
    end_subscriber "$name"
    accounts_for "$work/ticks" "$name"
done
end_subscriber other
(($(figure risk messages) == total && $(figure slow missed) > 0 && $(figure screen missed) > 0)) || fail "wrong gaps"
(($(figure other messages) == 0)) || fail "a pattern that does not match gets messages"
has_last_prices "$work/ticks" screen || fail "screen has old prices"

step "a position as sub prints it; one of an older log; a number that is gone"
start late by_name late sub md.xnas --lines --from $((total - 2)) --count 1
finish_ok late 60
position=$(sed -n "s/.*--from '\(.*\)'/\1/p" "$work/late.err")
start late by_name late sub md.xnas --lines --from "$position" --count 2
finish_ok late 60
tail -n 2 "$work/ticks" | cmp - "$work/late.out" || fail "it does not go on at $position"
start late by_name late sub md.xnas --from feed:md.xnas:1:$total --count 1
fails late 1 "from message 1 of a new log"
says late '^gap: messages 1\.\.' || fail "the beginning of the new log is not reported"
start late by_name late sub md.xnas --from 7 --count 1
fails late 1 "^gap: messages 7\.\."

step "an output that is closed, full or not read ends sub"
to_head() { (by_name "$@") | head -n 1; }
start late to_head late sub md.xnas --lines --from $((total - 1))
fails late 1 '^received '
! says late '^bowline sub: ' || fail "sub complains that its reader has left"
to_full() { by_name "$@" >/dev/full; }
start late to_full late sub md.xnas --from first --position-file "$work/full.place"
fails late 1 "cannot write standard output: No space"
[[ -e $work/full.place ]] || fail "there is no position file"
! has_passed full $((total - 1000)) || fail "the position is ahead of the output"
stop_publisher feed
input=$work/ticks start feed by_name feed pub md.xnas --lines --stay --json
# The shell reads byte by byte, so all but two lines stay in the pipe.
to_two_lines() { (by_name "$@") | { read -r _ && read -r _; }; }
start late to_two_lines late sub md.xnas --lines --from first --position-file "$work/pipe.place"
fails late 1 '^received '
! says late '^bowline sub: ' || fail "sub complains that its reader has left"
! has_passed pipe 3 || fail "the position is ahead of what has left the pipe"
subscribe_slowly stuck by_name stuck sub md.xnas --from first
await_number stuck 1
kill -TERM "${pids[stuck]}"
finish stuck 60
release stuck
finish_ok stuck-reader 30
has_passed stuck "$(wc -l <"$work/stuck.out")" || fail "the position is behind the output"
! has_passed stuck $(($(wc -l <"$work/stuck.out") + 1)) || fail "the position is ahead of the output"
stop_publisher feed

end_of_quick_part "$@"

step "the advice for going on can be pasted, whatever a publisher calls its topic"
input=$work/ticks start feed by_name feed pub "md.o'neil;\$0" --lines --stay --json
start late by_name late sub 'md.*' --lines --from first --count 1
finish_ok late 60
eval "start late by_name late sub 'md.*' --lines --count 1 $(sed -n 's/.*to go on://p' "$work/late.err")"
finish_ok late 60
sed -n 2p "$work/ticks" | cmp - "$work/late.out" || fail "it does not go on with the second message"
stop_publisher feed

step "a subscriber follows a publisher that is killed and restarted"
subscribe follower by_name follower sub md.xnas --from first
input=$work/ticks start feed by_name feed pub md.xnas --lines --stay --json
await_number follower "$total"
kill_hard feed
echo again >"$work/again"
input=$work/again start feed by_name feed pub md.xnas --lines --hold-for follower --hold-limit 5min
finish_ok feed 60
end_subscriber follower
(($(count_events follower topic_started first=1 replaces=true) > 0)) || fail "the new log is not announced"
[[ $(tail -n 1 "$work/follower.out") == "feed md.xnas 1 again" ]] || fail "the new log is not read"

step "pub fails if one that it holds for is left behind, or never comes"
open_input feed
input=$work/feed.in start feed by_name feed pub md.xnas --lines --history 64KiB --hold-for frozen --hold-limit 100ms \
    -o suspect_after=5min --linger 0
subscribe frozen by_name frozen sub md.xnas -o suspect_after=5min
await_event frozen topic_started
kill -STOP "${pids[frozen]}"
pour feed cat "$work/ticks"
close_input feed
fails feed 1 "subscriber 'frozen' stood still after message 0 for --hold-limit 100ms"
kill -CONT "${pids[frozen]}"
await_number frozen "$total"
end_subscriber frozen
accounts_for "$work/ticks" frozen
input=$work/again start feed by_name feed pub md.xnas --hold-for nobody --hold-limit 100ms
fails feed 1 "'nobody' has not subscribed to 'md.xnas'"
start feed by_name feed pub md.xnas --wait-for 2 --timeout 100ms
fails feed 1 "0 of the 2 subscribers of --wait-for"

step "pub fails if one that it holds for comes too late"
subscribe witness by_name witness sub md.xnas --from 1
input=$work/ticks start feed by_name feed pub md.xnas --lines --history 64KiB --hold-for tardy --hold-limit 5min \
    --wait-for 1
await_number witness "$total"
subscribe tardy by_name tardy sub md.xnas --from feed:md.xnas:1:1
fails feed 1 "subscriber 'tardy' came too late for messages 1 to"
end_subscriber witness
end_subscriber tardy

step "input that does not fit"
input=$work/mixed start feed by_name feed pub md.xnas --lines --history 64KiB --linger 0
fails feed 1 "line 20003 of standard input is longer than the 1008 bytes .* raise --history"
input=$work/ticks start feed by_name feed pub md.xnas --lines --keyed --keys-max 10 --linger 0
fails feed 1 "line 11 of standard input has a new key, .* raise --keys-max"
start feed by_name feed pub md.xnas --history 64KiB --size 1009
fails feed 2 "must be at most 1008"

step "a pace"
head -n 31 "$work/ticks" >"$work/few"
input=$work/few start feed by_name feed pub md.xnas --lines --rate 100 --linger 0 --json
finish_ok feed 60
at_least "$(figure feed seconds)" 0.29 || fail "31 messages at 100 a second took $(figure feed seconds) s"

step "a subscriber that a reload adds, removes and adds again misses nothing"
configure() {
    printf '%s\n' "name = 'a'" "device = 'udp'" "address = '127.0.0.1:$port_a'" "control_socket = '$work/a.sock'" \
        "peers_max = 2" "$@" >"$work/a.toml"
}
reload() {
    configure "$@"
    "$BOWLINE" ctl --socket "$work/a.sock" reload >"$work/reload.out" || fail "the reload fails"
}
peer_b="peer = [{name = 'b', address = '127.0.0.1:$port_b'}]"
configure
open_input feed
rm -f "$work/b.place"
subscribe b on_udp b sub md.xnas --from first
input=$work/feed.in start feed "$BOWLINE" pub md.xnas --lines --stay --json --config "$work/a.toml"
pour feed head -n 20000 "$work/ticks"
reload "$peer_b"
await_number b 20000
reload
await_event feed subscriber_left subscriber=b
pour feed tail -n +20001 "$work/ticks"
close_input feed
await_event feed summary
reload "$peer_b"
await_number b "$total"
end_subscriber b
accounts_for "$work/ticks" b
(($(figure b messages) == total)) || fail "b has had $(figure b messages) messages"
stop_publisher feed
