# shellcheck shell=bash disable=SC2154 # work and net come from lib.sh and netns.sh
# The two nodes that most scenarios use: a (10.77.0.1) and b (10.77.0.2). Sourced after lib.sh (and netns.sh).

address_a=10.77.0.1
address_b=10.77.0.2

# Options that run a subcommand as node a or b on a device. `bowline ctl --socket $work/a.sock` reaches the node.
a_is() {
    node_options=(--name a --address "$address_a/24" --peer "b=$address_b" --device "$1" -o "control_socket=$work/a.sock")
}
b_is() {
    node_options=(--name b --address "$address_b/24" --peer "a=$address_a" --device "$1" -o "control_socket=$work/b.sock")
}

# on_memif a|b SUBCOMMAND ARGUMENTS…: runs the node over a memif socket in $work; b is the server.
on_memif() {
    local node=$1 subcommand=$2 node_options
    shift 2
    if [[ $node == a ]]; then
        a_is "memif:$work/memif.sock,role=client"
    else
        b_is "memif:$work/memif.sock,role=server"
    fi
    exec env --default-signal=INT "$BOWLINE" "$subcommand" "${node_options[@]}" "$@"
}

# on_host a|b SUBCOMMAND ARGUMENTS…: runs the node in a group in $work.
on_host() {
    local node=$1 subcommand=$2 node_options
    shift 2
    "${node}_is" "host:$work/group"
    exec env --default-signal=INT "$BOWLINE" "$subcommand" "${node_options[@]}" "$@"
}

# on_veth a|b SUBCOMMAND ARGUMENTS…: runs the node in its namespace.
on_veth() {
    local node=$1 subcommand=$2 node_options
    shift 2
    "${node}_is" af_packet:eth0
    exec ip netns exec "$net-$node" env --default-signal=INT "$BOWLINE" "$subcommand" "${node_options[@]}" "$@"
}

# For `unprivileged`: root hands $work to a user without capabilities, with a copy of the command, since that user may
# be unable to enter the folder of the build.
prepare_unprivileged() {
    as_user=(env --default-signal=INT "$BOWLINE")
    may users || return 0
    install -m 755 "$BOWLINE" "$work/bowline"
    chown 65534:65534 "$work"
    as_user=(setpriv --reuid=65534 --regid=65534 --clear-groups --bounding-set=-all --no-new-privs
        env --default-signal=INT "$work/bowline")
}

# unprivileged SUBCOMMAND ARGUMENTS…: becomes the command, without any capability.
unprivileged() {
    exec "${as_user[@]}" "$@"
}

# on_udp a|b SUBCOMMAND ARGUMENTS…: runs the node in its namespace, on the kernel's sockets and without any capability.
on_udp() {
    local node=$1 subcommand=$2 node_options
    shift 2
    "${node}_is" "${udp_device:-udp}"
    exec ip netns exec "$net-$node" "${as_user[@]}" "$subcommand" "${node_options[@]}" "$@"
}

# transfer MEDIUM FILE SECONDS [OPTIONS…]: cat from a to b; both must succeed and the file must arrive intact. The
# processes are named `sender` and `receiver`; read their statistics afterwards with `figure`.
transfer() {
    local medium=$1 file=$2 seconds=$3
    shift 3
    start receiver "$medium" b cat --from a --json "$@"
    # Starts of DPDK take turns on a machine, so the receiver may be later than the default --wait allows.
    input=$file start sender "$medium" a cat --to b --json --wait 5min "$@"
    finish_ok sender "$seconds"
    # If the sender's last ack and its farewell are all lost, the receiver stays for suspect_after and --wait.
    finish_ok receiver 30
    same_file "$file" "$work/receiver.out"
}
