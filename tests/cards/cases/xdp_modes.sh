# shellcheck shell=bash disable=SC2154
# af_xdp on Linux's own drivers, beside the kernel's TCP: with and without copies and huge pages, on one queue and several.
# cards: igb virtio virtio-queues
# driver: kernel

# check zero-copy|copy OPTION…
check() {
    local device=af_xdp:a0
    [[ $1 == zero-copy ]] || device+=,force_copy=1
    step "$queues queues: $*"
    start_a "$device" "${@:2}"
    ping_a
    kernel_receives
    runs_in "$1"
    (($(grep -c 'invalid:[1-9]' sockets.log || true) == 0))
    (($(grep -c 'opening it again' a.log || true) == 0))
    stop_echo
}

# virtio adds a queue for each CPU when it gets an XDP program, if it has that many to spare.
if [[ $card == virtio-queues ]]; then
    step "queues that come with the program"
    ethtool -L a0 combined 2
    start_a af_xdp:a0
    grep -q "put all of the NIC's queues to use" a.log
    ping_a
    runs_in copy
    stop_echo
fi

declare -A counts=([igb]="1 4" [virtio]=1 [virtio-queues]=4)
for queues in ${counts[$card]}; do
    ethtool -L a0 combined "$queues"
    check zero-copy -o hugepages=on
    check zero-copy -o hugepages=off
    check copy -o "hugepages=$( ((queues == 1)) && echo on || echo off)"
done

step "the kernel's traffic goes on beside a stopped node, and after a killed one"
start_a af_xdp:a0
kill -STOP "$echo_pid"
await kernel_answers
kernel_receives
kill -9 "$echo_pid"
wait "$echo_pid" || true
await kernel_answers
check zero-copy
