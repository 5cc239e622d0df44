#!/usr/bin/env bash
# Replicas whose files are damaged, restored, given away or trimmed. Needs no root.
# Guards R31, R37, R38, R41.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/replica_set.sh"
need_bowline
failover=500ms
with=()

long_orders() {
    seq -f "order-%05g-$(printf '%04000d' 0)" "$@"
}
# damage NODE TEXT: overwrites the first byte of that text in its segments.
damage() {
    local file offset
    IFS=: read -r file offset _ < <(grep -Habo -m1 -- "$2" "$work/$1"/*/*.seg)
    printf X | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
}
is_sound() {
    "$BOWLINE" journal verify "$work/$1" &>"$work/verify.out"
}
# restore_in_place BACKUP FOLDER: writes only the files that differ, as rsync does.
restore_in_place() {
    local file
    while IFS= read -r -d '' file; do
        if [[ ! -e $1/$file ]]; then
            rm "$2/$file"
        elif ! cmp -s "$1/$file" "$2/$file"; then
            cat "$1/$file" >"$2/$file"
        fi
    done < <(find "$2" -type f -printf '%P\0')
}

step "each replica has a damaged message that the other has whole"
new_set r1,r2
long_orders 2000 | submit gateway
damage r2 order-00900 # which r2 still has in memory
ctl r2 repair orders >/dev/null
wait_for 60 "the repair" says r2 'has checked its journal, and has repaired all damage'
is_sound r2 || fail "r2 is still damaged"
end_replicas r1 r2
damage r1 order-00300
damage r2 order-01700
replicas r1 r2
await_in_sync r1 r1 r2
read_orders 2000 | cmp - <(long_orders 2000)

step "verify advises a repair, and that leaves both journals sound"
damage r2 order-01150
! is_sound r2 || fail "verify misses the damage"
says verify 'bowline ctl repair orders' || fail "verify gives no advice"
for name in r1 r2; do
    ctl "$name" repair orders >/dev/null
    wait_for 60 "$name to be repaired" is_sound "$name"
    "$BOWLINE" journal cat "$work/$name" orders --lines | cmp - <(long_orders 2000)
done

step "a subscriber waits for the only whole copy, and the operator is told"
end_replicas r2
damage r1 order-00001
end_replicas r1
replicas r1
start patient on_group patient sub orders --lines --from first --count 2000
wait_for 60 "the explanation" shows r1 "subscribers wait; start or upgrade 'r2'"
replicas r2
finish_ok patient 60
long_orders 2000 | cmp - "$work/patient.out"

step "a message that is damaged everywhere is named"
damage r1 order-01400
damage r2 order-01400
ctl r1 repair orders >/dev/null
wait_for 60 "the explanation" shows r1 'are damaged or missing on every replica'
wait_for 60 "the result" says r1 'cannot repair all damage'
! is_sound r1 || fail "verify calls r1 sound"

step "a replica that is restored in place deletes nothing on the others"
new_set r1,r2,r3
seq 100 | submit gateway
kill -STOP "${pids[r1]}"
cp -a "$work/r1" "$work/backup"
kill -CONT "${pids[r1]}"
await_in_sync r1 r1 r2 r3
seq 101 200 | submit gateway
kill_replicas r1 r2 r3
restore_in_place "$work/backup" "$work/r1"
replicas r1 r2 r3
seq 201 300 | submit gateway
read_orders 300 | cmp - <(seq 300)

step "new attributes of all files stop nothing"
await_in_sync r1 r1 r2 r3
end_replicas r1 r2 r3
chmod -R ug+rw "$work"/r[123]
replicas r1 r2 r3
if [[ $(stat -c %W "$work/r1") != 0 ]]; then
    echo 301 | submit gateway
else # this file system does not know when a file was made
    wait_for 60 "the explanation" shows r1 'no in-sync copy is left'
fi

step "retention keeps its bound, and a restart forgets neither a submitter nor a newest value"
with=(-o journal_segment_bytes=256KiB -o journal_retain_bytes=1MiB)
new_set r1,r2
seq 100 | submit early
long_orders 4000 | submit gateway
is_trimmed() {
    (($(du -sk "$work/$1" | cut -f1) < 4096))
}
wait_for 30 "retention" is_trimmed r1
wait_for 30 "retention" is_trimmed r2
printf 'ACME 1\nBOLT 2\nACME 3\n' | submit quotes --keyed
kill_replicas r1 r2
replicas r1 r2
echo 101 | submit early
[[ $(figure early first) == 101 ]] || fail "the numbers go on at $(figure early first)"
(on_group reader sub orders --lines --key ACME --key BOLT --initial-values --count 2 --timeout 1min) 2>"$work/reader.err" |
    sort | cmp - <(printf 'ACME 3\nBOLT 2\n')

step "in memory mode, orderly stops at any moment lose no copy"
with=(-o replicas_in_memory=orders)
failover=50ms
new_set r1,r2
for number in 1 2 3 4 5 6; do
    echo "$number" | submit gateway
    end_replicas r1 r2
    if says r1 'this replica may have lost' || says r2 'this replica may have lost'; then
        fail "a replica takes a clean stop for a crash"
    fi
    replicas r1 r2
done
read_orders 6 | cmp - <(seq 6)
