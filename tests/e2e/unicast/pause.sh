#!/usr/bin/env bash
# Pauses the receiver, then the sender, mid-transfer (SIGSTOP) for seconds, longer than the peer's liveness timeout.
# Both resume, and every line arrives once and in order.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline

mkfifo "$work/pipe"
start receiver on_memif b cat --from a --lines --wait 5min -o retain_time=5min
input=$work/pipe start sender on_memif a cat --to b --lines --wait 5min -o retain_time=5min
exec 3>"$work/pipe"
seq 1 1000 >&3
wait_for 20 "the first lines" lines_in "$work/receiver.out" 1000

# sees_other NODE UP: whether the node sees its only peer as up (true) or down (false).
sees_other() {
    "$BOWLINE" ctl --socket "$work/$1.sock" --json peers >"$work/peers" 2>/dev/null &&
        [[ $(<"$work/peers") =~ \"up\":\ ?$2 ]]
}

lines=1000
for paused in receiver sender; do
    step "the $paused stands still until the other end takes it for dead"
    other=$([[ $paused == receiver ]] && echo a || echo b)
    kill -STOP "${pids[$paused]}"
    seq $((lines + 1)) $((lines + 1000)) >&3
    wait_for 20 "$other to miss it" sees_other "$other" false
    kill -CONT "${pids[$paused]}"
    lines=$((lines + 1000))
    wait_for 20 "the lines that waited" lines_in "$work/receiver.out" "$lines"
    wait_for 20 "$other to have it back" sees_other "$other" true
done
exec 3>&-
finish_ok sender 20
finish_ok receiver 20
seq 1 "$lines" | cmp - "$work/receiver.out" || fail "lines are lost, doubled or out of order"
