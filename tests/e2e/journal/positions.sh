#!/usr/bin/env bash
# What a subscriber gets when it resumes: after a kill, in a new topic, and from a journal that was replaced.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
examples=${EXAMPLES:-$build_root/examples}

seq 3 >"$work/three"
seq -f '%01000g' 300 >"$work/long"

# serve FILE TOPIC OPTIONS…: the node `gateway` publishes the lines, and stays.
serve() {
    input=$work/$1 start gateway by_name gateway pub "${@:2}" --lines --stay --json --linger 0
    await_event gateway summary
}

step "a subscriber that applies back-pressure is killed while its output is full, and misses nothing"
input=$work/long start feed by_name feed pub md --lines --history 64KiB --wait-for 1 --hold-for risk --hold-limit 5min
subscribe_slowly risk by_name risk sub md
# The pipe takes about 48 of these lines, and fills at once. A kill before that must do no harm either.
await_number risk 30
kill_hard risk
kill_hard risk-reader
stored=$(sed 's/.*://' "$work/risk.place")
subscribe risk by_name risk sub md
finish_ok feed 60
stop risk
(($(figure risk messages) == 301 - stored)) || fail "risk reports: $(<"$work/risk.err")"

step "a topic that began while the subscriber was down is read from message 1, even if it is the first"
subscribe late by_name late sub 'md.*'
wait_for 30 "the position file" test -s "$work/late.place"
kill_hard late
serve three md.first
subscribe late by_name late sub 'md.*' --count 3
finish_ok late 60
stop gateway

step "what such a topic has overwritten is a gap"
serve long md.second --history 64KiB
subscribe late by_name late sub 'md.*' --count 64
fails late 1 "missed 236 messages"
accounts_for "$work/long" late

step "a stored position takes precedence over --from NUMBER"
subscribe picky by_name picky sub md.second --from 250 --count 1
finish_ok picky 60
subscribe picky by_name picky sub md.second --from 290 --count 1
finish_ok picky 60
says picky '^gateway md.second 251 ' || fail "picky has skipped messages"
stop gateway

step "the start is stored before the first message is written"
serve three orders -o "journal=$work/desk"
to_full() { by_name "$@" >/dev/full; }
subscribe full to_full full sub orders --from first
fails full 1 "cannot write standard output"
[[ $(<"$work/full.place") == gateway:orders:*:1 ]] || fail "the position file has: $(<"$work/full.place")"

step "a position that the journal does not know fails sub, and stops the order gateway before it books"
echo gateway:orders:2:3 >"$work/book.place"
subscribe book by_name book sub orders --count 1
fails book 1 "has taken back 2 messages: its journal was restored or replaced"
echo "2 50 2 2" >"$work/book"
start exchange "$examples/order_gateway" exchange "$work/book" "host:$work/group"
fails exchange 1 "restored or replaced: compare it with the book from order 1"
stop gateway
serve three orders
start exchange "$examples/order_gateway" exchange "$work/book" "host:$work/group"
fails exchange 1 "restored or replaced"
[[ $(<"$work/book") == "2 50 2 2" ]] || fail "the book has: $(<"$work/book")"
stop gateway
