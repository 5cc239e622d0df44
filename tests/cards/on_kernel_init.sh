#!/busybox sh
# shellcheck shell=dash
# The first process of on_kernel.py's guest: changes to the host's files, runs /command, and powers off.
set -e
/busybox mkdir -p /bin /host /changes /new
/busybox --install -s /bin
export PATH=/bin
for module in /modules/*; do
    insmod "$module"
done
mount -t 9p -o ro,trans=virtio,cache=loose,msize=262144 files /host
mount -t tmpfs tmpfs /changes
mkdir /changes/files /changes/scratch
mount -t overlay -o lowerdir=/host,upperdir=/changes/files,workdir=/changes/scratch overlay /new
mount -t proc proc /new/proc
mount -t sysfs sysfs /new/sys
echo 1 >/new/sys/devices/system/cpu/cpu1/online # the kernel has booted on one CPU
mount -t devtmpfs dev /new/dev
mkdir /new/dev/shm
mount -t tmpfs tmpfs /new/dev/shm
mount -t tmpfs tmpfs /new/run
ln -s /proc/self/fd /new/dev/fd
cp /busybox /command /new/run
ip link set lo up
uname -sr
# stty waits until the console has sent everything.
exec switch_root /new /bin/sh -c 'TMPDIR=/dev/shm sh /run/command; echo "@status $?;"; stty echo; /run/busybox poweroff -f'
