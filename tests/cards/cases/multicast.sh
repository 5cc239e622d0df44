# shellcheck shell=bash disable=SC2154
# A card's filter is opened at run time for a topic's groups on both lines, one in each family, and again after the
# card has been removed.
# cards: e1000e

is_on_multicast() {
    bowline ctl --socket a.sock --json topics 2>/dev/null | grep '"way": *"multicast"' >/dev/null
}
has_lines() {
    (($(wc -l <received) == $1))
}
has_heard_both_lines() {
    (($(bowline ctl --socket b.sock --json counters | grep -Eo '"multicast_[ab]_packets": *[1-9]' | wc -l) == 2))
}
# feed FIRST LAST
feed() {
    await is_on_multicast
    seq "$1" "$2" >&3
    await has_lines "$2"
}

options=(-o multicast=239.9.0.0/24 -o multicast_b=ff15::900/120 -o suspect_after=100s)
mkfifo ticks
: >received
bowline sub md.xnas --lines --from first --config b.toml --address 10.0.0.2/24,fd00::2/64 "${options[@]}" \
    -o "control_socket=$PWD/b.sock" >>received 2>b.log &
subscriber=$!
bowline pub md.xnas --lines --hold-for b --hold-limit 10min --config a.toml --address 10.0.0.1/24,fd00::1/64 \
    "${options[@]}" -o "control_socket=$PWD/a.sock" <ticks >a.log 2>&1 &
publisher=$!
exec 3>ticks

step "both lines"
feed 1 20000
await has_heard_both_lines

step "the subscriber's card is removed and inserted"
host remove "$card_b"
await grep -q 'has been removed' b.log
seq 20001 21000 >&3
await test ! -e "/sys/bus/pci/devices/$card_b"
await host insert "$card_b"
await test -e "/sys/bus/pci/devices/$card_b/iommu_group"
await bind_card "$card_b"
await has_lines 21000
feed 21001 40000

exec 3>&-
wait "$publisher"
kill "$subscriber"
wait "$subscriber"
seq 40000 | cmp - received
