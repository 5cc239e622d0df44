#!/usr/bin/env bash
# What operators see of multicast between a node on af_packet and one on `udp`: two doctors hear each other on each line
# that passes, and `ctl topics`, `stat`, the counters, `doctor` and a capture follow a subscriber to the group and back.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
need_bowline
need_rights network
need_command tshark
net_make
ip -n "$net-s" link set dev bridge0 type bridge mcast_snooping 0
ip -n "$net-b" address add 10.77.0.2/24 dev eth0
ip -n "$net-b" route add 239.0.0.0/8 dev eth0

# as NAME SUBCOMMAND ARGUMENTS…
as() {
    local own=(--device af_packet:eth0 --address 10.77.0.1/24 --peer b=10.77.0.2)
    [[ $1 == a ]] || own=(--device udp --address 10.77.0.2 --peer a=10.77.0.1)
    exec ip netns exec "$net-$1" "$BOWLINE" "${@:2}" --name "$1" "${own[@]}" -o "control_socket=$work/$1.sock" \
        -o multicast=239.9.0.0/24 -o multicast_b=239.9.1.0/24
}

# block GROUPS
block() {
    in_ns s nft insert rule bridge bowline forward ip daddr "$1" drop
}

# shows REGEX…: lines of $work/shown, with one space between their columns.
shows() {
    local line
    for line in "$@"; do
        tr -s ' ' <"$work/shown" | grep -Ex -- "$line" >/dev/null || return 1
    done
}
on_exit "cat '$work/shown' >&2"

# doctor_shows NAME REGEX…
doctor_shows() {
    (as "$1" doctor --wait 150ms) >"$work/shown" 2>&1 && shows "${@:2}"
}

# node_shows NAME COMMAND REGEX…: after one more message, since a silent topic shows nothing of the way.
node_shows() {
    echo tick >&3
    # shellcheck disable=SC2086 # the command may have options
    "$BOWLINE" $2 --socket "$work/$1.sock" >"$work/shown" 2>&1 && shows "${@:3}"
}

step "two doctors hear each other, and not themselves"
doctor_shows b 'slows multicast nothing came on 239.9.0.0, .*' || fail "a lone doctor"
start a as a doctor --wait 1h
start b as b doctor --wait 1h
wait_for 60 "b to hear line A" says b '^good +multicast +239.9.0.0 passes from 10.77.0.1$'
wait_for 60 "b to hear line B" says b '^good +multicast_b +239.9.1.0 passes from 10.77.0.1$'
kill_hard a
block 239.9.1.0/24
start a as a doctor --wait 1h
wait_for 60 "a to hear line A" says a '^good +multicast +239.9.0.0 passes from 10.77.0.2$'
kill -TERM "${pids[a]}"
finish a 20
says a '^slows +multicast_b +nothing came on 239.9.1.0' || fail "a does not report the blocked line"
kill_hard b

step "a subscriber on line A alone"
mkfifo "$work/ticks"
exec 3<>"$work/ticks"
input=$work/ticks start a as a pub t --lines
start b as b sub t --lines
wait_for 60 "the publisher's view" node_shows a "ctl topics" 't 239.9.0.[0-9]+ a b [0-9]+ multicast'
start capture env --default-signal=INT "$BOWLINE" capture "$work/cast.pcapng" --socket "$work/a.sock" --type cast_data --count 4
wait_for 60 "the subscriber's view" node_shows b "ctl topics" 't 239.9.0.[0-9]+ a b - multicast' \
    'A 239.9.0.0/24 [1-9][0-9]* [1-9][0-9]* [0-9]+ yes' 'B 239.9.1.0/24 0 0 [1-9][0-9]* no'
wait_for 60 "stat" node_shows b "stat --once --interval 50ms" 'B 239.9.1.0/24 0 \(0/s\) 0 \(0/s\) [0-9]+ \(.*/s\) no'
wait_for 60 "the counters" node_shows b "ctl counters" 'multicast_a_first [1-9][0-9]*'
wait_for 60 "doctor" doctor_shows b 'good multicast passes from a' 'slows multicast_b line B has had no packet'
wait_for 60 "the capture" eval 'echo tick >&3; gone capture'
finish_ok capture 20
"$source_root/tests/wireshark/dissect.sh" -r "$work/cast.pcapng" -T fields -e bowline.type -e bowline.malformed.kind \
    2>"$work/tshark.err" | sort -u >"$work/shown"
[[ $(<"$work/shown") == $'14\t' ]] || fail "the dissector"

step "and on none"
block 239.9.0.0/24
wait_for 60 "the way back" node_shows a "ctl topics" 't 239.9.0.[0-9]+ a b [0-9]+ unicast: the group is not heard'
wait_for 60 "doctor" doctor_shows a 'slows multicast does not pass to b, so that goes by unicast'
: >"$work/shown"
