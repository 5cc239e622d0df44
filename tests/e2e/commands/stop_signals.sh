#!/usr/bin/env bash
# SIGTERM, SIGINT and SIGHUP end `bowline node` in order: exit status 0, the peer told at once, nothing left on the machine.
source "$(dirname "$0")/../helpers/lib.sh"
source "$(dirname "$0")/../helpers/netns.sh"
source "$(dirname "$0")/../helpers/nodes.sh"
need_bowline
enter_own_mounts "$@"
# Other programs' files must not count as leftovers.
export RUNTIME_DIRECTORY=$work
if [[ -n ${in_own_mounts:-} ]] && mountpoint -q /dev/hugepages; then
    mount -t hugetlbfs nodev /dev/hugepages
fi

# Lists possible leftovers: hugetlbfs pages and EAL runtime directories. All processes share the empty one that EAL
# insists on, `rte`.
residue() {
    find /dev/hugepages "$RUNTIME_DIRECTORY/dpdk" -mindepth 1 ! -name rte 2>/dev/null | sort || true
}

residue >"$work/residue.before"
for signal in TERM INT; do
    step "SIG$signal"
    start survivor on_memif b node --json -o suspect_after=5min
    start stopped on_memif a node --json -o suspect_after=5min
    await_event survivor peer_up peer=a
    await_event stopped peer_up peer=b
    kill "-$signal" "${pids[stopped]}"
    finish_ok stopped 10
    await_event survivor peer_down peer=a down=stopped
    kill -TERM "${pids[survivor]}"
    finish_ok survivor 10
done
residue >"$work/residue.after"
diff "$work/residue.before" "$work/residue.after" || fail "engines left files behind"

step "SIGHUP, without a file to reread"
may_or_leave_out "SIGHUP on af_packet" network || exit 0
net_make
start survivor on_veth b node --json -o suspect_after=5min
a_is af_packet:eth0
start stopped ip netns exec "$net-a" env --default-signal=HUP "$BOWLINE" node --json -o suspect_after=5min "${node_options[@]}"
await_event survivor peer_up peer=a
await_event stopped peer_up peer=b
kill -HUP "${pids[stopped]}"
finish_ok stopped 10
await_event survivor peer_down peer=a down=stopped
says survivor "'a' is down: it shut down cleanly" || fail "b does not say why a is down"
