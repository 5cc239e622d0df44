# shellcheck shell=bash disable=SC2154 # work and pids come from lib.sh
# What the tests of devices share. Sourced after lib.sh and nodes.sh. Each such script is a list of cases, and runs only
# the one that its arguments name, if it has any: `tests/e2e/devices/interface_returns.sh recreated pcap inline`.

# Runs the script again in a network namespace that ends with it.
enter_own_network() {
    [[ -z ${in_own_network:-} ]] || return 0
    need_command ip unshare
    need_rights network xdp
    rm -r "$work"
    in_own_network=1 exec unshare --net --mount "$0" "$@"
}

# run_cases [CASE ARGUMENT…]: that case, or all of the array `cases`.
run_cases() {
    local line words
    if (($# > 0)); then
        need_case "$*"
        cases=("$*")
    fi
    for line in "${cases[@]}"; do
        step "$line"
        rm -f "$work"/*.{out,err}
        read -ra words <<<"$line"
        "${words[@]}"
    done
}

# on DEVICE a|b SUBCOMMAND ARGUMENTS…: becomes this node; $wrap is a command to run it under.
on() {
    local node_options wrapper
    "${2}_is" "$1"
    read -ra wrapper <<<"${wrap:-}"
    exec "${wrapper[@]}" "$BOWLINE" "$3" "${node_options[@]}" "${@:4}"
}

# cable [MTU [INDEX]]: a veth pair, if_a and if_b, with new MAC addresses.
cable() {
    ip link add if_a mtu "${1:-1500}" ${2:+index "$2"} type veth peer name if_b mtu "${1:-1500}"
    ip link set if_a up
    ip link set if_b up
}

# Joins the taps if_a and if_b once the nodes have made them.
bridge_taps() {
    local tap
    ip link show bridge0 &>/dev/null || ip link add bridge0 up type bridge
    for tap in if_a if_b; do
        wait_for 20 "$tap" ip link set "$tap" master bridge0 2>/dev/null
    done
}

# counter_is a|b NAME REGEX
counter_is() {
    "$BOWLINE" ctl --socket "$work/$1.sock" counters --json 2>/dev/null | grep -E "\"$2\": ?$3\b" >/dev/null
}

# await_text NAME REGEX: for a warning whose wording is under test.
await_text() {
    wait_for 20 "$1 to say '$2'" says "$1" "$2"
}

stop_node() {
    kill -TERM "${pids[$1]}"
    finish_ok "$1" 10
}

# ends_with STATUS REGEX COMMAND…
ends_with() {
    start command "${@:3}"
    finish command 15
    ((status == $1)) || fail "exit status $status, expected $1"
    says command "$2" || fail "it does not say '$2'"
}

# Builds faulty_machine.c into $work/faults.so.
build_faults() {
    need_command cc
    [[ -f $work/faults.so ]] || cc -shared -fPIC -o "$work/faults.so" "$source_root/tests/e2e/helpers/faulty_machine.c"
}
