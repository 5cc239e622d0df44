# shellcheck shell=bash
# Configures build directories. Sourced by ./run and the tasks, from the project root.

# shellcheck source=tools/tasks/deps.sh
source tools/tasks/deps.sh

compiler_launcher=$PWD/tools/tasks/compiler.sh
job_counter=$PWD/tools/tasks/jobs.sh

# The tests start Python thousands of times. Debian's own starts several times faster than a version manager's, and has
# the packages that ./run installs. So the folders with another one go last. The others keep their order.
prefer_debians_python() {
    local folders folder first='' last=''
    [[ $(deps_system) == debian-1? ]] || return 0
    IFS=: read -ra folders <<<"$PATH"
    for folder in "${folders[@]}"; do
        if [[ -x $folder/python3 && ! $folder/python3 -ef /usr/bin/python3 ]]; then
            last+=:$folder
        else
            first+=:$folder
        fi
    done
    PATH=${first#:}$last
}

# configure FOLDER OPTIONS…: configures once; an existing directory keeps its options. Warnings are errors only in CI,
# since a compiler that we have not tried may have new ones.
configure() {
    local folder=$1 werror=false compiler=${CXX:-c++} lacking
    shift
    [[ ${CI:-} != true ]] || werror=true
    # A CXX of several words has a launcher or flags of its own.
    [[ $compiler == *' '* ]] || compiler="${compiler_launcher@Q} $compiler"
    [[ -f $folder/build.ninja ]] || CXX=$compiler meson setup "$folder" "-Dwerror=$werror" "$@" || return
    [[ -f $folder/missing.txt ]] || return 0
    # By itself, meson would not notice a library that has been installed since.
    lacking=$(deps_entries build check | upstream_missing)
    [[ ! -f $folder/lacking.txt || $(<"$folder/lacking.txt") == "$lacking" ]] || meson setup --reconfigure "$folder" || return
    printf '%s\n' "$lacking" >"$folder/lacking.txt"
}

# compile_jobs FOLDER: how many compilers may run at once.
compile_jobs() {
    local compiler=gcc
    ! grep -qs '^ command = .*clang++' "$1/build.ninja" || compiler=clang
    "$job_counter" "$compiler" 1
}

# compile FOLDER NINJA-ARGUMENTS…: ccache takes the paths below the present folder as relative ones, so a second checkout
# shares the units that are single files. A batch names its files by absolute paths, and is not shared.
# The compilers run faster when malloc uses transparent huge pages.
compile() {
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1 CCACHE_BASEDIR=$(pwd -P) ninja -j "$(compile_jobs "$1")" -C "$@"
}

# With the tests, also if the folder was first set up without their libraries.
configure_release() {
    configure build --buildtype=release
    [[ -d build/tests ]] || meson setup --reconfigure build -Dtests=true
}

# Prints the name of clang's C++ compiler. Fails if it is not installed, or would not see a conda environment's libraries.
find_clang() {
    local version
    [[ $(deps_system) != conda ]] || return 1
    version=$(clang_version)
    command -v "clang++${version:+-$version}" >/dev/null && echo "clang++${version:+-$version}"
}

# configure_with_clang FOLDER OPTIONS…: uses the default compiler if clang is not installed.
# Clang compiles instrumented code in a third of g++ 12's time, and a second compiler helps portability.
# Warnings are not errors here: instrumentation causes false ones, and the release build and clang-tidy catch the real ones.
configure_with_clang() {
    local clang
    if clang=$(find_clang); then
        local -x CC=${clang/++/} CXX=$clang
        ! command -v mold >/dev/null || local -x CC_LD=mold CXX_LD=mold
    fi
    # With -fPIC, programs share the libraries' precompiled header.
    configure "$1" -Dcpp_args=-fPIC -Dwerror=false -Dbench_peers=disabled "${@:2}"
}

# configure_quickly FOLDER OPTIONS…: for tests that do not measure, with assertions.
configure_quickly() {
    configure_with_clang "$1" -Ddebug=false -Ddchecks=true "${@:2}"
}

# The one build of `./run test`. The mutants are inactive until a test chooses one.
configure_for_tests() {
    configure_quickly build-test -Doptimization=1 -Dmutants=true
}

# configure_sanitized FOLDER SANITIZERS OPTIONS…: with line numbers, yet fast enough for simulations.
# ${unchecked:-} names a file that lists what clang does not instrument.
configure_sanitized() {
    # Line numbers that named the folder could not be shared with another checkout.
    local flags
    flags=(-fPIC -g1 "-fdebug-prefix-map=$(realpath "$1")=.")
    [[ -z ${unchecked:-} ]] || ! find_clang >/dev/null || flags+=("-fsanitize-ignorelist=$PWD/$unchecked")
    configure_quickly "$1" -Doptimization=1 "-Db_sanitize=$2" -Db_lundef=false "-Dcpp_args=${flags[*]@Q}" "${@:3}"
}

# build_release TARGET…
build_release() {
    configure build --buildtype=release -Dtests=false
    local status=0
    compile build "$@" || status=$?
    give_back build
    return "$status"
}

# Builds all that is installed. The library and the command come first, since most users need nothing else.
build_everything() {
    local all first cores
    cores=$("$job_counter" gcc)
    # The figures are minutes of one core.
    [[ -e build/tools/bowline ]] ||
        printf 'On %d cores, the library and the command take about %d minutes, and the simulator and the benchmarks %d more.\n' \
            "$cores" $((14 / cores + 1)) $((9 / cores + 1))
    configure build --buildtype=release -Dtests=false
    mapfile -t all < <(installed_targets build)
    mapfile -t first < <(printf '%s\n' "${all[@]}" | grep -E '^(tools/bowline|engine/libbowline\.so.*)$')
    build_release "${first[@]}" || return
    printf 'The library and build/tools/bowline are ready. You can use them now, or stop the rest with Ctrl-C.\n'
    build_release "${all[@]}"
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
    find bench control dataplane engine examples include java journal os poll processor protocol python/native sim \
        testing tests tools topics \( -path 'tests/released/[0-9]*' -o -name target \) -prune -o \
        \( -name '*.cpp' -o -name '*.hpp' -o -name '*.c' -o -name '*.h' \) -print0
}
