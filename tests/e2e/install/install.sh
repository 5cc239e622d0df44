#!/usr/bin/env bash
# Runs `meson install`, moves the result and uses it: through pkg-config and the examples' Makefile (C++ and C, shared
# and static), through CMake, and the manual pages through man. Also uses the tree as a subproject. Needs no root.
source "$(dirname "$0")/../helpers/lib.sh"
need_bowline
need_command meson make pkg-config man cmake nm
build=$(realpath "$(dirname "$BOWLINE")/..")

step "meson install"
tree=$work/tree
meson install -C "$build" --no-rebuild --quiet --destdir "$tree" >"$work/install.err" 2>&1 ||
    fail "meson install failed"
installed=$work/moved
mv "$(dirname "$(find "$tree" -type d -name sbin)")" "$installed"
pkgconfig=$(dirname "$(find "$installed" -name bowline.pc)")
libraries=$(dirname "$pkgconfig")
export PKG_CONFIG_PATH=$pkgconfig

# snippet LANGUAGE: prints that code block of docs/operate/INSTALL.md.
snippet() {
    awk -v language="$1" 'substr($0, 4) == language { inside = 1; next } /^...$/ { inside = 0 } inside' "$source_root/docs/operate/INSTALL.md"
}

# greet PROGRAM-OF-A PROGRAM-OF-B: each hears the other.
greet() {
    start a "$1" a "host:$work/hello"
    start b "$2" b "host:$work/hello"
    finish_ok a 20
    finish_ok b 20
    { says a '^message 1: hello from b$' && says b '^message 1: hello from a$'; } || fail "the two did not hear each other"
}

step "the manual's links and examples work from the prefix"
python3 "$source_root/tests/e2e/install/manual_test.py" "$installed" || fail "the installed manual refers to the above"

step "programs outside the tree: one in C++, one in C, with the shared library"
cp -r "$installed/share/doc/bowline/examples" "$work/examples"
cd "$work/examples"
make -s CXXFLAGS=-O0 CFLAGS="-O0 -Wall -Wextra -Werror" hello hello-c >&2
LD_LIBRARY_PATH=$libraries greet ./hello ./hello-c

step "the same program with the static library: nothing of Bowline or DPDK is loaded from elsewhere"
mv hello hello-shared
make -s STATIC=--static CXXFLAGS=-O0 hello >&2
ldd hello | lacks - -E 'libbowline|librte' || fail "the static program loads the above"
LD_LIBRARY_PATH=$libraries greet ./hello ./hello-shared

step "with the drivers that it needs and no others"
read -ra flags < <("$installed/bin/bowline-static-libs" host memif ixgbe)
cc c/hello.c -o hello-rack "-I$installed/include" "${flags[@]}"
ldd hello-rack | lacks - -E 'libbowline|librte|libmlx|libxdp|libpcap|libncurses' || fail "the program loads the above"
drivers=$(nm hello-rack | grep -oP 'initfn_(net|pmd)_\K[a-z0-9]+' | sort -u | xargs)
[[ $drivers == 'ixgbe memif null ring' ]] || fail "it has the drivers $drivers"
greet ./hello-rack ./hello
! "$installed/bin/bowline-static-libs" memfi 2>"$work/typo.err" || fail "an unknown driver is accepted"
grep -q 'no driver memfi' "$work/typo.err" || fail "an unknown driver is not named"

step "CMake, as docs/operate/INSTALL.md has it"
mkdir "$work/cmake"
cp hello.cpp "$work/cmake/program.cpp"
{
    printf 'cmake_minimum_required(VERSION 3.25...4.4)\nproject(desk CXX)\n'
    snippet cmake
    printf 'enable_language(C)\nadd_executable(world "%s")\n' "$source_root/tests/testing/c_world_test.c"
    printf 'target_link_libraries(world bowline::testing)\n'
} >"$work/cmake/CMakeLists.txt"
{ cmake -S "$work/cmake" -B "$work/cmake/build" "-DCMAKE_PREFIX_PATH=$installed" && cmake --build "$work/cmake/build"; } \
    >"$work/cmake.err" 2>&1 || fail "cmake failed"
greet "$work/cmake/build/program" ./hello
"$work/cmake/build/world" || fail "the test that links bowline::testing has failed"

step "a test in a simulated world, as docs/learn/TESTING_YOUR_PROGRAM.md builds it"
(cd tutorial && grep '^c++ ' "$source_root/docs/learn/TESTING_YOUR_PROGRAM.md" | sh -e)
BOWLINE_SEEDS=7 LD_LIBRARY_PATH=$libraries tutorial/orders_test >&2 || fail "the guide's test has failed"

step "the command, its manual pages, its completion"
"$installed/bin/bowline" --version | grep -q '^DPDK' || fail "bowline --version does not say which DPDK it found"
[[ $("$installed/bin/bowline" sim --seeds 1..1) == 'seed 1: ok' ]] || fail "bowline does not run its helper program"
nm -C "$installed/bin/bowline" | lacks - -E 'bowline::sim::|run_bench' || fail "the command contains the above"
"$installed/sbin/hugepage-setup" --help >/dev/null
[[ -f $libraries/wireshark/plugins/bowline.lua ]] || fail "the dissector is not where Wireshark looks"
for file in alerts.yml dashboard.json; do
    same_file "$source_root/monitoring/$file" "$installed/share/bowline/monitoring/$file"
done
bash -c "source '$installed/share/bash-completion/completions/bowline.bash' && complete -p bowline" >/dev/null
for page in bowline bowline.toml hugepage-setup; do
    warnings=$(MANPATH=$installed/share/man MANROFFSEQ='' MANWIDTH=80 man --warnings -E UTF-8 "$page" 2>&1 >"$work/$page.txt")
    [[ -z $warnings ]] || fail "man $page: $warnings"
done
grep -q '\-\-size BYTES' "$work/bowline.txt" || fail "bowline(1) lacks options"
grep -q '^ *retain_time = ' "$work/bowline.toml.txt" || fail "bowline.toml(5) lacks keys"
"$installed/sbin/hugepage-setup" --help | grep -Eo '^ +--[a-z-]+' | while read -r option; do
    grep -q "^ *$option\b" "$work/hugepage-setup.txt" || fail "hugepage-setup(8) lacks $option"
done

step "the tree as a Meson subproject, as docs/operate/INSTALL.md has it"
project=$work/project
mkdir -p "$project/subprojects"
ln -s "$source_root" "$project/subprojects/bowline"
cp "$source_root/examples/hello.cpp" "$project/program.cpp"
snippet meson >"$project/meson.build"
unset PKG_CONFIG_PATH
meson setup "$project/build" "$project" >"$work/subproject.err" || fail "meson setup failed"
lacks "$work/subproject.err" -Ei 'dependency (ncurses|cli11|libpcap|gtest)' || fail "the library alone asks for the above"
lacks "$project/build/compile_commands.json" -- ' -O0 ' || fail "the engine would be unoptimized"
lacks "$project/build/compile_commands.json" -- -Werror || fail "a warning would break the user's build"
meson introspect --installed "$project/build" | lacks - -Eo '"[^"]*/(bin/bowline|sbin|share|libexec|systemd)[/"]' ||
    fail "the library alone installs the above"
ninja -C "$project/build" program.p/program.cpp.o >>"$work/subproject.err" || fail "the program does not compile"
# Use ninja's link command on the existing build: the engine takes minutes to compile.
link=$(ninja -C "$project/build" -t commands program | tail -n 1)
rm -r "$project/build/subprojects/bowline"
ln -s "$build" "$project/build/subprojects/bowline"
(cd "$project/build" && eval "$link") || fail "the program does not link"
greet "$project/build/program" "$project/build/program"
