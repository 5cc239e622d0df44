#!/usr/bin/env bash
# `ctl repair` and `journal verify` find damage that is only on the disk, while the page cache has the sound bytes.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/replica_set.sh"
enter_own_mounts "$@"
need_bowline
need_command mkfs.ext4 filefrag
[[ -n ${in_own_mounts:-} ]] || leave_out "needs the right to make mount namespaces, for a disk of its own"
list=r1,r2
failover=1min
with=(-o journal_segment_bytes=1MiB)

mkdir "$work/r2"
truncate --size 32M "$work/image"
mkfs.ext4 -q -b 4096 "$work/image"
mount -o loop "$work/image" "$work/r2" || leave_out "needs a loop device"
on_exit umount --lazy "$work/r2"

# overwrite FILE TEXT: brings the file into the cache, and then changes TEXT in its first block, below the file system.
overwrite() {
    local block offset
    sync "$1"
    offset=$(grep -abo "$2" "$1" | awk -F: 'NR == 1 { print $1 }' | number "the offset of $2")
    block=$(filefrag -v "$1" | awk '$1 == "0:" { print $4 + 0 }' | number "the first block")
    printf X | dd of="$work/image" bs=1 seek=$((block * 4096 + offset)) conv=notrunc status=none
}
# verify_finds WORDS
verify_finds() {
    ! "$BOWLINE" journal verify "$work/r2" >"$work/verdict" 2>&1 || fail "verify misses the damage"
    grep -qF -- "$1" "$work/verdict" || fail "expected '$1', found: $(cat "$work/verdict")"
}
has_repaired() {
    (($(grep -c 'has repaired all damage' "$work/r2.err") == $1))
}

replicas r1 r2
await_in_sync r1 r1 r2
for order in first second third; do
    echo "$order-order" | submit gateway
done
segment=$(grep -l first-order "$work"/r2/*/*.seg)
log=$(dirname "$segment")

step "a repair reads segments and patches from the disk"
overwrite "$segment" first-order
ctl r2 repair orders >/dev/null
wait_for 60 "the repair of the segment" has_repaired 1
patch=$(grep -l first-order "$log"/*patch*)
overwrite "$patch" first-order
ctl r2 repair orders >/dev/null
wait_for 60 "the repair of the patch" has_repaired 2
end_replicas r1 r2
"$BOWLINE" journal verify "$work/r2" >/dev/null

step "so does verify, and also the heads"
overwrite "$log/head.1" orders
verify_finds head.1
overwrite "$segment" third-order
verify_finds "harmed, 2 messages"
overwrite "$patch" first-order
verify_finds "harmed, 1 message"
