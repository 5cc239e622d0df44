#!/usr/bin/env bash
# 64 MiB under 5% loss each way: the SHA-256 must match. With checks_timing, the goodput is no less than 0.7 of the same
# run's lossless goodput. That needs `congestion = fixed`, because the default treats 5% loss as congestion.
# Guards R9.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
net_make

rounds=1 options=()
! checks_timing || options=(-o congestion=fixed)
! checks_timing || rounds=7 # interleaved; the median ratio counts, as single rounds vary by about 20%
readonly ratio_min=0.7

random_file "$work/file" $((64 << 20))

for ((round = 1; round <= rounds; round++)); do
    for loss in 0 5; do
        net_loss "$loss"
        transfer on_veth "$work/file" 180 "${options[@]}"
        seconds[loss]=$(figure sender seconds)
    done
    ratio=$(awk -v clean="${seconds[0]}" -v lossy="${seconds[5]}" 'BEGIN { printf "%.3f", clean / lossy }')
    step "round $round: ${seconds[0]} s without loss, ${seconds[5]} s with 5% each way: ratio $ratio"
    printf '%s\n' "$ratio" >>"$work/ratios"
done
checks_timing || exit 0
median=$(sort -n "$work/ratios" | sed -n "$(((rounds + 1) / 2))p")
at_least "$median" "$ratio_min" || fail "goodput under loss is $median of the lossless goodput, expected at least $ratio_min"
