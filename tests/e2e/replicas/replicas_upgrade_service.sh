#!/usr/bin/env bash
# A replica group of a release, which is built from the history, is upgraded one replica at a time. r1 and r2 run a
# service with snapshots, and retention removes the first orders. A gateway of each version sends orders that can expire,
# withdraws some, and checks every result: see helpers/ledger.py. The arguments choose the record's stores.
# OLD_COMMIT names another commit than that of 0.5.0.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline
need_command curl etcd
need_own_network "$@"
(($# > 0)) || set -- host etcd

with_library=yes build_release "${OLD_COMMIT:=068af87d}" -Ddpdk=disabled -Dmetrics=disabled
history archive "$OLD_COMMIT" python | tar -x -C "$work"
source "$source_root/tests/e2e/helpers/upgrade.sh"
declare -A package_of=([old]=$work/python [new]=$source_root/python)

# ledger old|new NAME ROLE OPTIONS…
ledger() {
    as_node "$2" env "PYTHONPATH=${package_of[$1]}" \
        "BOWLINE_LIBRARY=$(dirname "${command_of[$1]}")/../engine/libbowline.so.1" \
        python3 -B "$source_root/tests/e2e/helpers/ledger.py" "${@:3}"
}
# replica old|new NAME: r3 runs no service, so it fetches each snapshot after `failover_after`.
replica() {
    local program=(ledger "$1" "$2" service)
    [[ $2 != r3 ]] || program=(node "$1" "$2" node)
    start "$2" "${program[@]}" -o "control_socket=$work/$2.sock" -o "journal=$work/$store/$2" -o failover_after=5s \
        -o replicas=orders=r1,r2,r3,reports=r1,r2,r3 -o replica_groups=desk=orders,reports \
        -o journal_segment_bytes=64KiB -o journal_retain_bytes=512KiB -o journal_retain_since_snapshot=orders
    await_node "$2"
}

# latest PROCESS WORD: the last number that it has printed after that word, or 0.
latest() {
    awk -v word="$2" '$1 == word { number = $2 } END { print number + 0 }' "$work/$1.out"
}
# is_beyond PROCESS WORD NUMBER
is_beyond() {
    running "$1" || fail "$1 has ended"
    (($(latest "$1" "$2") > $3))
}
# await_more WORD COUNT: waits until each gateway says that of an order which is COUNT after its latest.
await_more() {
    local gateway
    for gateway in {old,new}-gateway; do
        wait_for 120 "a new order of $gateway to be $1" is_beyond "$gateway" "$1" $(($(latest "$gateway" sent) + $2))
    done
}
# snapshot_of REPLICA: the last order of its newest snapshot.
snapshot_of() {
    "$BOWLINE" ctl --socket "$work/$1.sock" replicas --json | grep -oP '"snapshot":\K\d+' | sort -n | tail -n 1
}
has_snapshot_beyond() {
    (($(snapshot_of "$1") > $2))
}
# last_order_of REPLICA
last_order_of() {
    "$BOWLINE" journal list "$work/$store/$1" --json | grep -oP '"topic":"orders".*?"newest":\K\d+' | number "the orders of $1"
}
lacks_first_order() {
    [[ $("$BOWLINE" journal list "$work/$store/$1" --json | grep -oP '"topic":"orders".*?"oldest":\K\d+') -gt 1 ]]
}

# restart old|new NAME: it returns when the others have a snapshot that it cannot have made, and must fetch that.
restart() {
    local last other=r1
    [[ $2 != r1 ]] || other=r2
    stop "$2"
    last=$(last_order_of "$2")
    await_more filled 0
    wait_for 120 "a new snapshot at $other" has_snapshot_beyond "$other" "$last"
    replica "$@"
    [[ $2 == r3 ]] || wait_for 120 "$2 to load a snapshot beyond order $last" is_beyond "$2" loaded "$last"
    wait_for 120 "$2 to fetch a snapshot" has_snapshot_beyond "$2" "$last"
    await_in_sync 2
}
takes_over() {
    shows "$1" '"leader":"(r.)"' || return 1
    [[ ${BASH_REMATCH[1]} != "$1" ]] || return 0
    "$BOWLINE" ctl --socket "$work/${BASH_REMATCH[1]}.sock" hand-over desk "$1" &>"$work/hand-over.err"
    return 1
}
# lead NAME: it takes over, commits orders, and drops those that have waited while it was paused.
lead() {
    local gateway word
    local -A before=()
    wait_for 60 "$1 to lead" takes_over "$1"
    await_more filled 0
    kill -STOP "${pids[$1]}"
    for gateway in {old,new}-gateway; do
        before[$gateway]=$(latest "$gateway" sent)
    done
    await_more sent 20
    kill -CONT "${pids[$1]}"
    for gateway in {old,new}-gateway; do
        for word in expired withdrawn; do
            wait_for 120 "an order of $gateway to be $word" is_beyond "$gateway" "$word" "${before[$gateway]}"
        done
    done
    await_more filled 0
    await_in_sync 2
}

for store in "$@"; do
    step "$store: three old replicas run until the service's state depends on its snapshots"
    start_store
    for name in r1 r2 r3; do
        replica old "$name"
    done
    await_in_sync 2
    for version in old new; do
        start "$version-gateway" ledger "$version" "$version-gateway" gateway
    done
    for name in r1 r2 r3; do
        wait_for 120 "retention at $name" lacks_first_order "$name"
    done

    step "$store: the first new replica fetches a snapshot from the old ones, follows one, and leads them"
    restart new r1
    lead r2
    lead r1

    step "$store: the last old replica fetches a snapshot from the new ones, leads them, and is upgraded"
    restart new r3
    restart old r2
    lead r2
    restart new r2
    lead r3

    step "$store: each order was dropped or has its results once, and the journals are sound"
    stop r1 # so the last results are those of r2
    await_more filled 0
    stop old-gateway
    stop new-gateway
    filled=$(cat "$work"/{old,new}-gateway.out | grep -c ^filled)
    for name in r2 r3; do
        await_journal "$work/$store/$name" reports $((2 * filled))
    done
    for name in r2 r3; do
        stop "$name"
        (($(last_order_of "$name") == filled)) || fail "$name does not have $filled orders"
        ! journal_has "$work/$store/$name" reports $((2 * filled + 1)) || fail "$name has too many results"
        "$BOWLINE" journal verify "$work/$store/$name" &>"$work/verify.err" || fail "the journal of $name is not sound"
    done
done
