#!/usr/bin/env bash
# The emulated arm64 build together with the x86 build in build-test. The argument names a function below.
source "$(dirname "$0")/../e2e/helpers/lib.sh"
source "$source_root/tests/e2e/helpers/pub_sub.sh"
need_bowline
need_own_network "$@"
declare -A build_of=([arm64]=$build_root [x86]=$source_root/build-test)
declare -A python_of=([arm64]=$QEMU_LD_PREFIX/usr/bin/python3 [x86]=python3)
declare -A other_than=([arm64]=x86 [x86]=arm64)
cd "$work"

# on PROCESSOR COMMAND…: with that processor's `bowline`.
on() {
    BOWLINE=${build_of[$1]}/tools/bowline "${@:2}"
}

traces() {
    local seeds processor
    for seeds in 1..30 1000001..1000003 2000001..2000002 2900001..2900002; do
        step "the seeds $seeds give the same traces"
        for processor in x86 arm64; do
            # The last line says how long it took.
            "${build_of[$processor]}/tools/bowline" sim --seeds "$seeds" --jobs 1 --trace | sed '$d' >"$processor.trace"
        done
        lines_in x86.trace 1000 || fail "the trace is nearly empty"
        same_file x86.trace arm64.trace
    done
}

sealed() {
    local processor keys=(-o public_keys_file=all.keys -o security=sealed -o suspect_after=1min -o give_up=5min)
    "${build_of[x86]}/tools/bowline" key new a.key --name a >all.keys
    "${build_of[arm64]}/tools/bowline" key new b.key --name b >>all.keys
    awk 'BEGIN { for (i = 1; i <= 2000; i++) printf "%0" i "d\n", i }' >lines
    for processor in x86 arm64; do
        step "$processor publishes messages of 1 to 2000 bytes to ${other_than[$processor]}, encrypted over udp"
        input=lines start a on "$processor" on_udp a pub prices --lines --stay --json -o key=a.key "${keys[@]}"
        start b on "${other_than[$processor]}" on_udp b sub prices --lines --from first --count 2000 -o key=b.key "${keys[@]}"
        finish_ok b 120
        same_file lines b.out
        stop_publisher a
    done
}

# ledger PROCESSOR NAME ROLE OPTIONS…
ledger() {
    PYTHONPATH=$source_root/python BOWLINE_LIBRARY=${build_of[$1]}/engine/libbowline.so.1 exec "${python_of[$1]}" -B \
        "$source_root/tests/e2e/helpers/ledger.py" "${@:3}" -o "name=$2" -o "device=host:$work/group" \
        -o suspect_after=1min -o give_up=5min
}
has_filled() {
    running gateway || fail "the gateway has ended"
    (($(grep -c ^filled gateway.out) >= $1))
}
# snapshot_of REPLICA: the last order of its newest snapshot.
snapshot_of() {
    "${build_of[x86]}/tools/bowline" ctl --socket "$work/$1.sock" replicas --json | grep -oP '"snapshot":\K\d+' | sort -n | tail -n 1
}
has_snapshot_beyond() {
    (($(snapshot_of "$1") + 0 > $2))
}

# The gateway checks the results of all orders, and each result shows the state of the service.
stored() {
    local processor name round=0 saved=0
    for processor in x86 arm64 x86; do
        step "replicas on $processor go on from the journals and snapshots so far, with a gateway on the other processor"
        for name in r1 r2; do
            start "$name" ledger "$processor" "$name" service -o "control_socket=$work/$name.sock" -o "journal=$work/$name" \
                -o replicas=orders=r1,r2,reports=r1,r2 -o replica_groups=desk=orders,reports -o failover_after=5s
        done
        wait_for 120 "r1 to load its state" says r1 '^loaded'
        at_least "$(cut -d' ' -f2 r1.out)" "$saved" || fail "r1 has not loaded the snapshot of order $saved"
        start gateway ledger "${other_than[$processor]}" "gateway$((++round))" gateway
        wait_for 300 "120 orders" has_filled 120
        stop gateway
        wait_for 120 "a new snapshot" has_snapshot_beyond r1 "$saved"
        saved=$(snapshot_of r1)
        kill -TERM "${pids[r1]}" "${pids[r2]}"
        for name in r1 r2; do
            finish_ok "$name" 120
            "${build_of[${other_than[$processor]}]}/tools/bowline" journal verify "$name" &>verify.err ||
                fail "the journal of $name is not sound"
        done
    done
}

"$1"
