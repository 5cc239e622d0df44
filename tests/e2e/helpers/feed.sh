# shellcheck shell=bash disable=SC2154 # work, pids and status come from lib.sh
# Helpers for `bowline pub` and `bowline sub`. Sourced after lib.sh.

# make_ticks FILE N: prices of 100 symbols; no two lines are the same.
make_ticks() {
    awk -v n="$2" 'BEGIN { for (i = 1; i <= n; i++) printf "S%d %d\n", i * 37 % 100, i }' >"$1"
}

# open_input NAME: makes the pipe $work/NAME.in, which has no end until close_input.
open_input() {
    rm -f "$work/$1.in"
    mkfifo "$work/$1.in"
    start "$1-input" keep_open "$work/$1.in"
}
keep_open() {
    exec sleep infinity 3>"$1"
}
# The keeper may not have got to open the pipe yet, and nothing may be poured before it has.
is_kept_open() {
    [[ /proc/${pids[$1-input]}/fd/3 -ef $work/$1.in ]]
}
close_input() {
    kill_hard "$1-input"
}

# pour NAME COMMAND…: writes the command's output into that pipe.
pour() {
    wait_for 30 "$1 to open its input" is_kept_open "$1"
    timeout 300 "${@:2}" >"$work/$1.in" || fail "$1 does not take its input"
}

# subscribe NAME COMMAND…: starts a `sub` that labels its lines, reports in JSON and has the position file NAME.place.
subscribe() {
    start "$@" --lines --label --json --position-file "$work/$1.place"
}

# resubscribe NAME COMMAND…: the same, behind the output and the events of an earlier process. That one's summary is
# removed, so that `figure` finds the new one.
resubscribe() {
    sed -i '/"kind":"summary"/d' "$work/$1.err"
    "${@:2}" --lines --label --json --position-file "$work/$1.place" </dev/null >>"$work/$1.out" 2>>"$work/$1.err" &
    pids[$1]=$!
}

# subscribe_slowly NAME COMMAND…: the same into a pipe that is not read until `release NAME`.
subscribe_slowly() {
    mkfifo "$work/$1.pipe"
    input=$work/$1.pipe start "$1-reader" read_when_released "$1"
    start "$1" into_pipe "$@" --lines --label --json --position-file "$work/$1.place"
}
into_pipe() {
    "${@:2}" >"$work/$1.pipe"
}
read_when_released() {
    until [[ -e $work/$1.released ]]; do
        sleep 0.05
    done
    exec cat >"$work/$1.out"
}
release() {
    : >"$work/$1.released"
}

# await_number NAME N: waits until the subscriber has written out message N, or told a gap that covers it.
await_number() {
    wait_for 120 "$1 to get to message $2" has_passed "$@"
}
has_passed() {
    local position
    read -r position 2>/dev/null <"$work/$1.place" && [[ $position =~ :([0-9]+)$ ]] && ((BASH_REMATCH[1] > $2))
}

# end_subscriber NAME: stops it. Its status must say whether it has had a gap.
end_subscriber() {
    wait_for 30 "$1 to catch signals" test -e "$work/$1.place"
    kill -TERM "${pids[$1]}"
    finish "$1" 30
    ((status == ($(figure "$1" gaps) > 0))) || fail "$1 ended with status $status after $(figure "$1" gaps) gaps"
    [[ -z ${pids[$1-reader]:-} ]] || finish_ok "$1-reader" 30
}

# accounts_for FILE NAME: from its first number on, the subscriber has each line of the file once and in order, or a gap.
accounts_for() {
    python3 -S - "$1" "$work/$2.out" "$work/$2.err" <<'END' || fail "$2 does not account for $1"
import json, sys
sent, output, reports = (open(path).read().splitlines() for path in sys.argv[1:])
assert sent, "nothing was sent"
events = [json.loads(line) for line in reports if line.startswith('{"event"')]
gaps = {event["first"]: event["last"] for event in events if event["event"] == "topic_gap"}
number = next(event["first"] for event in events if event["event"] == "topic_started")
for line in output:
    while number in gaps:
        number = gaps.pop(number) + 1
    assert line.split(" ", 2)[2] == f"{number} {sent[number - 1]}", f"expected message {number}, not {line}"
    number += 1
while number in gaps:
    number = gaps.pop(number) + 1
assert number == len(sent) + 1 and not gaps, f"it ends before message {number}; other gaps: {gaps}"
END
}

# has_last_prices FILE NAME: whether the subscriber's last line of each symbol is the file's.
has_last_prices() {
    [[ -s $1 ]] || fail "there are no prices in $1"
    awk 'NR == FNR { sent[$1] = $2; next } { got[$4] = $5 } END { for (s in sent) if (got[s] != sent[s]) exit 1 }' \
        "$1" "$work/$2.out"
}

# carry FILE SECONDS MEDIUM [OPTIONS…]: a publishes the file with a history that holds little of it, and b must get all.
carry() {
    start b "$3" b sub 'md.>' --lines "${@:4}"
    input=$1 start a "$3" a pub md.xnas --lines --history 256KiB --wait-for 1 --hold-for b --hold-limit 5min "${@:4}"
    finish_ok a "$2"
    says a '^published ' || fail "pub does not say what it has published"
    kill -TERM "${pids[b]}"
    finish_ok b 30
    same_file "$1" "$work/b.out"
}
