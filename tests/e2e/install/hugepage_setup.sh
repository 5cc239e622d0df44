#!/usr/bin/env bash
# hugepage-setup: usage errors, a fake machine with two NUMA nodes and its systemd unit, --check as an unprivileged
# user, the effect of --apply, and stale files.
source "$(dirname "$0")/../helpers/lib.sh"
source "$source_root/tools/tasks/hugepages.sh"
enter_own_mounts "$@"
hugepage_setup=$source_root/hugepage-setup/hugepage-setup

# expect STATUS REGEX COMMAND…: checks the exit status and the combined output.
expect() {
    local expected=$1 pattern=$2 status=0
    shift 2
    "$@" >"$work/output" 2>&1 || status=$?
    ((status == expected)) || fail "\"$*\" ended with $status, expected $expected: $(cat "$work/output")"
    grep -Eq -- "$pattern" "$work/output" || fail "\"$*\" does not say /$pattern/: $(cat "$work/output")"
}

step "wrong usage is status 2 and names the offender"
expect 2 'say --check, --dry-run or --apply' "$hugepage_setup"
expect 2 '"--frobnicate"' "$hugepage_setup" --frobnicate
expect 2 'exclude each other' "$hugepage_setup" --check --apply
expect 2 'needs a number' "$hugepage_setup" --check --pages
expect 2 'needs a folder' "$hugepage_setup" --check --root
expect 2 'there is no machine in "/nonexistent"' "$hugepage_setup" --check --root /nonexistent
expect 2 '\-\-numa says how to reserve' "$hugepage_setup" --check --numa
for wrong in 0 -1 abc 1.5 99999999 ''; do
    expect 2 "not \"$wrong\"" "$hugepage_setup" --check "--pages=$wrong"
    expect 2 "not \"$wrong\"" "$hugepage_setup" --check --pages "$wrong"
done
expect 0 '^usage:' "$hugepage_setup" --help

# made_up MACHINE: fakes the kernel's files for two NUMA nodes, with the network card on the second.
made_up() {
    local machine=$1 node card=$1/sys/bus/pci/devices/0000:81:00.0 cpu
    mkdir -p "$machine"/{proc,etc/systemd/system,run/systemd/system} "$card" "$machine/sys/kernel/iommu_groups/"{0,1} \
        "$machine"/sys/kernel/mm/{hugepages/hugepages-2048kB,transparent_hugepage}
    : >"$machine/proc/mounts"
    : >"$machine/proc/locks"
    printf 'MemAvailable: 67108864 kB\n' >"$machine/proc/meminfo"
    printf 'always [madvise] never\n' >"$machine/sys/kernel/mm/transparent_hugepage/enabled"
    for node in 0 1; do
        mkdir -p "$machine/sys/devices/system/node/node$node/hugepages/hugepages-2048kB"
        printf '%d-%d\n' "$((node * 8))" "$((node * 8 + 7))" >"$machine/sys/devices/system/node/node$node/cpulist"
    done
    for node in "$machine"/sys/devices/system/node/node*/hugepages "$machine/sys/kernel/mm/hugepages"; do
        printf '0\n' | tee "$node/hugepages-2048kB/nr_hugepages" >"$node/hugepages-2048kB/free_hugepages"
    done
    for cpu in 0 9; do
        mkdir -p "$machine/sys/devices/system/cpu/cpu$cpu/cpufreq"
        printf 'powersave\n' >"$machine/sys/devices/system/cpu/cpu$cpu/cpufreq/scaling_governor"
    done
    printf '9-15\n' >"$machine/sys/devices/system/cpu/isolated"
    printf '0x020000\n' >"$card/class"
    printf '1\n' >"$card/numa_node"
    ln -s ../../../../bus/pci/drivers/vfio-pci "$card/driver"
}

step "a made-up machine: --check tells where CPUs, pages and cards are"
machine=$work/machine
made_up "$machine"
expect 1 'NUMA node 1: CPUs 8-15; 0 pages of 2 MiB' "$hugepage_setup" --check --root "$machine"
for line in '0000:81:00.0 \(driver vfio-pci\): NUMA node 1' 'isolated CPUs: 9-15' 'governor: powersave$' \
    'transparent huge pages: always \[madvise\]' 'IOMMU: on, 2 groups' 'at boot: nothing'; do
    grep -Eq -- "$line" "$work/output" || fail "--check does not say /$line/: $(cat "$work/output")"
done

step "--dry-run says what --apply does, and changes nothing"
need_command systemctl systemd-analyze
node1=sys/devices/system/node/node1/hugepages/hugepages-2048kB/nr_hugepages
unit=etc/systemd/system/bowline-hugepages.service
expect 0 "echo 64 >.*/$node1" "$hugepage_setup" --dry-run --numa --pages 64 --root "$machine"
grep -q "'systemctl' .*'enable'" "$work/output" || fail "--dry-run does not enable the unit"
[[ $(<"$machine/$node1") == 0 && ! -e $machine/$unit ]] || fail "--dry-run has changed something"

step "--apply --numa reserves on the card's node, now and by a unit that systemd takes"
expect 0 'reserved 64 pages of 2 MiB on NUMA node 1' "$hugepage_setup" --apply --numa --pages 64 --root "$machine"
[[ $(<"$machine/$node1") == 64 && $(<"$machine/${node1/node1/node0}") == 0 ]] || fail "the pages are on the wrong node"
[[ -L $machine/etc/systemd/system/sysinit.target.wants/${unit##*/} ]] || fail "the unit does not start at boot"
if [[ -d /run/systemd || -w /run ]]; then
    systemd-analyze verify "$machine/$unit" 2>"$work/verify.err" || fail "systemd does not take the unit"
    is_empty "$work/verify.err" || fail "systemd warns of the unit"
else
    leave_out_part "systemd's check of the unit" "needs /run/systemd, or the right to create it"
fi
# The unit's commands must reproduce this reservation.
printf '0\n' >"$machine/$node1"
sed -n 's/^ExecStart=//p' "$machine/$unit" | sed "s|>/sys|>$machine/sys|" | sh -e
[[ $(<"$machine/$node1") == 64 ]] || fail "the unit reserves $(<"$machine/$node1") pages, expected 64"
expect 1 "at boot: ${unit##*/} reserves pages" "$hugepage_setup" --check --root "$machine"

step "--check is content with as many free pages as are wanted, and no fewer"
printf '8\n' >"$machine/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages"
expect 0 'Ready: 8 free pages' "$hugepage_setup" --check --pages 8 --root "$machine"
expect 1 'Not ready: 8 free pages of 2 MiB, 9 wanted' "$hugepage_setup" --check --pages 9 --root "$machine"

step "without root: --check works, --apply says what to do"
as_nobody=()
if may users; then
    # Use a copy: user nobody may have no access to this tree.
    cp "$hugepage_setup" "$work/hugepage-setup"
    chmod 755 "$work" "$work/hugepage-setup"
    as_nobody=(setpriv --reuid=65534 --regid=65534 --clear-groups)
    hugepage_setup=$work/hugepage-setup
fi
expect 1 'Not ready: .* 9999999 wanted' "${as_nobody[@]}" "$hugepage_setup" --check --pages 9999999
if [[ $("${as_nobody[@]}" whoami) == root ]]; then
    leave_out_part "--apply without root" "$lacking_right"
else
    expect 1 'needs root. Run: sudo ' "${as_nobody[@]}" "$hugepage_setup" --apply --pages 8
fi

if ! reason=$(hugepages_may_reserve); then
    leave_out_part "--apply on this machine" "$reason"
    exit 0
fi

# Other programs may take and return pages at any time, so the pool only grows, and what is free is the kernel's word.
check_agrees() {
    local free
    free=$(<"$hugepages_pool/free_hugepages")
    [[ $("$hugepage_setup" --check --pages 9999999) == *"Not ready: $free free pages"* ]]
}

step "--apply reserves and mounts; --check agrees"
hide_hugetlbfs
hugepages_save
on_exit hugepages_restore
pages=$((hugepages_before + 8))
expect 0 "reserved $pages pages" "$hugepage_setup" --apply --until-boot --pages "$pages"
[[ $(<"$hugepages_pool/nr_hugepages") == "$pages" ]] || fail "the kernel has not got $pages pages"
grep -q '^mounted hugetlbfs' "$work/output" || fail "hugetlbfs was not mounted"
wait_for 10 "--check to count as the kernel does" check_agrees

step "more than the machine can spare: says how many it could, and leaves things as they are"
expect 1 'ask for at most --pages [0-9]+' "$hugepage_setup" --apply --until-boot --pages 9999999
[[ $(<"$hugepages_pool/nr_hugepages") == "$pages" ]] || fail "the pool has changed"

step "files of the dead are named, those of the living are not"
mount_point=$(awk '$3 == "hugetlbfs" { print $2; exit }' /proc/mounts)
dead=$mount_point/e2e$$-deadmap_0
alive=$mount_point/e2e$$-alivemap_0
: >"$dead"
exec 4>"$alive"
flock 4
expect 1 "$dead" "$hugepage_setup" --check --pages 9999999
lacks "$work/output" "$alive" || fail "a file that a living process holds is called stale"
expect 1 "$dead" unshare --pid --fork --mount-proc "$hugepage_setup" --check --pages 9999999
lacks "$work/output" "$alive" || fail "in a container, a file that a process outside holds is called stale"

step "--apply removes the files of the dead only"
expect 0 "removed $dead" "$hugepage_setup" --apply --until-boot --pages "$pages"
[[ ! -e $dead && -e $alive ]] || fail "the wrong file was removed"
exec 4>&-
expect 1 "$alive" "$hugepage_setup" --check --pages 9999999
