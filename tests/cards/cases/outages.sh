# shellcheck shell=bash disable=SC2154
# A stream arrives exactly once although a cable is pulled and the cards at both ends are replaced.
# cards: e1000e vmxnet3 virtio e1000 igb

# replace ADDRESS LOG
replace() {
    host remove "$1"
    await grep -q 'the card has been removed' "$2"
    await test ! -e "/sys/bus/pci/devices/$1" # the kernel lets go only after the engine has
    await host insert "$1"
    await test -e "/sys/bus/pci/devices/$1/iommu_group"
    await bind_card "$1"
    await_progress
}

step "a stream starts"
start_stream
step "the cable is pulled"
host pull "$card_a"
await grep -q 'the link is down' a.log
host connect "$card_a"
await_progress
step "the sender's card is replaced"
replace "$card_a" a.log
step "the receiver's card is replaced"
replace "$card_b" b.log
step "the stream ends"
finish_stream
