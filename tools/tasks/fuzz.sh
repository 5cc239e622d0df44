#!/usr/bin/env bash
# `./run fuzz [--time DURATION] [TARGET…]`: searches with each fuzz target in turn, by default with all, for a minute
# each (docs/internals/FUZZING.md).
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/build.sh

readonly tree=build-fuzz
known=()
for corpus in tests/fuzz/corpus/*/; do
    known+=("$(basename "$corpus")")
done

refuse() {
    printf './run fuzz: %s\n' "$1" >&2
    exit 2
}

# set_time DURATION: libFuzzer takes 0 for "without end", and counts seconds in 32 bits.
set_time() {
    [[ $1 =~ ^0*([1-9][0-9]{0,4})\ ?(s|m|min|h)?$ ]] ||
        refuse "--time is \"$1\"; give the time for each target as 1 to 99999 and a unit, such as 90s, 10min or 2h"
    case ${BASH_REMATCH[2]} in
        h) seconds=$((BASH_REMATCH[1] * 3600)) ;;
        m | min) seconds=$((BASH_REMATCH[1] * 60)) ;;
        *) seconds=${BASH_REMATCH[1]} ;;
    esac
}

add_target() {
    local name
    for name in "${known[@]}"; do
        if [[ $name == "$1" ]]; then
            targets+=("$1")
            return
        fi
    done
    refuse "unknown argument \"$1\" (known: --time DURATION ${known[*]})"
}

seconds=60
targets=()
while (($# > 0)); do
    case $1 in
        --time)
            (($# > 1)) || refuse '--time needs the time for each target, such as 90s, 10min or 2h'
            shift
            set_time "$1"
            ;;
        --time=*) set_time "${1#*=}" ;;
        *) add_target "$1" ;;
    esac
    shift
done
((${#targets[@]} > 0)) || targets=("${known[@]}")

trap 'give_back "$tree"' EXIT
trap 'exit 130' INT
ensure_deps build fuzz
configure_sanitized "$tree" address,undefined -Dfuzz_search=true
grep -q -- -fsanitize=fuzzer "$tree/build.ninja" ||
    refuse "libFuzzer needs clang, and $tree was set up with another compiler: install clang and remove $tree"
compile "$tree" "${targets[@]/#/tests/fuzz/fuzz-}"

failed=()
for target in "${targets[@]}"; do
    printf '\n== %s, %d s ==\n' "$target" "$seconds"
    python3 tests/fuzz/run.py --seconds "$seconds" "$tree/tests/fuzz/fuzz-$target" || failed+=("$target")
done
printf '\n'
((${#failed[@]} == 0)) || printf 'FAILED: %s\n' "${failed[@]}"
printf '%d passed, %d failed\n' $((${#targets[@]} - ${#failed[@]})) "${#failed[@]}"
((${#failed[@]} == 0))
