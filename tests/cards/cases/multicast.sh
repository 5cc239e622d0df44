# shellcheck shell=bash disable=SC2154
# A card's filter is opened at run time for a topic's group, in either family, and again after the card has been replaced.
# cards: e1000e

is_served() {
    bowline ctl --socket a.sock --json topics 2>/dev/null | grep "\"way\": *\"$1\"" >/dev/null
}
has_lines() {
    (($(wc -l <received) == poured))
}
pour() {
    seq $((poured + 1)) $((poured + $1)) >&3
    poured=$((poured + $1))
}

# start_feed GROUPS
start_feed() {
    local options=(-o "multicast=$1" -o suspect_after=100s)
    poured=0
    rm -f ticks
    mkfifo ticks
    : >received
    bowline sub md.xnas --lines --from first --config b.toml --address 10.0.0.2/24,fd00::2/64 "${options[@]}" \
        >>received 2>b.log &
    subscriber=$!
    bowline pub md.xnas --lines --hold-for b --hold-limit 10min --config a.toml --address 10.0.0.1/24,fd00::1/64 \
        "${options[@]}" -o "control_socket=$PWD/a.sock" <ticks >a.log 2>&1 &
    publisher=$!
    exec 3>ticks
}

# Only a subscriber that hears the group is moved to it.
finish_by_multicast() {
    await is_served multicast
    pour 5000
    await has_lines
    exec 3>&-
    wait "$publisher"
    kill "$subscriber"
    wait "$subscriber"
    seq "$poured" | cmp - received
}

step "IPv6"
start_feed ff15::900/120
finish_by_multicast

step "IPv4, and the subscriber's card is replaced"
start_feed 239.9.0.0/24
await is_served multicast
host remove "$card_b"
await grep -q 'the card has been removed' b.log
await test ! -e "/sys/bus/pci/devices/$card_b"
pour 1000
await is_served unheard
await host insert "$card_b"
await test -e "/sys/bus/pci/devices/$card_b/iommu_group"
await bind_card "$card_b"
finish_by_multicast
