#!/usr/bin/env bash
# bowline capture records a running node's traffic (here on memif, invisible to the kernel) to a file that tshark reads
# with our dissector. It filters by peer and type, and stops when its client is gone.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_command tshark

# capture FILE OPTIONS…
capture() {
    "$BOWLINE" capture "$work/$1" --socket "$work/a.sock" "${@:2}" >"$work/capture.out" 2>"$work/capture.err"
}

# refuses STATUS REGEX OPTIONS…
refuses() {
    local status=0
    capture refused.pcapng "${@:3}" || status=$?
    ((status == $1)) || fail "capture ${*:3} ended with status $status, expected $1"
    says capture "$2" || fail "capture ${*:3} says: $(cat "$work/capture.err")"
}

# dissect NAME: tshark reads NAME.pcapng with the dissector, and writes a line for each packet to NAME.fields.
dissect() {
    "$source_root/tests/wireshark/dissect.sh" -n -r "$work/$1.pcapng" -T fields -e frame.time_epoch -e ip.src \
        -e bowline.type -e _ws.malformed -e bowline.malformed >"$work/$1.fields" 2>"$work/tshark.err" ||
        fail "tshark cannot read $1.pcapng"
}

# packets NAME [CONDITION]: counts the dissected packets that meet a condition in awk.
packets() {
    awk -F '\t' '{ source = $2; type = $3; malformed = ($4 $5) != "" } '"${2:-1}"' { n++ } END { print n + 0 }' \
        "$work/$1.fields"
}

start b on_memif b echo -o suspect_after=5min
start a on_memif a ping b --rate 2000 --time 1h --wait 5min -o suspect_after=5min
await_node a b
connected() {
    "$BOWLINE" ctl --socket "$work/a.sock" peers 2>/dev/null | grep -Eq '^b +10.77.0.2 +yes'
}
wait_for 20 "the two to meet" connected

step "everything, until enough has passed"
# So many that both nodes have had their turn, even on a busy machine.
began=$(date +%s.%N)
capture all.pcapng --count 4000 --json || fail "capture ended with status $?"
ended=$(date +%s.%N)
written=$(figure capture packets)
((written >= 4000)) || fail "only $written packets"

step "only acknowledgements and heartbeats; only a peer's"
capture some.pcapng --type ack,heartbeat --peer b --time 500ms || fail "capture ended with status $?"
capture none.pcapng --type need_first --time 100ms || fail "capture ended with status $?"

step "a disk that is full, a pipe, a folder: said, and the node works on"
# capture_to STATUS REGEX PATH
capture_to() {
    local status=0
    "$BOWLINE" capture "$3" --socket "$work/a.sock" --time 5s >"$work/capture.out" 2>"$work/capture.err" || status=$?
    ((status == $1)) || fail "capture to $3 ended with status $status, expected $1"
    says capture "$2" || fail "capture to $3 says: $(cat "$work/capture.err")"
}
mkfifo "$work/pipe"
capture_to 1 "/dev/full.*No space left" /dev/full
capture_to 1 "pipe.*no file" "$work/pipe"
capture_to 1 "directory" "$work"
connected || fail "the nodes have lost each other"

step "wrong names are refused by name"
refuses 2 "no peer 'x'" --peer x
refuses 2 hello_ack --type x

step "one at a time, and a second one after the first; the node works on"
start first "$BOWLINE" capture "$work/first.pcapng" --socket "$work/a.sock"
wait_for 10 "the first capture" test -s "$work/first.pcapng"
refuses 1 "a capture is already running" --time 100ms
kill -TERM "${pids[first]}"
finish_ok first 10
capture second.pcapng --count 10 || fail "no capture after the first one"
connected || fail "the nodes have lost each other"

step "a node that is gone: what was captured until then is there"
start orphan "$BOWLINE" capture "$work/orphan.pcapng" --socket "$work/a.sock"
# The file's header takes a few hundred bytes.
has_packets() {
    [[ -n $(find "$work" -name orphan.pcapng -size +8k) ]]
}
wait_for 20 "packets in the last capture" has_packets
kill -TERM "${pids[a]}"
finish a 10
finish orphan 10
((status == 1)) || fail "capture ended with status $status though its node is gone"
refuses 1 "a.sock"
kill_hard b

# Only now, because the nodes keep two cores busy while they run.
step "tshark finds in each file what was asked for"
for name in some none orphan all; do
    dissect "$name"
done
[[ $(packets some 'type != 5 && type != 9') == 0 ]] || fail "other types are among them"
[[ $(packets none) == 0 ]] || fail "there are packets that nobody sent"
(($(packets orphan) > 0)) || fail "nothing is in the file"
[[ $(packets all) == "$written" ]] || fail "tshark finds $(packets all) packets, not $written"
[[ $(packets all 'type != ""') == "$written" ]] || fail "not every packet is one of Bowline's"
[[ $(packets all malformed) == 0 ]] || fail "there are malformed packets"
for address in "$address_a" "$address_b"; do
    (($(packets all "source == \"$address\"") > 100)) || fail "packets from $address are missing"
done

step "the times are those of this machine's clock"
read -r at _ <"$work/all.fields"
at_least "$ended" "$at" || fail "the first packet is of $at, but the capture ended at $ended"
at_least "$at" "$((${began%.*} - 1))" || fail "the first packet is of $at, but the capture began at $began"
