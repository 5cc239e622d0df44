#!/usr/bin/env bash
# A machine that is still booting, or a container with limits: what a node says, and how it exits.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
source "$(dirname "$0")/../helpers/device_cases.sh"
need_bowline
enter_own_network "$@"
need_command setpriv prlimit

# The service restarts after status 1, for as long as it takes, and never after 2.
not_there_yet() {
    ends_with 1 "no interface 'bond0'" on af_packet:bond0 a node
    ends_with 1 'does not exist' on "memif:$work/later/s" a node
    cable 1500
    ends_with 1 'mtu = 9000 is too large' on af_packet:if_a a node -o mtu=9000
    ip link del if_a
    sed '/^\[Service\]/q' "$source_root/service/bowline@.service.in" | grep -x StartLimitIntervalSec=0 >/dev/null ||
        fail "systemd would give up after five starts"
}

xdp_without_ipc_lock() {
    local wrap='prlimit --memlock=4194304 setpriv --bounding-set -ipc_lock'
    cable 1500
    ends_with 1 CAP_IPC_LOCK on af_xdp:if_a a node
    ends_with 1 CAP_IPC_LOCK on af_xdp:if_a a doctor
    ip link del if_a
}

# Shows free pages to this mount namespace alone, until `umount $pages`.
pages=/sys/kernel/mm/hugepages
pretend_free_pages() {
    mount -t tmpfs none "$pages"
    mkdir "$pages/hugepages-2048kB"
    echo 512 | tee "$pages"/hugepages-2048kB/{nr,free}_hugepages >/dev/null
    echo 0 | tee "$pages"/hugepages-2048kB/{resv,surplus,nr_overcommit}_hugepages >/dev/null
}

hugetlb_limit() {
    local wrap="env LD_PRELOAD=$work/faults.so FAULT=hugetlb"
    build_faults
    pretend_free_pages
    start a on null a node
    await_text a 'running without hugepages.*hugetlb limit'
    await_node a
    stop_node a
    ends_with 1 "hugetlb limit.*: raise that limit" on null a node -o hugepages=on
    umount "$pages"
}

# Docker's default profile refuses the calls for memory policies, without which DPDK may be unable to use free pages.
refused_memory_policy() {
    local wrap="python3 $source_root/tools/tasks/situation_seccomp.py"
    pretend_free_pages
    start a on null a node
    await_node a
    stop_node a
    # With a newer libnuma, DPDK does not make those calls, so there is nothing to refuse.
    if $wrap python3 -c 'import ctypes; exit(ctypes.CDLL("libnuma.so.1").numa_available())'; then
        ends_with 1 'get_mempolicy.: allow that call' on null a node -o hugepages=on
    fi
    umount "$pages"
}

closed_mount() {
    local wrap='setpriv --bounding-set -dac_override,-dac_read_search'
    umount --all --types hugetlbfs
    mkdir "$work/closed"
    if ! mount -t hugetlbfs -o uid=65534,mode=700 none "$work/closed"; then
        leave_out_part "a closed mount of huge pages" "hugetlbfs cannot be mounted"
        return
    fi
    start a on null a node
    await_node a
    stop_node a
    if says a 'without hugepages'; then
        leave_out_part "a closed mount of huge pages" "no huge pages are free"
    fi
    umount "$work/closed"
}

advice() {
    pretend_free_pages
    input=$source_root/hugepage-setup/hugepage-setup \
        ends_with 0 'needs no mount' env --chdir=/ setpriv --reuid 65534 bash -s -- --check
    umount "$pages"
    mount -t tmpfs none /sys/bus
    mkdir -p /sys/bus/pci/devices/0000:81:00.0
    echo 0x020000 >/sys/bus/pci/devices/0000:81:00.0/class
    ends_with 0 'dpdk-devbind.py.*package dpdk' "$BOWLINE" devices
    ends_with 0 '^ring:.*reaches no other process' "$BOWLINE" devices
    umount /sys/bus
}

cases=(not_there_yet xdp_without_ipc_lock hugetlb_limit refused_memory_policy closed_mount advice)
run_cases "$@"
