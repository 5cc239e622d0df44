# shellcheck shell=bash disable=SC2154,SC2034
# af_xdp on Linux's own drivers: jumbo frames, a VLAN, and an ingest.
# cards: igb virtio
# driver: kernel

set_mtu() {
    ip link set a0 mtu "$1"
    far ip link set b0 mtu "$1"
    await kernel_answers -s $(($1 - 28))
}

step "an ingest, with the manual's settings for interrupts"
ethtool -L a0 combined 1
[[ $card != igb ]] || ethtool -C a0 rx-usecs 0
echo 2 >/sys/class/net/a0/napi_defer_hard_irqs
echo 200000 >/sys/class/net/a0/gro_flush_timeout
bowline sub feed --lines --config a.toml -o log_level=info -o rx_descriptors=2048 \
    -o 'ingest=feed format=none lines=233.1.1.1:5000' >received 2>a.log &
echo_pid=$!
printf '%01400d' 7 >datagram
feed_arrives() { far bash -c 'dd if=datagram bs=1400 status=none >/dev/udp/233.1.1.1/5000' && grep -qxFf datagram received; }
await feed_arrives
runs_in zero-copy
kernel_receives
stop_echo
echo 0 | tee /sys/class/net/a0/{napi_defer_hard_irqs,gro_flush_timeout} >/dev/null

step "the kernel's frames are longer than the node's"
set_mtu 3000
start_a af_xdp:a0 -o hugepages=on
runs_in zero-copy
kernel_receives
if [[ $card == virtio ]]; then # igb allows no more beside an XDP program
    step "they become longer than zero-copy mode allows"
    set_mtu 3400
    await grep -q 'outgrown its buffers' a.log
    ping_a -o mtu=1500
    set_mtu 3000
fi
stop_echo

step "frames of 3000 bytes in VLAN 5"
far ip link add b5 link b0 up type vlan id 5
far ip route add 10.0.0.1 dev b5
start_a af_xdp:a0 -o hugepages=off -o vlan=5 -o mtu=3000
runs_in zero-copy
grep -q 'MTU 3000' a.log
ping_a -o mtu=3000
kernel_receives
stop_echo

step "the kernel joins a line's group in its VLAN"
ip link add a5 link a0 up type vlan id 5
ip address add 10.0.5.100/24 dev a5
start_a af_xdp:a0 -o rx_descriptors=2048 -o 'ingest=feed format=none lines=233.1.1.1:5000/vlan=5'
kernel_has_joined() { [[ $(ip maddress show dev a5) == *233.1.1.1* ]]; }
await kernel_has_joined
stop_echo
ip link del a5
far ip link del b5

step "the driver refuses XDP with frames of 9000 bytes"
set_mtu 9000
start_a af_xdp:a0 -o mtu=9000
await grep -q 'running on af_packet instead' a.log
ping_a -o mtu=9000
stop_echo
