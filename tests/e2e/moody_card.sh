#!/usr/bin/env bash
# Whole processes on a card that does what no emulated one does: resets, a slow link, timestamps.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/netns.sh"
source "$(dirname "$0")/nodes.sh"
need_bowline
need_root "network namespaces and packet sockets"
net_make
read -ra flags < <(pkg-config --cflags libdpdk)
cc -shared -fPIC "${flags[@]}" -o "$work/card.so" "$source_root/tests/e2e/moody_card.c"

# Like on_veth, but b has the card.
on_card() {
    [[ $1 == b ]] || on_veth "$@"
    b_is 02:00:00:00:00:0a
    exec ip netns exec "$net-b" env "LD_PRELOAD=$work/card.so" "$BOWLINE" "$2" "${node_options[@]}" "${@:3}"
}

step "a file arrives exactly once through several resets"
random_file "$work/file" 6000000 # about seven resets, since the last ones may be too near the end to be logged
CARD_RESET_EVERY=600 transfer on_card "$work/file" 60 -o window=64
(($(grep -c 'asks for a reset' "$work/receiver.err") >= 3)) || fail "the card was not reset three times"

step "ping reports the card's timestamps and their drift"
start echo on_veth a echo -o mode=dedicated -o idle_sleep=1ms
start ping on_card b ping a --time 1s --json
finish_ok ping 30
[[ $(figure ping timestamps) == card ]] || fail "ping did not use the card's timestamps"
drift=$(figure ping card.drift_ppm)
{ at_least "$drift" 180 && at_least 220 "$drift"; } || fail "a drift of $drift ppm, expected 200"
start plain on_card b ping a --time 100ms --json -o rx_timestamps=off
finish_ok plain 30
[[ $(figure plain timestamps) == software ]] || fail "rx_timestamps = off has no effect"

step "doctor waits for a link that takes nine seconds"
CARD_LINK_AFTER=9 start doctor on_card b doctor --wait 5s
finish_ok doctor 60
says doctor 'waiting up to 10s for the card' || fail "doctor does not say what it waits for"
says doctor 'good .*peer a' || fail "doctor did not reach the peer"
