#!/usr/bin/env bash
# The path's MTU is smaller than both ends assume, and it drops larger packets silently, as switches do. The sender
# reports this within seconds, with the numbers of the missing messages. With a smaller `mtu` everything arrives.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
net_make
in_ns s nft -f - <<'RULES'
table bridge narrow {
    chain forward {
        type filter hook forward priority -5; policy accept;
        meta length > 1000 drop
    }
}
RULES

step "a message that fills a packet"
mkfifo "$work/pipe"
start receiver on_veth b cat --from a --lines
input=$work/pipe start sender on_veth a cat --to b --lines --wait 5min -o give_up=5s
exec 3>"$work/pipe"
seq 1 10 >&3
wait_for 20 "ten short lines" lines_in "$work/receiver.out" 10
printf '%01400d\n' 7 >&3
wait_for 10 "the sender to name the size" says sender "'b' answers, but packets of 14[0-9]+ bytes do not reach it.*mtu"
finish sender 20
exec 3>&-
((status == 1)) || fail "a message was lost and the sender ended with status $status, expected 1"
# Message 1 announces the transfer.
says sender 'messages 12\.\.12 .*never confirmed' || fail "the sender does not name message 12"
finish receiver 20
((status == 1)) || fail "the sender has gone without its end, and the receiver ended with status $status, expected 1"

step "the same in a topic"
printf '%01400d\n' 7 >"$work/line"
start subscriber on_veth b sub md
input=$work/line start publisher on_veth a pub md --lines --wait-for 1 --hold-for b --hold-limit 1min -o give_up=2s
wait_for 60 "the publisher to name the size" says publisher "'b' answers, but packets of [0-9]+ bytes do not reach it"
kill_hard publisher
kill_hard subscriber

step "with an mtu that fits"
random_file "$work/file" 1000000
transfer on_veth "$work/file" 60 -o mtu=1000
