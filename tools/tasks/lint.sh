#!/usr/bin/env bash
# `./run lint`: static checks. Each counts as one in the summary line.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/background.sh
source tools/tasks/build.sh
source tools/tasks/deps.sh

# files_in SUFFIX FIRST-LINE: our files with that suffix, or whose first line matches; not what builds leave, nor what
# is kept of a release.
files_in() {
    local file first
    find . -regextype posix-extended -type d \
        -regex '\./(build(-[^/]*)?|obj-[^/]*|\.git|debian/[^/]*|python/build|tests/released/[0-9][^/]*)' -prune -o \
        -type f -printf '%P\n' | sort | while read -r file; do
        first=''
        IFS= read -r -n 100 first <"$file" || true
        [[ $file != *"$1" && ! $first =~ $2 ]] || printf '%s\n' "$file"
    done
}

# need COMMAND: other versions of clang format differently and find other things, so only one can be the judge.
need() {
    ! command -v "$1" >/dev/null || return 0
    printf 'This check is defined by %s, which is not here; other versions give other results. Debian 12 has it:\n' "$1"
    printf 'run ./run lint there, in a container or a folder made by debootstrap, or leave this check to CI.\n'
    exit "$left_out_status"
}

lint_format() {
    need clang-format-14
    cpp_files | xargs -0 clang-format-14 --dry-run -Werror
}

# Checks our sources with the release build's flags. Any finding is an error (.clang-tidy lists the checks and explains
# the exclusions).
lint_tidy() {
    need clang-tidy-14
    # Only for each file's command line, so with everything that can be built.
    local options=(--buildtype=release -Dwerror=true -Dmutants=true -Dbench_peers=enabled)
    [[ ! -f build-lint/build.ninja ]] || meson configure build-lint "${options[@]}"
    configure build-lint "${options[@]}"
    ninja -C build-lint build.ninja
    local plugin=$PWD/build-lint/tidy_scope.so
    [[ $plugin -nt tools/tasks/tidy_scope.cpp ]] ||
        clang++-14 -std=c++17 -shared -fPIC -isystem "$(llvm-config-14 --includedir)" tools/tasks/tidy_scope.cpp -o "$plugin"
    python3 tests/tasks/tidy_test.py "$plugin" # a checker that sees nothing would pass too
    # Like the compilers, clang-tidy runs faster when malloc uses transparent huge pages.
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1 tools/tasks/tidy.py build-lint "$plugin" "$@"
}

lint_shell() {
    files_in .sh '^#!.*[/ ](ba)?sh( |$)|^# shellcheck shell=' |
        xargs -d '\n' -n 20 -P "$(tools/tasks/jobs.sh 2000)" \
            shellcheck --external-sources --source-path=SCRIPTDIR --source-path=.
}

# Some Python files that are older than this check are left out of it. Tests need no type annotations.
lint_python() {
    local all gone files sources unchecked=tools/tasks/python_unchecked.txt
    all=$(files_in .py '^#!.*python')
    if gone=$(grep -vxF "$all" "$unchecked"); then
        printf '%s names files that are gone, whose names would hide new ones. Take them out:\n%s\n' "$unchecked" "$gone"
        return 1
    fi
    mapfile -t files < <(grep -vxFf "$unchecked" <<<"$all")
    mapfile -t sources < <(printf '%s\n' "${files[@]}" | grep -v '^tests/')
    flake8 --max-line-length 120 "${files[@]}"
    ((${#sources[@]} == 0)) ||
        mypy --strict --follow-imports=silent --scripts-are-modules --cache-dir=/dev/null "${sources[@]}"
}

# Public headers must be self-contained and depend only on the standard library.
lint_headers() {
    local header
    while read -r header; do
        printf '#include "%s"\n' "${header#include/}" |
            g++ -std=c++20 -Wall -Wextra -Wpedantic -Werror -fsyntax-only -Iinclude -x c++ - || return 1
        [[ $header == *.hpp ]] || printf '#include "%s"\n' "${header#include/}" |
            gcc -std=c11 -Wall -Wextra -Wpedantic -Werror -fsyntax-only -Iinclude -x c - || return 1
    done < <(find include/bowline -name '*.hpp' -o -name '*.h')
}

lint_rules() {
    python3 tools/tasks/house_rules.py
}

lint_docs() {
    python3 tools/tasks/generate_docs.py --check
    python3 tools/tasks/check_docs.py
    python3 tools/tasks/rules_page.py >/dev/null
    python3 tools/tasks/check_snippets.py
}

readonly left_out_status=77
if [[ ${1:-} == --one ]]; then
    "lint_$2" "${@:3}"
    exit
fi
scope=()
if [[ ${1:-} == --all ]]; then
    scope=(--all)
    shift
fi
checks=("$@")
((${#checks[@]} > 0)) || checks=(rules format shell python headers docs tidy) # the quick ones first
for check in "${checks[@]}"; do
    declare -F "lint_$check" >/dev/null || {
        printf './run lint: unknown check "%s" (known: format tidy shell python headers rules docs)\n' "$check" >&2
        exit 2
    }
done
passed=0
failed=()
left_out=()
[[ " ${checks[*]} " != *' tidy '* ]] || ! command -v clang-tidy-14 >/dev/null || ensure_deps transports
outputs=$(mktemp -d)
trap 'end_jobs; rm -r "$outputs"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
start_check() {
    start_job "$1" tools/tasks/lint.sh --one "$1" "${scope[@]}" >"$outputs/$1" 2>&1
}
# Most checks use one core, so they run side by side. That needs memory for the jobs of both shellcheck and clang-tidy.
if (($(tools/tasks/jobs.sh memory) >= 4000 * $(tools/tasks/jobs.sh cores))); then
    for check in "${checks[@]}"; do
        start_check "$check"
    done
fi
for check in "${checks[@]}"; do
    printf '== %s ==\n' "$check"
    [[ -n ${job_pids[$check]:-} ]] || start_check "$check"
    status=0
    await_job "$check" || status=$?
    cat "$outputs/$check"
    if ((status == 0)); then
        passed=$((passed + 1))
    elif ((status == left_out_status && $# == 0)) && [[ ${CI:-} != true ]]; then
        left_out+=("$check")
    else
        failed+=("$check")
    fi
done
((${#left_out[@]} == 0)) || printf 'LEFT OUT: %s\n' "${left_out[@]}"
((${#failed[@]} == 0)) || printf 'FAILED: %s\n' "${failed[@]}"
printf '%d passed, %d failed\n' "$passed" "${#failed[@]}"
((${#failed[@]} == 0))
