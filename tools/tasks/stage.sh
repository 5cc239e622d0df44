#!/usr/bin/env bash
# One step of `./run test`, which test.sh schedules. SELECTION is for select_tests.py: suites, and conditions.
#
#   stage.sh build FOLDER SELECTION…            configures, and builds what the tests need
#   stage.sh run FOLDER REPORTS SELECTION…      runs them, and leaves the results in REPORTS for test_report.py
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/build.sh

prefer_debians_python

readonly test_mib=800 # the memory for each of the tests that run at once
readonly jobs_max=16  # starts of DPDK take turns on a machine, so more tests would only wait for each other

configure_asan() {
    configure_sanitized "$1" address,undefined -Ddpdk=disabled -Doptimize_cold=false
}

build() {
    local folder=$1 targets
    case $folder in
        build) configure_release ;;
        build-test) configure_for_tests ;;
        build-asan) unchecked=tools/tasks/ubsan_in_ci.txt configure_asan "$folder" ;;
        build-asan-full) configure_asan "$folder" ;;
        build-tsan) configure_sanitized "$folder" thread -Ddpdk=disabled ;;
        build-small) configure_quickly "$folder" -Doptimization=0 -D{dpdk,etcd,metrics}=disabled ;;
    esac
    ninja -C "$folder" build.ninja # brings the list of tests up to date
    targets=$(tools/tasks/select_tests.py "$@" --targets)
    # shellcheck disable=SC2086 # a list of words
    [[ -z $targets ]] || compile "$folder" $targets
}

# The summary has the totals. This outlives a SIGTERM: meson reports that signal before it ends the tests.
without_totals() {
    trap '' TERM
    grep --line-buffered -aEv '^((Ok|Expected Fail|Fail|Unexpected Pass|Skipped|Timeout): +[0-9]+ *|Full log written to .*|)$'
}

run() {
    local folder=$1 reports=$2 names log=stage-$$-log options jobs extra=0 wrapper=${PWD@Q}/tools/tasks/own_report.sh
    names=$(tools/tasks/select_tests.py "$folder" "${@:3}")
    [[ -n $names ]] || return 0
    python3 -m compileall -qq python/bowline || true # or each of them would compile the package again
    export RC_PARAMS=${RC_PARAMS-seed=1} # RapidCheck would choose other inputs in each run
    export ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=1:strict_string_checks=1:abort_on_error=1
    export UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1
    export TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1
    # Older ThreadSanitizers cannot map their shadow memory with more than 28 bits of address randomization.
    if [[ $folder == build-tsan ]] && (($(cat /proc/sys/vm/mmap_rnd_bits 2>/dev/null || echo 28) > 28)); then
        wrapper="setarch -R $wrapper"
    fi
    # Whole processes spend much of their time waiting.
    [[ $folder == *san* || $3 == @(unit|mutants|explore|tasks) ]] || extra=1
    jobs=$(tools/tasks/jobs.sh "$test_mib" "$extra")
    options=("--wrapper=${PWD@Q}/tests/apart.sh $wrapper" --num-processes "$((jobs < jobs_max ? jobs : jobs_max))")
    # The limits in meson.build are those of a quiet machine. Through a pipe, meson prints whole lines, which others
    # can share a terminal with.
    # shellcheck disable=SC2086 # a list of words
    GTEST_OUTPUT="json:$PWD/$reports/" PYTHONUNBUFFERED=1 meson test -C "$folder" --no-rebuild --print-errorlogs \
        --timeout-multiplier 5 --logbase "$log" "${options[@]}" $names | without_totals || true
    # Without a log meson itself has failed, and so does this step.
    cat "$folder/meson-logs/$log"*.json >>"$reports/meson.json"
    cat "$folder/meson-logs/$log"*.txt >>"$reports/output.txt"
    rm -f "$folder/meson-logs/$log"*
}

"$@"
