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
    configure build-lint --buildtype=release -Dbatched=false # only for each file's command line
    ninja -C build-lint build.ninja
    local plugin=$PWD/build-lint/tidy_scope.so
    [[ $plugin -nt tools/tasks/tidy_scope.cpp ]] ||
        g++ -std=c++17 -shared -fPIC -isystem "$(llvm-config-14 --includedir)" tools/tasks/tidy_scope.cpp -o "$plugin"
    local tidy=(clang-tidy-14 --load "$plugin" -p build-lint --quiet --extra-arg=-Wno-unknown-warning-option)
    # Tests spend half their time on the same headers, so those are precompiled. The product's files do without: its
    # builds are batched, which makes this the only check that each includes what it needs.
    local flags=(-std=c++20 -O3 -march=x86-64-v2 -fPIC -pthread -D_FILE_OFFSET_BITS=64 -DGTEST_HAS_PTHREAD=1)
    printf '#include <%s>\n' algorithm chrono deque filesystem fstream functional thread fmt/format.h gtest/gtest.h \
        >build-lint/common.hpp
    clang++-14 "${flags[@]}" -fpch-instantiate-templates -x c++-header build-lint/common.hpp -o build-lint/common.pch
    flags+=(-include-pch "$PWD/build-lint/common.pch")

    local status=0
    {
        compiled_files | grep -zv '_test\.cpp$' | xargs -0 -P "$(nproc)" -n 1 "${tidy[@]}" || status=1
        compiled_files | grep -z '_test\.cpp$' |
            xargs -0 -P "$(nproc)" -n 1 "${tidy[@]}" "${flags[@]/#/--extra-arg=}" || status=1
    } >build-lint/findings 2> >(grep -Ev '^[0-9]+ warnings? generated' >&2)
    cat build-lint/findings # last, so that the end of a log has them
    return "$status"
}

compiled_files() {
    python3 - <<'EOF'
import json, os, re
commands = json.load(open("build-lint/compile_commands.json"))
files = {os.path.normpath(os.path.join(c["directory"], c["file"])) for c in commands}
generated_or_frozen = re.compile(r"build-lint/|tests/released/\d")
print(end="".join(f + "\0" for f in sorted(files) if not generated_or_frozen.match(os.path.relpath(f))))
EOF
}

lint_shell() {
    scripts | xargs -0 shellcheck --external-sources --source-path=SCRIPTDIR --source-path=tests/e2e --source-path=.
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
((${#checks[@]} > 0)) || checks=(format shell headers docs tidy)
passed=0
failed=()
for check in "${checks[@]}"; do
    declare -F "lint_$check" >/dev/null || {
        printf './run lint: unknown check "%s" (known: format tidy shell headers docs)\n' "$check" >&2
        exit 2
    }
    printf '== %s ==\n' "$check"
    # Use a separate shell: a function called as a condition would continue after its first failure.
    if bash -c "set -euo pipefail; source tools/tasks/build.sh; $(declare -f scripts compiled_files "lint_$check"); lint_$check"; then
        passed=$((passed + 1))
    else
        failed+=("$check")
    fi
done
((${#failed[@]} == 0)) || printf 'FAILED: %s\n' "${failed[@]}"
printf '%d passed, %d failed\n' "$passed" "${#failed[@]}"
((${#failed[@]} == 0))
