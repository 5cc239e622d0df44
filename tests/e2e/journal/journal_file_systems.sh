#!/usr/bin/env bash
# A journal on real file systems: out of inodes, full with copy-on-write, with an unreadable block, and after a failed sync.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/feed.sh"
source "$(dirname "$0")/../helpers/pub_sub.sh"
enter_own_mounts "$@"
need_bowline
need_command mkfs.ext4 mkfs.xfs mkfs.btrfs
[[ -n ${in_own_mounts:-} ]] || leave_out "needs the right to make mount namespaces, for disks of its own"

disk=$work/disk
journal=$disk/journal
mkdir "$disk" "$work/pool"
mount -t tmpfs -o size=400m tmpfs "$work/pool"
on_exit umount --lazy "$work/pool"
on_exit umount --lazy "$disk"
image=$work/pool/image
total=20000
seq -f "order-%05.0f-$(printf '%0200d' 0)" "$total" >"$work/orders"
cat "$work/orders" "$work/orders" >"$work/twice"

# new_disk TYPE OPTIONS…
new_disk() {
    umount "$disk"
    rm -f "$image"
    truncate --size 320M "$image"
    "mkfs.$1" -q "${@:2}" "$image" >/dev/null
    mount -o loop "$image" "$disk" || leave_out "needs a loop device, and $1 in the kernel"
}
# publish TOPIC OPTIONS…
publish() {
    input=${input:-$work/orders} start a by_name a pub "$@" --lines --json -o "journal=$journal" -o "journal_segment_bytes=${segment:-1MiB}"
}
is_open() {
    [[ $("$BOWLINE" journal list "$journal") == *writing* ]]
}
fill() {
    local size
    touch "$disk/ballast"
    for size in 8M 256K 4K; do
        while fallocate --offset "$(stat -c %s "$disk/ballast")" --length "$size" "$disk/ballast" 2>/dev/null; do :; done
    done
}

step "without inodes, a new topic waits, and doctor objects to a new journal"
mount -t tmpfs -o nr_inodes=3 tmpfs "$disk"
mkdir "$journal"
publish orders
await_event a journal_full
[[ $(by_name b doctor -o "journal=$disk/other") =~ stops\ +journal.*No\ space ]] || fail "doctor has no objection"
mount -o remount,nr_inodes=100 "$disk"
finish_ok a 60
journal_is "$journal" orders "$work/orders"

for type in xfs btrfs; do
    step "on a full $type, a journal that shares its blocks with a backup waits for room"
    new_disk "$type"
    publish orders
    finish_ok a 60
    cp -r --reflink=always "$journal" "$disk/backup"
    open_input a
    input=$work/a.in publish orders --history 16MiB
    wait_for 30 "the topic to open" is_open
    pour a head -n 1 "$work/orders"
    await_journal "$journal" orders $((total + 1))
    cp -r --reflink=always "$journal" "$disk/snapshot"
    fill
    pour a tail -n +2 "$work/orders"
    await_event a journal_full
    rm "$disk/ballast"
    close_input a
    finish_ok a 120
    journal_is "$journal" orders "$work/twice"
done

step "Btrfs refuses to read a block with a wrong checksum, which costs a late subscriber one or two batches"
new_disk btrfs
publish orders
finish_ok a 60
umount "$disk"
while IFS=: read -r offset _; do
    printf 'O' | dd "of=$image" bs=1 "seek=$offset" conv=notrunc status=none
done < <(tr '\0' '\n' <"$image" | LC_ALL=C grep --text --byte-offset --only-matching -F order-01000-)
mount -o loop "$image" "$disk"
! cat "$journal"/*/*.seg &>/dev/null || fail "every block can be read"
journal_accounts_for "$journal" orders "$work/orders"
((lacking > 0 && lacking < 700)) || fail "the journal lacks $lacking messages"
input=/dev/null publish orders --stay
subscribe late by_name late sub orders --from first
await_number late "$total"
end_subscriber late
accounts_for "$work/orders" late
((lacking == $(figure late missed))) || fail "the subscriber has missed other messages than the $lacking"
stop_publisher a

step "after a failed sync on ext4, the node starts without a remount"
segment=64MiB
new_disk ext4 -b 4096 -E lazy_itable_init=0,lazy_journal_init=0
fallocate --length 320M "$image" # so that the file system's own records stay writable
publish orders
finish_ok a 60
segments=("$journal"/*/*.seg)
filefrag -v "${segments[-1]}" | awk -F '[:. ]+' '/unwritten/ { print $5 * 4096, $7 * 4096 }' | while read -r offset length; do
    fallocate --punch-hole --offset "$offset" --length "$length" "$image"
done
! cat /dev/zero >"$work/pool/ballast" 2>/dev/null || fail "the pool has no end"
publish orders
fails a 1 'cannot sync'
rm "$work/pool/ballast"
publish orders
finish_ok a 60
"$BOWLINE" journal cat "$journal" orders --lines >"$work/kept" 2>/dev/null || true # the lost end may be a gap
{ head -n "$total" "$work/kept" && tail -n "$total" "$work/kept"; } >"$work/ends"
same_file "$work/twice" "$work/ends"
