# shellcheck shell=bash
# Configures build directories. Sourced by ./run and the tasks, from the project root. Uses ccache if installed; meson
# does so automatically unless the compiler is specified.

# configure FOLDER OPTIONS…: configures once; an existing directory keeps its options.
configure() {
    local folder=$1
    shift
    [[ -f $folder/build.ninja ]] || meson setup "$folder" -Dwerror=true "$@"
}

# With the tests, also if the folder was first set up without their libraries.
configure_release() {
    configure build --buildtype=release
    [[ -d build/tests ]] || meson setup --reconfigure build -Dtests=true
}

# configure_sanitized FOLDER SANITIZERS: with stack frames and assertions, yet fast enough for simulations. Prefers
# clang: it compiles instrumented code in a third of g++ 12's time, and a second compiler helps portability. Warnings
# are not errors here: instrumentation causes false ones, and the release build catches the real ones.
configure_sanitized() {
    if command -v clang++-14 >/dev/null; then
        local cache=''
        ! command -v ccache >/dev/null || cache='ccache '
        local -x CC=${cache}clang-14 CXX=${cache}clang++-14
    fi
    configure "$1" --buildtype=debug -Doptimization=1 -Ddchecks=true -Dwerror=false "-Db_sanitize=$2" -Db_lundef=false
}

# build_release TARGET…: builds the given targets, by default the installed ones.
build_release() {
    configure build --buildtype=release -Dtests=false
    local targets=("$@")
    ((${#targets[@]} > 0)) || mapfile -t targets < <(installed_targets build)
    ninja -C build "${targets[@]}"
}

# installed_targets FOLDER: prints their ninja names. ninja's default includes the tests, which take longer than all the
# rest.
installed_targets() {
    meson introspect "$1" --targets | python3 -c '
import json, os, sys
for target in json.load(sys.stdin):
    if target["installed"]:
        print(os.path.relpath(target["filename"][0], sys.argv[1]))' "$1"
}

# All C++ and C files of ours, separated by NUL. What is kept of a release is never touched.
cpp_files() {
    find bench control dataplane engine examples include protocol sim tests tools -path 'tests/released/[0-9]*' -prune -o \
        \( -name '*.cpp' -o -name '*.hpp' -o -name '*.c' -o -name '*.h' \) -print0
}
