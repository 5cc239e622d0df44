#!/usr/bin/env bash
# Takes the figures of docs/reference/PERFORMANCE.md and the README. Each part is stored in bench/report.json as soon as
# it is done, and the pages are regenerated at the end. It needs root, and all that bench/products.sh needs. Run nothing
# else meanwhile, because every other process shows in the tails.
#
#   bench/figures.sh [PART…]              without a part: all, the README's first
#   bench/figures.sh --prepare [PART…]    only builds what they need
#   bench/figures.sh --trial [PART…]      tries them briefly, and leaves the report and the pages alone
#
# BUILD is the build directory, by default build. What each part has written stays in BUILD/bench/figures.
set -euo pipefail
build=$(realpath -m "${BUILD:-$(dirname "$0")/../build}")
cd "$(dirname "$0")/.."
export BUILD=$build
out=$build/bench/figures
report=bench/report.json
all=(tick-to-trade devices commit comparison goodput traffic ingest stores replicas market journal)
mode=measure

fail() {
    printf 'bench/figures.sh: %s\n' "$1" >&2
    exit 2
}

prepare() {
    case $1 in
        comparison | goodput | traffic) bench/products.sh --prepare ;;
        stores) bench/stores/compare.py --build "$build" --prepare ;;
        ingest | market) ninja --quiet -C "$build" "bench/$1/$1-bench" ;;
    esac
}

# rounds N: prints N, or 1 in a trial.
rounds() { if [[ $mode == trial ]]; then echo 1; else echo "$1"; fi; }

# bench PART PAIRS TIME COMMAND…: COMMAND takes the options of `bowline bench`.
bench() {
    local part=$1 pairs=$2 time=$3
    shift 3
    [[ $mode != trial ]] || pairs=3 time=20ms
    "$@" --pairs "$pairs" --time "$time" --output "$out/$part" &&
        tools/tasks/bench_report.py "$out/$part/report.json" --into "$report"
}

# script PART COMMAND…: COMMAND takes the name of a file for its figures.
script() {
    local part=$1
    shift
    "$@" "$out/$part.json" && tools/tasks/bench_report.py "$out/$part.json" --script "$part" --into "$report"
}

measure() {
    local bowline=$build/tools/bowline
    case $1 in
        tick-to-trade) bench "$1" 15 100ms "$bowline" bench --only tick-to-trade ;;
        devices) bench "$1" 15 40ms "$bowline" bench --quick --only host,memif,virtio,af_xdp,veth,udp ;;
        commit) bench "$1" 5 200ms "$bowline" bench --only durable ;;
        comparison) bench "$1" 15 40ms env JVM_SIZE=64 bench/products.sh --only comparison ;;
        goodput) bench "$1" 5 150ms bench/products.sh --only goodput ;;
        traffic) bench "$1" 9 100ms bench/products.sh --only traffic ;;
        journal) bench "$1" 5 100ms "$bowline" bench --quick --only journal ;;
        ingest) prepare "$1" && script "$1" "$build/bench/ingest/ingest-bench" "$(rounds 5)" 64 ;;
        stores) script "$1" bench/stores/compare.py --build "$build" --rounds "$(rounds 3)" --json ;;
        replicas)
            script "$1" env PYTHONPATH=python "BOWLINE_LIBRARY=$build/engine/libbowline.so.1" \
                bench/replicas/measure.py "$bowline" --rounds "$(rounds 3)" --json
            ;;
        market)
            prepare "$1" && script "$1" bench/market/run.py "$build/bench/market/market-bench" \
                --only={bytes,instructions,memory} --json
            ;;
    esac
}

if [[ ${1:-} == --@(prepare|trial) ]]; then
    mode=${1#--}
    shift
fi
(($# > 0)) || set -- "${all[@]}"
for part; do
    printf '%s\n' "${all[@]}" | grep -qxF -e "$part" || fail "there is no part '$part'; the parts are: ${all[*]}"
done
[[ -x $build/tools/bowline ]] || fail "there is no $build/tools/bowline: ./run build"
[[ $mode != measure ]] || ((EUID == 0)) || fail "this needs root, or the tables would lack the links between namespaces"
mkdir -p "$out"
if [[ $mode == trial ]]; then
    cp "$report" "$out/trial.json"
    report=$out/trial.json
fi

failed=()
for part; do
    began=$SECONDS
    if "${mode/trial/measure}" "$part"; then
        printf '== %s: done in %s s\n' "$part" $((SECONDS - began))
    else
        (($? != 130)) || exit 130
        failed+=("$part")
    fi
done
[[ $mode != measure ]] || tools/tasks/generate_docs.py
((${#failed[@]} == 0)) || fail "these parts have failed, and keep their earlier figures: ${failed[*]}"
