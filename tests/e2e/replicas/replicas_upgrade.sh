#!/usr/bin/env bash
# Three replicas of release 0.4.0, which is built from the history, are upgraded one at a time. Submitters and
# subscribers of both versions run all the while. The record is first in a host group, and then in etcd.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
source "$(dirname "$0")/../helpers/release.sh"
need_bowline
need_command curl etcd
need_own_network "$@"

build_release f7edc58a -Ddpdk=disabled -Dmetrics=disabled
source "$source_root/tests/e2e/helpers/upgrade.sh"

# No pause of a busy machine causes a failover, so the test knows which version leads. A replica shows its trouble only
# once that has lasted twice as long.
failover_after=1min

# replica old|new NAME OPTIONS…
replica() {
    start "$2" node "$1" "$2" node --json -o "control_socket=$work/$2.sock" -o "journal=$work/$store/$2" \
        -o replicas=orders=r1,r2,r3 -o "failover_after=$failover_after" "${@:3}"
    await_node "$2"
}

# Prints numbered orders, 500 a second, until the file `enough` exists. It keeps a copy in NAME.sent.
make_orders() {
    exec python3 -S - "$1" "$work" >"$work/$1.in" <<'END'
import itertools, os, sys, time
name, work = sys.argv[1:]
numbers = itertools.count(1)
with open(f"{work}/{name}.sent", "w") as copy:
    while not os.path.exists(f"{work}/enough"):
        orders = "".join(f"{name} {next(numbers)}\n" for _ in range(10))
        for file in copy, sys.stdout:
            print(orders, end="", file=file, flush=True)
        time.sleep(0.02)
END
}
has_order() {
    grep -q " $2 $3\$" "$work/$1.out"
}
# Waits until both subscribers have an order of each submitter that is made after this call.
await_new_orders() {
    local gateway audit number
    await_in_sync 1
    for gateway in {old,new}-gateway; do
        wait_for 60 "$gateway to begin" test -s "$work/$gateway.sent"
        number=$(($(wc -l <"$work/$gateway.sent") + 20))
        for audit in {old,new}-audit; do
            wait_for 120 "order $number of $gateway at $audit" has_order "$audit" "$gateway" "$number"
        done
    done
}
# upgrade NAME OPTIONS…
upgrade() {
    stop "$1"
    replica new "$@"
    await_new_orders
}
refuses_expiry() {
    echo order | (node new hasty pub orders --lines --submit --expire-after 1min) 2>"$work/refusal" &&
        fail "the replicas have taken an order that can expire"
    grep -q "expire_after cannot be used, because replica 'r.' runs Bowline 0.4.0" "$work/refusal" ||
        fail "pub says: $(cat "$work/refusal")"
}
# hand_over FROM TO
hand_over() {
    "$BOWLINE" ctl --socket "$work/$1.sock" hand-over orders "$2" >/dev/null || fail "$1 does not hand over to $2"
    await_new_orders
    shows "$2" "\"leader\":\"$2\"" || fail "$2 does not lead"
}

for store in host etcd; do
    step "$store: three old replicas, and a submitter and a subscriber of each version"
    rm -f "$work"/{enough,*.in,*.sent,*.place}
    start_store
    for name in r1 r2 r3; do
        replica old "$name"
    done
    for version in old new; do
        subscribe "$version-audit" node "$version" "$version-audit" sub orders --from first
        mkfifo "$work/$version-gateway.in"
        start "$version-orders" make_orders "$version-gateway"
        input=$work/$version-gateway.in start "$version-gateway" node "$version" "$version-gateway" \
            pub orders --lines --submit --json
    done
    await_new_orders

    step "$store: a new replica follows an old leader, leads old followers, and hands over to one of them"
    upgrade r3
    refuses_expiry
    hand_over r1 r3
    refuses_expiry
    hand_over r3 r2

    step "$store: the old leader is upgraded, and then the last old replica"
    upgrade r2 -o replica_priority=low
    wait_for 240 "the refusal" shows r2 "'replica_priority' cannot be used, because replica 'r1' runs Bowline 0.4.0"
    upgrade r1
    wait_for 60 "the setting to be taken" shows r2 '"leader":"r[13]".*"error":null'

    step "$store: both subscribers have every order once, and in one order"
    : >"$work/enough"
    for version in old new; do
        finish_ok "$version-orders" 60
        finish_ok "$version-gateway" 120
    done
    total=$(cat "$work"/*.sent | wc -l)
    for audit in {old,new}-audit; do
        await_number "$audit" "$total"
        stop "$audit"
        [[ $(count_events "$audit" topic_started) == 1 ]] || fail "$audit has seen more than a pause"
    done
    cut -d' ' -f4- "$work/old-audit.out" >"$work/orders"
    for version in old new; do
        accounts_for "$work/orders" "$version-audit"
        grep "^$version-gateway " "$work/orders" | cmp - "$work/$version-gateway.sent" ||
            fail "the topic has other orders than $version-gateway has submitted"
    done

    step "$store: so has each replica's journal"
    for name in r1 r2 r3; do
        await_journal "$work/$store/$name" orders "$total"
        journal_is "$work/$store/$name" orders "$work/orders"
    done
    for name in r1 r2 r3; do
        kill_hard "$name"
    done
done

step "a group does not begin while one of its replicas is old, and begins after the upgrade"
store=host
failover_after=2s # it does not matter here who leads
rm -r "$work"/{group,host}
both=(-o "replicas=orders=r1,r2,r3,reports=r1,r2,r3")
replica old r1 "${both[@]}"
for name in r2 r3; do
    replica new "$name" "${both[@]}" -o replica_groups=desk=orders,reports
done
wait_for 60 "the refusal" shows r2 "'replica_groups' cannot be used, because replica 'r1' runs Bowline 0.4.0"
! shows r2 '"leader":"r' || fail "the group has a leader"
stop r1
replica new r1 "${both[@]}" -o replica_groups=desk=orders,reports
await_in_sync 2
