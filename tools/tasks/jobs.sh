#!/usr/bin/env bash
# How many jobs this machine or container has room for. Tests set BOWLINE_JOBS_ROOT to a folder that stands for /.
#
#   jobs.sh MIB [EXTRA]   one job for each core and EXTRA more, as far as each can have MIB of memory; at least 1
#                         For MIB, `gcc` and `clang` stand for what that compiler takes for the largest units.
#   jobs.sh cores         the cores that this process may keep busy
#   jobs.sh memory        the available memory in MiB
set -euo pipefail
readonly root=${BOWLINE_JOBS_ROOT:-}

# cgroups CONTROLLER: prints the folders of this process's cgroups of both versions, and those above them. A container
# may see its own cgroup as the topmost, so some need not exist.
cgroups() {
    local controllers path top
    [[ -r $root/proc/self/cgroup ]] || return 0
    while IFS=: read -r _ controllers path; do
        [[ -z $controllers || ,$controllers, == *,$1,* ]] || continue
        top=$root/sys/fs/cgroup${controllers:+/$1}
        while [[ $path == /?* ]]; do
            printf '%s\n' "$top$path"
            path=${path%/*}
        done
        printf '%s\n' "$top"
    done <"$root/proc/self/cgroup"
}

# contents FILE…: of those that exist, on one line.
contents() {
    local file
    for file in "$@"; do
        [[ ! -r $file ]] || printf '%s ' "$(<"$file")"
    done
}

# figure NAME FILE: the number after NAME, or 0.
figure() {
    [[ $'\n'$(contents "$2") =~ $'\n'$1\ +([0-9]+) ]] && echo "${BASH_REMATCH[1]}" || echo 0
}

cores() {
    local least folder quota period
    least=$(OMP_NUM_THREADS='' OMP_THREAD_LIMIT='' nproc)
    while read -r folder; do
        read -r quota period <<<"$(contents "$folder"/cpu.{max,cfs_quota_us,cfs_period_us})"
        [[ $quota == [1-9]* ]] || continue
        quota=$(((quota + period - 1) / period))
        least=$((quota < least ? quota : least))
    done < <(cgroups cpu)
    echo "$least"
}

# In a cgroup, cached files do not count as used, since the kernel drops them when it needs the room.
memory() {
    local least folder limit names used
    least=$(($(figure MemAvailable: "$root/proc/meminfo") * 1024))
    while read -r folder; do
        names=(anon shmem)
        [[ ! -e $folder/memory.limit_in_bytes ]] || names=(total_rss total_shmem)
        used=$(($(figure "${names[0]}" "$folder/memory.stat") + $(figure "${names[1]}" "$folder/memory.stat")))
        for limit in $(contents "$folder"/memory.{max,high,limit_in_bytes}); do
            [[ $limit == max ]] || least=$((limit - used < least ? limit - used : least))
        done
    done < <(cgroups memory)
    echo $((least > 0 ? least >> 20 : 0))
}

case ${1:-} in
    gcc) set -- 2000 "${@:2}" ;;
    clang) set -- 1200 "${@:2}" ;;
esac
if [[ $* == @(cores|memory) ]]; then
    "$1"
elif [[ $* =~ ^[1-9][0-9]*(\ [0-9]+)?$ ]]; then
    wanted=$(($(cores) + ${2:-0})) fitting=$(($(memory) / $1))
    echo $((fitting < 1 ? 1 : fitting < wanted ? fitting : wanted))
else
    echo "usage: jobs.sh MIB [EXTRA] | cores | memory" >&2
    exit 2
fi
