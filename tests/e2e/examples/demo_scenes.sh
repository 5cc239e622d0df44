#!/usr/bin/env bash
# The first two scenes of the demo, which check what they show and need no privileges: a stream between dedicated workers
# through a rotation and a view change, and the three JGroups bugs. A build without DPDK must say so, and play them too.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline

BOWLINE=$BOWLINE "$source_root/tools/tasks/demo.sh" bypass jgroups >"$work/demo.out"
if [[ -d $build_root/bench/limit ]]; then
    says demo "bypass the kernel on DPDK's memif" || fail "it has not used DPDK"
else
    says demo 'because this build has no DPDK' || fail "it does not say that DPDK is missing"
fi
for line in 'conn-id [0-9]+ becomes' 'delivered all [0-9,]+ messages' 'delivered 1 to '{3,26,20}' '; do
    says demo "$line" || fail "it has not shown '$line'"
done
