#!/usr/bin/env bash
# Runs a command with run-time folders of its own, so that the nodes of tests that run side by side can have the same
# names, and no test reaches a node that somebody runs on this machine.
#
# With BOWLINE_TEST_DRIVERS=virtual, and the right to mount, the command sees only DPDK's drivers for virtual devices.
# DPDK loads every driver that it finds, and the others take more than half of a node's start.
set -euo pipefail

hide_drivers_of_cards() {
    local folder name drivers
    shopt -s nullglob
    for folder in "$(pkg-config --variable=libdir libdpdk)"/dpdk/pmds-*; do
        drivers=()
        for name in bus_{pci,vdev} mempool_ring net_{af_packet,af_xdp,memif,null,pcap,ring,tap}; do
            drivers+=("$folder/librte_$name".so*)
        done
        mkdir /run/drivers
        mount --no-mtab -t tmpfs -o mode=755 tmpfs /run/drivers
        cp --archive "${drivers[@]}" /run/drivers
        mount --no-mtab --move /run/drivers "$folder"
        rmdir /run/drivers
    done
}

if [[ ${1:-} == --in-namespace ]]; then
    mount -t tmpfs -o mode=755 tmpfs /run
    [[ ${BOWLINE_TEST_DRIVERS:-} != virtual ]] || hide_drivers_of_cards
    exec "${@:2}"
fi
unset XDG_RUNTIME_DIR BOWLINE_RUN_DIR
if unshare --mount mount --no-mtab -t tmpfs tmpfs /run 2>/dev/null; then
    exec unshare --mount "$0" --in-namespace "$@"
fi
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
export BOWLINE_RUN_DIR=$folder
# For DPDK's files. Root has those in /run, and the other users whom it becomes could not enter this folder.
[[ -w /run ]] || export XDG_RUNTIME_DIR=$folder
"$@"
