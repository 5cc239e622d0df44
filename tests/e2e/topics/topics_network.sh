#!/usr/bin/env bash
# Topics on DPDK's devices. A feed reaches a subscriber of its machine and one behind a lossy bridge whole, while a third
# is stopped, killed and restarted, and is told exactly what it has missed. TICKS names another file of lines.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/feed.sh"
need_bowline
need_rights network

ticks=${TICKS:-$work/ticks}
[[ -n ${TICKS:-} ]] || make_ticks "$ticks" 80000
total=$(wc -l <"$ticks")
quarter=$((total / 4))

step "memif"
head -n 20000 "$ticks" >"$work/some"
carry "$work/some" 120 on_memif

step "a feed to this machine, and across a bridge that drops 5%"
# inside NAME HOST SUBCOMMAND ARGUMENTS…
inside() {
    exec "$BOWLINE" "${@:3}" --device "host:$work/group" --name "$1" --address "10.77.0.$2/24"
}
# pour_quarter N
pour_quarter() {
    local last=$(($1 == 4 ? total : $1 * quarter))
    pour a sed -n "$((($1 - 1) * quarter + 1)),${last}p" "$ticks"
    await_number near "$last"
}
victim=(victim inside victim 4 sub 'md.*' --peer "a=$address_a" --from first)

net_make
net_loss 5
start share ip netns exec "$net-a" "$BOWLINE" share --device af_packet:eth0 --host "$work/group" --sleep-after 50us
open_input a
input=$work/a.in start a inside a 1 pub md.xnas --lines --history "${HISTORY:-256KiB}" --stay --json --hold-limit 5min \
    --hold-for near --hold-for b --peer "b=$address_b" --peer near=10.77.0.3 --peer victim=10.77.0.4
subscribe near inside near 3 sub md.xnas --peer "a=$address_a" --from first
subscribe b on_veth b sub 'md.>' --from first
subscribe "${victim[@]}"
for name in near b victim; do
    await_event "$name" topic_started
done
pour_quarter 1
await_number victim "$quarter"
kill -STOP "${pids[victim]}"
pour_quarter 2
kill_hard victim
pour_quarter 3
resubscribe "${victim[@]}"
await_number victim $((3 * quarter))
pour_quarter 4
close_input a
await_event a summary
for name in near b victim; do
    await_number "$name" "$total"
    end_subscriber "$name"
    accounts_for "$ticks" "$name"
done
kill -TERM "${pids[a]}"
finish_ok a 30
kill -TERM "${pids[share]}"
finish_ok share 30

for name in near b; do
    cut -d' ' -f4- "$work/$name.out" >"$work/$name.lines"
    same_file "$ticks" "$work/$name.lines"
done
(($(figure victim missed) > 0)) || fail "the victim has missed nothing: this shows nothing"
(($(net_count dropped_a) > 0)) || fail "the bridge has dropped nothing: this shows nothing"
step "$(sha256 "$ticks") at both; dropped $(net_count dropped_a) of the feed's packets and passed $(net_count passed_a)"
step "the victim has $(wc -l <"$work/victim.out") of $total lines, and $(count_events victim topic_gap) gaps name the rest"
