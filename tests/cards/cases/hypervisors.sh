# shellcheck shell=bash disable=SC2154
# What a hypervisor's settings do to a virtio card.
# cards: virtio-1400 virtio-without-iommu

if [[ $card == virtio-1400 ]]; then
    step "the automatic MTU is the network's"
    start_echo -o mtu=auto
    grep -q 'MTU 1400' b.log
    ping_b --size 4000 -o mtu=auto
    stop_echo
else
    step "a start that hangs says so, and one signal ends it"
    bowline echo --config b.toml >b.log 2>&1 &
    pid=$!
    await grep -q 'still waiting for .*iommu_platform' b.log
    kill "$pid"
    status=0
    wait "$pid" || status=$?
    ((status == 1))
    grep -E 'gave up waiting .* after [1-4]?[0-9] s' b.log
fi
