# shellcheck shell=bash disable=SC2154 # work, pids and status come from lib.sh, and list and failover from the script
# Helpers for the replicas $list of the topic `orders`, in one host group. Sourced after lib.sh and feed.sh.

on_group() {
    exec "$BOWLINE" "${@:2}" --device "host:$work/group" --name "$1" -o suspect_after=1min
}
replica() {
    start "$1" on_group "$1" node --json -o "control_socket=$work/$1.sock" -o "journal=$work/$1" \
        -o "replicas=orders=$list" -o "failover_after=$failover" "${@:2}"
    await_node "$1"
}
ctl() {
    "$BOWLINE" ctl --socket "$work/$1.sock" "${@:2}"
}
# shows NODE REGEX: whether its answer to `replicas` matches.
shows() {
    [[ $(ctl "$1" replicas --json) =~ $2 ]]
}
await_in_sync() {
    local name
    for name in "${@:2}"; do
        wait_for 60 "$name to be in sync" shows "$1" "\"name\":\"$name\",\"up\":true,\"in_sync\":true"
    done
}
# refuses NODE WORDS COMMAND…
refuses() {
    ! ctl "$1" "${@:3}" 2>"$work/refusal" || fail "$1 has accepted '${*:3}'"
    grep -qF -- "$2" "$work/refusal" || fail "expected '$2', found: $(cat "$work/refusal")"
}
# replicas NAME…: starts them with the options in $with.
replicas() {
    local name
    for name; do
        replica "$name" "${with[@]}"
    done
}
# end_replicas NAME…: stops them cleanly, all at once.
end_replicas() {
    local name
    for name; do
        kill -TERM "${pids[$name]}"
    done
    for name; do
        finish_ok "$name" 60
    done
}
kill_replicas() {
    local name
    for name; do
        kill_hard "$name"
    done
}
# new_set LIST: kills the last step's replicas, and starts these on empty journals.
new_set() {
    local name
    for name in r1 r2 r3; do
        if [[ -n ${pids[$name]:-} ]] && running "$name"; then
            kill_hard "$name"
        fi
    done
    rm -rf "$work"/{group,r1,r2,r3}
    list=$1
    # shellcheck disable=SC2086 # one word for each name
    replicas ${list//,/ }
    # shellcheck disable=SC2086
    await_in_sync r1 ${list//,/ }
}
# submit NAME OPTIONS…: submits the lines of standard input, and leaves the summary in NAME.err.
submit() {
    (on_group "$1" pub orders --lines --submit --json --timeout 2min "${@:2}") >"$work/$1.out" 2>"$work/$1.err" ||
        fail "$1 cannot submit: $(cat "$work/$1.err")"
}
# read_orders N: prints the first N.
read_orders() {
    (on_group reader sub orders --lines --from first --count "$1" --timeout 2min) 2>"$work/reader.err"
}
# has_leader NODE: whether it knows of one.
has_leader() {
    shows "$1" '"leader":"r'
}
leader_by() {
    wait_for 60 "a leader" has_leader "$1"
    ctl "$1" replicas | awk 'NR == 2 { print $2 }'
}
