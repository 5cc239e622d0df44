# shellcheck shell=bash disable=SC2154 # work comes from lib.sh, and store from the script
# The replicas r1, r2 and r3 and their clients, each of an old release or of this version. Sourced after build_release.
# $store says where the record is: host or etcd.

declare -A command_of=([old]=$OLD_BOWLINE [new]=$BOWLINE)
declare -A port_of=([r1]=7001 [r2]=7002 [r3]=7003 [old-gateway]=7004 [new-gateway]=7005 [old-audit]=7006 [new-audit]=7007
    [hasty]=7008)
etcd_url=http://127.0.0.1:2379

start_store() {
    [[ $store == etcd ]] || return 0
    start etcd etcd --data-dir "$work/etcd-data" --listen-client-urls "$etcd_url" \
        --advertise-client-urls "$etcd_url" --listen-peer-urls http://127.0.0.1:2380 --unsafe-no-fsync
    wait_for 60 "etcd" curl --noproxy '*' -sf -o /dev/null "$etcd_url/health"
}

# as_node NAME COMMAND…: appends that node's settings.
as_node() {
    local network=(-o "device=host:$work/group")
    [[ $store == host ]] ||
        network=(-o device=udp -o "address=127.0.0.1:${port_of[$1]}" -o views=etcd -o "etcd=$etcd_url" -o cluster=desk)
    exec "${@:2}" -o "name=$1" "${network[@]}" -o suspect_after=1min -o give_up=5min
}
# node old|new NAME SUBCOMMAND ARGUMENTS…
node() {
    as_node "$2" "${command_of[$1]}" "${@:3}"
}

# shows REPLICA REGEX: whether its answer to `replicas` matches.
shows() {
    [[ $("$BOWLINE" ctl --socket "$work/$1.sock" replicas --json) =~ $2 ]]
}
# await_in_sync COUNT-OF-TOPICS: as the manual says, the next replica is restarted only once all are in sync.
await_in_sync() {
    local name
    for name in r1 r2 r3; do
        wait_for 120 "$name to see all in sync" shows "$name" '"leader":"r.*("up":true,"in_sync":true.*)'"{$((3 * $1))}"
    done
}
