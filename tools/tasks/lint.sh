#!/usr/bin/env bash
# `./run lint`: static checks. Each counts as one in the summary line.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tools/tasks/build.sh

scripts() {
    grep -rlIZ --exclude-dir=.git --exclude-dir='build*' -E '^#!/usr/bin/env bash|^# shellcheck shell=bash' .
}

lint_format() {
    cpp_files | xargs -0 clang-format-14 --dry-run -Werror
}

# Checks our sources with the release build's flags. Any finding is an error (.clang-tidy lists the checks and explains
# the exclusions).
lint_tidy() {
    configure build-lint --buildtype=release # only for each file's command line
    ninja -C build-lint build.ninja
    local plugin=$PWD/build-lint/tidy_scope.so
    [[ $plugin -nt tools/tasks/tidy_scope.cpp ]] ||
        g++ -std=c++17 -shared -fPIC -isystem "$(llvm-config-14 --includedir)" tools/tasks/tidy_scope.cpp -o "$plugin"
    tools/tasks/tidy.py build-lint "$plugin"
}

lint_shell() {
    scripts | xargs -0 shellcheck --external-sources --source-path=SCRIPTDIR --source-path=tests/e2e --source-path=.
}

# The Python files that are older than this check are left out of it. Tests need no type annotations.
lint_python() {
    local files sources
    mapfile -t files < <(find . -name 'build*' -prune -o -path './tests/released/[0-9]*' -prune -o -name '*.py' -printf '%P\n' |
        grep -vxFf tools/tasks/python_unchecked.txt)
    mapfile -t sources < <(printf '%s\n' "${files[@]}" | grep -v '^tests/')
    flake8 --max-line-length 120 "${files[@]}"
    ((${#sources[@]} == 0)) || mypy --strict --follow-imports=silent --cache-dir=/dev/null "${sources[@]}"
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

lint_docs() {
    python3 tools/tasks/check_docs.py
    tools/tasks/rules_page.py | diff docs/RULES.md - || {
        printf 'docs/RULES.md is out of date: tools/tasks/rules_page.py > docs/RULES.md\n'
        return 1
    }
    python3 tools/tasks/check_snippets.py
}

checks=("$@")
((${#checks[@]} > 0)) || checks=(format shell python headers docs tidy)
passed=0
failed=()
for check in "${checks[@]}"; do
    declare -F "lint_$check" >/dev/null || {
        printf './run lint: unknown check "%s" (known: format tidy shell python headers docs)\n' "$check" >&2
        exit 2
    }
    printf '== %s ==\n' "$check"
    # Use a separate shell: a function called as a condition would continue after its first failure.
    if bash -c "set -euo pipefail; source tools/tasks/build.sh; $(declare -f scripts "lint_$check"); lint_$check"; then
        passed=$((passed + 1))
    else
        failed+=("$check")
    fi
done
((${#failed[@]} == 0)) || printf 'FAILED: %s\n' "${failed[@]}"
printf '%d passed, %d failed\n' "$passed" "${#failed[@]}"
((${#failed[@]} == 0))
