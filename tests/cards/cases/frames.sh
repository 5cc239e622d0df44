# shellcheck shell=bash disable=SC2154
# Jumbo frames pass, whatever the driver makes of its buffers, and so do a VLAN and IPv6.
# cards: e1000e vmxnet3 virtio e1000 igb

step "mtu = 8900 in VLAN 5"
start_echo -o mtu=8900 -o vlan=5
grep -q 'MTU 8900' b.log
ping_b --size 20000 -o mtu=8900 -o vlan=5
stop_echo

step "IPv6, whose neighbour discovery must pass the multicast filter"
sed -i -e 's/10\.0\.0\./fd00::/' -e 's|/24|/64|' a.toml b.toml
start_echo
ping_b --size 4000
stop_echo
