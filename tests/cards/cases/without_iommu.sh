# shellcheck shell=bash disable=SC2154
# A machine without an IOMMU, as in most clouds: the advice works there, also for a card with I/O ports.
# cards: virtio-legacy
# iommu: no

step "the advice is uio_pci_generic"
echo "$card_a" >"/sys/bus/pci/devices/$card_a/driver/unbind"
ping_b && false
grep -q -e "--bind=uio_pci_generic $card_a" a.log
bind_card "$card_a"

step "inline and dedicated workers may use the ports"
start_echo -o mode=dedicated -o idle_sleep=1ms
ping_b
stop_echo
