#!/bin/bash
# shellcheck shell=bash
# The guest's first process: runs the case on each pair of cards, and powers off.
echo "@booted;"
export PATH=/bin
mkdir -p /proc /sys /dev /run /tmp /var/run
chmod 1777 /tmp
mount -t proc proc /proc
mount -t sysfs sysfs /sys
echo 1 >/sys/devices/system/cpu/cpu1/online # the kernel has booted on one CPU
mount -t devtmpfs dev /dev
mkdir /dev/shm
ln -s /proc/self/fd /dev/fd
stty -echo
for module in /modules/*; do
    insmod "$module"
done

export card driver card_a card_b card_spare
while read -r -u 3 card driver card_a card_b card_spare; do
    mkdir "/tmp/$card"
    cd "/tmp/$card" || break
    if bash -c 'source /lib.sh; source /case.sh' 3<&-; then
        echo "@passed $card;"
    else
        tail -n 30 ./*.log
        dmesg | tail -n 10
    fi
    rm -r "/tmp/$card"
done 3</cards
stty echo # waits until the console has sent everything
poweroff -f
