#!/usr/bin/env bash
# Whole processes on a card that does what no emulated one does: resets, a slow link, timestamps.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
net_make
read -ra flags < <(pkg-config --cflags libdpdk)
cc -shared -fPIC "${flags[@]}" -o "$work/card.so" "$source_root/tests/e2e/devices/moody_card.c"

# Like on_veth, but b has the card.
on_card() {
    [[ $1 == b ]] || on_veth "$@"
    b_is 02:00:00:00:00:0a
    exec ip netns exec "$net-b" env "LD_PRELOAD=$work/card.so" "$BOWLINE" "$2" "${node_options[@]}" "${@:3}"
}

# logs_resets LEAST: the card has had that many resets, and the receiver has logged them.
logs_resets() {
    local resets logged
    resets=$(grep -c '^moody card: reset' "$work/receiver.err") || true
    logged=$(grep -c 'asks for a reset' "$work/receiver.err") || true
    ((resets >= $1)) || fail "the card was reset $resets times, expected $1"
    ((logged >= $1)) || fail "$logged of $resets resets are logged"
}

step "a file arrives exactly once through several resets"
random_file "$work/file" 3000000 # more than 2,000 packets
CARD_RESET_EVERY=600 transfer on_card "$work/file" 60 -o window=64
logs_resets 3

step "resets that follow each other at once are logged one by one"
random_file "$work/file" 1000000
CARD_RESET_EVERY=600 CARD_RESETS_IN_A_ROW=3 transfer on_card "$work/file" 60 -o window=64
logs_resets 3

step "ping reports the card's timestamps and their drift"
start echo on_veth a echo -o mode=dedicated -o idle_sleep=1ms
start ping on_card b ping a --time 1s --json
finish_ok ping 30
[[ $(figure ping timestamps) == card ]] || fail "ping did not use the card's timestamps"
drift=$(figure ping card.drift_ppm)
[[ $drift == *[0-9] ]] || fail "ping reports no drift"
if checks_timing; then
    { at_least "$drift" 180 && at_least 220 "$drift"; } || fail "a drift of $drift ppm, expected 200"
fi
start plain on_card b ping a --time 100ms --json -o rx_timestamps=off
finish_ok plain 30
[[ $(figure plain timestamps) == software ]] || fail "rx_timestamps = off has no effect"
kill_hard echo

step "doctor waits for a link that takes nine seconds"
start a on_veth a node --json
await_event a started
CARD_LINK_AFTER=9 start doctor on_card b doctor --wait 5s
finish_ok doctor 60
says doctor 'waiting up to 10s for the card' || fail "doctor does not say what it waits for"
says doctor 'good .*peer a' || fail "doctor did not reach the peer"
