#!/usr/bin/env bash
# Runs a command in one of the situations in which people first try Bowline. It needs root with all rights.
#
#   situation.sh [--cold] SITUATION COMMAND…
#
#   container   root with Docker's default capabilities and without the system calls that Docker refuses; /sys and
#               /proc/sys are read-only, /dev/shm has 64 MiB, and 64 KiB of memory may be locked
#   user        an ordinary user, who owns the tree
#   archive     the sources without .git
#   memory      nproc says 64 and /proc/meminfo says 4 GiB; the command fails if its processes use more than that
#   busy        beside two busy loops
#
# The command has its own processes, /tmp, /run and network, so its packages must be installed already. It works on a
# copy of the tree at the same path, which includes build-test and build-demo. With --cold it has no build and no ccache.
# What it leaves in build-results is kept in build-situations/SITUATION.
set -euo pipefail
cd -P "$(dirname "$0")/../.."
readonly tree=$PWD user=65534 memory_mib=4096

copy_tree() {
    local folder
    mkdir "$scratch/tree"
    find . -mindepth 1 -maxdepth 1 ! -name build ! -name 'build-*' -exec cp --archive -t "$scratch/tree" {} +
    for folder in build-test build-demo; do
        [[ -n $cold || ! -d $folder ]] || cp --archive --reflink=auto "$folder" "$scratch/tree"
    done
}

# The tree may be below /tmp, or below a folder that the ordinary user may not enter.
mount_own_folders() {
    local folder=$tree
    cd "$scratch"
    mkdir -m 1777 tmp
    mount -t tmpfs -o mode=755 tmpfs /run
    mount -t tmpfs tmpfs /dev/shm
    while folder=${folder%/*} && [[ $situation == user && -n $folder ]]; do
        [[ $(stat -c %A "$folder") == *[xt] ]] || mount -t tmpfs -o mode=755 tmpfs "$folder"
    done
    mount --no-canonicalize --bind tmp /tmp
    mkdir -p "$tree"
    mount --no-canonicalize --bind tree "$tree"
    cd "$tree"
}

in_container() {
    local name kept=-all
    for name in audit_write chown dac_override fowner fsetid kill mknod net_bind_service net_raw set{fcap,gid,pcap,uid} sys_chroot; do
        kept+=,+$name
    done
    umount --all --types hugetlbfs # or DPDK would find a mount that the new /dev hides
    mkdir /run/dev
    mount -t tmpfs -o mode=755 tmpfs /run/dev
    cp --archive /dev/{fd,full,null,ptmx,random,stderr,stdin,stdout,tty,urandom,zero} /run/dev
    mount --move /run/dev /dev
    mkdir /dev/{pts,shm}
    mount -t devpts -o ptmxmode=666 devpts /dev/pts
    mount -t tmpfs -o size=64m,noexec tmpfs /dev/shm
    mount -t sysfs -o ro sysfs /sys
    mount --bind -o ro /proc/sys /proc/sys
    prlimit --memlock=65536 python3 tools/tasks/situation_seccomp.py setpriv "--bounding-set=$kept" --inh-caps=-all "$@"
}

in_user() {
    mkdir /tmp/home
    chown --recursive --no-dereference "$user:$user" . /tmp/home
    setpriv "--reuid=$user" "--regid=$user" --clear-groups env -u CCACHE_DIR -u XDG_CACHE_HOME \
        HOME=/tmp/home USER=nobody LOGNAME=nobody PATH=/usr/local/bin:/usr/bin:/bin "$@"
}

# A build keeps nothing that it has from the history, and is configured again.
in_archive() {
    rm -rf .git build-*/tests/released
    touch meson.build
    "$@"
}

in_memory() {
    printf '#!/bin/sh\necho 64\n' >/tmp/nproc
    chmod 755 /tmp/nproc
    mount --bind /tmp/nproc "$(command -v nproc)"
    sed -E "s/^(Mem(Total|Free|Available): +)[0-9]+/\1$((memory_mib * 1024))/" /proc/meminfo >/tmp/meminfo
    mount --bind /tmp/meminfo /proc/meminfo
    python3 tools/tasks/situation_memory.py "$memory_mib" "$@"
}

in_busy() {
    while :; do :; done &
    while :; do :; done &
    "$@"
}

clean_up() {
    if [[ -d $scratch/tree/build-results ]]; then
        rm -rf "build-situations/$situation"
        mv "$scratch/tree/build-results" "build-situations/$situation"
    fi
    rm -rf --one-file-system "$scratch"
}

# This shell stays as process 1, which reaps orphans. All processes end with it.
if [[ ${1:-} == --in-namespaces ]]; then
    scratch=$2 situation=$3
    umask 022
    unset TMPDIR XDG_RUNTIME_DIR CI BOWLINE_REQUIRE_ALL
    ip link set lo up
    mount_own_folders
    "in_$situation" "${@:4}"
    exit
fi

cold=''
if [[ ${1:-} == --cold ]]; then
    cold=yes
    export CCACHE_DISABLE=1
    shift
fi
if (($# < 2)) || ! declare -F "in_$1" >/dev/null; then
    echo "usage: situation.sh [--cold] container|user|archive|memory|busy COMMAND…" >&2
    exit 2
fi
if ! reason=$(python3 -B tests/rights.py network users); then
    echo "situation.sh $reason: run it as root, outside a container" >&2
    exit 1
fi
situation=$1
mkdir -p build-situations
scratch=$(mktemp -d "$tree/build-situations/scratch.XXXXXX")
trap clean_up EXIT
trap 'exit 143' TERM # this waits for the command, which may have huge pages to return
copy_tree
setpriv --pdeathsig KILL unshare --mount --net --ipc --pid --kill-child --mount-proc \
    tools/tasks/situation.sh --in-namespaces "$scratch" "$@"
