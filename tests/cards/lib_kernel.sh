# shellcheck shell=bash disable=SC2154
# Follows lib.sh if the cards keep Linux's drivers. The guest then has ip, ss and ethtool too. Node a runs on af_xdp:a0,
# where the kernel has 10.0.0.100. Node b runs on udp, behind b0 in another namespace. The spare card is a1.

far() { ip netns exec "$card" "$@"; }
interface_of() { ls "$(find "/sys/bus/pci/devices/$1/" -name net)"; }
has_link() { [[ $(<"/sys/class/net/$1/operstate") == up ]]; }
kernel_answers() { far ping -c 1 -W 1 "$@" 10.0.0.100 >/dev/null; }

# start_a DEVICE OPTION…: an echo, as process $echo_pid.
start_a() {
    : >a.log
    bowline echo --config a.toml --device "$@" -o log_level=info -o control_socket=./a.sock >>a.log 2>&1 &
    echo_pid=$!
    await a_has_started_or_died
    kill -0 "$echo_pid"
}

a_has_started_or_died() {
    grep -q 'a on .*MTU' a.log || ! kill -0 "$echo_pid"
}

# ping_a OPTION…: with messages that fill several frames.
ping_a() {
    far bowline ping a --config b.toml --count 10 --size 8000 --wait "${patience}s" "$@" >b.log 2>&1 || log_the_link
}

# Fails, and leaves logs that tell a link that is dead from a node that does not answer.
log_the_link() {
    echo "$card: the ping of node a has failed" >&2
    ss --xdp --all --extended --oneline >sockets.log
    {
        kernel_answers -W 5 || echo "the kernel does not answer on a0 either"
        far ip neighbour
        ethtool -S a0 | grep -E 'packets|drops|kicks' | grep -v ': 0$' | xargs
        bowline ctl --socket a.sock counters | grep -E 'device|arp|hello|turns' | grep -v ' 0$' | xargs
    } >link.log 2>&1
    return 1
}

# runs_in zero-copy|copy: by the node's word, and by the kernel's for the socket of each of a0's queues.
runs_in() {
    local flag=0 queues=(/sys/class/net/a0/queues/rx-*)
    [[ $1 == copy ]] || flag=1
    ss --xdp --all --extended --oneline >sockets.log
    (($(grep -c "a0:q.*zc:$flag" sockets.log) == ${#queues[@]}))
    grep -q 'native mode' a.log
    (($(grep -c 'native mode, zero-copy' a.log || true) == flag))
}

is_listening() { [[ -n $(ss -Hltn sport 2222) ]]; }

# The kernel's own TCP, in frames as long as the MTU allows.
kernel_receives() {
    head -c 100000 /dev/urandom >tcp_sent
    timeout "$patience" nc -l -p 2222 -e dd of=tcp_received status=none &
    await is_listening
    far bash -c 'cat tcp_sent >/dev/tcp/10.0.0.100/2222'
    wait $!
    cmp tcp_sent tcp_received
}

# The previous model's cards make way.
ip netns add "before-$card"
for name in a0 a1; do
    [[ ! -e /sys/class/net/$name ]] || ip link set "$name" netns "before-$card"
done
ip netns add "$card"
ip link set "$(interface_of "$card_a")" name a0 up
ip link set "$(interface_of "$card_b")" netns "$card" name b0 up
[[ -z $card_spare ]] || ip link set "$(interface_of "$card_spare")" name a1
ip link set lo up
ip address add 10.0.0.100/24 dev a0
far ip address add 10.0.0.2/24 dev b0
far ip route add 224.0.0.0/4 dev b0
far ethtool -K b0 tx off >/dev/null # a tap would pass unfinished checksums on
sed -i -e '/^memory/d' -e 's/^device = .*/device = "af_xdp:a0"/' a.toml
sed -i -e '/^memory/d' -e 's/^device = .*/device = "udp"/' -e 's|/24||' b.toml
await kernel_answers
