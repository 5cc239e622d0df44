#!/usr/bin/env bash
# An idle node yields its core but still responds, including one whose dedicated worker is allowed to sleep.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline

# ticks: prints the node's CPU time so far.
ticks() {
    awk '{ sub(/^.*\) /, ""); print $12 + $13 }' "/proc/${pids[node]}/stat" | number "the node's ticks"
}
# A thread that spins is always in state R, also while it waits for a core.
is_asleep() {
    awk '$1 == "State:" { threads++; awake += $2 != "S" } END { exit awake || !threads }' "/proc/${pids[node]}"/task/*/status
}
for mode in inline dedicated; do
    start node on_memif b node --json -o "mode=$mode" -o idle_sleep=1ms
    start sender on_memif a node
    await_event node peer_up peer=a
    wait_for 60 "all threads of the node to sleep" is_asleep
    if checks_timing; then
        before=$(ticks)
        begin=$(date +%s%N)
        sleep 2
        spent=$((($(ticks) - before) * 1000000000 / $(getconf CLK_TCK)))
        passed=$(($(date +%s%N) - begin))
        step "$mode: idle, it takes $((spent * 100 / passed))% of a core"
        ((spent < passed / 2)) || fail "a node that nobody talks with takes $((spent * 100 / passed))% of a core"
    fi
    "$BOWLINE" ctl --socket "$work/b.sock" counters >"$work/counters" || fail "the idle node does not answer"
    grep -q '^turns ' "$work/counters" || fail "the idle node's worker does not turn: $(cat "$work/counters")"
    kill_hard sender
    kill_hard node
done
