# shellcheck shell=bash disable=SC2154 # source_root and pids come from lib.sh
# A machine with containers, as Docker sets it up, and another machine. Each is a network namespace. Sourced after
# lib.sh.
#
#   containers (172.17.0.N) ── docker0 (172.17.0.1) machine (192.0.2.1) ── outside (192.0.2.2)

net=bl$$
spaces=()

# inside NAMESPACE COMMAND…: becomes the command.
inside() {
    exec ip netns exec "$net-$1" "${@:2}"
}

add_space() {
    ip netns add "$net-$1" || leave_out "needs network namespaces, which this kernel or container refuses"
    spaces+=("$1")
    ip -n "$net-$1" link set lo up
}

delete_network() {
    local space
    for space in "${spaces[@]}"; do
        ip netns delete "$net-$space"
    done
    spaces=()
}
on_exit delete_network

# make_network hairpin|proxy: says how a container reaches a published port of its own machine. Docker starts a proxy
# for that, unless it has `userland-proxy: false`.
make_network() {
    need_command ip nft
    delete_network
    hairpin=$1
    add_space machine
    add_space outside
    ip -n "$net-machine" -batch - <<EOT
link add docker0 up type bridge
address add 172.17.0.1/16 dev docker0
link add eth0 up type veth peer name eth0 netns $net-outside
address add 192.0.2.1/24 dev eth0
EOT
    ip -n "$net-outside" -batch - <<<$'address add 192.0.2.2/24 dev eth0\nlink set eth0 up'
    (inside machine sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward')
    (inside machine nft -f -) <<EOT
table ip nat {
    chain docker { $([[ $hairpin == hairpin ]] || echo 'iifname "docker0" return;') }
    chain prerouting { type nat hook prerouting priority -100; fib daddr type local jump docker; }
    chain output { type nat hook output priority -100; ip daddr != 127.0.0.0/8 fib daddr type local jump docker; }
    chain postrouting {
        type nat hook postrouting priority 100
        ip saddr 172.17.0.0/16 oifname != "docker0" masquerade
        ip saddr 172.17.0.0/16 ct status dnat masquerade
    }
}
EOT
}

# add_container NAME PORT [INNER_PORT]: as `docker run -p PORT:7727/udp` does.
add_container() {
    local address=172.17.0.${#spaces[@]} inner=${3:-7727}
    add_space "$1"
    ip -n "$net-machine" link add "veth$2" up master docker0 type veth peer name eth0 netns "$net-$1"
    ip -n "$net-$1" -batch - <<EOT
address add $address/16 dev eth0
link set eth0 up
route add default via 172.17.0.1
EOT
    (inside machine nft add rule ip nat docker udp dport "$2" dnat to "$address:$inner")
    [[ $hairpin == hairpin ]] ||
        start "proxy-$1" inside machine python3 -S "$source_root/tests/e2e/helpers/udp_proxy.py" "$2" "$address" "$inner"
}

kill_all() {
    local name
    for name in "${!pids[@]}"; do
        if running "$name"; then
            kill_hard "$name"
        else
            finish "$name" 1
        fi
    done
}
