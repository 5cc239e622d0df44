# shellcheck shell=bash
# Configures build directories. Sourced by ./run and the tasks, from the project root. Uses ccache if installed; meson
# does so automatically unless the compiler is specified.

# shellcheck source=tools/tasks/deps.sh
source tools/tasks/deps.sh

# configure FOLDER OPTIONS…: configures once; an existing directory keeps its options. Warnings are errors only in CI,
# since a compiler that we have not tried may have new ones.
configure() {
    local folder=$1 werror=false
    shift
    [[ ${CI:-} != true ]] || werror=true
    [[ -f $folder/build.ninja ]] || meson setup "$folder" "-Dwerror=$werror" "$@"
}

# compile FOLDER NINJA-ARGUMENTS…: ccache takes the paths below the present folder as relative ones, so a second checkout
# compiles only what differs from the first.
compile() {
    CCACHE_BASEDIR=$(pwd -P) ninja -C "$@"
}

# With the tests, also if the folder was first set up without their libraries.
configure_release() {
    configure build --buildtype=release
    [[ -d build/tests ]] || meson setup --reconfigure build -Dtests=true
}

# configure_quickly FOLDER OPTIONS…: for tests that do not measure, with assertions.
# Prefers clang: it compiles instrumented code in a third of g++ 12's time, and a second compiler helps portability.
# Warnings are not errors here: instrumentation causes false ones, and the release build catches the real ones.
configure_quickly() {
    local version cache=''
    version=$(clang_version)
    if command -v "clang++${version:+-$version}" >/dev/null; then
        ! command -v ccache >/dev/null || cache='ccache '
        local -x CC=${cache}clang${version:+-$version} CXX=${cache}clang++${version:+-$version}
        ! command -v mold >/dev/null || local -x CC_LD=mold CXX_LD=mold
    fi
    # Line numbers that named the folder could not be shared with another checkout.
    local anywhere
    anywhere=-fdebug-prefix-map=$(realpath "$1")=.
    configure "$1" --buildtype=debug -Ddchecks=true -Dwerror=false "-Dcpp_args=-g1 ${anywhere@Q}" "${@:2}"
}

# configure_sanitized FOLDER SANITIZERS OPTIONS…: with line numbers, yet fast enough for simulations.
configure_sanitized() {
    configure_quickly "$1" -Doptimization=1 "-Db_sanitize=$2" -Db_lundef=false "${@:3}"
}

# build_release TARGET…: builds the given targets, by default the installed ones.
build_release() {
    configure build --buildtype=release -Dtests=false
    local targets=("$@") status=0
    ((${#targets[@]} > 0)) || mapfile -t targets < <(installed_targets build)
    compile build "${targets[@]}" || status=$?
    give_back build
    return "$status"
}

# give_back FOLDER…: after `sudo ./run`, the owner of the checkout must still be able to build.
give_back() {
    local folder
    for folder in "$@"; do
        [[ $EUID != 0 || -O . || ! -d $folder ]] || chown --recursive --no-dereference --reference=. "$folder"
    done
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
    find bench control dataplane engine examples include journal os protocol sim tests tools -path 'tests/released/[0-9]*' -prune -o \
        \( -name '*.cpp' -o -name '*.hpp' -o -name '*.c' -o -name '*.h' \) -print0
}
