#!/usr/bin/env bash
# Containers with remapped ports on one machine talk with each other, with a process of that machine, and with two
# nodes on another machine. See docs/operate/CONTAINERS.md.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/docker_network.sh"
need_bowline
need_rights network
need_command etcd
let_nodes_sleep_longer
cd "$work"
seq 100 >lines

declare -A space_of=([a]=a [b]=b [local]=machine [far-1]=outside [far-2]=outside)
readers=(a local far-1 far-2)
cat >nodes.toml <<'EOT'
device = "udp"
suspect_after = "10s"

[[node]]
name = "a"
advertise = "192.0.2.1:9001"

[[node]]
name = "b"
advertise = "192.0.2.1:9002"

[[node]]
name = "local"
address = "192.0.2.1:7000"

[[node]]
name = "far-1"
address = "192.0.2.2:7001"

[[node]]
name = "far-2"
address = "192.0.2.2:7002"
EOT
"$source_root/examples/desk/make_keys.sh" nodes.toml

# node NAME SUBCOMMAND…: runs with the configuration of the variables `members` and `keys`.
node() {
    local name=$1 options=(--config nodes.toml)
    if [[ $members == etcd ]]; then
        options=(--device udp -o suspect_after=10s -o views=etcd -o etcd=http://192.0.2.1:2379 -o cluster=desk
            -o "$(grep -A1 "\"$name\"" nodes.toml | tail -1 | tr -d '" ')")
    fi
    [[ $keys == plain ]] || options+=(-o "key=keys/$name.key")
    [[ $keys == plain || $members == etcd ]] || options+=(-o public_keys_file=keys/public.txt)
    inside "${space_of[$name]}" "$BOWLINE" "${@:2}" --name "$name" "${options[@]}" -o "control_socket=$work/$name.sock"
}

sees_everybody() {
    (($("$BOWLINE" ctl --socket "$work/$1.sock" members --json | grep -o '"answers": *true' | wc -l) == 4))
}

etcd_answers() {
    (inside machine bash -c ': </dev/tcp/192.0.2.1/2379') 2>/dev/null
}

# set_up hairpin|proxy file|etcd plain|keys
set_up() {
    step "$*"
    kill_all
    make_network "$1"
    members=$2 keys=$3
    add_container a 9001
    add_container b 9002
    [[ $members == etcd ]] || return 0
    start etcd inside machine etcd --data-dir "$(mktemp -d -p "$work")" --unsafe-no-fsync \
        --listen-client-urls http://192.0.2.1:2379 --advertise-client-urls http://192.0.2.1:2379
    wait_for 60 etcd etcd_answers
}

# The containers send first, so that the machine masquerades them before anybody has used their published ports.
everybody_talks() {
    local name
    set_up "$@"
    input=lines start b node b pub t --lines --stay
    for name in "${readers[@]}"; do
        start "$name" node "$name" sub t --lines --from first
        await_node b "$name"
    done
    for name in "${readers[@]}"; do
        wait_for 60 "$name to see everybody" sees_everybody "$name"
        wait_for 60 "the messages at $name" lines_in "$name.out" 100
    done
    kill_hard b
    input=lines start b node b pub t --lines --stay
    for name in "${readers[@]}"; do
        wait_for 60 "the messages of the restarted container at $name" lines_in "$name.out" 200
        cat lines lines | cmp - "$name.out" || fail "$name got something else than was published"
    done
}

everybody_talks proxy file keys
everybody_talks hairpin etcd plain
"$BOWLINE" ctl --socket "$work/far-1.sock" members | grep -q '192.0.2.1:9002' || fail "etcd lacks the advertised address"
end_of_quick_part "$@"
everybody_talks proxy file plain
everybody_talks proxy etcd keys
everybody_talks hairpin file plain
everybody_talks hairpin file keys

for keys in plain keys; do
    set_up hairpin file "$keys"
    start a node a echo
    await_node a
    for name in b far-1; do
        step "ping and doctor at $name"
        start ping node "$name" ping a --count 2000
        finish_ok ping 120
        start doctor node "$name" doctor
        finish doctor 120
        says doctor "'a' answers on port 9001" || fail "doctor at $name does not reach the container"
    done
done

set_up hairpin file plain
step "a port that is not published is reported"
(inside machine nft flush chain ip nat docker)
start a node a node
await_node a
start far-1 inside outside "$BOWLINE" node --device udp --name far-1 --address 192.0.2.2:7001 \
    --peer a=192.0.2.1:9001 --peer b=192.0.2.1:9002
wait_for 60 "the warning" says far-1 "peer 'a' greets from 192.0.2.1:.*answers that are sent to 192.0.2.1:9001"
