# shellcheck shell=bash disable=SC2154
# doctor reaches a peer, and a card works again after kill -9.
# cards: e1000e vmxnet3 virtio e1000 igb

step "doctor reaches the peer"
start_echo
bowline doctor --config a.toml --wait 20s >doctor.log 2>&1
grep -q 'good .*peer b' doctor.log
(($(grep -c unreachable doctor.log || true) == 0))

step "the card of a killed process serves the next"
kill -9 "$echo_pid"
wait "$echo_pid" || true
start_echo
ping_b --size 4000
stop_echo
