# shellcheck shell=bash disable=SC2154
# A stream from a bond arrives exactly once although the active member loses its cable, and the next one is replaced.
# cards: virtio e1000e
# spare: yes

has_two_paths() {
    (($(bowline ctl --socket a.sock peers | grep -cE '^pci:[^ ]+ +yes +(yes|no) +up' || true) == 2))
}

start_bond_stream "bond:pci:$card_a+pci:$card_spare"
step "the members hear each other's probes"
await has_two_paths
step "the active member's cable is pulled"
switch_over "$card_a" "$card_spare"
host connect "$card_a"
await grep -q "member 'pci:$card_a': the link is up" a.log

step "the other member is replaced"
host remove "$card_spare"
await grep -q "switched over from 'pci:$card_spare' to 'pci:$card_a'" a.log
await test ! -e "/sys/bus/pci/devices/$card_spare"
await host insert "$card_spare"
await test -e "/sys/bus/pci/devices/$card_spare/iommu_group"
await bind_card "$card_spare"
host pull "$card_a"
await has_switched_over 3
await_progress
step "the stream ends"
finish_stream
