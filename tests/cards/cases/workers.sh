# shellcheck shell=bash disable=SC2154
# The second of two workers serves its peer, or the card is refused for having one queue.
# cards: vmxnet3 virtio igb

# Peers are dealt out in order, so b is the second worker's.
sed -i -e '/packet_pool/d' -e 's/^\[\[peer\]\]/&\nname = "absent"\naddress = "10.0.0.3"\n&/' a.toml
two=(-o mode=dedicated -o workers=2 -o idle_sleep=1ms)
step "two workers"
if [[ $card == virtio ]]; then
    ping_b "${two[@]}" && false
    grep -q "the device has only 1: lower 'workers'" a.log
else
    start_echo
    ping_b --size 4000 "${two[@]}"
    stop_echo
fi
