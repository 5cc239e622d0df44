#!/usr/bin/env bash
# After a clean stop a topic keeps its epoch, whatever happens to the mount. A copy of its journal does not.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_rights mounts
need_command mkfs.xfs losetup
enter_own_mounts "$@"

disk=$work/disk
mkdir "$disk"
truncate -s 320M "$work/image"
mkfs.xfs -q "$work/image"
mount -o loop "$work/image" "$disk" || leave_out "needs XFS on a loop device, which this kernel or container refuses"
on_exit umount --lazy "$disk"
echo order >"$work/order"

# publish FOLDER EPOCHS: adds a message. The topic must then have had so many epochs.
publish() {
    input=$work/order start a "$BOWLINE" pub orders --lines -o "journal=$1" --device "host:$work/group" --name desk
    finish_ok a 60
    local epochs
    epochs=$("$BOWLINE" journal list "$1" --json | grep -o '"epoch":' | wc -l)
    ((epochs == $2)) || fail "$1 has $epochs epochs, not $2"
}
# XFS_IOC_GOINGDOWN with XFS_FSOP_GOING_FLAGS_NOLOGFLUSH: whatever is not yet on the disk is lost.
cut_power() {
    python3 -c 'import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack("I", 2))' "$disk"
    umount "$disk"
}

step "a power cut after a clean stop"
publish "$disk/journal" 1
publish "$disk/journal" 1
cut_power
mount -o loop,lazytime "$work/image" "$disk"
publish "$disk/journal" 1

step "the same with lazytime, another device number and another name"
cut_power
truncate -s 1M "$work/other"
on_exit losetup --detach "$(losetup --find --show "$work/other")"
mount -o loop "$work/image" "$disk"
mv "$disk/journal" "$disk/moved"
publish "$disk/moved" 1

step "a copy gets a new epoch, also if it is restored into the original files"
cp -a "$disk/moved" "$disk/backup"
publish "$disk/moved" 1
cp -a "$disk/backup/." "$disk/moved"
publish "$disk/moved" 2
publish "$disk/backup" 2
says a 'is a copy' || fail "the publisher does not say why"
