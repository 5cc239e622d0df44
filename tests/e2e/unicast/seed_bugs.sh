#!/usr/bin/env bash
# The three bugs that motivated Bowline, between real processes over af_packet and veth: nftables rules drop packets by
# header type (and seqno), `bowline ctl` changes views, and frames are held back and sent late. The outcome must match
# tests/scenarios/jgrp_*.scn.
# Guards R1, R3, R4.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
instead='demo_scenes tests the same three bugs on udp' need_rights network
need_command nft python3
net_make

# Packet types (docs/PROTOCOL.md §2). The nft offsets include the 8-byte UDP header.
readonly data=4 ack=5 close=7 probe=8 heartbeat=9
type_is() { printf '@th,72,8 %d' "$1"; }
# seqno_is N: low 32 bits, little-endian, as nft compares bytes.
seqno_is() { printf '@th,160,32 0x%02x%02x%02x%02x' $(($1 & 255)) $((($1 >> 8) & 255)) $((($1 >> 16) & 255)) $((($1 >> 24) & 255)); }

# network RULE…: from now on, drops only packets that match one of the rules.
network() {
    local rule
    {
        printf 'table bridge faults\ndelete table bridge faults\ntable bridge faults {\n'
        printf '  chain forward {\n    type filter hook forward priority -5; policy accept;\n'
        for rule in "$@"; do
            printf '    %s drop\n' "$rule"
        done
        printf '  }\n}\n'
    } | in_ns s nft -f -
}
from() { printf 'iifname "port_%s" udp dport 7727 %s' "$1" "$2"; }

ctl() {
    local node=$1
    shift
    "$BOWLINE" ctl --socket "$work/$node.sock" "$@" >"$work/ctl.out" 2>"$work/ctl.err" ||
        fail "bowline ctl ($node) $* ended with status $?: $(cat "$work/ctl.err")"
}
field() {
    ctl "$1" --json "$2"
    python3 -S -c 'import json, sys; answer = json.load(open(sys.argv[1])); print(eval(sys.argv[2]))' "$work/ctl.out" "$3"
}
is_true() { [[ $(field "$1" "$2" "$3") == True ]]; }
counter() { field "$1" counters "answer[\"counters\"].get(\"$2\", 0)"; }
sending() { printf 'answer["connections"][0]["send"]["%s"]' "$1"; }
receiving() { printf 'answer["connections"][0]["receive"]["%s"]' "$1"; }

# begin_stream: a sends lines to b, both with external views of each other.
begin_stream() {
    network
    rm -f "$work/lines"
    mkfifo "$work/lines"
    local options=(--lines --wait 5min -o retain_time=5min -o views=external -o suspect_after=60s)
    start receiver on_veth b cat --from a "${options[@]}"
    # After a timeout nothing new leaves until an ack comes, so none may fall within a burst whose acks are dropped.
    input=$work/lines start sender on_veth a cat --to b "${options[@]}" -o rto_min=1s -o rto_max=1s
    exec 7>"$work/lines" # opened afterwards, so that the sender does not inherit it
    await_node a b
    ctl a install-view a b
    ctl b install-view a b
    wait_for 20 "a to have b up" is_true a peers 'answer["peers"][0]["up"]'
    wait_for 20 "b to have a up" is_true b peers 'answer["peers"][0]["up"]'
    said=0
}
# Only one padded line fits in a packet.
printf -v padding '%01300d' 0
readonly padding
line() { printf 'line %d %s\n' "$1" "$padding"; }
# say N: writes the next N lines at once, as a burst of N packets.
say() {
    local i
    for ((i = 0; i < $1; ++i)); do
        said=$((said + 1))
        line "$said"
    done >"$work/burst"
    cat "$work/burst" >&7 # the shell would write line by line
}
# end_stream: every line must have arrived once and in order, and both ends must agree.
end_stream() {
    exec 7>&-
    finish_ok sender 60
    finish_ok receiver 60
    local i
    for ((i = 1; i <= said; ++i)); do
        line "$i"
    done >"$work/expected"
    cmp -s "$work/expected" "$work/receiver.out" ||
        fail "b has not had the $said lines once and in order: $(cut -c1-12 "$work/receiver.out" | tr '\n' ' ')"
}

step "JGRP-126: the first message is lost, later ones are not: none is discarded, none acknowledged in its place"
begin_stream
wait_for 20 "what cat says first to be acknowledged" is_true a connections "$(sending acknowledged_message) == 1"
wait_for 20 "the answer to be acknowledged" is_true b connections "$(sending acknowledged_message) == 1"
next=$(field a connections "$(sending snd_nxt)")
ctl a close b # so that the lost message is a connection's first
network "$(from a "$(type_is "$data") $(seqno_is "$next")")"
say 3
wait_for 20 "b to hold the second and the third line" is_true b connections "$(receiving out_of_order) == 2"
is_true a connections "$(sending snd_una) == $next" || fail "a takes the lost message for acknowledged: $(cat "$work/ctl.out")"
network
end_stream

step "JGRP-348: one side starts again, the other goes on in the middle, and its next message is late"
begin_stream
say 24
wait_for 20 "24 lines" lines_in "$work/receiver.out" 24
wait_for 20 "them to be acknowledged" is_true a connections "$(sending snd_una) == $(sending snd_nxt)"
network 'iifname "port_a"' 'iifname "port_b"'
ctl b install-view b # b excludes a, a never excludes b
is_true b peers 'not answer["peers"][0]["in_view"]' || fail "a is still in b's view"
next=$(field a connections "$(sending snd_nxt)")
network "$(from a "$(type_is "$data") $(seqno_is "$next")")" # 25 is late
ctl b install-view a b
say 2
wait_for 20 "26 to be held at b" is_true b connections "$(receiving out_of_order) == 1"
network
end_stream

step "JGRP-1873: acks from before a close come when the new window still lacks what they are about"
begin_stream
say 9
wait_for 20 "9 lines" lines_in "$work/receiver.out" 9
wait_for 20 "them to be acknowledged" is_true a connections "$(sending snd_una) == $(sending snd_nxt)"
una=$(field a connections "$(sending snd_una)")
start keeper ip netns exec "$net-s" python3 "$source_root/tests/e2e/helpers/frames.py" keep port_b "$ack" "$work/acks"
wait_for 10 "the keeper" says keeper keeping
silent=("$(from b "$(type_is "$ack")")" "$(from b "$(type_is "$probe")")" "$(from b "$(type_is "$heartbeat")")")
network "${silent[@]}"
say 11
wait_for 20 "20 lines" lines_in "$work/receiver.out" 20
wait_for 20 "an ack of them to be kept" test -s "$work/acks"
kill -TERM "${pids[keeper]}"
finish keeper 10
is_true a connections "$(sending snd_una) == $una" || fail "an ack came through: $(cat "$work/ctl.out")"
network "${silent[@]}" "$(from a "$(type_is "$data")")" "$(from b "$(type_is "$close")")"
ctl b install-view b
ctl b install-view a b # asks for the first seqno: a rotates
wait_for 20 "a to rotate" is_true a connections "$(sending conn_id) >= 2"
stale=$(counter a stale_acks)
kept=$(in_ns s python3 "$source_root/tests/e2e/helpers/frames.py" send port_a "$work/acks")
wait_for 20 "the $kept late acks to be counted as stale" is_true a counters "answer[\"counters\"].get(\"stale_acks\", 0) >= $stale + 1"
is_true a connections "$(sending snd_una) == $una" || fail "a late ack has had an effect: $(cat "$work/ctl.out")"
say 1
network
end_stream
