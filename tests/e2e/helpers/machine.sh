# shellcheck shell=bash disable=SC2154 # work and pids come from lib.sh
# A container for tests that install packages and start services: a copy-on-write view of the host's files, an empty
# network, and a systemd that starts nothing by default. Sourced after lib.sh; needs root.

# machine_start: boots the container, with $work at /mnt.
machine_start() {
    need_rights mounts network
    need_command unshare nsenter systemctl
    [[ -x /lib/systemd/systemd ]] || leave_out "needs systemd (./run deps installs it)"
    unshare --mount --net --pid --fork --cgroup true || leave_out "needs namespaces, which this kernel or container refuses"
    local groups
    groups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || leave_out "needs control groups, version 2"
    machine_group=$groups/bowline-$$
    mkdir "$machine_group" || leave_out "needs a control group, which this container refuses"
    on_exit machine_delete_group
    mkdir "$work/machine"
    start machine machine_boot
    wait_for 30 "systemd on the test's machine" machine_is_up
}

machine_boot() {
    echo "$BASHPID" >"$machine_group/cgroup.procs"
    exec unshare --mount --net --pid --fork --uts --ipc --cgroup --kill-child \
        bash -c "$(declare -f machine_files); machine_files $(printf '%q ' "$work")"
}

# Runs in the container's namespaces. These mounts are private and disappear with the last process.
machine_files() {
    set -e
    mount --make-rprivate /
    mount -t tmpfs tmpfs "$1/machine"
    mkdir "$1"/machine/{changed,scratch,root}
    mount -t overlay -o "lowerdir=/,upperdir=$1/machine/changed,workdir=$1/machine/scratch" overlay "$1/machine/root"
    cd "$1/machine/root"
    mount --bind "$1" mnt
    mount -t proc proc proc
    # Kernel settings are shared with the host.
    mount --bind proc/sys proc/sys
    mount -o remount,bind,ro proc/sys
    mount -t sysfs -o ro sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    local folder device
    for folder in run tmp dev; do
        mount -t tmpfs tmpfs "$folder"
    done
    for device in null zero full random urandom tty; do
        touch "dev/$device"
        mount --bind "/dev/$device" "dev/$device"
    done
    rm -rf etc/fstab lib/systemd/system-generators {lib,etc}/systemd/system/*.wants
    rm -f var/lib/man-db/auto-update
    printf '[Unit]\nDefaultDependencies=no\nWants=systemd-journald.service\n' >etc/systemd/system/machine.target
    exec env container=bowline-test chroot . /lib/systemd/systemd --unit=machine.target --show-status=no
}

# in_machine COMMAND…
in_machine() {
    local first
    first=$(tr -d ' ' <"/proc/${pids[machine]}/task/${pids[machine]}/children")
    nsenter --target "$first" --all --root="/proc/$first/root" --wd="/proc/$first/root" "$@"
}

machine_is_up() {
    running machine || fail "the test's machine does not start"
    in_machine systemctl is-active --quiet machine.target 2>/dev/null
}

# The container's processes are killed with it, but take a moment to exit.
machine_delete_group() {
    local tries
    for ((tries = 0; tries < 100; tries++)); do
        find "$machine_group" -depth -type d -exec rmdir {} + 2>/dev/null && return
        sleep 0.05
    done
}
