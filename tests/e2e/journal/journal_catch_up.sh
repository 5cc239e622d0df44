#!/usr/bin/env bash
# A subscriber that starts after ten million messages (or MESSAGES) catches up with a publisher that keeps sending, on this
# machine and over udp. Each message is its own number.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
need_bowline
enter_own_network "$@"

history=${MESSAGES:-10000000}

# tick FIRST: counts on until $work/enough appears. $work/ticked has the last number.
tick() {
    local next=$1
    until [[ -e $work/enough ]]; do
        seq "$next" $((next + 199)) >"$work/a.in"
        next=$((next + 200))
        echo $((next - 1)) >"$work/ticking"
        mv "$work/ticking" "$work/ticked"
        sleep 0.01
    done
}
# Whether b has all that had been sent at the previous look.
has_caught_up() {
    local wanted=$sent got
    sent=$(<"$work/ticked")
    got=$(tail -n 2 "$work/b.out" | head -n 1)
    ((wanted > history && ${got:-0} + 1 >= wanted))
}

seq "$history" >"$work/numbers"
input=$work/numbers start a by_name a pub numbers --lines -o "journal=$work/journal"
finish_ok a 400
rm "$work/numbers"

for medium in by_name on_udp; do
    rm -f "$work/enough" "$work/ticked"
    open_input a
    input=$work/a.in start a "$medium" a pub numbers --lines --history 1MiB -o "journal=$work/journal" \
        --hold-for b --hold-limit 5min
    pour a true
    start ticker tick $((history + 1))
    await_journal "$work/journal" numbers $((history + 1000))
    start b "$medium" b sub numbers --lines --from first --until-end --wait 5min
    sent=0
    wait_for 400 "b to catch up" has_caught_up
    touch "$work/enough"
    finish_ok ticker 60
    close_input a
    finish_ok a 120
    finish_ok b 120
    total=$(<"$work/ticked")
    sum=$(cksum <"$work/b.out")
    [[ $sum == $(seq "$total" | cksum) ]] || fail "b has $(wc -l <"$work/b.out") lines of $total, or others"
    step "$medium: started after $history messages, caught up by $total; checksum and bytes $sum"
    history=$total
done
