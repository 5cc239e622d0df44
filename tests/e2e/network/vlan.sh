#!/usr/bin/env bash
# Nodes on the same VLAN communicate over a real interface; an untagged node's frames are dropped and counted.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
need_rights network
net_make
net_watch tagged 'iifname "port_a" vlan id 7'

step "both are tagged"
start echo on_veth b echo -o vlan=7
start ping on_veth a ping b --count 50 --wait 5min --json -o vlan=7
finish_ok ping 60
[[ $(figure ping count) == 50 ]] || fail "$(figure ping count) of 50 pings were answered"
(($(net_watched tagged) >= 50)) || fail "only $(net_watched tagged) packets carried the tag"

step "one is not"
start untagged on_veth a ping b --wait 1s
finish untagged 30
((status == 1)) || fail "a node without the tag ended with status $status, expected 1"
says untagged 'did not come up' || fail "a node without the tag does not say that its peer did not come up"
has_counted() {
    "$BOWLINE" ctl --socket "$work/b.sock" counters | grep '^control_wrong_vlan ' >/dev/null
}
wait_for 20 "b to count what came without the tag" has_counted
kill -TERM "${pids[echo]}"
finish_ok echo 20
