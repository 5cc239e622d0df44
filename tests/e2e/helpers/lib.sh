# shellcheck shell=bash
# Helpers for the end-to-end tests: a scratch directory, named processes, bounded waits, and cleanup on
# every exit path. Sourced, not run.
set -euo pipefail

source_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
BOWLINE=${BOWLINE:-$source_root/build/tools/bowline}
# shellcheck disable=SC2034 # for the scripts
build_root=$(realpath -m "$(dirname "$BOWLINE")/..")

# An ordinary user's PATH may lack these, where Debian has tools such as mkfs.ext4 and ethtool.
PATH=$PATH:/usr/sbin:/sbin

# Exit status that meson treats as "skipped".
readonly exit_left_out=77

script_arguments=("$@")
cores=$(nproc)
# Scripts start Python hundreds of times, and a version manager's shim takes five times as long as Python itself.
# They pass -S where the standard library is enough, which halves the rest.
real_python=$(python3 -S -c 'import sys; print(sys.executable)')
[[ $real_python -ef $(command -v python3) ]] || PATH=${real_python%/*}:$PATH
work=$(mktemp -d "${TMPDIR:-/tmp}/bowline-e2e.XXXXXX")
declare -A pids=()        # process name -> pid, until reaped
declare -a exit_actions=() # run on exit, in reverse order

# — the end —

on_exit() {
    exit_actions+=("$*")
}

clean_up() {
    local status=$? name i
    trap '' INT TERM
    set +e
    if ((status == 0 || status == exit_left_out)) && [[ -e $work/.failed ]]; then
        printf 'FAILED: %s\n' "$(<"$work/.failed")" >&2
        status=1
    fi
    if ((status != 0 && status != exit_left_out && status != 130)); then
        show_outputs
    fi
    for name in "${!pids[@]}"; do
        kill -KILL "${pids[$name]}" 2>/dev/null
        wait "${pids[$name]}" 2>/dev/null
    done
    for ((i = ${#exit_actions[@]} - 1; i >= 0; i--)); do
        eval "${exit_actions[i]}"
    done
    rm -rf "$work"
    exit "$status"
}
trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# Prints the tail of each process's standard error, to help diagnose a failure.
show_outputs() {
    local file
    for file in "$work"/*.err; do
        [[ -s $file ]] || continue
        printf -- '--- %s\n' "${file##*/}" >&2
        grep -a -m 1 -B 15 'the latest events of worker' "$file" >&2 || true # why it has crashed
        tail -n 15 "$file" >&2
    done
}

# fail WHY: fails the script. In a subshell, such as $(…) or a part of a pipeline, `exit` ends only that. The note then
# fails the script at its next wait, or at its end.
fail() {
    printf 'FAILED: %s\n' "$*" >&2
    printf '%s\n' "$*" 2>/dev/null >>"$work/.failed" || true
    exit 1
}

step() {
    printf '• %s\n' "$*"
}

# end_of_quick_part ARGUMENTS…: ends the script if its argument is `quick`. The steps that follow try more variants of
# what the earlier steps have tested. See e2e_quick_part in meson.build.
end_of_quick_part() {
    [[ ${1:-} == quick ]] || return 0
    step "the other steps run in ./run test long"
    exit 0
}

# need_case LINE: the line's first word must begin one of the script's ${cases[@]}.
need_case() {
    local line
    # shellcheck disable=SC2154 # the script sets it
    for line in "${cases[@]}"; do
        [[ ${line%% *} != "${1%% *}" ]] || return 0
    done
    fail "there is no case '$1'"
}

# — what a scenario needs —

# Exits as skipped, or as failed where skips are not allowed (CI, `./run test --require-all`).
leave_out() {
    if [[ ${CI:-} == true || ${BOWLINE_REQUIRE_ALL:-} == 1 ]]; then
        fail "$* (and nothing may be left out here)"
    fi
    printf 'left out: %s\n' "$*"
    exit "$exit_left_out"
}

# leave_out_part WHAT WHY: the script goes on, and the summary of `./run test` names the part.
leave_out_part() {
    printf 'left out in part: %s: %s\n' "$1" "$2"
}

# may RIGHT…: whether this process has those rights of tests/rights.py. If not, $lacking_right says why.
may() {
    lacking_right=$(python3 -BS "$source_root/tests/rights.py" "$@") && return
    [[ -n $lacking_right ]] || fail "cannot try the rights '$*'"
    return 1
}

# need_rights RIGHT…: for the beginning of a script. If a user namespace gives all that it lacks, it starts again in one.
# ${instead:-} may name a test that needs less.
need_rights() {
    local inside=(unshare --map-root-user --mount --net sh -c
        'mount -t tmpfs -o mode=755 tmpfs /run && ip link set lo up && exec "$@"' sh)
    may "$@" && return
    if [[ $* == network ]] && "${inside[@]}" python3 -BS "$source_root/tests/rights.py" network &>/dev/null; then
        rm -r "$work"
        exec "${inside[@]}" "$0" "${script_arguments[@]}"
    fi
    leave_out "$lacking_right${instead:+; $instead}"
}

# may_or_leave_out WHAT RIGHT…: whether that part of the script can run.
may_or_leave_out() {
    may "${@:2}" && return
    leave_out_part "$1" "$lacking_right"
    return 1
}

need_command() {
    local command
    for command in "$@"; do
        command -v "$command" >/dev/null || leave_out "needs the command $command (./run deps installs it)"
    done
}

# check_metrics FILE: promtool accepts the metrics. Its status 3 is advice on style. It takes the word "us" and the line
# "b" in some released names for units, and any other advice is a failure.
check_metrics() {
    local status=0
    need_command promtool
    [[ -s $1 ]] || fail "there are no metrics in $1"
    promtool check metrics <"$1" >"$work/promtool" 2>&1 || status=$?
    if ((status != 0 && status != 3)) ||
        grep -qvE '^bowline_(control_not_for_us|multicast_b)_[a-z_]+ .* abbreviated units$' "$work/promtool"; then
        fail "promtool objects to the metrics: $(cat "$work/promtool")"
    fi
}

need_bowline() {
    [[ -x $BOWLINE ]] || fail "$BOWLINE does not exist; ./run build makes it"
}

# Prints a port that is not in use, and that no other test takes.
free_port() {
    python3 -S "$source_root/tests/free_port.py"
}

# enter_own_mounts ARGUMENTS…: if it may, runs the script again in a mount namespace that ends with it.
enter_own_mounts() {
    [[ -z ${in_own_mounts:-} ]] && may mounts || return 0
    rm -r "$work"
    in_own_mounts=1 exec unshare --mount "$0" "$@"
}

# try_own_network ARGUMENTS…: runs the script again where every port is free and where it may mount, if need be in a user
# namespace. Sets $in_own_network there. Where both are refused, the script goes on in the machine's network.
try_own_network() {
    local user
    need_command ip unshare
    if [[ -n ${in_own_network:-} ]]; then
        ip link set lo up
        return
    fi
    for user in '' --map-root-user; do
        if unshare --net --mount $user ip link set lo up 2>/dev/null; then
            rm -r "$work"
            in_own_network=1 exec unshare --net --mount $user "$0" "$@"
        fi
    done
}
readonly needs_own_network="needs the right to make network namespaces or user namespaces"

# need_own_network ARGUMENTS…: the same for a script that cannot do without.
need_own_network() {
    try_own_network "$@"
    [[ -n ${in_own_network:-} ]] || leave_out "$needs_own_network"
}

# Takes the machine's hugetlbfs mounts out of this script's view. Every start of DPDK clears them of unlocked files.
hide_hugetlbfs() {
    [[ -n ${in_own_mounts:-} ]] || leave_out "needs the right to make mount namespaces"
    umount --all --lazy --types hugetlbfs
}

# — processes with names —

# start NAME COMMAND…: runs the command in the background, with output to $work/NAME.out and $work/NAME.err and input
# from ${input:-/dev/null}.
start() {
    local name=$1 file
    shift
    # The child may run late. Until then, its files must exist, without the output of an earlier process of this name.
    for file in "$work/$name".{out,err}; do
        [[ -e $file && ! -f $file ]] || : >"$file"
    done
    "$@" <"${input:-/dev/null}" >"$work/$name.out" 2>"$work/$name.err" &
    pids[$name]=$!
}

running() {
    kill -0 "${pids[$1]}" 2>/dev/null
}

gone() {
    ! running "$1"
}

# wait_for SECONDS WHAT COMMAND…: polls until the command succeeds; on timeout, fails and names WHAT. These are the
# seconds of a quiet machine: while more threads want to run than there are cores, they pass that much more slowly.
# The limit only catches a hang. See checks_timing for bounds on time. BOWLINE_TEST_SLOWNESS multiplies it, for emulators.
wait_for() {
    # The command sees these variables, so their names must not hide the script's.
    local wait_left_us=$(($1 * ${BOWLINE_TEST_SLOWNESS:-1} * 1000000)) wait_what=$2 wait_since=${EPOCHREALTIME//[!0-9]/} wait_now wait_load
    local wait_pause_ms=20 wait_pause
    shift 2
    until [[ ! -e $work/.failed ]] && "$@"; do
        [[ ! -e $work/.failed ]] || fail "$(<"$work/.failed")"
        ((wait_left_us >= 0)) || fail "waited in vain for $wait_what"
        # Each attempt starts processes, so the pauses of a long wait grow to about 100 ms.
        printf -v wait_pause '0.%03d' "$wait_pause_ms"
        sleep "$wait_pause"
        ((wait_pause_ms >= 100)) || wait_pause_ms=$((wait_pause_ms * 9 / 8))
        wait_now=${EPOCHREALTIME//[!0-9]/}
        IFS=' /' read -r _ _ _ wait_load _ </proc/loadavg
        wait_left_us=$((wait_left_us - (wait_now - wait_since) * cores / (wait_load > cores ? wait_load : cores)))
        wait_since=$wait_now
    done
}

# finish NAME SECONDS: waits for the process to exit and sets $status.
finish() {
    wait_for "$2" "the end of $1" gone "$1"
    status=0
    wait "${pids[$1]}" || status=$?
    unset "pids[$1]"
}

# finish_ok NAME SECONDS: like finish, but requires success.
finish_ok() {
    finish "$@"
    ((status == 0)) || fail "$1 ended with status $status, expected 0"
}

# interrupt_ping NAME: ends a ping that would go on for ever. A wrong answer would have ended it with another complaint.
interrupt_ping() {
    kill -INT "${pids[$1]}" || fail "$1 has ended by itself"
    finish "$1" 30
    says "$1" 'interrupted before the end' || fail "$1 has ended with status $status, for another reason"
}

# kill_hard NAME: kill -9 and reap.
kill_hard() {
    kill -KILL "${pids[$1]}"
    wait "${pids[$1]}" 2>/dev/null || true
    unset "pids[$1]"
}

# says NAME REGEX: whether the process has printed a matching line (stdout or stderr). It checks the wording of a
# message. To wait for something to happen, use await_event.
says() {
    need_output "$1"
    grep -Eqsi -- "$2" "$work/$1.out" "$work/$1.err"
}

need_output() {
    [[ -e $work/$1.out || -e $work/$1.err ]] || fail "no process named '$1' has left its output"
}

# lacks FILE GREP-ARGUMENTS…: whether no line matches. Prints those that do. Unlike a negated grep, it fails if the file
# is missing or empty, or the pattern is wrong. The file - is standard input.
lacks() {
    local text status=0
    text=$(cat -- "$1") || text=''
    [[ -n $text ]] || fail "nothing to search for '${*:2}' in $1"
    grep "${@:2}" <<<"$text" || status=$?
    ((status <= 1)) || fail "grep cannot search for '${*:2}'"
    ((status == 1))
}

# is_empty FILE: whether it is empty. It must exist.
is_empty() {
    [[ -f $1 ]] || fail "there is no file $1"
    (($(wc -c <"$1") == 0))
}

# lines_in FILE N: whether the file has N lines or more.
lines_in() {
    [[ -e $1 ]] && (($(wc -l <"$1") >= $2))
}

# — events: the JSON lines of a command that runs with --json (docs/reference/FORMATS.md) —

# events NAME KIND [FIELD=VALUE…]: prints the process's events of this kind that have these values. A string value is
# given without quotes.
events() {
    local line field
    need_output "$1"
    # The closing brace leaves out a line that is still being written.
    { LC_ALL=C grep -ahs --devices=skip "^{.*\"kind\":\"$2\".*}\$" "$work/$1".{out,err} || true; } | while read -r line; do
        for field in "${@:3}"; do
            [[ $line =~ \""${field%%=*}"\":\"?"${field#*=}"\"?[,}] ]] || continue 2
        done
        printf '%s\n' "$line"
    done
}

# count_events NAME KIND [FIELD=VALUE…]
count_events() {
    events "$@" | wc -l
}

# await_event NAME KIND [FIELD=VALUE…]: waits until the process has printed ${times:-1} such events since its start.
# Fails at once if the process ends without them.
await_event() {
    wait_for 120 "the event '${*:2}' of $1" has_awaited_events "$@"
}
has_awaited_events() {
    local was_running=true
    running "$1" || was_running=false
    # The first search takes one process, and counting takes five.
    if grep -Fqs --devices=skip "\"kind\":\"$2\"" "$work/$1".{out,err}; then
        (($(count_events "$@") < ${times:-1})) || return 0
    fi
    "$was_running" || fail "$1 has ended without the event '${*:2}'"
    return 1
}

# await_node NAME…: waits until each node answers on $work/NAME.sock. The file alone may be a killed node's.
await_node() {
    local name
    for name in "$@"; do
        wait_for 60 "node $name to answer" node_answers "$name"
    done
}
node_answers() {
    [[ -S $work/$1.sock ]] && "$BOWLINE" ctl --socket "$work/$1.sock" counters &>/dev/null
}

# — time and CPU —

# Whether bounds on wall-clock time and CPU are asserted. They hold only for a release build that has the machine to
# itself, so every such bound stands under this condition.
checks_timing() {
    [[ ${BOWLINE_TIMING:-} == 1 ]]
}

# An idle node sleeps 50 us at a time, and so many wake-ups cost it a sixth of a core. The kernel may lengthen each
# sleep by the timer slack, which child processes inherit. 0 restores the default.
set_timer_slack_ns() {
    echo "$1" 2>/dev/null >/proc/self/timerslack_ns || true
}
checks_timing || set_timer_slack_ns 500000

# For a script whose nodes are idle most of the time.
let_nodes_sleep_longer() {
    checks_timing || set_timer_slack_ns 3000000
}

# times_asleep NAME: prints how often the process's main thread has gone to sleep.
times_asleep() {
    awk '$1 == "voluntary_ctxt_switches:" { print $2 }' "/proc/${pids[$1]}/status" | number "the sleeps of $1"
}

# await_long_sleeps NAME MICROSECONDS: waits until the main thread has slept three times or more, for that long on
# average. A thread that spins or polls more often does not get there, and a busy machine only makes sleeps longer.
await_long_sleeps() {
    wait_for 60 "$1 to sleep for $2 us at a time" has_slept_long "$@" "$(times_asleep "$1")" "${EPOCHREALTIME//[!0-9]/}"
}
has_slept_long() {
    local passed_us=$((${EPOCHREALTIME//[!0-9]/} - $4)) sleeps
    sleeps=$(($(times_asleep "$1") - $3))
    ((sleeps >= 3 && passed_us > sleeps * $2))
}

# — files and figures —

# random_file PATH BYTES: the same bytes in every run.
random_file() {
    python3 -S - "$1" "$2" <<'EOF'
import random, sys
with open(sys.argv[1], "wb") as out:
    out.write(random.Random(1).randbytes(int(sys.argv[2])))
EOF
}

sha256() {
    sha256sum -- "$1" | cut -d' ' -f1 || fail "cannot read $1"
}

# same_file EXPECTED FOUND: EXPECTED must have content, unless $may_be_empty is set.
same_file() {
    [[ -s $1 || -n ${may_be_empty:-} ]] || fail "$1 is missing or empty, so there is nothing to compare"
    cmp -s -- "$1" "$2" || fail "$2 ($(stat -c %s -- "$2") bytes) differs from $1 ($(stat -c %s -- "$1") bytes)"
}

# json_field KEY: prints a value of the one JSON object on standard input. KEY may be a.b. Fails if the value is
# missing, null or empty.
json_field() {
    python3 -S -c 'import json, sys
found = json.load(sys.stdin)
for part in sys.argv[1].split("."):
    found = found[part]
print(found)
sys.exit(found in (None, ""))' "$1" || fail "the JSON object has no value for $1"
}

# figure NAME KEY [FIELD=VALUE…]: prints a value of the process's summary. The fields choose among several summaries.
figure() {
    local summary
    summary=$(events "$1" summary "${@:3}")
    [[ -n $summary && $summary != *$'\n'* ]] || fail "expected one summary of $1, found: ${summary:-none}"
    json_field "$2" <<<"$summary"
}

# number WHAT: prints its input, which must be one whole number. Arithmetic would take an empty value for 0.
number() {
    local text
    text=$(cat)
    [[ $text =~ ^-?[0-9]+$ ]] || fail "expected a number for $1, found '$text'"
    printf '%s\n' "$text"
}

# at_least A B: whether A >= B, for decimal numbers. Fails if either is something else, which awk would compare as text.
at_least() {
    local value
    for value in "$1" "$2"; do
        [[ $value =~ ^-?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+)?$ ]] || fail "expected a number to compare, found '$value'"
    done
    awk -v a="$1" -v b="$2" 'BEGIN { exit !(a >= b) }'
}
