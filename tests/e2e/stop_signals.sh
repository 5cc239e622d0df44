#!/usr/bin/env bash
# SIGTERM, SIGINT and SIGHUP end `bowline node` in order: exit status 0, the peer told at once, nothing left on the machine.
source "$(dirname "$0")/lib.sh"
source "$(dirname "$0")/netns.sh"
source "$(dirname "$0")/nodes.sh"
need_bowline

# Lists possible leftovers: hugetlbfs pages and EAL runtime directories. All processes share the empty one that EAL
# insists on, `rte`.
residue() {
    find /dev/hugepages /var/run/dpdk "${XDG_RUNTIME_DIR:-/tmp}/dpdk" -mindepth 1 ! -name rte 2>/dev/null | sort || true
}

residue >"$work/residue.before"
for signal in TERM INT; do
    step "SIG$signal"
    start survivor on_memif b node
    start stopped on_memif a node
    wait_for 20 "b to see a" says survivor '\ba\b.*\bup\b|\bup\b.*\ba\b'
    wait_for 20 "a to see b" says stopped '\bb\b.*\bup\b|\bup\b.*\bb\b'
    kill "-$signal" "${pids[stopped]}"
    finish_ok stopped 10
    wait_for 10 "b to be told that a has stopped" says survivor "'a' is down: it stopped in order"
    kill -TERM "${pids[survivor]}"
    finish_ok survivor 10
done
residue >"$work/residue.after"
diff "$work/residue.before" "$work/residue.after" || fail "engines left files behind"

step "SIGHUP, without a file to reread"
need_root "network namespaces and packet sockets"
net_make
start survivor on_veth b node
a_is af_packet:eth0
start stopped ip netns exec "$net-a" env --default-signal=HUP "$BOWLINE" node "${node_options[@]}"
wait_for 20 "b to see a" says survivor "'a' is up"
wait_for 20 "a to see b" says stopped "'b' is up"
kill -HUP "${pids[stopped]}"
finish_ok stopped 10
wait_for 10 "b to be told" says survivor "'a' is down: it stopped in order"
