#!/bin/sh
# QEMU calls this for each tap that it has made, in a network namespace of its own.
ip link show hub >/dev/null 2>&1 || ip link add hub up type bridge mcast_snooping 0
ip link set "$1" mtu 9000 master hub up
