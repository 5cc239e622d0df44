#!/usr/bin/env bash
# A node on `udp` follows the kernel's interfaces and routes: their MTU, rp_filter, and IPv6 privacy addresses.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
need_command sysctl
net_make

for side in a b; do
    in_ns "$side" sysctl -qw net.ipv6.conf.eth0.{accept_dad=0,use_tempaddr=2,disable_ipv6=0}
    ip -n "$net-$side" link set eth0 mtu 1450
    ip -n "$net-$side" address add "fd77::$side/64" dev eth0 mngtmpaddr nodad
done
ip -n "$net-a" -batch - <<END
link set lo up
link add jumbo mtu 9000 type veth peer name line.b mtu 1400
link set jumbo up
link set line.b up
address add 10.77.0.1/24 dev eth0
address add 10.78.0.1/24 dev jumbo
address add 10.79.0.1/24 dev line.b
route add 10.80.0.0/24 via 10.78.0.9
route add 10.77.0.3 dev eth0 mtu 1200
route add 239.9.1.0/24 dev line.b
END

# doctor OPTIONS…
doctor() {
    in_ns a "$BOWLINE" doctor --device udp --name a --wait 1ms -o "control_socket=$work/none.sock" "$@" \
        >"$work/doctor.err" 2>&1 || fail "doctor says that a node would not start with $*"
}
# selects MTU OPTIONS…
selects() {
    doctor -o mtu=auto "${@:2}"
    says doctor "^good +mtu +mtu = $1;" || fail "the MTU is not $1 with ${*:2}"
}
has_temporary_address() {
    [[ -n $(ip -n "$net-$1" -6 address show temporary -tentative) ]]
}
on_wildcard() {
    local peer=b
    [[ $1 == a ]] || peer=a
    exec ip netns exec "$net-$1" "$BOWLINE" "$2" --device udp --name "$1" --peer "$peer=fd77::$peer" \
        -o control_socket=none "${@:3}"
}

step "nodes on wildcards meet in spite of privacy addresses, and their packets fit the interface"
for side in a b; do
    wait_for 30 "a privacy address of $side" has_temporary_address "$side"
done
random_file "$work/file" 50000
transfer on_wildcard "$work/file" 60 -o mtu=auto

step "mtu = auto"
lines=(--address 10.77.0.1 --peer b=10.77.0.2 -o multicast=239.128.0.0/24 -o multicast_b=239.9.1.0/24)
selects 1450 --address 10.77.0.1 --peer b=10.77.0.2
selects 1450 --address fd77::a --peer b=fd77::b
selects 1200 --peer b=10.77.0.2 --peer c=10.77.0.3
selects 9000 --peer b=10.78.0.2
selects 1500 --peer behind_router=10.80.0.2
selects 1400 --peer without_route=10.81.0.2
selects 1450 --address 10.77.0.1 --peer without_route=10.81.0.2
selects 1400 "${lines[@]}"

step "doctor and the log name rp_filter and a flooded range, and doctor names an MTU that is too large"
in_ns a sysctl -qw net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.line/b.rp_filter=0
remedy='sysctl -w net.ipv4.conf.line/b.rp_filter=2'
doctor "${lines[@]}"
says doctor "^unreachable +mtu .*'line.b' has an MTU of 1400" || fail "doctor accepts the MTU"
start a ip netns exec "$net-a" "$BOWLINE" node --device udp --name a -o "control_socket=$work/a.sock" "${lines[@]}"
await_node a
kill -TERM "${pids[a]}"
finish_ok a 20
for name in doctor a; do
    for words in "multicast_b.* arrive on 'line.b'.* uses 'eth0'" "$remedy" '239.128.0.0/24 .* flood'; do
        says "$name" "$words" || fail "$name does not say: $words"
    done
done
in_ns a sh -c "$remedy" >/dev/null
doctor "${lines[@]}"
! says doctor rp_filter || fail "doctor objects to loose mode"
ip -n "$net-a" address flush line.b
ip -n "$net-a" route replace 239.9.1.0/24 dev line.b
doctor "${lines[@]}"
says doctor "give 'line.b' an IPv4 address" || fail "doctor accepts loose mode without an address"
