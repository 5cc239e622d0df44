# shellcheck shell=bash
# Reserves huge pages temporarily and restores the previous state. Sourced by tasks and tests.

hugepages_pool=/sys/kernel/mm/hugepages/hugepages-2048kB

# Prints why not.
hugepages_may_reserve() {
    if [[ ! -d $hugepages_pool ]]; then
        echo "needs a kernel with huge pages of 2 MiB"
    elif [[ ! -w $hugepages_pool/nr_hugepages ]]; then
        echo "needs the right to reserve huge pages in /sys"
    else
        return 0
    fi
    return 1
}

# Saves the machine's state for hugepages_restore.
hugepages_save() {
    hugepages_before=$(<"$hugepages_pool/nr_hugepages")
    hugepages_mounts_before=$(awk '$3 == "hugetlbfs" { print $2 }' /proc/mounts)
}

# hugepages_borrow PAGES: has that many free, whatever other programs hold, until hugepages_restore.
hugepages_borrow() {
    local missing=$(($1 - $(<"$hugepages_pool/free_hugepages")))
    hugepages_save
    ((missing <= 0)) ||
        "$(dirname "${BASH_SOURCE[0]}")/../../hugepage-setup/hugepage-setup" --apply --until-boot --pages "$((hugepages_before + missing))"
}

# Safe to call twice, or with nothing saved.
hugepages_restore() {
    [[ -n ${hugepages_before:-} ]] || return 0
    local mount_point
    while read -r mount_point; do
        grep -qxF -- "$mount_point" <<<"$hugepages_mounts_before" || umount "$mount_point" || true
    done < <(awk '$3 == "hugetlbfs" { print $2 }' /proc/mounts)
    # From a process of its own: the kernel silently stops growing the pool when the writer gets a signal, even SIGCHLD.
    tee "$hugepages_pool/nr_hugepages" <<<"$hugepages_before" >/dev/null || true
    hugepages_before=''
}
