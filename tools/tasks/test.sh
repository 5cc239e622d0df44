#!/usr/bin/env bash
# `./run test`: builds and runs the stages that CONTRIBUTING.md lists, and adds them up in one summary.
#
# The release build comes first, and then the tests that need the machine to themselves. Meanwhile the other folders are
# built with whatever CPU time is left. Last come all the other tests, side by side.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/background.sh
source tools/tasks/build.sh
source tools/tasks/hugepages.sh

readonly hugepages_wanted=512 stage=tools/tasks/stage.sh other=tools/tasks/other_debian.sh
readonly all_stages=(dpdk e2e cards debian unit fuzz tsan small mutants) quick_stages=(dpdk e2e unit)
declare -rA folder_of=([dpdk]=build [e2e]=build [cards]=build [unit]=build-asan [fuzz]=build-asan [tsan]=build-tsan
    [small]=build-small [mutants]=build-mutants [debian]=build-debian)

declare -A wanted=()   # stage -> yes
declare -A unbuilt=()  # folder -> yes
conditions=()          # for select_tests.py
report_options=()

usage_error() {
    printf './run test: %s (known: --all --quick --slow --require-all %s)\n' "$1" "${all_stages[*]}" >&2
    exit 2
}

read_arguments() {
    local word scope='' stages=()
    [[ ${CI:-} != true ]] || export BOWLINE_REQUIRE_ALL=1
    for word in "$@"; do
        case $word in
            --require-all) export BOWLINE_REQUIRE_ALL=1 ;;
            --all | --quick | --slow)
                [[ -z $scope || $scope == "$word" ]] || usage_error "$scope and $word exclude each other"
                scope=$word
                ;;
            *)
                [[ -n $word && -n ${folder_of[$word]:-} ]] || usage_error "unknown argument \"$word\""
                stages+=("$word")
                ;;
        esac
    done
    if ((${#stages[@]} == 0)); then
        stages=("${all_stages[@]}")
        [[ ${scope:=--quick} != --quick ]] || stages=("${quick_stages[@]}")
    fi
    [[ $scope != --quick && $scope != --slow ]] || conditions=(--speed "${scope#--}")
    for word in "${stages[@]}"; do
        [[ $scope != --quick || " ${quick_stages[*]} " == *" $word "* ]] || usage_error "$word has no quick tests"
        wanted[$word]=yes
    done
    [[ ${BOWLINE_REQUIRE_ALL:-} != 1 ]] || report_options+=(--require-all)
    if [[ $scope == --quick ]]; then
        ensure_deps build demo test
    else
        ensure_deps build demo test all
    fi
}

# stages_in FOLDER: prints the wanted ones.
stages_in() {
    local name
    for name in "${all_stages[@]}"; do
        [[ -z ${wanted[$name]:-} || ${folder_of[$name]} != "$1" ]] || printf '%s\n' "$name"
    done
}

# say WHAT: a heading, with the time since the start.
say() {
    printf '\n== at %d:%02d, %s ==\n' "$((SECONDS / 60))" "$((SECONDS % 60))" "$1"
}

# leave_out WHAT: records a skip for the summary.
leave_out() {
    report_options+=(--left-out "$1")
}

# Reserves huge pages for the tests that use them, if permitted.
borrow_hugepages() {
    if ((EUID != 0)); then
        leave_out "huge pages: needs root (DPDK ran on ordinary pages)"
    elif [[ ! -d $hugepages_pool ]]; then
        leave_out "huge pages: this kernel has none (DPDK ran on ordinary pages)"
    else
        hugepages_borrow "$hugepages_wanted" ||
            leave_out "huge pages: the kernel gave too few (DPDK may have run on ordinary pages)"
    fi
}

# start_building FOLDER NICENESS: a job of that name, whose output is shown only if it fails.
start_building() {
    local stages command
    mapfile -t stages < <(stages_in "$1")
    ((${#stages[@]} > 0)) || return 0
    command=("$stage" build "$1" "${stages[@]}" "${conditions[@]}")
    [[ $1 != build-debian ]] || command=("$other" build)
    start_job "$1" "$2" "${command[@]}" >"$results/$1.log" 2>&1
}

# is_built FOLDER: waits for that.
is_built() {
    if [[ -n ${job_pids[$1]:-} ]] && ! await_job "$1"; then
        unbuilt[$1]=yes
        tail -n 100 "$results/$1.log"
    fi
    [[ -z ${unbuilt[$1]:-} ]]
}

# start_stage NAME CONDITIONS…: a job of that name, if the stage is wanted and built.
start_stage() {
    local name=$1 folder=${folder_of[$1]}
    [[ -n ${wanted[$name]:-} ]] && is_built "$folder" || return 0
    mkdir -p "$results/$name"
    start_job "$name" 0 "$stage" run "$folder" "$results/$name" "$name" "${conditions[@]}" "${@:2}"
}

await_stage() {
    [[ -z ${job_pids[$1]:-} ]] || await_job "$1" || report_options+=(--failed "$1: meson could not run the tests")
}

# run_stage NAME REMARK CONDITIONS…
run_stage() {
    [[ -z ${wanted[$1]:-} ]] || say "$1$2"
    start_stage "$1" "${@:3}"
    await_stage "$1"
}

run_other_debian() {
    [[ -n ${wanted[debian]:-} ]] || return 0
    say debian
    is_built build-debian || return 0
    start_job debian 0 "$other" test "$results/debian"
    await_stage debian
}

clean_up() {
    trap '' INT TERM
    end_jobs
    hugepages_restore
    give_back build build-{asan,tsan,small,mutants,results}
}

read_arguments "$@"
readonly results=build-results
rm -rf "$results"
mkdir "$results"
trap clean_up EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

if [[ -n ${wanted[debian]:-} ]] && ! reason=$("$other" can); then
    leave_out "debian: $reason"
    unset 'wanted[debian]'
fi
start_building build-debian 10
for folder in build-{asan,tsan,small,mutants}; do
    start_building "$folder" 19
done

mapfile -t stages < <(stages_in build)
if ((${#stages[@]} > 0)); then
    say "building"
    "$stage" build build "${stages[@]}" "${conditions[@]}" || unbuilt[build]=yes
fi
[[ -z ${wanted[dpdk]:-}${wanted[e2e]:-}${wanted[debian]:-} ]] || borrow_hugepages
for name in dpdk e2e cards; do
    run_stage "$name" ": the tests that run alone" --cores own
done
run_other_debian

[[ -z ${wanted[dpdk]:-}${wanted[e2e]:-} ]] || say "all other tests, side by side"
start_stage dpdk --cores shared
start_stage e2e --cores shared
for name in unit fuzz tsan small mutants; do
    run_stage "$name" "${job_pids[dpdk]:+, beside dpdk}${job_pids[e2e]:+, beside e2e}"
done
await_stage dpdk
await_stage e2e

say "summary; each test's output is in $results"
for name in "${all_stages[@]}"; do
    [[ -z ${wanted[$name]:-} ]] || report_options+=("$name=$results/$name")
done
python3 tools/tasks/test_report.py "${report_options[@]}"
