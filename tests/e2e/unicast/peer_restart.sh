#!/usr/bin/env bash
# A peer is killed (kill -9) mid-stream and restarted under the same name. The sender learns which message numbers are
# uncertain, and the survivor immediately exchanges messages both ways with the new incarnation.
# Guards R8.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
net_make

mkfifo "$work/pipe"
start first on_veth b cat --from a --lines
# The restart must be what the sender notices first, however slowly the new process starts.
input=$work/pipe start sender on_veth a cat --to b --lines -o suspect_after=5min
exec 3>"$work/pipe"

step "messages before the crash"
seq -f 'before %g' 1 100 >&3
wait_for 20 "100 messages at the first receiver" lines_in "$work/first.out" 100
sender_knows() {
    "$BOWLINE" ctl --socket "$work/a.sock" --json peers | grep -Eq '"handled_message": ?101\b'
}
wait_for 20 "the sender to learn that they were handled" sender_knows

step "kill -9, and messages that nobody is there to take"
kill_hard first
seq -f 'during %g' 1 20 >&3
exec 3>&-

step "a new incarnation: the sender is told, names what may be lost and ends with a failure"
start second on_veth b cat --from a --lines
finish sender 30
((status == 1)) || fail "messages may be lost and the sender ended with status $status, expected 1"
says sender 'restart' || fail "the sender does not say that its peer has restarted"
# Message 1 announces the transfer; the 100 lines before the crash were acknowledged.
says sender '102\.\.12[12]' || fail "the sender does not name messages 102..121 (and the end, 122), which may be lost"
seq -f 'before %g' 1 100 | cmp - "$work/first.out" || fail "the first receiver got something else than was sent"
is_empty "$work/second.out" || fail "messages were replayed into a process that never knew the stream"
kill -TERM "${pids[second]}"
finish second 20

# Counts packets since the last net_loss; the handshake accounts for only a few.
traffic_flows() {
    (($(net_count passed_a) > 1000))
}

step "an echo lives on while the peer that pings it is killed and started again"
# The pings go at a rate. One at a time, each would take two time slices when both ends share a core.
start echo on_veth b echo
for incarnation in 1 2 3; do
    net_loss 0
    start "killed$incarnation" on_veth a ping b --time 1h --rate 20000
    wait_for 20 "pings of incarnation $incarnation" traffic_flows
    kill_hard "killed$incarnation"
done
start last on_veth a ping b --count 10000 --rate 20000 --json
finish_ok last 30
[[ $(figure last count) == 10000 ]] || fail "the last incarnation got $(figure last count) answers to 10000 pings"
kill -TERM "${pids[echo]}"
finish_ok echo 20
