# shellcheck shell=bash disable=SC2154 # work, pids and status come from lib.sh
# Nodes of `bowline pub` and `bowline sub` that need no privilege. Sourced after lib.sh.

# enter_own_network ARGUMENTS…: like try_own_network. If that is refused, the nodes a and b get free ports.
enter_own_network() {
    try_own_network "$@"
    [[ -n ${in_own_network:-} ]] || port_a=$(free_port) port_b=$(free_port)
}
port_a=7727 port_b=7728

# by_name NAME SUBCOMMAND ARGUMENTS…
by_name() {
    exec env --default-signal=INT "$BOWLINE" "${@:2}" --device "host:$work/group" --name "$1"
}
# on_udp a|b SUBCOMMAND ARGUMENTS…
on_udp() {
    local options=(--address "127.0.0.1:$port_b" --peer "a=127.0.0.1:$port_a")
    [[ $1 == b ]] || options=(--address "127.0.0.1:$port_a" --peer "b=127.0.0.1:$port_b")
    exec "$BOWLINE" "${@:2}" --name "$1" --device udp "${options[@]}"
}

# fails NAME STATUS REGEX
fails() {
    finish "$1" 60
    ((status == $2)) || fail "$1 ended with status $status, expected $2"
    says "$1" "$3" || fail "$1 does not say: $3"
}

# stop NAME: a signal must end it with 0.
stop() {
    kill -TERM "${pids[$1]}"
    finish_ok "$1" 60
}

# stop_publisher NAME: the same for `pub --stay --json`, which a signal fails until it has given its summary.
stop_publisher() {
    await_event "$1" summary
    stop "$1"
}

# await_journal DIR TOPIC N: waits until the folder has message N.
await_journal() {
    wait_for 120 "message $3 in $1" journal_has "$@"
}
journal_has() {
    "$BOWLINE" journal cat "$1" "$2" --from "$3" --count 1 &>/dev/null
}

# journal_is DIR TOPIC FILE: the folder has these lines, without a gap.
journal_is() {
    "$BOWLINE" journal cat "$1" "$2" --lines >"$work/journal.out" || fail "$1 cannot be read whole"
    same_file "$3" "$work/journal.out"
}

# journal_accounts_for DIR TOPIC FILE: it has each of these lines or a gap for it. Sets $lacking to how many are in gaps.
journal_accounts_for() {
    echo '{"event":"topic_started","first":1}' >"$work/journal.err"
    "$BOWLINE" journal cat "$1" "$2" --lines --label --json --from 1 >"$work/journal.out" 2>>"$work/journal.err" || true
    accounts_for "$3" journal
    # shellcheck disable=SC2034 # for the caller
    lacking=$(figure journal missed)
}
