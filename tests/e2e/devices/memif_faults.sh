#!/usr/bin/env bash
# A memif with a process too many, a suspended server or no socket, and a driver that hangs: nodes say so, and stop.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
memif=memif:$work/memif.sock

pings() {
    start a on "$memif,role=client" a ping b --count 3
    finish_ok a 20
}

third_process() {
    start b on "$memif,role=server" b echo
    start a on "$memif,role=client" a node
    wait_for 20 "the pair to meet" counter_is a control_associations '[1-9][0-9]*'
    ends_with 1 "did not come up.*joins two processes already.*${pids[b]}.*${pids[a]}" \
        on "$memif" a ping b --wait 1s -o control_socket=none
    stop_node a
    pings
    stop_node b
}

# Its backlog takes two clients; the third blocks in the driver's connect(). All are dead when the server wakes up.
suspended_server() {
    start b on "$memif,role=server" b echo
    await_node b
    kill -STOP "${pids[b]}"
    for _ in 1 2 3; do
        rm -f "$work/a.err"
        start a on "$memif,role=client" a node
        await_text a 'server does not answer'
        stop_node a
    done
    kill -CONT "${pids[b]}"
    pings
    stop_node b
}

socket_removed() {
    start b on "$memif,role=server" b echo
    await_node b
    rm "$work"/memif.sock{,.lock}
    pings
    stop_node b
}

path_taken_over() {
    start b on "$memif" b echo
    await_node b
    kill -STOP "${pids[b]}"
    rm "$work"/memif.sock{,.lock}
    start a on "$memif" a ping b --count 3
    wait_for 20 "the new server" test -S "$work/memif.sock"
    kill -CONT "${pids[b]}"
    finish_ok a 20
    stop_node b
}

driver_never_closes() {
    build_faults
    wrap="env LD_PRELOAD=$work/faults.so FAULT=close" start a on null a node
    await_node a
    stop_node a
}

separators_in_path() {
    ends_with 2 "contains '='" on "memif:$work/a=b" a node
    ends_with 2 "cannot contain ','" on "memif:$work/a,b" a node
    mkdir "$work/c,d"
    wrap="env --chdir=$work/c,d" ends_with 2 "contains ','" on memif:s a node
}

few_descriptors() {
    local limit
    for limit in 8 11 16; do
        wrap="prlimit --nofile=$limit" ends_with 1 "file descriptors.*limit is $limit.*ulimit -n" on "$memif,role=client" a ping b --wait 1s
    done
}

cases=(third_process suspended_server socket_removed path_taken_over driver_never_closes separators_in_path few_descriptors)
run_cases "$@"
