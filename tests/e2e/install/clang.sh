#!/usr/bin/env bash
# The library alone builds with clang, without a warning, and two programs talk through it. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
source "$source_root/tools/tasks/deps.sh"
version=$(clang_version)
export CC=clang${version:+-$version} CXX=clang++${version:+-$version}
need_command meson ninja "$CXX"

{
    meson setup "$work/build" "$source_root" --buildtype=plain -Dcommand=disabled -Dwerror=true &&
        ninja -C "$work/build" -j "$("$source_root/tools/tasks/jobs.sh" clang)" &&
        "$CXX" -std=c++20 "-I$source_root/include" "$source_root/examples/hello.cpp" -o "$work/hello" \
            "-L$work/build/engine" -lbowline "-Wl,-rpath,$work/build/engine"
} >"$work/build.err" 2>&1 || fail "$CXX does not build it"

for node in a b; do
    start "$node" env -u LD_LIBRARY_PATH "$work/hello" "$node" "host:$work/group"
done
finish_ok a 20
finish_ok b 20
{ says a '^message 1: hello from b$' && says b '^message 1: hello from a$'; } || fail "the two did not hear each other"
