#!/usr/bin/env bash
# bowline replay sends a capture's UDP payloads with their original timing, and bowline record saves them: same bytes,
# same order, in a file that tshark can read and that can itself be replayed. Corrupt or unusual captures (see
# captures.py) are replayed as far as possible, and the problem is reported.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_command python3 tshark
python3 "$source_root/tests/e2e/helpers/captures.py" "$work"

# payloads FILE: prints one per line, as decoded by tshark.
payloads() {
    tshark -r "$1" -T fields -e udp.payload 2>"$work/tshark.err"
}

# replay FILE RECORD OPTIONS…: leaves the exit status of `replay` in $status; `record` must succeed.
replay() {
    start record on_memif b record "$work/$2" --from a --udp-port 5000 --json
    start replay on_memif a replay "$work/$1" --to b --wait 5min --gap-max 100ms --json "${@:3}"
    finish replay 60
    local replayed=$status
    finish_ok record 20
    status=$replayed
}

# arrived RECORD: the recording must contain all of feed.pcap.
arrived() {
    ((status == 0)) || fail "replay ended with status $status"
    payloads "$work/$1" >"$work/recorded"
    cmp "$work/feed.expected" "$work/recorded" || fail "what was recorded is not what was in the capture"
}

step "at its own speed: 0.4 s of packets, and a silence of an hour that is shortened to 0.1 s"
replay feed.pcap once.pcapng --speed 1x
arrived once.pcapng
[[ $(figure replay count) == 400 && $(figure record messages) == 400 ]] || fail "not every message was counted"
[[ $(figure replay silences_shortened) == 1 ]] || fail "not one silence was shortened"
[[ $(figure replay skipped.other) == 1 && $(figure replay skipped.fragment) == 1 ]] || fail "what is skipped is not counted"
at_least "$(figure replay seconds)" 0.49 || fail "it took $(figure replay seconds) s, less than the capture"
at_least "$(figure replay rtt_ns.p50)" 1 || fail "there is no latency"

step "the times of the record are those of the capture"
span=$(tshark -r "$work/once.pcapng" -T fields -e frame.time_relative 2>/dev/null | tail -n 1)
# A recorder that gets its core late stamps the first packets late.
span_min=0.000001
! checks_timing || span_min=0.45
at_least "$span" "$span_min" || fail "the record spans $span s"

# as_topic FILE OPTIONS…: like `replay`, to the file topic.pcapng.
as_topic() {
    start record on_host b record "$work/topic.pcapng" --topic 'md.*' --wait 20s --udp-port 5000 --json
    start replay on_host a replay "$work/$1" --topic md.xnas --wait-for 1 --hold-for b --hold-limit 1h --json "${@:2}"
    finish replay 60
    local replayed=$status
    finish_ok record 30
    status=$replayed
}

step "as a topic, three times over, through a log that is smaller than that"
as_topic feed.pcap --loops 3 --speed max --history 128KiB
((status == 0)) || fail "status $status"
payloads "$work/topic.pcapng" | cmp - <(cat "$work"/feed.expected{,,}) || fail "the record is not the capture three times"
says replay '"count":1200,.*"at_end":1,.*"fragment":3,' || fail "replay says: $(cat "$work/replay.out")"

end_of_quick_part "$@"

step "a record is a capture: as fast as it goes"
replay once.pcapng twice.pcapng --speed max
arrived twice.pcapng

step "a capture of two interfaces"
replay two.pcapng two-again.pcapng
[[ $status == 0 && $(payloads "$work/two-again.pcapng" | paste -sd,) == 6f6e65,74776f ]] || fail "not both interfaces' packets came"

step "a capture that is cut off: everything before counts, and it is said"
replay cut.pcap most.pcapng --speed max
((status == 1)) || fail "status $status"
[[ $(figure replay count) == 399 && $(figure record messages) == 399 ]] || fail "what was whole was not sent"
says replay "cut.pcap.*truncated" || fail "it is not said that the file is damaged"

step "packets that were not captured whole are counted, not sent"
replay snaplen.pcap some.pcapng --speed max
((status == 0)) || fail "status $status"
(($(figure replay skipped.truncated) + $(figure replay count) == 400)) || fail "packets are missing"
payloads "$work/some.pcapng" | lacks - -Evxf "$work/feed.expected" || fail "a part of a message was sent"

step "interfaces that differ, compressed"
gzip "$work/unlike.pcapng"
replay unlike.pcapng.gz both.pcapng
[[ $status == 0 && $(figure record messages) == 2 ]] || fail "not both interfaces' packets came"

step "two clocks that take turns leave no silences"
replay clocks.pcap clocks.pcapng
[[ $(figure replay count) == 8 && $(figure replay silences_shortened) == 0 ]] || fail "the clocks' offset was waited for"

step "a disk that is full"
start record on_memif b record /dev/full --from a
start replay on_memif a replay "$work/feed.pcap" --to b --wait 5min --speed max
finish replay 20
finish record 20
((status == 1)) || fail "record ended with status $status though nothing could be written"
says record "/dev/full.*No space left" || fail "the reason is not said"

step "as a topic at its own speed, up to where the file is cut off"
as_topic cut.pcap --gap-max 100ms
[[ $status == 1 && $(figure record messages) == 399 ]] || fail "what was whole was not published"
at_least "$(figure replay seconds)" 0.45 || fail "it took $(figure replay seconds) s, less than the capture"

# refuses STATUS REGEX ARGUMENTS…: must fail before an engine starts.
refuses() {
    local status=0
    (on_memif a replay "${@:3}") >"$work/wrong.out" 2>"$work/wrong.err" || status=$?
    ((status == $1)) || fail "replay ${*:3} ended with status $status, expected $1"
    says wrong "$2" || fail "replay ${*:3} says: $(cat "$work/wrong.err")"
}

step "what is no capture, and no speed"
refuses 1 "feed.expected.*unknown file format" "$work/feed.expected" --to b
refuses 1 "absent.*no such file" "$work/absent" --to b
refuses 2 "'10x'" "$work/feed.pcap" --to b --speed fast
refuses 2 "read only once" - --to b --loops 2
refuses 2 "topic 'md.\*' has" "$work/feed.pcap" --topic 'md.*'
refuses 2 "--wait-for requires --topic" "$work/feed.pcap" --to b --wait-for 1
