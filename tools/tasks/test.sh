#!/usr/bin/env bash
# `./run test`: builds and runs the stages of stages.txt, and adds them up in one summary.
#
# If there is enough memory, a stage's tests run while the next stage is built. The tests that need the machine to
# themselves run last, when nothing is being built any more.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/background.sh
source tools/tasks/build.sh
source tools/tasks/hugepages.sh

readonly hugepages_wanted=512 stage=tools/tasks/stage.sh jobs=tools/tasks/jobs.sh
readonly side_by_side_mib=3600 # a compiler, and a test of each of three stages
declare -rA script_of=([arm64]=tools/tasks/arm64.sh [debian]=tools/tasks/other_debian.sh) # instead of stage.sh
declare -rA toolchains_of=([bindings]='rust jdk' [old-releases]='rust jdk' [new-projects]='rust jdk maven'
    [nassau]='jdk maven' [arm64]='rust jdk')
readonly results=build-results
declare -rA tiers_of=([--quick]=quick [--ci]=ci [--slow]='ci all' [--all]='quick ci all')
declare -A tier_of=() folder_of=() tests_of=()
all_stages=()
while read -r name tier folder tests; do
    all_stages+=("$name")
    tier_of[$name]=$tier folder_of[$name]=$folder tests_of[$name]=$tests
done < <(grep -v '^#' tools/tasks/stages.txt)

stages=() # those that are wanted
built=()
report_options=()

usage_error() {
    printf './run test: %s (known: --quick --ci --slow --all --list --require-all %s)\n' "$1" "${all_stages[*]}" >&2
    exit 2
}

read_arguments() {
    local word scope='' named='' only_list='' groups=(build demo test)
    [[ ${CI:-} != true ]] || export BOWLINE_REQUIRE_ALL=1
    for word in "$@"; do
        case $word in
            --require-all) export BOWLINE_REQUIRE_ALL=1 ;;
            --list) only_list=yes ;;
            --quick | --ci | --slow | --all)
                [[ -z $scope || $scope == "$word" ]] || usage_error "$scope and $word exclude each other"
                scope=$word
                ;;
            *)
                [[ -n $word && -n ${folder_of[$word]:-} ]] || usage_error "unknown argument \"$word\""
                named+=" $word "
                ;;
        esac
    done
    [[ -n $named ]] || : "${scope:=--quick}"
    for word in "${all_stages[@]}"; do
        [[ -z $named || $named == *" $word "* ]] || continue
        if [[ ${tiers_of[${scope:---all}]} == *"${tier_of[$word]}"* ]]; then
            stages+=("$word")
            [[ ${tier_of[$word]} == quick ]] || groups+=("${tier_of[$word]}")
        elif [[ -n $named ]]; then
            usage_error "$word has no ${scope#--} tests"
        fi
    done
    [[ -z $only_list ]] || exec printf '%s\n' "${stages[@]}"
    [[ ${BOWLINE_REQUIRE_ALL:-} != 1 ]] || report_options+=(--require-all)
    ensure_deps "${groups[@]}"
}

# say WHAT: a heading, with the time since the start.
say() {
    printf '\n== at %d:%02d, %s ==\n' "$((SECONDS / 60))" "$((SECONDS % 60))" "$1"
}

# leave_out WHAT: records a skip for the summary.
leave_out() {
    report_options+=(--left-out "$1")
}

# Reserves huge pages for the tests that use them, if permitted. They take at most an eighth of the memory.
borrow_hugepages() {
    local reason pages=$(($("$jobs" memory) / 8 / 2))
    if reason=$(hugepages_may_reserve); then
        hugepages_borrow "$((pages < hugepages_wanted ? pages : hugepages_wanted))" && return
        reason="the kernel gave too few"
    fi
    leave_out "huge pages: $reason (DPDK may have run on ordinary pages)"
}

# start_step JOB build|run STAGE CONDITIONS…: a step of stage.sh, as a job.
start_step() {
    local script=${script_of[$3]:-$stage} tests reports=()
    read -ra tests <<<"${tests_of[$3]}"
    [[ $2 != run ]] || reports=("$results/$3")
    start_job "$1" "$script" "$2" "${folder_of[$3]}" "${reports[@]}" "${tests[@]}" "${@:4}"
}

# build_stage NAME: the compiler's output is shown only if the build fails.
build_stage() {
    say "building $1 in ${folder_of[$1]}"
    start_step building build "$1" >"$results/$1/build.log" 2>&1
    await_job building || ! tail -n 100 "$results/$1/build.log"
}

await_tests() {
    local name
    for name in "${!job_pids[@]}"; do
        await_job "$name" || report_options+=(--failed "$name: meson could not run the tests")
    done
}

clean_up() {
    trap '' INT TERM
    end_jobs
    hugepages_restore
    give_back build build-{test,asan,asan-full,tsan,small,arm64{,-root,-small},results,situations} python/bowline/__pycache__
}

prefer_debians_python # as the stages do, so that the same toolchains are found
read_arguments "$@"
trap clean_up EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

for name in "${stages[@]}"; do
    if [[ $name == @(e2e|dpdk|debian) || ${folder_of[$name]} == build ]]; then
        borrow_hugepages
        break
    fi
done
side_by_side=false
(($("$jobs" "$side_by_side_mib" 1) <= $("$jobs" cores))) || side_by_side=true
for name in "${stages[@]}"; do
    if [[ -n ${script_of[$name]:-} ]] && ! reason=$("${script_of[$name]}" can); then
        leave_out "$name: $reason"
        continue
    fi
    # shellcheck disable=SC2086 # a list of words
    if reason=$(toolchains_missing ${toolchains_of[$name]:-}) && [[ -n $reason ]]; then
        leave_out "$name: needs $reason"
        continue
    fi
    rm -rf "${results:?}/$name"
    mkdir -p "$results/$name"
    report_options+=("$name=$results/$name")
    "$side_by_side" || await_tests
    build_stage "$name" || continue
    built+=("$name")
    # The stages of build-test run side by side: whole processes wait much of the time, and a search uses one core.
    [[ ${folder_of[$name]} == build-test ]] || await_tests
    say "running $name"
    start_step "$name" run "$name" --cores shared
done
await_tests

say "the tests that run alone"
for name in "${built[@]}"; do
    start_step "$name" run "$name" --cores own
    await_tests
done

say "summary; each test's output is in $results"
python3 tools/tasks/test_report.py "${report_options[@]}"
