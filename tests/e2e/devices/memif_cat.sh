#!/usr/bin/env bash
# `bowline cat` between two processes over memif: output equals input, in block and line mode. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline

step "16 MiB in blocks"
random_file "$work/blocks" $((16 << 20))
transfer on_memif "$work/blocks" 60

step "a length that no block size divides, in blocks of 7 bytes"
random_file "$work/odd" 100003
transfer on_memif "$work/odd" 60 --size 7

step "in blocks of several packets, to a worker on a thread of its own"
start receiver on_memif b cat --from a --json -o mode=dedicated -o log_level=info
input=$work/blocks start sender on_memif a cat --to b --json --wait 5min -o log_level=info
finish_ok sender 60
finish_ok receiver 10
same_file "$work/blocks" "$work/receiver.out"

step "from a worker on a thread of its own"
start receiver on_host b cat --from a
input=$work/odd start sender on_host a cat --to b --wait 5min -o mode=dedicated -o idle_sleep=1ms
finish_ok sender 60
finish_ok receiver 10
same_file "$work/odd" "$work/receiver.out"

step "lines: empty ones, one of 1 MiB, and many"
{
    printf '\n\nfirst\n'
    head -c $((1 << 20)) /dev/zero | tr '\0' x
    printf '\n'
    seq 1 50000
} >"$work/lines"
transfer on_memif "$work/lines" 60 --lines

step "nothing at all"
: >"$work/empty"
began=$SECONDS
may_be_empty=1 transfer on_memif "$work/empty" 60

step "nothing was said but the figures"
allowed='running without hugepages'
# DPDK starts in one process of the machine at a time. A node rightly warns of a peer that is 5 seconds late.
((SECONDS - began < 5)) || allowed+='|has not come up'
for side in sender receiver; do
    cat "$work/$side".{out,err} | lacks - -Ev "^\{|$allowed" || fail "$side says more than it should"
done

end_of_quick_part "$@"

step "with log_level = info it says how it has started DPDK"
may_be_empty=1 transfer on_memif "$work/empty" 60 -o log_level=info
says sender 'EAL: bowline .*--lcores=' || fail "DPDK's arguments are not in the log"

step "a pipe that opens late and comes in pieces"
mkfifo "$work/pipe"
start receiver on_memif b cat --from a --lines
input=$work/pipe start sender on_memif a cat --to b --lines --wait 5min
exec 3>"$work/pipe"
for round in 1 2 3; do
    printf 'round %d\n' "$round" >&3
    wait_for 20 "round $round to arrive while the pipe is open" grep -qx "round $round" "$work/receiver.out"
done
exec 3>&-
finish_ok sender 20
finish_ok receiver 20
(($(wc -l <"$work/receiver.out") == 3)) || fail "expected three lines: $(cat "$work/receiver.out")"

# is_up NODE PEER yes|no
is_up() {
    "$BOWLINE" ctl --socket "$work/$1.sock" peers 2>/dev/null |
        awk -v peer="$2" -v up="$3" '$1 == peer && $3 == up { found = 1 } END { exit !found }'
}
# With the announcement and the end, 66 messages.
all_arrived() {
    "$BOWLINE" ctl --socket "$work/a.sock" --json connections 2>/dev/null | grep -Eq '"acknowledged_message": ?66\b'
}
step "a sender that vanishes after its last message: a slow receiver writes everything, and succeeds"
random_file "$work/whole" $((1 << 20))
mkfifo "$work/slow.out"
exec 3<>"$work/slow.out"
start slow on_memif b cat --from a --wait 100ms
input=$work/whole start sender on_memif a cat --to b --size 16KiB --wait 5min
wait_for 20 "the last message to arrive" all_arrived
kill_hard sender
wait_for 20 "the receiver to miss the sender" is_up b a no
timeout 20 head -c $((1 << 20)) <&3 >"$work/written" || fail "the receiver has not written everything"
finish_ok slow 20
exec 3>&-
rm "$work/slow.out"
same_file "$work/whole" "$work/written"

step "a third process on the socket is kept out, and harms nobody"
start server on_memif b echo --json
start pinger on_memif a ping b --time 1h --wait 5min
wait_for 20 "the link" is_up b a yes
start stranger "$BOWLINE" ping b --name c --address 10.77.0.3/24 --peer "b=$address_b" --count 1 --wait 600ms \
    --device "memif:$work/memif.sock,role=client"
finish stranger 20
interrupt_ping pinger
start pinger on_memif a ping b --count 100
finish_ok pinger 20
kill -INT "${pids[server]}"
finish_ok server 20
