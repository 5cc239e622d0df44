#!/usr/bin/env bash
# `./run demo`: passes a real file through three processes of this machine and across a lossy network to a fourth, shows
# a feed with three subscribers and one that outlives its publisher, kills the leader of a replicated topic, and measures
# latency and message rate over shared memory.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/e2e/helpers/lib.sh
source tests/e2e/helpers/netns.sh
source tests/e2e/helpers/nodes.sh
source tests/e2e/helpers/feed.sh
source tools/tasks/deps.sh
source tools/tasks/hugepages.sh

readonly loss=5
readonly patient=(--wait 2min) # on a busy machine, a process may start or answer much later than its peer
set_timer_slack_ns 0 # the demo prints times

# Picks the largest shared library of 2 to 16 MiB on this machine, as a real file of useful size.
demo_file() {
    find /usr/lib /usr/lib64 /lib -xdev -type f -name '*.so*' -size +2M -size -16M -printf '%s %p\n' 2>/dev/null |
        sort -rn | sed -n '1s/^[0-9]* //p'
}

use_hugepages() {
    [[ -d $hugepages_pool ]] || return 0
    on_exit hugepages_restore
    hugepages_borrow 512 || printf 'Continuing with the available pages.\n'
}

# by_name NAME SUBCOMMAND ARGUMENTS…: runs a node that needs no address.
by_name() {
    exec env --default-signal=INT "$BOWLINE" "${@:2}" --device "host:$work/group" --name "$1"
}

# first → second | a → b, where b is outside.
pass_along() {
    start share ip netns exec "$net-a" "$BOWLINE" share --device af_packet:eth0 --host "$work/group" --sleep-after 50us
    start receiver on_veth b cat --from a --json "${patient[@]}"
    mkfifo "$work/second.out"
    input=$work/second.out start sender on_host a cat --to b --json "${patient[@]}"
    start second by_name second cat --from first "${patient[@]}"
    input=$1 start first by_name first cat --to second "${patient[@]}"
    local name
    for name in first second sender receiver; do
        finish_ok "$name" 60
    done
    kill -TERM "${pids[share]}"
    finish_ok share 10
    same_file "$1" "$work/receiver.out"
}

show_lossy_network() {
    local file dropped_a dropped_b passed
    file=$(demo_file)
    if [[ -z $file ]]; then
        file=$work/file
        random_file "$file" $((8 << 20))
    fi
    printf '\nThree processes of this machine, and a fourth in another network namespace:\n\n'
    printf '  1 ─ shared memory ─ 2 | 3 ─ bowline share ─ af_packet ─ a bridge that drops %d%% each way ─ 4\n\n' "$loss"
    net_make
    net_loss "$loss"
    pass_along "$file"
    dropped_a=$(net_count dropped_a)
    dropped_b=$(net_count dropped_b)
    passed=$(($(net_count passed_a) + $(net_count passed_b)))
    printf '  file            %s (%s bytes)\n' "$file" "$(stat -c %s -- "$file")"
    printf '  sha256 sent     %s\n' "$(sha256 "$file")"
    printf '  sha256 received %s\n' "$(sha256 "$work/receiver.out")"
    printf '  bridge          dropped %d packets from the sender and %d from the receiver; passed %d\n' \
        "$dropped_a" "$dropped_b" "$passed"
    printf '  process 3       %s packets, %s of them retransmitted\n' "$(figure sender packets)" "$(figure sender retransmits)"
    printf '  time            %s s\n' "$(figure sender seconds)"
    ((dropped_a + dropped_b > 0)) || fail "the bridge dropped nothing: this demo shows nothing"
}

# The feed holds for `risk`. `screen` joins when half is over, and nobody reads the output of `slow` until the end.
show_feed() {
    local total=200000 name
    printf '\nA feed of %d prices of 100 symbols, which keeps 1 MiB of history, and three subscribers:\n\n' "$total"
    make_ticks "$work/ticks" "$total"
    open_input feed
    input=$work/feed.in start feed by_name feed pub md.xnas --lines --keyed --history 1MiB --rate 200k --stay --json \
        --linger 0 --wait-for 2 --hold-for risk --hold-limit 1min
    subscribe_slowly slow by_name slow sub 'md.>'
    subscribe risk by_name risk sub md.xnas
    await_event slow topic_started
    pour feed head -n $((total / 2)) "$work/ticks"
    await_number risk $((total / 2))
    subscribe screen by_name screen sub 'md.*' --when-behind latest
    await_number screen $((total / 2))
    pour feed tail -n $((total / 2)) "$work/ticks"
    await_number risk "$total"
    close_input feed
    await_event feed summary
    release slow
    printf '  subscriber                        messages     missed    gaps   last prices\n'
    local -A role=([risk]='the feed holds for it' [screen]='late, wants the latest' [slow]='output is not read')
    for name in risk screen slow; do
        await_number "$name" "$total"
        end_subscriber "$name"
        accounts_for "$work/ticks" "$name"
        printf '  %-7s %-24s %9d  %9d  %6d   %s\n' "$name" "${role[$name]}" "$(figure "$name" messages)" \
            "$(figure "$name" missed)" "$(figure "$name" gaps)" \
            "$(has_last_prices "$work/ticks" "$name" && echo right || echo 'old, and it was told')"
    done
    printf '\n  Each has had every message from its first one, or a gap that names it.\n'
    kill -TERM "${pids[feed]}"
    finish_ok feed 10
    (($(figure risk missed) == 0 && $(figure slow missed) > 0)) || fail "risk must miss nothing, and slow something"
    has_last_prices "$work/ticks" screen || fail "screen has other last prices than the feed"
}

# A publisher with a journal is killed at noon. A subscriber that starts after its successor has the whole day.
show_restart() {
    local total=200000 half=100000
    local gateway=(gateway by_name gateway pub orders --lines --history 256KiB -o "journal=$work/desk" --stay --json)
    printf '\nA publisher with a journal is killed and restarted, and only then its subscriber starts:\n\n'
    make_ticks "$work/day" "$total"
    head -n "$half" "$work/day" >"$work/morning"
    input=$work/morning start "${gateway[@]}"
    await_event gateway summary
    kill_hard gateway
    printf '  first life      messages %s to %s, synced; then kill -9\n' "$(figure gateway first)" "$(figure gateway synced)"
    open_input gateway
    input=$work/gateway.in start "${gateway[@]}"
    start late by_name late sub orders --lines --from first --count "$total"
    wait_for 60 "the morning to be replayed" lines_in "$work/late.out" "$half"
    pour gateway tail -n "$half" "$work/day"
    close_input gateway
    finish_ok late 60
    await_event gateway summary
    kill -TERM "${pids[gateway]}"
    finish_ok gateway 30
    printf '  second life     messages %s to %s, in a new epoch\n' "$(figure gateway first)" "$(figure gateway synced)"
    printf '  subscriber      %d messages from the files, then %d as they were published\n' "$half" "$half"
    printf '  sha256 sent     %s\n' "$(sha256 "$work/day")"
    printf '  sha256 received %s\n' "$(sha256 "$work/late.out")"
    same_file "$work/day" "$work/late.out"
}

# Prints the replica that has led last.
last_leader() {
    local name
    for name in r1 r2 r3; do
        events "$name" leadership_gained | sed "s/.*\"epoch\":\"\([0-9a-f]*\)\".*/\1 $name/"
    done | sort | tail -n 1 | cut -d' ' -f2
}

# Three replicas, which also read the topic. The leader is killed while a gateway submits. With only two, a busy machine
# could have put the other one out of sync just then, and it could not take over.
show_failover() {
    local total=200000 name leader survivors=()
    printf '\nA topic with three replicas loses its leader to kill -9, at 100,000 orders a second:\n\n'
    make_ticks "$work/orders" "$total"
    for name in r1 r2 r3; do
        start "$name" by_name "$name" sub fills --lines --from first --json \
            -o "journal=$work/$name" -o replicas=fills=r1,r2,r3 -o failover_after=100ms
    done
    start audit by_name audit sub fills --lines --times --from first --count "$total"
    open_input gateway
    input=$work/gateway.in start gateway by_name gateway pub fills --lines --submit --rate 100k
    pour gateway head -n $((total / 2)) "$work/orders"
    start orders pour gateway sed -n "$((total / 2 + 1)),$((total - 1))p" "$work/orders"
    wait_for 60 "a quarter of the orders" lines_in "$work/audit.out" $((total / 4))
    leader=$(last_leader)
    [[ -n $leader ]] || fail "no replica has said that it leads"
    kill_hard "$leader"
    finish_ok orders 120
    pour gateway tail -n 1 "$work/orders"
    close_input gateway
    finish_ok gateway 120
    finish_ok audit 120
    for name in r1 r2 r3; do
        [[ $name == "$leader" ]] || survivors+=("$name")
    done
    for name in "${survivors[@]}"; do
        wait_for 120 "the orders at $name" lines_in "$work/$name.out" "$total"
    done
    for name in "${survivors[@]}"; do
        kill -TERM "${pids[$name]}"
        finish_ok "$name" 60
        same_file "$work/orders" "$work/$name.out"
    done
    cut -d' ' -f4- "$work/audit.out" >"$work/audited"
    # The first field is the leader's time, as in 2026-03-02T14:30:00.000009700Z. Times of arrival would hide the pause
    # while the subscriber is behind.
    awk -F '[ T:Z]' '{ at = $2 * 3600 + $3 * 60 + $4; if (NR > 1 && at - before > pause) pause = at - before; before = at }
        END { printf "  longest pause   %.0f ms between two orders, with failover_after = 100ms\n", pause * 1000 }' "$work/audit.out"
    printf '  sha256 sent     %s\n' "$(sha256 "$work/orders")"
    printf '  sha256 standby  %s\n' "$(sha256 "$work/${survivors[0]}.out")"
    printf '  sha256 received %s\n' "$(sha256 "$work/audited")"
    same_file "$work/orders" "$work/audited"
}

# row SIZE: prints one table row, from a ping run and a flood run between two processes.
row() {
    local size=$1
    start echo by_name b echo
    start ping by_name a ping b --size "$size" --time 1s --json "${patient[@]}"
    finish_ok ping 30
    kill -TERM "${pids[echo]}"
    finish_ok echo 10
    start sink by_name b sink
    start flood by_name a flood b --size "$size" --time 1s --json "${patient[@]}"
    finish_ok flood 30
    kill -TERM "${pids[sink]}"
    finish_ok sink 10
    printf '%s %s %s %s %s %s\n' "$size" "$(figure ping rtt_ns.p50)" "$(figure ping rtt_ns.p99)" "$(figure ping rtt_ns.max)" \
        "$(figure flood msgs_per_s)" "$(figure flood payload_bits_per_s)" |
        awk '{ printf "  %6d B  %9.2f  %9.2f  %9.1f  %12.2f  %10.2f\n", $1, $2 / 1e3, $3 / 1e3, $4 / 1e3, $5 / 1e6, $6 / 1e9 }'
}

show_speed() {
    printf '\nTwo processes over shared memory:\n\n'
    printf '  message    RTT p50 µs     p99 µs     max µs   M messages/s    Gbit/s\n'
    row 64
    row 1024
}

# scene NAME ADVICE: runs show_NAME. If that fails, only its own logs are left to be shown.
scene() {
    rm -f "$work"/*.{out,err}
    failed_scene=$1 advice=$2
    "show_$1"
    failed_scene=''
}

advise() {
    [[ -n $failed_scene ]] && ((status == 1)) || return 0
    printf '\nThe scene "%s" has failed, and the logs above are those of its processes.\n%s\n' "$failed_scene" "$advice"
    printf 'After ./run build, build/tools/bowline doctor --device host checks this machine.\n'
}

need_bowline
failed_scene=''
on_exit 'advise >&2'
room="Check that ${TMPDIR:-/tmp} has 500 MB free, and the machine 1 GB of memory. TMPDIR chooses another directory for the demo's files."
left_out=''
if ((EUID == 0)); then
    ensure_deps demo
    use_hugepages
    scene lossy_network "It needs network namespaces, nftables and packet sockets, which a container may not have. Run \
./run demo as an ordinary user to leave this scene out."
else
    left_out="the transfer through a lossy network: it needs root (network namespaces, packet sockets). Try: sudo ./run demo"
fi
scene feed "$room"
scene restart "$room"
scene failover "$room"
scene speed "Both of its processes poll without a pause, so try again when two cores are free."
[[ -z $left_out ]] || printf '\nLeft out: %s\n' "$left_out"
