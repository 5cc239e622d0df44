# shellcheck shell=bash disable=SC2154
# af_xdp refuses a bond of the kernel, and the bond that it advises survives a pulled cable in zero-copy mode.
# cards: igb virtio
# driver: kernel
# spare: yes

step "a bond of the kernel"
ip link add both up type bond mode active-backup
ip link set a0 down
ip link set a0 master both
ip link set a1 master both
bowline doctor --config a.toml --device af_xdp:both >doctor.log 2>&1 && false
grep -q 'is a bond of the kernel' doctor.log
bowline devices >devices.log
grep -q af_packet:both devices.log
(($(grep -c af_xdp:both devices.log || true) == 0))
bowline echo --config a.toml --device af_xdp:both 2>a.log && false
advised=$(grep -o 'bond:af_xdp:a0+af_xdp:a1' a.log)

step "$advised"
ip link del both
for name in a0 a1; do
    ip link set "$name" up
    await has_link "$name"
done
start_a "$advised"
runs_in zero-copy
ping_a
for cable in "$card_a" "$card_spare"; do
    step "without the cable of $cable"
    host pull "$cable"
    ping_a
    host connect "$cable"
    await has_link a0
done
has_switched_over 2
stop_echo
