#!/usr/bin/env bash
# Two processes without any privilege pass a file over loopback. udp_loopback.sh and udp_network.sh have the rest.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
prepare_unprivileged

# This is the machine's own loopback, so the script takes an address and ports of its own.
address=127.$((64 + $$ / 65536)).$(($$ / 256 % 256)).$(($$ % 256))
port_a=$(free_port) port_b=$(free_port)

on_loopback() {
    local own=$port_a peer=b=$address:$port_b
    [[ $1 == a ]] || own=$port_b peer=a=$address:$port_a
    unprivileged "$2" --device udp --name "$1" --address "$address:$own" --peer "$peer" "${@:3}"
}

step "a file"
random_file "$work/file" 5000000
transfer on_loopback "$work/file" 60

step "a second node on the same port"
start first on_loopback a node -o "control_socket=$work/a.sock"
await_node a
grep -Eq '^CapEff:\s+0+$' "/proc/${pids[first]}/status" || fail "the node has capabilities"
start second on_loopback a node -o control_socket=none
finish second 20
((status == 1)) || fail "the second node ended with status $status, expected 1"
says second "port $port_a on $address: it is in use" || fail "the second node does not say that its port is in use"
kill -TERM "${pids[first]}"
finish_ok first 20
