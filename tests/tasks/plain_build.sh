#!/usr/bin/env bash
# The stage `plain`: meson and ninja build every unit without ./run, whose precompiled header can hide an error.
#
#   plain_build.sh                   builds all of them, and links what ninja builds by default
#   plain_build.sh --parse [REGEX]   only parses them, or those whose object file's name matches
source "$(dirname "$0")/../e2e/helpers/lib.sh"
need_command meson ninja
(($# == 0)) || [[ $1 == --parse ]] || fail "usage: plain_build.sh [--parse [REGEX]]"
unset CC CXX MALLOC_PERTURB_
# The system's own compiler, since the other stages may have a later one.
[[ ! -x /usr/bin/g++ ]] || PATH=/usr/bin:$PATH

meson setup "$work/b" "$source_root" >"$work/setup.err" 2>&1 || fail "meson setup fails"
cd "$work/b"
is_empty missing.txt || leave_out_part "some units" "$(paste -s missing.txt)"
mapfile -t targets < <(ninja -t targets rule cpp_COMPILER | grep -E -- "${2:-.}")
((${#targets[@]} > 0)) || fail "no unit matches"
step "${#targets[@]} units"
if (($# == 0)); then
    targets+=(all)
else
    export CCACHE_DISABLE=1
    sed -i '/^rule cpp_COMPILER$/{n;s/$/ -fsyntax-only/}' build.ninja
fi
ninja -k 0 -j "$("$source_root/tools/tasks/jobs.sh" gcc)" "${targets[@]}" | tee "$work/output" ||
    fail "ninja fails: $(grep -m 1 -E 'error:|undefined' "$work/output")"
